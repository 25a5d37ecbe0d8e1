/** Finds what keeps a bad edit from being stopped, for the condition `Protected`. */

import type { TargetPod, Uid } from '../../lib/model/situation.ts';
import type { Condition, Finding } from '../../lib/model/verdict.ts';
import { type Harm, HARMS } from './harm.ts';
import type { PodVitals } from './pods/failing.ts';

/** What the status needs to know, and the steps do not. */
export type Sight = {
  /** All pods that can serve: the target pods, the detached ones, and terminating ones that are still Ready. */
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
  /** Why the pods read all their sources live, if they do. */
  readonly liveBecause?: Harm | null;
};

/** What keeps a bad edit from being stopped, each with its remedy. */
export function findGaps(
  pods: readonly TargetPod[],
  { guarded, whyLeftOut, jobs, unseen, liveBecause }: Sight,
): readonly Finding[] {
  if (liveBecause != null) return findLiveGaps(pods, liveBecause);
  const leftOut = pods.filter(({ managed }) => !managed);
  const older = pods.filter(({ managed, pin }) => managed && pin?.mayBeOlder === true);
  const unpinned = pods.filter(
    ({ uid, managed, pin }) => managed && !guarded.has(uid) && pin?.mayBeOlder !== true,
  );
  const [why = null, ...otherWhys] = new Set(leftOut.map(whyLeftOut));
  const advice =
    why === null || otherWhys.length > 0
      ? `kubectl reload doctor ${sortedNames(leftOut)[0]} says why`
      : why;
  const gap = (count: number, reason: Finding['reason'], text: string) =>
    count === 0 ? [] : [{ reason, text }];
  const some = (group: readonly TargetPod[]) => `${group.length} of ${pods.length} pods`;
  const names = (group: readonly TargetPod[]) => firstThree(sortedNames(group));
  return [
    ...gap(pods.length + jobs === 0 ? 1 : 0, 'NoPods', 'the selector matches no pod'),
    ...gap(
      leftOut.length,
      'Unmanaged',
      `${some(leftOut)} take no part (${names(leftOut)}): ${advice}`,
    ),
    ...gap(
      unseen.length,
      'SecretsUnseen',
      `the operator may not see these Secrets: ${firstThree(unseen)}. Switch the chart's value secrets.enabled on, or name the other sources in spec.sources`,
    ),
    ...gap(
      older.length,
      'PodsMayBeOlder',
      `${some(older)} may run older content, since they started before the last edit (${names(older)}): kubectl reload pin restarts them in waves`,
    ),
    ...gap(
      unpinned.length,
      'PodsUnpinned',
      `${some(unpinned)} read the live objects (${names(unpinned)}): kubectl reload pin restarts them in waves`,
    ),
  ];
}

function findLiveGaps(pods: readonly TargetPod[], harm: Harm): readonly Finding[] {
  const readsLive: Finding = {
    reason: 'ReadsLive',
    text: `edits arrive as without Fleet Reload, because a restart could harm this workload: ${HARMS[harm]}. To allow restarts, write a policy for it`,
  };
  const pinned = sortedNames(pods.filter(({ pin }) => pin?.isLeftover === true));
  if (pinned.length === 0) return [readsLive];
  const text = `no edit reaches pods that are still pinned (${firstThree(pinned)}): delete them when a restart is safe`;
  return [{ reason: 'PinLeftOver', text }, readsLive];
}

export function sayProtection(
  gaps: readonly Finding[],
  { jobs, restless, warnings = [] }: Sight,
): Condition {
  const notes = [
    ...(gaps.length > 0
      ? []
      : ['every pod is pinned or has the sidecar, and the operator sees the sources']),
    ...(jobs === 0
      ? []
      : [
          `${jobs === 1 ? '1 pod of a Job takes' : `${jobs} pods of Jobs take`} no part: Job pods are never reloaded`,
        ]),
    ...(restless.length === 0
      ? []
      : [
          `${firstThree(restless)} changed more than 20 times within an hour: let the policy name its sources without it, or set trigger.minInterval`,
        ]),
    ...warnings.slice(0, 1),
  ];
  const status = gaps.length === 0 ? 'True' : 'False';
  return {
    type: 'Protected',
    status,
    reason: gaps[0]?.reason ?? 'Protected',
    message: sayFindings(gaps, notes),
  };
}

export function sayFindings(findings: readonly Finding[], more: readonly string[]): string {
  return [...findings.map(({ text }) => text), ...more].join('; ');
}

function sortedNames(pods: readonly TargetPod[]): readonly string[] {
  return pods.map(({ name }) => name).toSorted();
}

function firstThree(names: readonly string[]): string {
  return `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
}
