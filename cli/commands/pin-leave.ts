/**
 * The commands `pin`, `leave` and `uninstall`. A pod with a pin refers to immutable copies of one revision in place of the sources.
 * `pin` and `leave` set the policy's `spec.mode`, and wait while the operator replaces the pods.
 */

import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasLeft, isGenerated, alwaysReplacesPods, readsLive } from '../../lib/inject/claim.ts';
import { sayDeliveryReason } from '../../lib/model/delivery.ts';
import { judgeProgress, readSourceVersions } from '../cluster/progress.ts';
import { type Cluster, poll } from '../cluster/cluster.ts';
import { findPolicy, listPolicies, getPolicy, readClasses } from '../cluster/objects.ts';
import { classModeOf } from '../../lib/policy/read-policy.ts';
import { done, Misuse, refused, describeError } from '../terminal/outcome.ts';
import { clusterCommand, timeoutOption } from './command.ts';
import { selects } from '../../lib/kube/selector.ts';
import { policiesAt } from '../../lib/kube/client.ts';
import { phases, warnOfRefusedTemplates } from '../actions/removal.ts';
import { progressOf } from '../../lib/policy/policy-status.ts';
import { whyUnprotected } from '../../lib/policy/protection.ts';

type Options = { readonly all?: boolean; readonly timeout: string };

const TIMEOUT_ADVICE = 'The operator is still working. Run the command again to keep waiting';

export const pin = clusterCommand<Options>(
  {
    usage: 'pin [name]',
    summary: 'Replace pods that are not protected yet',
    description:
      'replace pods that have no pin, in waves. Such pods read your sources directly, so a bad edit can reach all of them at once. A pod has no pin if it is older than its policy, or was created while our admission webhook was down',
    example: 'kubectl reload pin --all -n shop',
    options: [
      new Option('--all', 'every policy of the namespace that replaces pods, one after the other'),
      timeoutOption('how long to wait for each policy; a timeout does not stop the operator', '1h'),
    ],
    exitCodes:
      '0 every pod has a pin; 1 --timeout has passed (run the command again), or the policy reloads its pods and needs no pins; 2 the command line is wrong.',
  },
  async ({ cluster, args: [name], options: { all = false, timeout } }) => {
    // Exactly one of the name and --all is needed.
    if (all === (name !== undefined))
      throw new Misuse('specify a policy to pin, or --all for every policy in the namespace');
    const policies =
      name === undefined
        ? (await listPolicies(cluster)).filter((it) => alwaysReplacesPods(it) && isEnforcing(it))
        : [await getPolicy(cluster, name)];
    if (policies.length === 0)
      return refused(
        `no policy in the namespace ${cluster.namespace} pins pods: see kubectl reload status`,
      );
    if (!policies.every(alwaysReplacesPods))
      return refused(
        `${name} reloads pods while they run, and does not pin them: kubectl rollout restart gives them their sidecar`,
      );
    const inactive = policies.find((it) => !isEnforcing(it));
    if (inactive !== undefined)
      return refused(`${name} does not pin pods, because its mode is ${inactive.spec.mode}`);
    let stdout = '';
    for (const policy of policies) {
      const { metadata } = policy;
      const message = explainNoPins(policy);
      if (message !== null) {
        if (!all) return refused(message);
        stdout += `${message}\n`;
        continue;
      }
      if (all) console.error(`pinning the pods of ${metadata.name}`);
      const problem = await pinPods(cluster, metadata.name, timeout);
      if (problem !== null) return { exitCode: 1, stdout, stderr: [problem, TIMEOUT_ADVICE] };
      stdout += `all managed pods of ${metadata.name} are pinned\n`;
    }
    return done(stdout);
  },
);

function isEnforcing({ spec: { mode } }: ReloadPolicy): boolean {
  return mode !== 'Observe' && mode !== 'Leave';
}

