/**
 * The commands `pin` and `leave`. A pod with a pin refers to immutable copies of one revision in
 * place of the sources. Both commands set the policy's `spec.mode`, and wait while the operator
 * replaces the pods.
 */

import { Option } from 'commander';
import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { readDeliveries } from '../../lib/delivery/policy-deliveries.ts';
import {
  alwaysReplacesPods,
  hasLeft,
  hasReason,
  hasReasonOfKind,
  isGenerated,
  readsLive,
} from '../../lib/inject/claim.ts';
import { policiesAt } from '../../lib/kube/client.ts';
import { needsSidecar, sayDeliveryReason } from '../../lib/model/delivery.ts';
import { progressOf } from '../../lib/policy/policy-status.ts';
import { whyUnprotected } from '../../lib/policy/protection.ts';
import { classModeOf } from '../../lib/policy/read-policy.ts';
import { escaped } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { isOtherOwner } from '../../lib/workloads/pod-owner.ts';
import { selects } from '../../lib/workloads/selector.ts';
import { warnOfRefusedTemplates } from '../actions/removal.ts';
import { type Cluster, poll, waitUntil } from '../cluster/cluster.ts';
import {
  findPolicy,
  getPolicy,
  HIDDEN_CLASS,
  listPolicies,
  readClasses,
} from '../cluster/objects.ts';
import { requireNamespace } from '../cluster/operators.ts';
import { judgeProgress, readSourceVersions } from '../cluster/progress.ts';
import { requireSwitchedOn } from '../cluster/service-state.ts';
import { readProtection } from '../doctor/protection.ts';
import { createWaitLog, type WaitLog } from '../show/wait-progress.ts';
import { done, Misuse, refused } from '../terminal/outcome.ts';
import { clusterCommand, timeoutOption } from './command.ts';

type Options = { readonly all?: boolean; readonly timeout: string };

type Mode = ReloadPolicy['spec']['mode'];

/** How long to wait for the operator, and where to say so. */
type Wait = { readonly timeout: string; readonly log: WaitLog };

const TIMEOUT_ADVICE = 'The operator is still working. Run the command again to keep waiting';

/** How long `pin --all` waits for the policies of a namespace that has just been labelled. */
const GENERATION_MS = 60_000;

export const pin = clusterCommand<Options>(
  {
    usage: 'pin [name]',
    summary: 'Replace pods that are not protected yet',
    description:
      'replace, in waves, the pods that have neither a pin nor the sidecar. Such pods read your sources directly, so a bad edit can reach all of them at once. They are older than their policy, or were created while our admission webhook was down. If a restart could do harm, as to a single database pod, the command replaces nothing, and says which pods to delete when that is safe. A written policy with the handle restart has no such check',
    example: 'kubectl reload pin --all -n shop',
    options: [
      new Option('--all', 'every policy of the namespace, one after the other'),
      timeoutOption('how long to wait for each policy; a timeout does not stop the operator', '1h'),
    ],
    exitCodes:
      '0 all pods are protected, except those of generated policies that --all has skipped and named; 1 --timeout has passed (run the command again), the rollout needs your decision, the namespace is off, or other pods stay unprotected; 2 the command line is wrong.',
  },
  async ({ cluster, args: [name], options: { all = false, timeout }, progressScreen }) => {
    // Exactly one of the name and --all is needed.
    if (all === (name !== undefined))
      throw new Misuse('specify a policy to pin, or --all for every policy in the namespace');
    const wait = { timeout, log: createWaitLog(progressScreen) };
    const policies =
      name === undefined ? await listEnforcing(cluster, wait) : [await getPolicy(cluster, name)];
    await requireSwitchedOn(cluster, policies);
    if (policies.length === 0)
      return refused(
        `no policy in the namespace ${cluster.namespace} protects pods: see kubectl reload status -n ${cluster.namespace}`,
      );
    const inactive = policies.find((it) => !isEnforcing(it));
    if (inactive !== undefined)
      return refused(`${name} does not pin pods, because its mode is ${inactive.spec.mode}`);

    let stdout = '';
    const problems: string[] = [];
    for (const { metadata } of policies) {
      const { kind, message } = await protectPods(cluster, metadata.name, wait);
      if (kind === 'undecided') return { exitCode: 1, stdout, stderr: [...problems, message] };
      if (kind === 'unfinished') {
        const advice = `${TIMEOUT_ADVICE}, or remove the policy's spec.mode to stop it`;
        return { exitCode: 1, stdout, stderr: [...problems, message, advice] };
      }
      if (kind === 'protected' || (kind === 'skipped' && all)) stdout += `${message}\n`;
      else problems.push(message);
    }
    return { exitCode: problems.length > 0 ? 1 : 0, stdout, stderr: problems };
  },
);

