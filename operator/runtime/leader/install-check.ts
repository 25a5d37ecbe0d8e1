/**
 * Keeps a replica of a new install unready until the next pod would be protected. So
 * `helm install --wait`, Argo CD and `kubectl rollout status` all wait for that.
 * An install is new if its webhook has no paths or no keys yet. A restart or an upgrade never
 * waits.
 */

import {
  selectConfiguration,
  WEBHOOK_CONFIGURATIONS,
  type WebhookConfiguration,
} from '../../../lib/access/webhook-entries.ts';
import { probeWebhook } from '../../../lib/access/webhook-probe.ts';
import { type Kube, pathOf, SECRETS } from '../../../lib/kube/client.ts';
import { KubeError, nullIf } from '../../../lib/kube/errors.ts';
import type { Clock, Log } from '../../../lib/process/process.ts';
import { buildConfigurationPatch } from './webhook-configuration.ts';

type InstallCheckOptions = {
  readonly kube: Pick<Kube, 'get' | 'list' | 'patch' | 'create'>;
  /** The operator's own namespace. */
  readonly namespace: string;
  /** The name of the MutatingWebhookConfiguration. */
  readonly name: string;
  /** The name of the Secret with the webhook's keys. */
  readonly keys: string;
  readonly clock: Pick<Clock, 'after' | 'every'>;
  readonly log: Pick<Log, 'info' | 'warn'>;
  readonly signal: AbortSignal;
};

const POLL_MS = 1_000;
const WARN_EVERY_MS = 30_000;
const WAITING =
  'waiting until the API server reaches the webhook, and the webhook reaches the leader: run kubectl reload doctor, and check firewalls and NetworkPolicies';

/**
 * Call this before the election. Returns a function that says why the replica is unready, or null.
 * It never throws: a replica that cannot check the install becomes Ready.
 */
export async function startInstallCheck(options: InstallCheckOptions) {
  const { clock, log } = options;
  const giveUp = (error: unknown) => {
    log.warn({ message: String(error) }, 'could not check that new pods are protected');
    return false;
  };
  let isWaiting = await beginInstall(options).catch(giveUp);
  if (isWaiting) {
    const stopWarning = clock.every(WARN_EVERY_MS, () => log.warn({}, WAITING));
    void waitForProbe(options)
      .catch(giveUp)
      .finally(() => {
        stopWarning();
        isWaiting = false;
      });
  }
  return () => (isWaiting ? WAITING : null);
}

/**
 * Returns whether the install is new. Adds missing paths, which a leader of an older version would
 * never do.
 */
async function beginInstall({
  kube,
  namespace,
  name,
  keys,
}: InstallCheckOptions): Promise<boolean> {
  const { path, query } = selectConfiguration(name);
  const { items } = await kube.list<WebhookConfiguration>(path, { query });
  if (items.length === 0) return false;
  const patch = buildConfigurationPatch(items[0], null);
  // The webhook's configuration outlives a deletion of our namespace. Then only the missing Secret
  // shows that the install is new.
  if (patch.length === 0)
    return (await kube.get(pathOf(SECRETS, { namespace, name: keys }))) === null;
  // The patch conflicts if the other replica was quicker.
  await kube
    .patch(pathOf(WEBHOOK_CONFIGURATIONS, { name }), patch, 'json')
    .catch(nullIf('Conflict'));
  return true;
}

async function waitForProbe({ kube, namespace, clock, log, signal }: InstallCheckOptions) {
  while (!signal.aborted) {
    const isReached = await probeWebhook(kube, namespace, signal, 'leader').catch(
      (error: unknown) => {
        if (error instanceof KubeError && error.kind === 'outage') return false;
        throw error;
      },
    );
    if (isReached) return log.info({}, 'the install is complete: new pods are protected');
    await new Promise<void>((resolve) => clock.after(POLL_MS, resolve));
  }
}
