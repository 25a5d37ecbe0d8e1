/**
 * The last step of an install. Helm has waited for the pods, but only those of a first install wait
 * for the webhook. A second try, or an upgrade to a blocked port, would end green.
 */

import { buildProbeLease, PROBE_ANSWER, PROBE_LABEL } from '../../lib/access/webhook-probe.ts';
import { Problem } from '../../lib/text/problem.ts';
import { type Machine, tryKubectl, writeJson } from './machine.ts';
import { SetupError } from './setup-error.ts';

/** A new leader may need 15 s to take over the Lease. */
const TRIES = 20;
const PAUSE_MS = 2_000;
/** A missing right or an admission rule refuses the probe. That says nothing about the webhook. */
const REFUSED = /\(Forbidden\)|denied the request|denied request|does not support dry run/;

/** Waits until the API server reaches the webhook, and the webhook reaches the leader. */
export async function awaitWebhook(machine: Machine, namespace: string): Promise<void> {
  const file = writeJson(machine, 'probe.json', buildProbeLease('leader'));
  const probe = [
    'create',
    '--dry-run=server',
    `--namespace=${namespace}`,
    `--filename=${file}`,
    `--output=go-template={{index .metadata.labels "${PROBE_LABEL}"}}`,
  ];
  let lastError = '';
  for (let tries = 0; tries < TRIES; tries += 1) {
    const answer = tryKubectl(machine, ...probe);
    if (answer === PROBE_ANSWER)
      return machine.say(
        'Fleet Reload is ready. The next pod in a labelled namespace is protected.',
      );
    lastError = answer instanceof Problem ? `\n${answer.message}` : '';
    if (REFUSED.test(lastError))
      return machine.say(
        `Fleet Reload is installed, but we could not check its webhook.${lastError}`,
      );
    await machine.pause(PAUSE_MS);
  }
  throw new SetupError(
    `The chart is installed, but new pods are not protected: the API server does not reach the webhook, or the webhook does not reach the leader. Run kubectl reload doctor, and check firewalls and NetworkPolicies.${lastError}`,
  );
}