/** People run `pin --all` right after they label a namespace, so this waits for its policies. */
async function listEnforcing(
  cluster: Cluster,
  { timeout, log }: Wait,
): Promise<readonly ReloadPolicy[]> {
  await requireNamespace(cluster);
  await requireSwitchedOn(cluster, []);
  const hasAllPolicies = async () => {
    log.sayIfSlow('waiting for the operator to generate the policies');
    return (await readProtection(cluster)).every(({ gap }) => !gap?.awaitsPolicy);
  };
  await waitUntil(hasAllPolicies, Math.min(GENERATION_MS, millis(timeout)));
  return (await listPolicies(cluster)).filter(isEnforcing);
}

function isEnforcing({ spec: { mode } }: ReloadPolicy): boolean {
  return mode !== 'Observe' && mode !== 'Leave';
}

/**
 * `skipped`: a restart would do harm, or would change nothing. `leftOut`: some pods cannot be
 * protected. `undecided`: the rollout is waiting for a person.
 */
type PinResult = {
  readonly kind: 'protected' | 'skipped' | 'leftOut' | 'undecided' | 'unfinished';
  readonly message: string;
};

async function protectPods(cluster: Cluster, name: string, wait: Wait): Promise<PinResult> {
  // Only a policy that has read its sources knows whether a restart is safe.
  const before = await waitForPolicy(
    cluster,
    name,
    wait,
    (it) => it.stableRevision !== undefined || it.phase !== 'Progressing',
  );
  if (before instanceof Problem) return { kind: 'unfinished', message: before.message };
  if (before.status?.stableRevision === undefined)
    return { kind: 'leftOut', message: `${name} pins no pod: ${before.status?.message}` };
  if (readsLive(before))
    return { kind: 'skipped', message: `${name} pins no pod: ${whyUnprotected(before)}` };
  const harm = before.status?.memory?.harm;
  if (harm !== undefined) return await leaveToPerson(cluster, before, harm);

  // `before` has the mode that the policy inherits, and not its own.
  const stored = await cluster.kube.get<ReloadPolicy>(policiesAt(cluster.namespace, name));
  await setMode(cluster, name, 'Pin');
  const after = await waitForPolicy(
    cluster,
    name,
    wait,
    (it, policy) => (hasFinishedPinning(it) && !isSidecarInDoubt(policy)) || needsDecision(it),
    'Pin',
  );
  if (after instanceof Problem) return { kind: 'unfinished', message: after.message };
  if (!hasFinishedPinning(after.status ?? {}))
    return { kind: 'undecided', message: describeDecision(after) };
  // Another run of this command, or a person, may have set the mode meanwhile.
  if (after.spec.mode === 'Pin') await resetMode(cluster, before, stored?.spec.mode);

  const gap = whyUnprotected(after);
  if (gap === null) return { kind: 'protected', message: `all pods of ${name} are protected` };
  return {
    kind: 'leftOut',
    message: `${name} is not fully protected: ${gap}. If you fix what left a pod out, delete that pod, and run the command again`,
  };
}

/** A restart could do harm, so a person chooses its time. */
async function leaveToPerson(
  cluster: Cluster,
  policy: ReloadPolicy,
  harm: string,
): Promise<PinResult> {
  const { name } = policy.metadata;
  const row = (await readProtection(cluster)).find(({ policies }) => policies.includes(name));
  if (row?.gap === null) return { kind: 'protected', message: `all pods of ${name} are protected` };
  const advice = row ? `; ${row.gap.message}: ${row.gap.command}` : '';
  const why = `a restart could do harm, because ${sayDeliveryReason(harm)}`;
  return { kind: 'skipped', message: `${name} pins no pod: ${why}${advice}` };
}

