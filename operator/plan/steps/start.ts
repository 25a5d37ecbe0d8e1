/** Begins, supersedes or cancels a rollout when the sources (the policy's ConfigMaps and Secrets) change. */

import { healthyAt } from '../pods/evidence.ts';
import { startedPods, UNREADY_MS, unreportedPods } from '../pods/state.ts';
import { isByPerson } from '../reasons.ts';
import { INITIAL_PROGRESS, isQuarantined, isRelease, isReturning, lastRenewal } from '../progress.ts';
import type { TemplateRevision, Millis, Progress, Quarantined, Reason, Revision, Snapshot, Source, StartCause } from '../situation.ts';
import { awaitingPods } from '../words.ts';
import { holdBeforeStart } from './holds.ts';
import { addToQuarantine } from './roll-back.ts';
import { approvalNeeded, openWave } from './wave.ts';

/**
 * Follows the sources' present content. Returns the same progress where nothing changes, and another one where a rollout begins, is superseded, or is called back.
 */
export function followSources(snapshot: Snapshot): Progress {
  const { source, progress, pods, policy, now, newest } = snapshot;
  // A read error is never a change. A source that is gone or unusable never rolls out.
  if (source.kind !== 'present' || isReturning(progress)) return progress;
  const { revision } = source;
  const { candidate, stable, undone, failed } = progress;
  if (candidate === null) return revision === stable ? progress : followBetweenRollouts(snapshot, revision);
  if (revision === candidate) return stable === null && startedPods(pods).length === 0 ? adoptCandidate(snapshot, revision) : progress;
  if (revision === undone) return progress;
  // If the candidate failed and waited for a person, it is not tried again when the sources return to it.
  const afterCandidate = failed === null ? progress : addToQuarantine(progress, candidate, failed, now);
  if (revision === stable) return cancelRollout(afterCandidate, { reason: 'SourcesWentBack', revision });
  if (isQuarantined(progress, revision)) return cancelRollout(afterCandidate, { reason: 'SourcesFailedBefore', revision });
  // With `onNewRevision: Finish` a rollout ends before the next one begins. A failed rollout has nothing to finish, and a renewal may not wait for people.
  if (policy.onNewRevision === 'Finish' && failed === null && startCause(source).kind === 'Edit') return progress;
  if (holdBeforeStart(snapshot) !== null) return progress;
  if (!allServeOn(snapshot, candidate)) {
    const next = startRollout({ ...snapshot, progress: afterCandidate }, revision, startCause(source));
    return { ...next, templates: markOvertaken(snapshot, candidate) };
  }
  // All pods run the release's revision, and have never run the old stable. So the release's revision becomes stable.
  const withNewStable = { ...afterCandidate, stable: candidate, stableSince: now };
  // A template that is still rolling out may belong to the edit, so it counts as new again.
  const isRollingOut = (it: TemplateRevision) =>
    newest.some(({ owner, spec, before }) => before.length > 0 && it.owner === owner && it.spec === spec);
  const templates = progress.templates.filter((it) => !isRollingOut(it));
  return { ...startRollout({ ...snapshot, progress: withNewStable }, revision, startCause(source)), templates };
}

function startCause(source: Source): StartCause {
  return { kind: source.kind === 'present' && source.isRenewal ? 'Renewal' : 'Edit' };
}

/** Begins a rollout of the candidate. Its first wave opens at once, unless a person has to approve it. */
export function startRollout(snapshot: Snapshot, candidate: Revision, startedBy: StartCause): Progress {
  const { now, lastReload = 0, policy, progress } = snapshot;
  const { stable, stableSince, edits, quarantined, renewed } = progress;
  const initial: Progress = {
    ...INITIAL_PROGRESS,
    stable,
    stableSince,
    quarantined,
    edits,
    renewed,
    // The count continues if the policy was deleted and recreated. Otherwise the Reload's name would be taken, and pods would reject attempts as duplicates.
    rollout: Math.max(progress.rollout, lastReload) + 1,
    candidate,
    startedAt: now,
    startedBy,
    phase: 'Progressing',
    reasons: [awaitingPods(candidate, 0, policy)],
  };
  const started = { ...snapshot, progress: initial };
  const approval = approvalNeeded(started);
  return approval === null ? openWave(started) : { ...initial, phase: 'Paused', reasons: [approval] };
}

/** The templates whose pods keep their revision when the candidate is superseded: they came with the candidate, and have a Ready pod on it. */
function markOvertaken({ pods, progress }: Snapshot, candidate: Revision): Progress['templates'] {
  const isServed = ({ owner, spec }: Progress['templates'][number]) =>
    pods.some(
      ({ ready, running, template }) => ready && running?.revision === candidate && template?.owner === owner && template.spec === spec,
    );
  return progress.templates.flatMap((it) =>
    it.isOvertaken || (it.revision === candidate && isServed(it)) ? { ...it, isOvertaken: true } : [],
  );
}