/** Says why the policy will pin no pod. Returns null if nothing prevents the pins. */
function explainNoPins(policy: ReloadPolicy): string | null {
  const harm = policy.status?.memory?.harm;
  if (!readsLive(policy) && harm === undefined) return null;
  const why =
    harm === undefined
      ? whyUnprotected(policy)
      : `a restart could do harm, because ${sayDeliveryReason(harm)}`;
  return `${policy.metadata.name} pins no pod: ${why}`;
}

/**
 * Sets `mode: Pin`, waits until all pods have a pin, and resets the mode. Returns null on success,
 * or else an error message.
 */
async function pinPods(cluster: Cluster, name: string, timeout: string): Promise<string | null> {
  const path = policiesAt(cluster.namespace, name);
  const earlierMode = (await cluster.kube.get<ReloadPolicy>(path))?.spec.mode;
  await cluster.kube.patch(path, { spec: { mode: 'Pin' } }, 'merge');
  let message = '';
  const isPinned = await poll(async () => {
    const { metadata, status } = await getPolicy(cluster, name);
    const currentStatus = status?.observedGeneration === metadata.generation ? status : undefined;
    message = currentStatus?.message ?? 'the operator has not seen the policy yet';
    // Use the planner's own phase. `status.phase` also reflects unmanaged and failing pods, so it
    // may not become Healthy even though the pinning is complete.
    if (progressOf(currentStatus)?.phase === 'Healthy') return true;
    // While the sources contain a failed edit, the policy never becomes Healthy. So also count the
    // protected pods.
    const { pods, candidateRevision } = currentStatus ?? {};
    const areAllProtected = pods !== undefined && pods.protected === pods.managed;
    return areAllProtected && candidateRevision === undefined ? true : null;
  }, millis(timeout));
  if (!isPinned) return `${name} has pods without a pin after ${timeout}: ${message}`;
  const policy = await getPolicy(cluster, name);
  if (policy.spec.mode !== 'Pin')
    return `the mode of ${name} was changed while its pods were being pinned`;
  // A null mode removes the field, so the policy inherits the mode of its class. It must not
  // inherit Observe: pinned pods would get no edits. `earlierMode` is not enough to decide, because
  // it is Pin if an earlier run timed out.
  const classMode = classModeOf(policy.spec, await readClasses(cluster.kube, [policy]));
  const mode = earlierMode === 'Enforce' || classMode === 'Observe' ? 'Enforce' : null;
  await cluster.kube.patch(path, { spec: { mode } }, 'merge');
  return null;
}

