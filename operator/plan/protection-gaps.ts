/**
 * Writes the condition `Protected`. It is True if a bad edit would be stopped: every pod is pinned
 * or has the sidecar, and the operator sees all their sources. A "gap" is a reason why that is not
 * so.
 */

import type { TargetPod, Uid } from '../../lib/model/situation.ts';
import type { Condition, Finding } from '../../lib/model/verdict.ts';
import { type Harm, HARMS } from './harm.ts';
import type { PodVitals } from './pods/failing.ts';

/** What the status needs to know, and the steps do not. */
export type Sight = {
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
  /** Why the pods read all their sources live, if they do. */
  readonly liveBecause?: Harm | null;
};

/** Lists the gaps, each with its remedy. The first one becomes the condition's reason. */
export function findGaps(pods: readonly TargetPod[], sight: Sight): readonly Finding[] {
  const { guarded, jobs, unseen, liveBecause } = sight;
  if (liveBecause != null) return findLiveGaps(pods, liveBecause);
  const leftOut = pods.filter(({ managed }) => !managed);
  const older = pods.filter(({ managed, pin }) => managed && pin?.mayBeOlder);
  const unpinned = pods.filter(
    ({ uid, managed, pin }) => managed && !guarded.has(uid) && !pin?.mayBeOlder,
  );
  const sayPods = (group: readonly TargetPod[], what: string, remedy: string) =>
    `${group.length} of ${pods.length} pods ${what} (${firstThree(sortedNames(group))}): ${remedy}`;
  const pinThem = 'kubectl reload pin restarts them in waves';

  const gaps: Finding[] = [];
  if (pods.length + jobs === 0)
    gaps.push({ reason: 'NoPods', text: 'the selector matches no pod' });
  if (leftOut.length > 0) {
    const text = sayPods(leftOut, 'take no part', explainLeftOut(leftOut, sight));
    gaps.push({ reason: 'Unmanaged', text });
  }
  if (unseen.length > 0) {
    const text = `the operator may not see these Secrets: ${firstThree(unseen)}. Switch the chart's value secrets.enabled on, or name the other sources in spec.sources`;
    gaps.push({ reason: 'SecretsUnseen', text });
  }
  if (older.length > 0) {
    const what = 'may run older content, since they started before the last edit';
    gaps.push({ reason: 'PodsMayBeOlder', text: sayPods(older, what, pinThem) });
  }
  if (unpinned.length > 0) {
    const text = sayPods(unpinned, 'read the live objects', pinThem);
    gaps.push({ reason: 'PodsUnpinned', text });
  }
  return gaps;
}

/** The webhook's reason, if it gave the same one for all these pods. */
function explainLeftOut(pods: readonly TargetPod[], { whyLeftOut }: Sight): string {
  const reasons = [...new Set(pods.map(whyLeftOut))];
  const shared = reasons.length === 1 ? reasons[0] : null;
  return shared ?? `kubectl reload doctor ${sortedNames(pods)[0]} says why`;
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

export function sayProtection(gaps: readonly Finding[], sight: Sight): Condition {
  const [gap] = gaps;
  const notes = sideNotes(sight);
  if (gap !== undefined) {
    const message = sayFindings(gaps, notes);
    return { type: 'Protected', status: 'False', reason: gap.reason, message };
  }
  const allIsWell = 'every pod is pinned or has the sidecar, and the operator sees the sources';
  const message = [allIsWell, ...notes].join('; ');
  return { type: 'Protected', status: 'True', reason: 'Protected', message };
}

/** What is worth saying, although it is no gap. */
function sideNotes({ jobs, restless, warnings = [] }: Sight): readonly string[] {
  const notes: string[] = [];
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

export function sayFindings(findings: readonly Finding[], more: readonly string[]): string {
  return [...findings.map(({ text }) => text), ...more].join('; ');
}

function sortedNames(pods: readonly TargetPod[]): readonly string[] {
  return pods.map(({ name }) => name).toSorted();
}

function firstThree(names: readonly string[]): string {
  return `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
}
