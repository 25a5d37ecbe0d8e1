/**
 * A policy protects its pods if a bad edit would be stopped: every pod is pinned or has the
 * sidecar, and the operator sees all their sources. This file finds the "gaps", the reasons why
 * that is not so. protected-condition.ts reports them.
 */

import {
  DELIVERY_REASONS,
  type DeliveryReason,
  HARMS,
  type Harm,
  isUnprotected,
  SIDECAR_OBSTACLES,
  type SourceDelivery,
} from '../../../lib/model/delivery.ts';
import { sayNames } from '../../../lib/model/first-names.ts';
import type { Finding } from '../../../lib/model/public-status.ts';
import { sayReasons } from '../../../lib/model/reasons.ts';
import type { Millis, Situation, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { type StartupSource } from '../../../lib/model/source-table.ts';
import type { VerdictGroup } from '../../../lib/model/verdicts.ts';
import { byName, followsLiveSources } from '../pods/index.ts';
import type { PodVitals } from './reported-health.ts';

/**
 * How each gap changes a status that would otherwise say that all is well:
 * - `pauses`: we cannot know what some pods run, or cannot reload them, so the phase becomes
 *   Paused.
 * - `isReported`: the phase stays, and the message names the gap.
 * - `none`: only the condition `Protected` shows the gap.
 */
export const GAP_EFFECTS = {
  Unmanaged: 'pauses',
  SecretsUnseen: 'pauses',
  PodsMayBeOlder: 'pauses',
  WebhookBlocked: 'pauses',
  CommandOutdated: 'pauses',
  HandleUnusable: 'pauses',
  ReadsLive: 'isReported',
  SidecarMissing: 'isReported',
  WorkloadMissing: 'isReported',
  NoPods: 'none',
  // The verdict `LeftoverPin` pauses the policy.
  PinLeftOver: 'none',
  SourceReadLive: 'none',
  WebhookDown: 'none',
  PodsUnpinned: 'none',
  InvalidDelivery: 'none',
  UnknownStrategy: 'none',
  NoReadinessProbe: 'none',
} as const;
export type Gap = Finding & { readonly reason: keyof typeof GAP_EFFECTS };

/** `values` has a digest for each of the source's last contents, oldest first. */
export type StartupValues = Pick<StartupSource, 'source' | 'values'>;

/** Observations that only the status needs. No step of a rollout reads them. */
export type StatusInput = {
  /** One for each pod of the situation. */
  readonly vitals: readonly PodVitals[];
  /** Detached and terminating pods that are still Ready. Their health does not count. */
  readonly departing: readonly PodVitals[];
  /** The pods of both lists that have neither a pin nor the policy's sidecar. */
  readonly unguarded: ReadonlySet<Uid>;
  /** Why the sidecars of these pods could not reload their apps. */
  readonly handleFaults?: ReadonlyMap<Uid, string>;
  /** The pods whose sidecar cannot ask for each present command of the policy. */
  readonly withOldCommand?: ReadonlySet<Uid>;
  /** The pods without a readiness probe. */
  readonly unprobed?: ReadonlySet<Uid>;
  /** The pods without the sidecar that `pinCommand` replaces. */
  readonly awaitingSidecar?: ReadonlySet<Uid>;
  /** The pods without the sidecar that only a person may replace. */
  readonly unsafeToRestart?: ReadonlyMap<Uid, Harm>;
  /** The pods that only a person may replace, and whose pins keep edits from them. */
  readonly leftoverPins?: ReadonlySet<Uid> | undefined;
  /** The Live sources whose edits are compared with the starts of pods. */
  readonly startupSources?: readonly StartupValues[] | undefined;
  /** The last edit of the sources that the policy follows. */
  readonly editedAt?: Millis | undefined;
  /** The verdicts in the status, if they are about the same revision. */
  readonly lastVerdicts?: readonly VerdictGroup[] | undefined;
  /** A person wrote the policy, with a handle that reloads. */
  readonly hasAskedForReloads?: boolean;
  /** The signal of the handle, if it sends one. */
  readonly signal?: string | undefined;
  readonly namespace: string;
  /** The command that protects this policy's existing pods. */
  readonly pinCommand: string;
  /** Whether `kubectl reload undo` would be accepted. Only asked while pods are failing. */
  readonly acceptsUndo?: () => boolean;
  /** Why the webhook left a pod out, if it said so. */
  readonly whyLeftOut: (pod: TargetPod) => string | null;
  /** Set if no workload was found. `workload` is known not to exist. */
  readonly missingTarget?: { readonly workload?: string } | undefined;
  /** How many pods of Jobs the policy selects. They are left out on purpose. */
  readonly jobs: number;
  /** Secrets that the pods read, and the operator may not see. */
  readonly unseen: readonly string[];
  /** Sources that change more than 20 times an hour. */
  readonly restless: readonly string[];
  /** Settings of the chart or the workloads that do not fit the policy. */
  readonly warnings?: readonly string[];
  /** What the sidecar and an autoscaler do to each other. */
  readonly autoscaling?: readonly string[];
  /** Names a policy that runs different content of a shared source. */
  readonly otherVerdict?: string | null;
  /** Names an entry of `fleet.sources` that no member of the policy's fleet reads. */
  readonly unreadEntry?: string | null;
  /** For a generated policy: the delivery of each source, and a mistake in the annotations. */
  readonly deliveries?: readonly SourceDelivery[];
  readonly mistake?: string | null;
  /** False if the policy follows no source. */
  readonly hasSources?: boolean;
  /** While the sources cannot be read: the revision that they had before. */
  readonly lastRead?: string | undefined;
};

/** Lists the gaps, each with its remedy. The first one becomes the condition's reason. */
export function findGaps(situation: Situation, input: StatusInput): readonly Gap[] {
  const { pods, source } = situation;
  const { mistake } = input;
  const mistakes: Gap[] = mistake ? [{ reason: 'InvalidDelivery', text: mistake }] : [];
  const liveReason = whyAllLive(input);
  const leftovers = findLeftoverPins(pods, input);
  if (liveReason !== null) {
    const text = `edits arrive as without Fleet Reload, because ${DELIVERY_REASONS[liveReason]}`;
    return [...mistakes, ...leftovers, { reason: 'ReadsLive', text }];
  }
  // A policy finds its sidecars by the names of its sources. After a typo in a name, the pods only
  // seem to lack the sidecar, and a restart would not help.
  const isSourceMissing = source.kind === 'blocked' && source.reason === 'SourceMissing';
  const lacksSidecar = ({ uid }: TargetPod) =>
    input.unguarded.has(uid) && isOlderThanPolicy(uid, input);
  const inDoubt = isSourceMissing ? pods.filter(lacksSidecar) : [];
  const fixSource = 'create the missing source, or correct its name';
  if (inDoubt.length > 0)
    return sayPods('Unmanaged', inDoubt, pods, 'are not protected', fixSource);
  const unprobed = pods.filter(({ uid }) => input.unprobed?.has(uid));
  const addProbe = 'add one, because they stay Ready if an edit stops the app from serving';
  return [
    ...findWebhookGaps(situation),
    ...mistakes,
    ...leftovers,
    ...findOldCommands(pods, input),
    ...findUnusableHandles(pods, input),
    ...findMissingSidecars(situation, input),
    ...findUnknownStrategies(situation),
    ...findEmptySelector(pods, input),
    ...findUnmanagedPods(pods, input),
    ...findUnseenSecrets(input),
    ...findUnpinnedPods(pods, input),
    ...findUnpinnedDetached(situation, input),
    ...findSourcesMadeLive(input),
    // This gap comes last: `wait` and `pin` accept it, so it must not hide another one.
    ...sayPods('NoReadinessProbe', unprobed, pods, 'have no readiness probe', addProbe),
  ];
}

/**
 * A generated policy follows no source if the pods read all their config live. This returns the
 * reason of the first unprotected source. Null if there is none, or if the policy follows a source.
 */
export function whyAllLive({ deliveries = [], hasSources }: StatusInput): DeliveryReason | null {
  if (hasSources) return null;
  return deliveries.find(isUnprotected)?.reason ?? null;
}

/** We would roll the source out, but cannot. Nobody has asked for it to be read live. */
export function isMadeLive({ delivery, reason }: SourceDelivery): boolean {
  return delivery === 'Live' && (reason === 'KeepsChanging' || reason in SIDECAR_OBSTACLES);
}

function findSourcesMadeLive({ deliveries = [] }: StatusInput): readonly Gap[] {
  const live = deliveries.find(isMadeLive);
  if (live === undefined) return [];
  const text = `${live.source} is read live, because ${DELIVERY_REASONS[live.reason]}`;
  return [{ reason: 'SourceReadLive', text }];
}

/** A pod that was pinned under an earlier delivery gets no edit of that source. */
export function createLeftoverTest(input: StatusInput): (pod: TargetPod) => boolean {
  const isAllLive = whyAllLive(input) !== null;
  return ({ uid, pin }) =>
    input.leftoverPins?.has(uid) || (isAllLive && pin?.isLeftover === true && !pin.needsUnpin);
}

function findLeftoverPins(pods: readonly TargetPod[], input: StatusInput): readonly Gap[] {
  const pinned = sortedNames(pods.filter(createLeftoverTest(input)));
  if (pinned.length === 0) return [];
  const text = `no edit reaches pods that are still pinned (${sayNames(pinned)}): delete them when a restart is safe`;
  return [{ reason: 'PinLeftOver', text }];
}

function findWebhookGaps({ isWebhookAway, blockedWebhookPort }: Situation): readonly Gap[] {
  if (blockedWebhookPort !== undefined) {
    const reason = 'WebhookBlocked';
    return [{ reason, text: sayReasons([{ reason, text: String(blockedWebhookPort) }]) }];
  }
  const text = 'no pod of the webhook is Ready, so new pods are not protected';
  return isWebhookAway ? [{ reason: 'WebhookDown', text }] : [];
}

function findOldCommands(pods: readonly TargetPod[], input: StatusInput): readonly Gap[] {
  const { withOldCommand } = input;
  const affected = withOldCommand?.size ? pods.filter(({ uid }) => withOldCommand.has(uid)) : [];
  const [first] = affected.toSorted(byName);
  if (first === undefined) return [];
  const problem = 'were created without the present commands of the policy';
  const remedy = input.awaitingSidecar?.has(first.uid)
    ? sayHowToPin(input)
    : 'only their successors can get it, so delete each pod when that is safe';
  return sayPods('CommandOutdated', affected, pods, problem, remedy);
}

function findUnusableHandles(pods: readonly TargetPod[], input: StatusInput): readonly Gap[] {
  const { handleFaults, withOldCommand } = input;
  const affected = pods.filter(({ uid }) => handleFaults?.has(uid) && !withOldCommand?.has(uid));
  const [text = ''] = affected.flatMap(({ uid }) => handleFaults?.get(uid) ?? []).toSorted();
  return sayPods('HandleUnusable', affected, pods, 'cannot be reloaded with spec.handle', text);
}

function findMissingSidecars(situation: Situation, input: StatusInput): readonly Gap[] {
  const { pods } = situation;
  const affected = pods.filter((pod) => followsLiveSources(situation, pod));
  const first = affected.find((pod) => input.whyLeftOut(pod) !== null) ?? affected[0];
  if (first === undefined) return [];
  const why = explainMissingSidecar(first, input);
  const problem = 'have no working sidecar, and get edits as without Fleet Reload';
  return sayPods('SidecarMissing', affected, pods, problem, why);
}

function explainMissingSidecar(pod: TargetPod, input: StatusInput): string {
  // A managed pod has the sidecar, but that sidecar is cut off. Any other pod has no sidecar.
  if (pod.managed)
    return 'it does not reach the operator, so check the NetworkPolicies with kubectl reload doctor';
  return input.whyLeftOut(pod) ?? sayHowToAddSidecar(pod, input);
}

function sayHowToAddSidecar({ uid }: TargetPod, input: StatusInput): string {
  const harm = input.unsafeToRestart?.get(uid);
  if (harm !== undefined)
    return `a restart could harm the workload, because ${HARMS[harm]}. Delete each pod when that is safe`;
  return input.awaitingSidecar?.has(uid) ? sayHowToPin(input) : 'their successors will get it';
}

function findUnknownStrategies({ workloads }: Situation): readonly Gap[] {
  const names = workloads
    .filter(({ ownPace }) => ownPace === 'UnknownStrategy')
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const text = `new templates have no waves, because Fleet Reload does not know the update strategy of ${sayNames(names)}`;
  return [{ reason: 'UnknownStrategy', text }];
}

function findEmptySelector(
  pods: readonly TargetPod[],
  { jobs, missingTarget }: StatusInput,
): readonly Gap[] {
  if (pods.length + jobs > 0) return [];
  if (missingTarget === undefined)
    return [{ reason: 'NoPods', text: 'the selector matches no pod' }];
  const { workload } = missingTarget;
  const problem = workload
    ? `${workload} does not exist`
    : 'spec.targets matches no pod and no known workload';
  return [
    { reason: 'WorkloadMissing', text: `${problem}: create the workload, or correct the policy` },
  ];
}

function findUnmanagedPods(pods: readonly TargetPod[], input: StatusInput): readonly Gap[] {
  // The gaps `SidecarMissing` and `PinLeftOver` report the others.
  const leftOut = pods.filter(
    ({ uid, managed, readsLive }) => !managed && !readsLive && !input.leftoverPins?.has(uid),
  );
  const byRemedy = Map.groupBy(
    leftOut.filter(({ uid }) => isOlderThanPolicy(uid, input)),
    (pod) => sayHowToAddSidecar(pod, input),
  );
  const older = [...byRemedy].flatMap(([remedy, group]) =>
    sayPods('Unmanaged', group, pods, 'have no sidecar yet', remedy),
  );
  const others = leftOut.filter(({ uid }) => !isOlderThanPolicy(uid, input));
  const why = explainLeftOut(others, input);
  return [...older, ...sayPods('Unmanaged', others, pods, 'are not protected', why)];
}

function isOlderThanPolicy(uid: Uid, input: StatusInput): boolean | undefined {
  return input.awaitingSidecar?.has(uid) || input.unsafeToRestart?.has(uid);
}

/** The webhook's reason. It names a pod unless all these pods have the same one. */
function explainLeftOut(pods: readonly TargetPod[], { whyLeftOut }: StatusInput): string {
  const explained = pods.filter((pod) => whyLeftOut(pod) !== null);
  const [first] = explained.toSorted(byName);
  if (first === undefined) return `kubectl reload doctor ${sortedNames(pods)[0]} says why`;
  const reason = whyLeftOut(first) ?? '';
  const isShared = pods.every((pod) => whyLeftOut(pod) === reason);
  return isShared ? reason : `in ${first.name}, ${reason}`;
}

function findUnseenSecrets({ unseen }: StatusInput): readonly Gap[] {
  if (unseen.length === 0) return [];
  const text = `the operator may not see these Secrets: ${sayNames(unseen)}. Label the namespace and switch the chart's value secrets.enabled on, or name the other sources in spec.sources`;
  return [{ reason: 'SecretsUnseen', text }];
}

function findUnpinnedPods(pods: readonly TargetPod[], input: StatusInput): readonly Gap[] {
  const older = pods.filter(({ managed, pin }) => managed && pin?.mayBeOlder);
  const others = pods.filter(
    ({ uid, managed, pin }) => managed && input.unguarded.has(uid) && !pin?.mayBeOlder,
  );
  // With NextStart it is expected that a pod runs older content, so the policy is not paused.
  const reason = usesNextStart(input) ? 'PodsUnpinned' : 'PodsMayBeOlder';
  const problem = 'may run older content, since they started before the last edit';
  return [
    ...sayPods(reason, older, pods, problem, sayHowToPin(input)),
    ...sayPods('PodsUnpinned', others, pods, 'read the live objects', sayHowToPin(input)),
  ];
}

/** A detached pod is in no wave, but it serves until its successor is Ready. */
function findUnpinnedDetached(
  { removed, workloads }: Situation,
  { departing, unguarded }: StatusInput,
): readonly Gap[] {
  const guarded = new Set(departing.map(({ uid }) => uid)).difference(unguarded);
  const names = removed
    .filter(({ uid, isUnpinned }) => isUnpinned && !guarded.has(uid))
    .filter(({ uid }) => workloads.some(({ detached }) => detached.includes(uid)))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const text = `pods read the live objects until their successors are Ready (${sayNames(names)})`;
  return [{ reason: 'PodsUnpinned', text }];
}

function usesNextStart({ deliveries = [] }: StatusInput): boolean {
  return deliveries.some(({ delivery }) => delivery === 'NextStart');
}

function sayHowToPin(input: StatusInput): string {
  return usesNextStart(input)
    ? 'their successors will be pinned'
    : `${input.pinCommand} restarts them in waves`;
}

/** The gap of the `affected` pods, if there are any. */
function sayPods(
  reason: Gap['reason'],
  affected: readonly TargetPod[],
  all: readonly TargetPod[],
  problem: string,
  remedy: string,
): readonly Gap[] {
  const names = sayNames(sortedNames(affected));
  const text = `${affected.length} of ${all.length} pods ${problem} (${names}): ${remedy}`;
  return affected.length === 0 ? [] : [{ reason, text }];
}

function sortedNames(pods: readonly TargetPod[]): readonly string[] {
  return pods.map(({ name }) => name).toSorted();
}