export const leave = clusterCommand<Options>(
  {
    usage: 'leave [name]',
    summary: 'Return pods to their live config',
    description:
      'stop using Fleet Reload for an app. Its pods are replaced, in waves, by pods that read your sources directly. Then the command deletes the policy and its copies of your config',
    example: 'kubectl reload leave web -n shop',
    options: [
      new Option('--all', 'every policy of the namespace'),
      timeoutOption('how long to wait; a timeout does not stop the operator', '1h'),
    ],
    exitCodes:
      '0 done; 1 --timeout has passed, or the sources contain an edit that failed; 2 the command line is wrong. After a timeout, run the command again. After a failed edit, the command changes nothing, because new pods would start with that edit: fix the sources first.',
  },
  async ({ cluster, args: [name], options: { all = false, timeout } }) => {
    if (all === (name !== undefined))
      throw new Misuse('specify a policy to remove, or --all for every policy in the namespace');
    const policies =
      name === undefined ? await listPolicies(cluster) : [await getPolicy(cluster, name)];
    if (policies.length === 0)
      return refused(`there is no ReloadPolicy in the namespace ${cluster.namespace}`);
    const generated = policies.find(isGenerated)?.spec.targets.workload;
    if (generated !== undefined) {
      const command = all
        ? `label namespace ${cluster.namespace} fleetreload.dev/protect-`
        : `annotate ${generated.kind.toLowerCase()}/${generated.name} -n ${cluster.namespace} fleetreload.dev/protect=false`;
      return refused(
        `the operator would generate the policy again. A generated policy leaves by itself after: kubectl ${command}`,
      );
    }
    const warnings = (
      await Promise.all(policies.map((policy) => warnOfFailedSources(cluster, policy)))
    ).flat();
    for (const { set, message } of await warnOfRefusedTemplates(cluster.kube, cluster.namespace))
      if (policies.some(({ spec }) => selects(spec.targets, set))) warnings.push(message);
    if (warnings.length > 0) return refused(warnings);

    for (const { metadata } of policies)
      await cluster.kube.patch(
        policiesAt(cluster.namespace, metadata.name),
        { spec: { mode: 'Leave' } },
        'merge',
      );
    let staying: readonly ReloadPolicy[] = policies;
    await poll(async () => {
      const found = await Promise.all(
        staying.map(({ metadata }) => findPolicy(cluster, metadata.name)),
      );
      const existing = found.filter((policy) => policy !== null);
      for (const { metadata } of existing.filter(hasLeft))
        await cluster.kube.remove(policiesAt(cluster.namespace, metadata.name));
      staying = existing.filter((policy) => !hasLeft(policy));
      return staying.length === 0 ? true : null;
    }, millis(timeout));
    if (staying.length === 0)
      return done(
        policies
          .map(({ metadata }) => `${metadata.name} has left: its pods read the live objects`)
          .join('\n'),
      );
    const timeoutMessages = staying.map(
      ({ metadata, status }) =>
        `${metadata.name} has not left within ${timeout}: ${status?.message}`,
    );
    return refused([...timeoutMessages, TIMEOUT_ADVICE]);
  },
);

/** After `leave`, new pods start on the live sources. If that content has failed before, they would fail too. */
async function warnOfFailedSources(
  cluster: Cluster,
  policy: ReloadPolicy,
): Promise<readonly string[]> {
  const progress = judgeProgress(policy, await readSourceVersions(cluster, policy));
  if (progress.kind !== 'failed' || policy.status?.sourceRevision === policy.status?.stableRevision)
    return [];
  const { name } = policy.metadata;
  return [
    `${name} stays: pods that leave would start on the live content, which failed before. Fix the sources first. ${name}: ${progress.message}`,
  ];
}

export const uninstall = clusterCommand<{ readonly yes?: boolean }>(
  {
    usage: 'uninstall',
    summary: 'Remove Fleet Reload safely',
    description:
      'remove Fleet Reload from the cluster, even if the operator is broken or gone. Running pods stay as they are. Without --yes it only says what it would do',
    example: 'kubectl reload uninstall --yes',
    options: [new Option('--yes', 'do it')],
    exitCodes:
      '0 done, or --yes was not given; 1 something could not be removed: run the command again; 2 the command line is wrong.',
  },
  async ({ cluster, options: { yes = false } }) => {
    const counts = new Map<string, number>();
    const todo: string[] = [];
    const errors: string[] = [];
    // A failed phase or step does not stop the others.
    const recordError = (error: unknown) => void errors.push(describeError(error));
    for (const phase of phases) {
      const steps = (await phase(cluster.kube).catch(recordError)) ?? [];
      for (const { description, run } of steps) {
        if (run === undefined) {
          todo.push(`To do: ${description}`);
          continue;
        }
        // Without --yes, the step is only counted.
        const shouldCount = !yes || (await run().then(() => true, recordError));
        if (shouldCount) counts.set(description, (counts.get(description) ?? 0) + 1);
      }
    }
    const summary = [...counts].map(
      ([description, count]) => `${yes ? '✓' : '○'} ${count} × ${description}\n`,
    );
    const dryRunNote = yes ? [] : ['Nothing was changed. To do it: kubectl reload uninstall --yes'];
    return {
      exitCode: errors.length > 0 ? 1 : 0,
      stdout: summary.join(''),
      stderr: [...todo, ...errors, ...dryRunNote],
    };
  },
);
