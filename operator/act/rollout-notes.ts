/**
 * Collects the facts that only the explanation of a rollout needs: what it changes, how many pods
 * it has reached, and which probe failed.
 */

import type { Memory } from '../../crds/memory.ts';
import { isQuarantined } from '../../lib/model/progress.ts';
import type { Millis, Progress, Situation, TargetPod } from '../../lib/model/situation.ts';
import { summarizeChange } from '../../lib/policy/prose.ts';
import type { FailedProbe } from '../../lib/workloads/failed-probe.ts';
import type { Observed } from '../observe/observe.ts';
import { runsOrIsAskedFor } from '../plan/pods/index.ts';

export type ProbeLookup = {
  readonly rollout: number;
  readonly endsAt: Millis;
  /** Null until the failed probe is found. */
  probe: FailedProbe | null;
};

/**
 * The notes stay in the status until the next rollout, because the candidate's content does not.
 */
export function collectNotes(
  observed: Observed,
  progress: Progress,
  lookup: ProbeLookup | undefined,
): Pick<Memory, 'summary' | 'failedProbe' | 'reach' | 'leftStable'> {
  const { policy, contents, situation } = observed;
  const kept = policy.status?.rollout === progress.rollout ? policy.status.memory : undefined;
  const summary = kept?.summary ?? summarize(progress, contents);
  const found = lookup?.rollout === progress.rollout ? lookup.probe : null;
  const failedProbe = found ?? kept?.failedProbe;
  const reach = isStopping(situation.progress, progress) ? countReach(situation) : kept?.reach;
  const leftStable = noteLeftStable(observed, progress);
  return {
    ...(summary && { summary }),
    ...(failedProbe && { failedProbe }),
    ...(reach && { reach }),
    ...(leftStable && { leftStable }),
  };
}

function summarize(
  { rollout, stable, candidate, releases }: Progress,
  contents: Observed['contents'],
): string {
  const [from, to] = [stable, candidate].map((it) => contents.find(({ name }) => name === it));
  if (from === undefined || to === undefined) return '';
  const workloads = releases.filter((it) => it.rollout === rollout).map(({ owner }) => owner);
  return summarizeChange(from.sources, to.sources, [...new Set(workloads)]);
}

/** The rollout fails or is taken back in this reconcile, so its pods still have the candidate. */
function isStopping(before: Progress | null, after: Progress): boolean {
  // A failed first start refuses the stable revision, which all pods have.
  const refusesStable = before?.candidate === null && isQuarantined(after, before.stable ?? '');
  if (refusesStable) return true;
  if (before?.rollout !== after.rollout || before.candidate === null) return false;
  if (after.candidate === null) return after.outcome !== 'Succeeded';
  return before.failed === null && after.failed !== null;
}

/** `of` counts the replicas, without the extra pods of a rolling update. */
function countReach({ pods, workloads, progress }: Situation): Memory['reach'] {
  const { length: reached } = progress?.candidate == null ? pods : listCanaries(pods, progress);
  // The pods that had the candidate may be gone.
  if (reached === 0) return undefined;
  const wanted = new Map(workloads.map((it) => [it.name, it.wanted]));
  const others = pods.filter(({ owner = '' }) => !wanted.has(owner));
  const replicas = wanted.values().reduce((sum, count) => sum + count, others.length);
  return { pods: reached, of: Math.max(reached, replicas) };
}

/** The pods that have got the change of this rollout. */
export function listCanaries(
  pods: readonly TargetPod[],
  { candidate, stable, releases, rollout }: Progress,
): readonly TargetPod[] {
  const templates = releases.filter((it) => it.rollout === rollout).map((it) => it.template);
  const hasTemplate = ({ template = '' }: TargetPod) => templates.includes(template);
  // If only a template changes, all pods have the candidate's revision.
  if (candidate === null || (candidate === stable && templates.length > 0))
    return pods.filter(hasTemplate);
  return pods.filter((pod) => {
    // A pod that reads none of the changed keys fits both revisions.
    const fitsStable = candidate !== stable && pod.pin?.on?.includes(stable ?? '') === true;
    if (fitsStable) return hasTemplate(pod);
    const isPinned = pod.pin?.on?.includes(candidate) === true;
    return isPinned || runsOrIsAskedFor(pod, candidate) || pod.refused?.revision === candidate;
  });
}

/** One `helm upgrade` may revert the config, and bring a bad template within this time. */
const SAME_UPGRADE_MS: Millis = 30_000;

/** When the user's objects first asked for something that is not stable. Later edits keep it. */
function noteLeftStable(
  { policy: { status }, reading, situation }: Observed,
  progress: Progress,
): Memory['leftStable'] {
  const { progress: before, lastRead, now } = situation;
  const hasNewStable =
    before?.stable !== progress.stable ||
    (before.candidate !== null && progress.outcome === 'Succeeded');
  const kept = hasNewStable ? undefined : status?.memory?.leftStable;
  if (!hasPendingChange(progress, lastRead)) return kept && { ...kept, backAt: kept.backAt ?? now };
  if (!hasNewStable && hasPendingChange(before, status?.sourceRevision)) return kept;
  if (kept?.backAt !== undefined && now < kept.backAt + SAME_UPGRADE_MS) {
    const { backAt: _backAt, ...first } = kept;
    return first;
  }
  if (reading.kind !== 'present' || lastRead === progress.stable) return { at: now };
  const at = Math.max(0, ...reading.editedAt.values()) || now;
  return { at, ...(reading.changedBy !== null && { manager: reading.changedBy }) };
}

function hasPendingChange({ stable, releases, reasons }: Progress, live: string | undefined) {
  const hasEdit = stable !== null && live !== undefined && live !== stable;
  const isWaiting = reasons.some(({ reason }) => reason === 'RevisionWaits');
  return hasEdit || isWaiting || releases.some(({ isPassed }) => !isPassed);
}