function hasFinishedPinning(status: ReloadPolicyStatus): boolean {
  if (hasReason({ status }, 'Pinning')) return false;
  if (hasReason({ status }, 'AwaitingScaleUp')) return true;
  // Use the planner's own phase. `status.phase` also reflects unmanaged and failing pods, so it
  // may not become Healthy even though the pinning is complete.
  if (progressOf(status)?.phase === 'Healthy') return true;
  // While the sources contain a failed edit, the policy never becomes Healthy. So also count the
  // protected pods.
  const { pods, candidateRevision } = status;
  return pods !== undefined && pods.protected === pods.managed && candidateRevision === undefined;
}

/**
 * True while a pod is trying to start without the sidecar, and until `Auto` has then changed to
 * Restart. The pinning continues after that change.
 */
function isSidecarInDoubt(policy: ReloadPolicy): boolean {
  const { exemptions = [], hasSidecarFailed } = policy.status?.memory ?? {};
  if (exemptions.some(({ verdict }) => verdict === 'Trying')) return true;
  const keepsSidecar = readDeliveries(policy).some(
    (it) => needsSidecar(it) && it.reason !== 'Auto',
  );
  return hasSidecarFailed === true && !keepsSidecar && !alwaysReplacesPods(policy);
}

/** An approval is a planned step of a rollout, so `pin` waits for it, as `wait` does. */
function needsDecision(status: ReloadPolicyStatus): boolean {
  const failsOnStable = status.conditions?.some(({ reason }) => reason === 'Outage') ?? false;
  return failsOnStable || hasReasonOfKind({ status }, 'decision');
}

function describeDecision(policy: ReloadPolicy): string {
  const { metadata, spec, status } = policy;
  const mayBeHttpGate = hasReason(policy, 'GateUnknown') && (spec.gates.http ?? []).length > 0;
  const hint = mayBeHttpGate ? "If the app is healthy, the gate's port or path may be wrong. " : '';
  const next = `Pinning continues after your fix or decision: run the command again to wait for it, or remove the policy's spec.mode to stop it`;
  return `${metadata.name} needs your decision: ${status?.message}. ${hint}${next}`;
}

/** Throws if somebody has run `off` after this command set `mode`. */
async function requireStillOn(cluster: Cluster, policy: ReloadPolicy, mode: Mode): Promise<void> {
  if (!hasReason(policy, 'SwitchedOff')) return;
  const note = `${policy.metadata.name} keeps spec.mode: ${mode}, so more pods may be replaced later. `;
  await requireSwitchedOn(cluster, [policy], mode === undefined ? '' : note);
}

/**
 * Waits until the status describes the present spec, and `holds`. Prints what it is waiting for.
 */
async function waitForPolicy(
  cluster: Cluster,
  name: string,
  { timeout, log }: Wait,
  holds: (status: ReloadPolicyStatus, policy: ReloadPolicy) => boolean,
  writtenMode?: Mode,
): Promise<ReloadPolicy | Problem> {
  let message = '';
  const found = await poll(async () => {
    const policy = await getPolicy(cluster, name);
    await requireStillOn(cluster, policy, writtenMode);
    const { metadata, status } = policy;
    const current = status?.observedGeneration === metadata.generation ? status : undefined;
    if (current !== undefined && holds(current, policy)) return policy;
    message = current?.message ?? 'the operator has not seen the policy yet';
    const say = current === undefined ? log.sayIfSlow : log.say;
    say(`${name}: ${escaped(message)}`);
    return null;
  }, millis(timeout));
  return found ?? new Problem(`${name} has unprotected pods after ${timeout}: ${message}`);
}

