/**
 * Writes the condition `Protected`. It is True if a bad edit would be stopped: every pod is pinned
 * or has the sidecar, and the operator sees all their sources. A "gap" is a reason why that is not
 * so.
 */

import {
  DELIVERY_REASONS,
  type DeliveryReason,
  type SourceDelivery,
} from '../../lib/model/delivery.ts';
import type { Situation, TargetPod, Uid } from '../../lib/model/situation.ts';
import type { Condition } from '../../lib/model/verdict.ts';
import type { PodVitals } from './pods/reported-health.ts';
import { followsLiveSources } from './pods/sidecar-reports.ts';

/**
 * What each gap does to a status that says that all is well:
 * - `pauses`: we cannot know what some pods run, so the phase becomes Paused.
 * - `isReported`: pods follow the live sources. The phase stays, and the message names the gap.
 * - `none`: only the condition `Protected` shows the gap.
 */
export const GAP_EFFECTS = {
  Unmanaged: 'pauses',
  SecretsUnseen: 'pauses',
  PodsMayBeOlder: 'pauses',
  PinLeftOver: 'pauses',
  ReadsLive: 'isReported',
  SidecarMissing: 'isReported',
  NoPods: 'none',
  PodsUnpinned: 'none',
  InvalidDelivery: 'none',
} as const;

export type Gap = { readonly reason: keyof typeof GAP_EFFECTS; readonly text: string };

/** What the status needs to know, and the steps do not. */
export type StatusInput = {
  /**
   * All pods that can serve: the target pods, the detached ones, and terminating ones that are
   * still Ready.
   */
  readonly serving: readonly PodVitals[];
  /** Those that are pinned, or have the policy's sidecar. */
  readonly guarded: ReadonlySet<Uid>;
  /** Why the webhook left a pod out, if it said so. */
  readonly whyLeftOut: (pod: TargetPod) => string | null;
  /** How many pods of Jobs the policy selects. They are left out on purpose. */
  readonly jobs: number;
  /** Secrets that the pods read, and the operator may not see. */
  readonly unseen: readonly string[];
  /** Sources that change more than 20 times an hour. */
  readonly restless: readonly string[];
  /** Settings of the workloads that do not fit the policy. */
  readonly warnings?: readonly string[];
  /** Names a policy that runs different content of a shared source. */
  readonly otherVerdict?: string | null;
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
  const { pods } = situation;
  const { mistake } = input;
  const mistakes: Gap[] = mistake ? [{ reason: 'InvalidDelivery', text: mistake }] : [];
  const liveReason = whyAllLive(input);
  if (liveReason !== null) return [...mistakes, ...findLiveGaps(pods, liveReason)];
  return [
    ...mistakes,
    ...findMissingSidecars(situation, input),
    ...findGapsInPods(pods, input),
    ...findUnpinnedDetached(situation, input),
  ];
}

/** A detached pod is in no wave, but it serves until its successor is Ready. */
function findUnpinnedDetached(
  { departed, workloads }: Situation,
  { guarded }: StatusInput,
): readonly Gap[] {
  const names = departed
    .filter(({ uid, isUnpinned }) => isUnpinned && !guarded.has(uid))
    .filter(({ uid }) => workloads.some(({ detached }) => detached.includes(uid)))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const text = `pods read the live objects until their successors are Ready (${firstThree(names)})`;
  return [{ reason: 'PodsUnpinned', text }];
}

/** Why the pods read all their config live. Null if they do not, or if another gap says so. */
export function whyAllLive({ deliveries = [], hasSources }: StatusInput): DeliveryReason | null {
  if (hasSources) return null;
  return deliveries.find(isUnprotected)?.reason ?? null;
}

/**
 * The pods read the source live, so no wave tests its edits. Certificates and sources that are not
 * config are live on purpose. A Secret that we cannot see has its own gap, `SecretsUnseen`.
 */
function isUnprotected({ delivery, reason }: SourceDelivery): boolean {
  return delivery === 'Live' && !['Unseen', 'Certificate', 'NotConfig'].includes(reason);
}

function findMissingSidecars(situation: Situation, { whyLeftOut }: StatusInput): readonly Gap[] {
  const { pods } = situation;
  const live = pods.filter((pod) => followsLiveSources(situation, pod));
  if (live[0] === undefined) return [];
  const why = live[0].managed
    ? 'it does not reach the operator, so check the NetworkPolicies with kubectl reload doctor'
    : (whyLeftOut(live[0]) ?? 'their successors will get it');
  const text = `${live.length} of ${pods.length} pods have no working sidecar, and get edits as without Fleet Reload (${firstThree(sortedNames(live))}): ${why}`;
  return [{ reason: 'SidecarMissing', text }];
}

