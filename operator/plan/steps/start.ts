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
  if (candidate === null) return revision === stable ? progress : followFromRest(snapshot, revision);
  if (revision === candidate) return stable === null && startedPods(pods).length === 0 ? adoptUnproved(snapshot, revision) : progress;
  if (revision === undone) return progress;
  // If the candidate failed and waited for a person, it is not tried again when the sources return to it.
  const left = failed === null ? progress : addToQuarantine(progress, candidate, failed, now);
  if (revision === stable) return callBack(left, { reason: 'SourcesWentBack', revision });
  if (isQuarantined(progress, revision)) return callBack(left, { reason: 'SourcesFailedBefore', revision });
  // With `onNewRevision: Finish` a rollout ends before the next one begins. A failed rollout has nothing to finish, and a renewal may not wait for people.
  if (policy.onNewRevision === 'Finish' && failed === null && startCause(source).kind === 'Edit') return progress;
  if (holdBeforeStart(snapshot) !== null) return progress;
  if (!allServeOn(snapshot, candidate)) {
    const next = startRollout({ ...snapshot, progress: left }, revision, startCause(source));
    return { ...next, templates: overtaken(snapshot, candidate) };
  }
  // All pods run the release's revision, and have never run the old stable. So the release's revision becomes stable.
  const served = { ...left, stable: candidate, stableSince: now };
  // A template that is still rolling out may belong to the edit, so it counts as new again.
  const isComing = (it: TemplateRevision) =>
    newest.some(({ owner, spec, before }) => before.length > 0 && it.owner === owner && it.spec === spec);
  const templates = progress.templates.filter((it) => !isComing(it));
  return { ...startRollout({ ...snapshot, progress: served }, revision, startCause(source)), templates };
}

function startCause(source: Source): StartCause {
  return { kind: source.kind === 'present' && source.isRenewal ? 'Renewal' : 'Edit' };
}

/** Begins a rollout of the candidate. Its first wave opens at once, unless a person has to approve it. */
export function startRollout(snapshot: Snapshot, candidate: Revision, startedBy: StartCause): Progress {
  const { now, lastReload = 0, policy, progress } = snapshot;
  const { stable, stableSince, edits, quarantined, releases, renewed } = progress;
  const begun: Progress = {
    ...INITIAL_PROGRESS,
    stable,
    stableSince,
    quarantined,
    edits,
    releases,
    renewed,
    // The count continues if the policy was deleted and recreated. Otherwise the Reload's name would be taken, and pods would reject attempts as duplicates.
    rollout: Math.max(progress.rollout, lastReload) + 1,
    candidate,
    startedAt: now,
    startedBy,
    phase: 'Progressing',
    reasons: [awaitingPods(candidate, 0, policy)],
  };
  const started = { ...snapshot, progress: begun };
  const approval = approvalNeeded(started);
  return approval === null ? openWave(started) : { ...begun, phase: 'Paused', reasons: [approval] };
}

/** Templates that came with the candidate, and have a Ready pod on it. */
function overtaken({ pods, progress }: Snapshot, candidate: Revision): Progress['templates'] {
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

function followFromRest(snapshot: Snapshot, revision: Revision): Progress {
  const { pods, progress, bootable, now } = snapshot;
  if (progress.stable !== null) return startIfAllowed(snapshot, revision);
  if (unreportedPods(snapshot).length > 0) return progress;
  const files = startedPods(pods).map(({ running }) => running?.revision ?? null);
  const hasOthers = files.some((running) => running !== null && running !== revision);
  const isProved = files.includes(revision) && !hasOthers;
  if (bootable === null || isProved)
    return hasOthers || isQuarantined(progress, revision) ? startIfAllowed(snapshot, revision) : adopt(snapshot, revision);
  // `bootable` was stable before the policy was deleted or lost its status, so it becomes stable again. Pods on other revisions are not called back, because their
  // history is unknown. Without this stable, all new pods would start on the sources' content at once.
  const again: Progress = { ...progress, stable: bootable, stableSince: now, reasons: [{ reason: 'AdoptedAgain', revision: bootable }] };
  return revision === bootable ? again : startIfAllowed({ ...snapshot, progress: again }, revision);
}

function startIfAllowed(snapshot: Snapshot, revision: Revision): Progress {
  const { quarantined } = snapshot.progress;
  const first = quarantined.find((entry) => entry.revision === revision && isTimeForSecondTry(snapshot, entry));
  if (first !== undefined && holdBeforeStart(snapshot) === null) {
    const progress = { ...snapshot.progress, quarantined: quarantined.filter((entry) => entry !== first) };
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
function callBack(progress: Progress, reason: Reason): Progress {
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

/** The first rollout has lost its last pod with other files. Pods without files wait for a stable, so waiting for pods would never end. */
function adoptUnproved({ now, progress }: Snapshot, revision: Revision): Progress {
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