/** `policy` is as it was before this command set its mode. */
async function resetMode(cluster: Cluster, policy: ReloadPolicy, earlierMode: Mode): Promise<void> {
  // A null mode removes the field, so the policy inherits the mode of its class. It must not
  // inherit Observe: pinned pods would get no edits. `earlierMode` is not enough to decide, because
  // it is Pin if an earlier run timed out.
  const classOf = await readClasses(cluster, [policy]);
  // A class that the user cannot read is known not to observe only if the policy was enforcing it.
  const mayObserve =
    classOf(policy.spec.className ?? '') === HIDDEN_CLASS
      ? earlierMode !== undefined || policy.spec.mode === 'Observe'
      : classModeOf(policy.spec, classOf) === 'Observe';
  const mode = earlierMode === 'Enforce' || mayObserve ? 'Enforce' : null;
  await setMode(cluster, policy.metadata.name, mode);
}

async function setMode({ kube, namespace }: Cluster, name: string, mode: Mode | null) {
  await kube.patch(policiesAt(namespace, name), { spec: { mode } }, 'merge');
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
      '0 done; 1 --timeout has passed, the namespace is off, or the sources contain an edit that failed; 2 the command line is wrong. After a timeout, run the command again. After a failed edit, the command changes nothing, because new pods would start with that edit: fix the sources first.',
  },
  async ({ cluster, args: [name], options: { all = false, timeout }, progressScreen }) => {
    if (all === (name !== undefined))
      throw new Misuse('specify a policy to remove, or --all for every policy in the namespace');
    const policies =
      name === undefined ? await listPolicies(cluster) : [await getPolicy(cluster, name)];
    if (policies.length === 0) {
      await requireNamespace(cluster);
      return refused(`there is no ReloadPolicy in the namespace ${cluster.namespace}`);
    }
    await requireSwitchedOn(cluster, policies);
    const generated = policies.find(isGenerated)?.spec.targets.workload;
    if (generated !== undefined) {
      const advice = adviseOptOut(generated, cluster.namespace, all);
      return refused(`the operator would generate the policy again. ${advice}`);
    }
    const warnings = (
      await Promise.all(policies.map((policy) => warnOfFailedSources(cluster, policy)))
    ).flat();
    for (const { set, message } of await warnOfRefusedTemplates(cluster.kube, cluster.namespace))
      if (policies.some(({ spec }) => selects(spec.targets, set))) warnings.push(message);
    if (warnings.length > 0) return refused(warnings);

    for (const { metadata } of policies) await setMode(cluster, metadata.name, 'Leave');
    const log = createWaitLog(progressScreen);
    const staying = await deleteAfterLeaving(cluster, policies, { timeout, log });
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

function adviseOptOut(workload: { kind: string; name: string }, namespace: string, all: boolean) {
  if (isOtherOwner(workload) && !all)
    return 'Give the pods the annotation fleetreload.dev/protect=false, through their owner';
  const command = all
    ? `label namespace ${namespace} fleetreload.dev/protect-`
    : `annotate ${workload.kind.toLowerCase()}/${workload.name} -n ${namespace} fleetreload.dev/protect=false`;
  return `A generated policy leaves by itself after: kubectl ${command}`;
}

/** Deletes each policy as soon as it has left. Returns the policies that remain at the timeout. */
async function deleteAfterLeaving(
  cluster: Cluster,
  policies: readonly ReloadPolicy[],
  { timeout, log }: Wait,
) {
  let staying = policies;
  await waitUntil(async () => {
    const found = await Promise.all(staying.map((it) => findPolicy(cluster, it.metadata.name)));
    const existing = found.filter((policy) => policy !== null);
    for (const { metadata } of existing.filter(hasLeft))
      await cluster.kube.remove(policiesAt(cluster.namespace, metadata.name));
    staying = existing.filter((policy) => !hasLeft(policy));
    const [next] = staying;
    if (next === undefined) return true;
    await requireStillOn(cluster, next, 'Leave');
    log.sayIfSlow(`waiting for ${staying.map((it) => it.metadata.name).join(', ')} to leave`);
    return false;
  }, millis(timeout));
  return staying;
}

/**
 * After `leave`, new pods start on the live sources. If that content has failed before, they would
 * fail too.
 */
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