function findGapsInPods(pods: readonly TargetPod[], input: StatusInput): readonly Gap[] {
  const { guarded, jobs, unseen } = input;
  const leftOut = pods.filter(({ managed, readsLive }) => !managed && !readsLive);
  const older = pods.filter(({ managed, pin }) => managed && pin?.mayBeOlder);
  const unpinned = pods.filter(
    ({ uid, managed, pin }) => managed && !guarded.has(uid) && !pin?.mayBeOlder,
  );
  const sayPods = (group: readonly TargetPod[], what: string, remedy: string) =>
    `${group.length} of ${pods.length} pods ${what} (${firstThree(sortedNames(group))}): ${remedy}`;
  const isNextStart = input.deliveries?.some(({ delivery }) => delivery === 'NextStart');
  const pinThem = isNextStart
    ? 'their successors will be pinned'
    : 'kubectl reload pin restarts them in waves';

  const gaps: Gap[] = [];
  if (pods.length + jobs === 0)
    gaps.push({ reason: 'NoPods', text: 'the selector matches no pod' });
  if (leftOut.length > 0) {
    const text = sayPods(leftOut, 'take no part', explainLeftOut(leftOut, input));
    gaps.push({ reason: 'Unmanaged', text });
  }
  if (unseen.length > 0) {
    const text = `the operator may not see these Secrets: ${firstThree(unseen)}. Switch the chart's value secrets.enabled on, or name the other sources in spec.sources`;
    gaps.push({ reason: 'SecretsUnseen', text });
  }
  if (older.length > 0) {
    const what = 'may run older content, since they started before the last edit';
    // With NextStart it is expected that a pod runs older content.
    gaps.push({
      reason: isNextStart ? 'PodsUnpinned' : 'PodsMayBeOlder',
      text: sayPods(older, what, pinThem),
    });
  }
  if (unpinned.length > 0) {
    const text = sayPods(unpinned, 'read the live objects', pinThem);
    gaps.push({ reason: 'PodsUnpinned', text });
  }
  return gaps;
}

/** The webhook's reason, if it gave the same one for all these pods. */
function explainLeftOut(pods: readonly TargetPod[], { whyLeftOut }: StatusInput): string {
  const reasons = [...new Set(pods.map(whyLeftOut))];
  const shared = reasons.length === 1 ? reasons[0] : null;
  return shared ?? `kubectl reload doctor ${sortedNames(pods)[0]} says why`;
}

function findLiveGaps(pods: readonly TargetPod[], reason: DeliveryReason): readonly Gap[] {
  const readsLive: Gap = {
    reason: 'ReadsLive',
    text: `edits arrive as without Fleet Reload, because ${DELIVERY_REASONS[reason]}`,
  };
  const pinned = sortedNames(pods.filter(({ pin }) => pin?.isLeftover === true));
  if (pinned.length === 0) return [readsLive];
  const text = `no edit reaches pods that are still pinned (${firstThree(pinned)}): delete them when a restart is safe`;
  return [{ reason: 'PinLeftOver', text }, readsLive];
}

export function sayProtection(gaps: readonly Gap[], input: StatusInput): Condition {
  const [gap] = gaps;
  const notes = sideNotes(input);
  if (gap !== undefined) {
    const message = [...gaps.map(({ text }) => text), ...notes].join('; ');
    return { type: 'Protected', status: 'False', reason: gap.reason, message };
  }
  const allIsWell = 'every pod is pinned or has the sidecar, and the operator sees the sources';
  const message = [allIsWell, ...notes].join('; ');
  return { type: 'Protected', status: 'True', reason: 'Protected', message };
}

/** What is worth saying, although it is no gap. */
function sideNotes({
  jobs,
  restless,
  warnings = [],
  deliveries = [],
  hasSources,
}: StatusInput): readonly string[] {
  const notes: string[] = [];
  const certificate = deliveries.find(({ reason }) => reason === 'Certificate');
  // If the policy follows no source, the gap `ReadsLive` already reports an unprotected one.
  const unprotected = hasSources ? deliveries.find(isUnprotected) : undefined;
  const live = unprotected ?? certificate;
  if (live) notes.push(`${live.source} is read live, because ${DELIVERY_REASONS[live.reason]}`);
  if (jobs > 0) {
    const podsTake = jobs === 1 ? '1 pod of a Job takes' : `${jobs} pods of Jobs take`;
    notes.push(`${podsTake} no part: Job pods are never reloaded`);
  }
  if (restless.length > 0) {
    const remedy = 'let the policy name its sources without it, or set trigger.minInterval';
    notes.push(`${firstThree(restless)} changed more than 20 times within an hour: ${remedy}`);
  }
  return [...notes, ...warnings.slice(0, 1)];
}

function sortedNames(pods: readonly TargetPod[]): readonly string[] {
  return pods.map(({ name }) => name).toSorted();
}

function firstThree(names: readonly string[]): string {
  return `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
}
