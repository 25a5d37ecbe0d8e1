// The commands `pin` and `leave`. Each sets a field in the policy's spec, and waits while the operator replaces the pods.
// A pod with a pin refers to immutable copies of one revision in place of the sources.

import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { judgeProgress, readSourceVersions } from '../actions/progress.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { findPolicy, listPolicies, getPolicy, policyPath } from '../cluster/objects.ts';
import { parseDuration } from '../terminal/options.ts';
import { done, Misuse, refused } from '../terminal/outcome.ts';
import { poll } from '../terminal/poll.ts';
import { onCluster } from './command.ts';

type PinOptions = { readonly timeout: string };

export const pin = onCluster<PinOptions>(
  {
    usage: 'pin <name>',
    description:
      'replace pods that have no pin, in waves. Such pods read your sources directly, so a bad edit can reach all of them at once. A pod has no pin if it is older than its policy, or was created while our admission webhook was down',
    example: 'kubectl reload pin web -n shop',
    options: [
      new Option('--timeout <duration>', 'how long to wait; a timeout does not stop the operator').default('1h').argParser(parseDuration),
    ],
    exitCodes:
      '0 every pod has a pin; 1 --timeout has passed (run the command again), or the policy reloads its pods and needs no pins; 2 the command line is wrong.',
  },
  async ({ cluster, args: [name = ''], options: { timeout } }) => {
    const policy = await getPolicy(cluster, name);
    if (policy.spec.handle.restart === undefined)
      return refused(`${name} reloads pods while they run, and gives none a pin: kubectl rollout restart gives them their sidecar`);
    const path = policyPath(cluster.namespace, name);
    await cluster.kube.patch(path, { spec: { pin: true } }, 'merge');
    let message = '';
    const isHealthy = await poll(async () => {
      const { metadata, status } = await getPolicy(cluster, name);
      const currentStatus = status?.observedGeneration === metadata.generation ? status : undefined;
      message = currentStatus?.message ?? 'the operator has not seen the policy yet';
      return currentStatus?.phase === 'Healthy' ? true : null;
    }, millis(timeout));
    if (!isHealthy)
      return {
        exitCode: 1,
        stdout: '',
        stderr: [`${name} has pods without a pin after ${timeout}: ${message}`, 'The operator goes on. Say the same again to wait for it'],
      };
    await cluster.kube.patch(path, { spec: { pin: null } }, 'merge');
    return done(`every pod of ${name} that takes part has a pin`);
  },
);

type LeaveOptions = { readonly all?: boolean; readonly timeout: string };

export const leave = onCluster<LeaveOptions>(
  {
    usage: 'leave [name]',
    description:
      'stop using Fleet Reload for an app. Its pods are replaced, in waves, by pods that read your sources directly. Then the command deletes the policy and its copies of your config',
    example: 'kubectl reload leave web -n shop',
    options: [
      new Option('--all', 'every policy of the namespace'),
      new Option('--timeout <duration>', 'how long to wait; a timeout does not stop the operator').default('1h').argParser(parseDuration),
    ],
    exitCodes:
      '0 done; 1 --timeout has passed, or the sources contain an edit that failed; 2 the command line is wrong. After a timeout, run the command again. After a failed edit, the command changes nothing, because new pods would start with that edit: fix the sources first.',
  },
  async ({ cluster, args: [name], options: { all = false, timeout } }) => {
    // Exactly one of the name and --all is needed.
    if (all === (name !== undefined)) throw new Misuse('say which policy leaves, or --all for every one of the namespace');
    const policies = name === undefined ? await listPolicies(cluster) : [await getPolicy(cluster, name)];
    if (policies.length === 0) return refused(`there is no ReloadPolicy in the namespace ${cluster.namespace}`);
    const warnings = (await Promise.all(policies.map((policy) => warnOfFailedSources(cluster, policy)))).flat();
    if (warnings.length > 0) return { exitCode: 1, stdout: '', stderr: warnings };

    for (const { metadata } of policies)
      await cluster.kube.patch(policyPath(cluster.namespace, metadata.name), { spec: { leave: true } }, 'merge');
    let staying: readonly ReloadPolicy[] = policies;
    await poll(async () => {
      const found = await Promise.all(staying.map(({ metadata }) => findPolicy(cluster, metadata.name)));
      for (const policy of found) {
        if (policy !== null && hasLeft(policy)) await cluster.kube.remove(policyPath(cluster.namespace, policy.metadata.name));
      }
      staying = found.filter((policy) => policy !== null && !hasLeft(policy)) as readonly ReloadPolicy[];
      return staying.length === 0 ? true : null;
    }, millis(timeout));
    if (staying.length === 0)
      return done(policies.map(({ metadata }) => `${metadata.name} has left: its pods read the live objects`).join('\n'));
    const timeoutMessages = staying.map(({ metadata, status }) => `${metadata.name} has not left within ${timeout}: ${status?.message}`);
    return { exitCode: 1, stdout: '', stderr: [...timeoutMessages, 'The operator goes on. Say the same again to wait for it'] };
  },
);

/** After `leave`, new pods start on the live sources. If that content has failed before, they would fail too. */
async function warnOfFailedSources(cluster: Cluster, policy: ReloadPolicy): Promise<readonly string[]> {
  const progress = judgeProgress(policy, await readSourceVersions(cluster, policy));
  if (progress.kind !== 'failed') return [];
  const { name } = policy.metadata;
  return [
    `${name} stays: pods that leave would start on the live content, which failed before. Mend the sources first. ${name}: ${progress.message}`,
  ];
}

function hasLeft({ status }: ReloadPolicy): boolean {
  return status?.reasons?.some(({ reason }) => reason === 'Left') ?? false;
}