/** The candidate came with a release, and all pods serve on it. */
function allServeOn({ pods, progress }: Snapshot, candidate: Revision): boolean {
  const started = startedPods(pods);
  if (!isRelease(progress) || progress.failed !== null || started.length === 0) return false;
  return started.every(({ ready, running }) => ready && running?.revision === candidate);
}

/**
 * No rollout runs, and the sources differ from stable. A policy without a stable revision first needs one. It takes the sources' revision if no pod runs
 * another one, or else `bootable`: the stable revision that an earlier policy left behind.
 */
function followBetweenRollouts(snapshot: Snapshot, revision: Revision): Progress {
  const { pods, progress, bootable, now } = snapshot;
  if (progress.stable !== null) return startIfAllowed(snapshot, revision);
  if (unreportedPods(snapshot).length > 0) return progress;
  const runningRevisions = startedPods(pods).map(({ running }) => running?.revision ?? null);
  const runsOtherRevision = runningRevisions.some((running) => running !== null && running !== revision);
  const runsOnlyThisRevision = runningRevisions.includes(revision) && !runsOtherRevision;
  if (bootable === null || runsOnlyThisRevision)
    return runsOtherRevision || isQuarantined(progress, revision) ? startIfAllowed(snapshot, revision) : adopt(snapshot, revision);
  // `bootable` was stable before the policy was deleted or lost its status, so it becomes stable again. Pods on other revisions are not called back, because their
  // history is unknown. Without this stable, all new pods would start on the sources' content at once.
  const restored: Progress = { ...progress, stable: bootable, stableSince: now, reasons: [{ reason: 'AdoptedAgain', revision: bootable }] };
  return revision === bootable ? restored : startIfAllowed({ ...snapshot, progress: restored }, revision);
}

function startIfAllowed(snapshot: Snapshot, revision: Revision): Progress {
  const { quarantined } = snapshot.progress;
  const firstFailure = quarantined.find((entry) => entry.revision === revision && isTimeForSecondTry(snapshot, entry));
  if (firstFailure !== undefined && holdBeforeStart(snapshot) === null) {
    const progress = { ...snapshot.progress, quarantined: quarantined.filter((entry) => entry !== firstFailure) };
    return startRollout({ ...snapshot, progress }, revision, { kind: 'SecondTry' });
  }
  if (isQuarantined(snapshot.progress, revision) || holdBeforeStart(snapshot) !== null) return snapshot.progress;
  return startRollout(snapshot, revision, startCause(snapshot.source));
}

/** An undecided edit is retried when the pods are healthy. A failed edit is retried after a renewal that it may have needed, such as a new password. */
function isTimeForSecondTry(snapshot: Snapshot, { reason, at, isFinal = false }: Quarantined): boolean {
  const healthySince = secondTryAt(snapshot);
  if (reason === 'Undecided') return healthySince !== null && healthySince <= snapshot.now;
  return !isFinal && !isByPerson(reason) && (lastRenewal(snapshot.progress) ?? 0) > at;
}

/** When the pods will have been healthy for the first wave's bake, and for at least `UNREADY_MS`. Null if half of them are not Ready. */
export function secondTryAt(snapshot: Snapshot): Millis | null {
  return healthyAt(snapshot, Math.max(UNREADY_MS, snapshot.policy.waves[0]?.bakeMs ?? 0));
}

/** Pods that were asked return to stable, and no other is asked. Without a stable there is nothing to return to: they stay. */
function cancelRollout(progress: Progress, reason: Reason): Progress {
  const outcome = progress.stable === null ? 'Aborted' : null;
  return {
    ...progress,
    candidate: null,
    bakeStartedAt: null,
    trialStartedAt: null,
    failed: null,
    undone: null,
    outcome,
    phase: 'Progressing',
    reasons: [reason],
  };
}

/**
 * Makes the sources' content stable without a rollout, if there is no stable and no pod has other files. No pod reloads. So a policy can be recreated, or added to
 * running pods, without an effect on them.
 */
function adopt({ now, progress }: Snapshot, revision: Revision): Progress {
  return { ...progress, stable: revision, stableSince: now, phase: 'Healthy', reasons: [{ reason: 'Adopted', revision }] };
}

/** Makes the first candidate stable when no started pod is left to test it. New pods wait for a stable revision, so waiting for them would never end. */
function adoptCandidate({ now, progress }: Snapshot, revision: Revision): Progress {
  return {
    ...progress,
    stable: revision,
    stableSince: now,
    candidate: null,
    bakeStartedAt: null,
    outcome: 'Aborted',
    phase: 'Healthy',
    reasons: [{ reason: 'AdoptedUnproved', revision }],
  };
}
