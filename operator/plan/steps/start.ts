/**
 * Begins, supersedes or cancels a rollout. Three things can ask for that, in this order: a workload that went back to an older template, the
 * sources with the templates that wait for them, and pods that are due for a restart. Each function returns the new progress, or null for no change.
 */

import { CAUSES, currentRestart } from '../causes.ts';
import { countUnreleased } from '../drivers/release.ts';
import { healthyAt } from '../pods/evidence.ts';
import { RENEWAL_DELAY_MS } from '../pods/renewed.ts';
import {
  hasStopped,
  isFailing,
  isServing,
  runsCandidate,
  startedPods,
  UNREADY_MS,
  unreportedPods,
} from '../pods/state.ts';
import {
  INITIAL_PROGRESS,
  isLastWave,
  isQuarantined,
  isReturning,
  lastRenewal,
  type NoWaves,
  openedWaves,
} from '../../../lib/model/progress.ts';
import { isByPerson, isUnproved, phaseOf } from '../../../lib/model/reasons.ts';
import {
  digestTemplates,
  findWayBack,
  MAX_RELEASES,
  openReleases,
  type Release,
  wasStable,
  isReleased,
  isRevert,
} from '../releases.ts';
import type {
  Millis,
  Progress,
  Quarantined,
  Revision,
  Snapshot,
  StartCause,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { countMissing, createView, type View } from '../view.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { currentStop, finishesFirst, holdBeforeStart } from './holds.ts';
import { judgeGates } from './measured-gates.ts';
import { addToQuarantine, endRollout, failCandidate } from './roll-back.ts';
import { approvalNeeded, openWave, succeed } from './wave.ts';
import { mustRunAlone } from '../harm.ts';
import { isScaledToZero } from '../pods/serving.ts';

const MAX_UNHEALTHY = 16;

/** Returns the progress after a rollout has begun, changed or been called back. Null if nothing asks for that. */
export function followTarget(view: View): Progress | null {
  // Pods that leave read the live objects, so an edit needs no rollout of its own.
  if (view.isLeaving === true) return followRestarts(view);
  return followUndo(view) ?? followSources(view) ?? followRestarts(view);
}

/** A workload went back to an older template, as with `kubectl rollout undo`. The content of that time goes back with it. */
function followUndo(view: View): Progress | null {
  const { progress, releases, source, workloads } = view;
  const { candidate, stable, rollout } = progress;
  const causeOf = (by: string, reason: string): StartCause => ({ kind: 'Rollback', by, reason });
  const undone = progress.releases.find(
    (it) =>
      !it.isPassed &&
      it.rollout === rollout &&
      workloads.some(({ name, templates }) => name === it.owner && templates[0]?.name === it.from),
  );
  // The template of a revert may come after its content. It then completes the revert.
  const isRevertOfSources =
    progress.noWaves === 'GoingBack' && source.kind === 'present' && source.revision === candidate;
  if (candidate !== null && undone !== undefined && !isRevertOfSources)
    return failCandidate(view, progress, candidate, {
      reason: 'ReleaseUndone',
      message: sayStart(causeOf(undone.owner, undone.from)),
    });
  const returned = releases.find(({ state, template }) => state === 'waiting' && template.isBack);
  const target = returned && findWayBack(view);
  if (returned === undefined || target == null) return null;
  // The sources still have what the workload has left. A newer edit is not undone with it.
  const isLeft =
    source.kind === 'present' &&
    source.revision !== target.revision &&
    [stable, candidate].includes(source.revision);
  const next = startRollout(
    view,
    progress,
    target.revision,
    causeOf(returned.owner.name, returned.template.name),
  );
  return { ...next, undone: isLeft ? source.revision : null };
}

/** Follows the sources' present content, and the templates that wait for it. */
function followSources(view: View): Progress | null {
  const { source, progress } = view;
  // A read error is never a change. A source that is gone or unusable never rolls out.
  if (source.kind !== 'present') return null;
  const { revision } = source;
  const { candidate, stable } = progress;
  if (candidate !== null && !currentRestart(progress))
    return followDuringRollout(view, candidate, source);

  // A new template does not wait for a rollback, because it may be the fix.
  const waiting = waitingReleases(view);
  const hasUntriedTemplate = waiting.some(({ triedWith }) => triedWith !== revision);
  if (isReturning(progress) && !hasUntriedTemplate) return null;
  if (stable === null) return findFirstStable(view, revision);
  const isUpToDate = revision === stable && waiting.length === 0;
  return isUpToDate ? null : startIfAllowed(view, progress, revision);
}

function waitingReleases({ releases }: View): readonly Release[] {
  return releases.filter(({ state }) => state === 'waiting');
}

function followDuringRollout(
  view: View,
  candidate: Revision,
  source: View['source'] & { readonly kind: 'present' },
): Progress | null {
  const { progress, releases, pods } = view;
  const { stable, undone } = progress;
  if (hasOutlivedRelease(view, candidate)) return succeed(view, candidate);

  const isRolloutUndo = progress.startedBy?.kind === 'Rollback' && undone !== null;
  const needsTemplate = candidate === stable || isRolloutUndo;
  const hasTemplate = releases.some(({ state }) => state !== 'passed');
  if (needsTemplate && !hasTemplate)
    return endRollout(progress, { reason: 'GoingBack', revision: stable ?? '' });

  if (source.revision === undone) return null;
  if (source.revision !== candidate) return followNewerEdit(view, candidate, source.revision);
  if (stable === null && startedPods(pods).length === 0) return adoptCandidate(view, candidate);
  return source.isRenewal ? null : addTemplates(view, candidate, waitingReleases(view));
}

/** The sources have left the candidate for `revision`, which ends or supersedes the rollout, or waits. */
function followNewerEdit(view: View, candidate: Revision, revision: Revision): Progress | null {
  const { progress, releases } = view;
  const { stable, failed } = progress;
  // If the candidate failed and waited for a person, it is not tried again when the sources return to it.
  const afterCandidate =
    failed === null ? progress : addToQuarantine(view, progress, candidate, failed);
  if (revision === stable)
    return endRollout(afterCandidate, { reason: 'SourcesWentBack', revision });
  if (isQuarantined(progress, revision))
    return endRollout(afterCandidate, { reason: 'SourcesFailedBefore', revision });

  const cause = startCause(view, revision);
  const mayWait = cause.kind !== 'Renewal' && cause.kind !== 'Rollback';
  const canFinish = failed === null;
  if (finishesFirst(view) && canFinish && mayWait) return null;
  if (holdBeforeStart(view) !== null) return null;
  if (isRolledOutByKubernetes(view, candidate)) {
    // Both happen in one step. Between two steps, the controller would make pods of the next template on stable.
    const passed = createView(view.situation, succeed(view, candidate));
    return startRollout(passed, passed.progress, revision, startCause(passed, revision));
  }
  const isRelease = releases.some(({ state }) => state === 'open');
  if (isRelease && isOnAllPods(view)) return succeed(view, candidate);
  return startRollout(view, afterCandidate, revision, cause);
}

/** Templates came after their content. They join the rollout, or it begins again with them if earlier waves have proved nothing about them. */
function addTemplates(
  view: View,
  candidate: Revision,
  waiting: readonly Release[],
): Progress | null {
  const { progress } = view;
  const added = waiting.filter(
    ({ owner }) =>
      progress.releases.length < MAX_RELEASES ||
      progress.releases.some((it) => it.owner === owner.name),
  );
  if (added.length === 0 || unreportedPods(view).length > 0) return null;
  if (isOnAllPods(view)) return succeed(view, candidate);
  const isProved = openedWaves(progress) <= 1 || added.every(({ isSameSpec }) => isSameSpec);
  if (
    isProved &&
    progress.failed === null &&
    wasStable(view, candidate) === (progress.noWaves === 'GoingBack')
  )
    return { ...openReleases(progress, added), bakeStartedAt: null, canaries: [] };
  return holdBeforeStart(view) === null
    ? startRollout(view, progress, candidate, startCause(view, candidate))
    : null;
}

/** An earlier wave has passed, and all pods serve on the candidate. Then it becomes stable: going back first would replace every pod for nothing. */
function isOnAllPods(view: View): boolean {
  const { progress, answers } = view;
  const isLateWave =
    isLastWave(progress) && progress.waves.some(({ passedAt }) => passedAt !== null);
  const isComplete =
    countUnreleased(view) + countMissing(view) === 0 &&
    answers.every(({ answer }) => answer.kind === 'applied');
  return isLateWave && isComplete && isBakingWell(view);
}

/**
 * An only pod serves on the candidate, and its workload has the next template already. No spare pod
 * kept the pipeline waiting, so this is common. Going back first would start old code for nothing.
 */
function hasOutlivedRelease(view: View, candidate: Revision): boolean {
  const { releases, progress, situation } = view;
  const hasMovedOn = releases.some(
    ({ state, owner, from }) => state === 'waiting' && mustRunAlone(owner) && from.size === 0,
  );
  const servesCandidate = ({ ready, template, pin }: TargetPod) =>
    ready && isReleased(progress, template) && pin?.on?.includes(candidate) === true;
  return hasMovedOn && situation.pods.every(servesCandidate) && isBakingWell(view);
}

/** With `releases: None`, all pods may serve on the candidate while it still bakes. It becomes stable, so that an undo of the next release finds it. */
function isRolledOutByKubernetes(view: View, candidate: Revision): boolean {
  const { progress, situation } = view;
  const isUnbounded = progress.releases.some(
    ({ rollout, noWaves }) => rollout === progress.rollout && noWaves === 'Unbounded',
  );
  const isOnAll = situation.pods.every(
    (pod) => !pod.ready || pod.running?.revision === candidate || pod.pin?.on?.includes(candidate),
  );
  return isUnbounded && isOnAll && isBakingWell(view);
}

function isBakingWell(view: View): boolean {
  return (
    view.progress.bakeStartedAt !== null &&
    view.progress.failed === null &&
    judgeGates(view).every(({ kind }) => kind === 'pass')
  );
}

function startCause(view: View, revision: Revision): StartCause {
  const { source, releases } = view;
  if (source.kind === 'present' && source.isRenewal === true) return { kind: 'Renewal' };
  if (isRevert(view, revision)) return { kind: 'Rollback', by: 'the sources', reason: null };
  return { kind: releases.some(({ state }) => state !== 'passed') ? 'Release' : 'Edit' };
}

/** A restart replaces pods although the revision stays the same: see causes.ts. This begins one for which pods are due, or ends one that is no longer wanted. */
function followRestarts(view: View): Progress | null {
  const { progress } = view;
  const { stable, candidate, startedBy } = progress;
  if (stable === null || view.driver === 'reload') return null;
  const running = currentRestart(progress);
  if (running?.isWanted(view) === false)
    return {
      ...endRollout(progress, { reason: 'UpToDate', revision: stable }),
      outcome: 'Aborted',
    };
  if (running && startedBy?.kind === 'Renewal') {
    return isRenewedAgain(view) ? startRollout(view, progress, stable, startedBy) : null;
  }
  if (candidate !== null && startedBy?.kind !== 'Leave' && isDue(view, 'Leave'))
    return startRollout(view, progress, stable, { kind: 'Leave' });

  if (candidate !== null || isReturning(progress))
    return isRenewalComplete(view) && isDue(view, 'Renewal')
      ? interruptForRenewal(view, stable)
      : null;
  const kind = (['Leave', 'Renewal', 'Pin'] as const).find((it) => isDue(view, it));
  return kind === undefined || (kind === 'Renewal' && !isRenewalComplete(view))
    ? null
    : startRollout(view, progress, stable, { kind });
}

/** No pod has the newest content, so the earlier waves of the renewal have proved nothing. */
function isRenewedAgain(view: View): boolean {
  const { progress, pods } = view;
  const isOnNoPod = countMissing(view) === 0 && !pods.some((pod) => runsCandidate(pod, progress));
  return openedWaves(progress) > 1 && isOnNoPod;
}

function isRenewalComplete({ progress, now }: View): boolean {
  return now >= (lastRenewal(progress) ?? 0) + RENEWAL_DELAY_MS;
}

function isDue(view: View, kind: 'Leave' | 'Renewal' | 'Pin'): boolean {
  const { restart } = CAUSES[kind];
  return (
    restart?.isWanted(view) === true &&
    view.situation.pods.some((pod) => restart.isBehind(view, pod))
  );
}

/** A rollout that moves gives its new pods the renewed content. One that stands still must not let a certificate expire, so a renewal replaces it. */
function interruptForRenewal(view: View, stable: Revision): Progress | null {
  const { progress, situation } = view;
  const { candidate, startedAt, failed, undone, reasons } = progress;
  const isRollbackStuck = reasons.some(
    ({ reason }) => reason === 'PodsWait' || reason === 'BudgetExhausted',
  );
  const standsStill = candidate === null ? isRollbackStuck : phaseOf(reasons) !== 'Progressing';
  const podsFail =
    candidate !== null &&
    situation.pods.some(
      (pod) => isFailing(pod, view) && CAUSES.Renewal.restart?.isBehind(view, pod),
    );
  const isNewer = (lastRenewal(progress) ?? 0) > (startedAt ?? 0);
  const isFrozenOrPaused =
    currentStop({ ...view, window: { open: true, changesAt: null } }) !== null;
  // An undo is not interrupted: what the person has undone would roll out afterwards.
  if (!isNewer || !(standsStill || podsFail) || isFrozenOrPaused || undone !== null) return null;
  const hasFailedEdit =
    failed !== null && candidate !== null && currentRestart(progress) === undefined;
  return startRollout(
    view,
    hasFailedEdit ? addToQuarantine(view, progress, candidate, failed) : progress,
    stable,
    { kind: 'Renewal' },
  );
}

/** Begins a rollout of the candidate, with the templates that wait for it. Its first wave opens at once, unless a person has to approve it. */
export function startRollout(
  view: View,
  progress: Progress,
  candidate: Revision,
  startedBy: StartCause,
): Progress {
  const { now, lastReload = 0, situation } = view;
  const { stable, stableSince, edits, quarantined, releases, renewed, earlier, takenBack } =
    progress;
  const unfinished = view.releases.filter(({ state }) => state !== 'passed');
  const { takesTemplates } = CAUSES[startedBy.kind];
  const initial: Progress = {
    ...INITIAL_PROGRESS,
    stable,
    stableSince,
    edits,
    releases,
    renewed,
    earlier,
    takenBack,
    quarantined: takesTemplates
      ? quarantined.filter(({ revision }) => revision !== candidate)
      : quarantined,
    // The count continues if the policy was deleted and recreated. Otherwise the Reload's name would be taken, and pods would reject attempts as duplicates.
    rollout: Math.max(progress.rollout, lastReload) + 1,
    candidate,
    startedAt: now,
    startedBy,
    noWaves: whyNoWaves(view, candidate, startedBy, takesTemplates ? [] : unfinished),
    unhealthy: findUnhealthy(view),
    // A candidate under suspicion has to prove itself on a pod.
    isAtZero: isScaledToZero(view) && startedBy.kind !== 'SecondTry',
  };
  const started = createView(situation, openReleases(initial, takesTemplates ? unfinished : []));
  const approval = approvalNeeded(started);
  return approval === null ? openWave(started) : { ...started.progress, reasons: approval };
}

/** The pods that fail while others serve. Pods that do not crash count only as a minority: otherwise they are standbys, which may take over. */
function findUnhealthy(view: View): readonly string[] {
  const { situation, progress } = view;
  const pods = startedPods(situation.pods);
  // A pod that failed on the last candidate stays excused only if it was so then.
  const wasUnhealthy = (pod: (typeof pods)[number]) =>
    isOnStable(pod, progress) || progress.unhealthy.includes(pod.name);
  const failing = pods.some(({ ready }) => ready)
    ? pods.filter((pod) => isFailing(pod, view) && pod.pin?.isPinned !== false && wasUnhealthy(pod))
    : [];
  const counted =
    failing.length < pods.length / 2 ? failing : failing.filter(({ pin }) => pin?.trouble !== null);
  return counted.map(({ name }) => name).slice(0, MAX_UNHEALTHY);
}

function isOnStable({ pin, running }: View['pods'][number], { stable }: Progress): boolean {
  return pin?.on == null
    ? running === null || running.revision === stable
    : pin.on.includes(stable ?? '');
}

/** `leftOut`: releases that the rollout does not take along. */
function whyNoWaves(
  view: View,
  candidate: Revision,
  { kind }: StartCause,
  leftOut: readonly Release[],
): NoWaves | null {
  const { source, situation, progress } = view;
  if (CAUSES[kind].restart !== undefined) return null;
  if (kind === 'Rollback' || (kind === 'Undo' && wasStable(view, candidate, leftOut)))
    return 'GoingBack';
  if (source.kind === 'present' && source.isTogether === true && source.revision === candidate)
    return 'Together';
  const pods = startedPods(situation.pods);
  const wasNeverReady = (pod: (typeof pods)[number]) =>
    pod.pin?.firstReadyAt === null &&
    !hasStopped(pod) &&
    isFailing(pod, view) &&
    isOnStable(pod, progress);
  return progress.earlier.length === 0 && pods.length > 0 && pods.every(wasNeverReady)
    ? 'NeverReady'
    : null;
}

/**
 * A policy without a stable revision takes the sources' revision if no pod runs another one, or else `bootable`: the stable revision that an
 * earlier policy left behind.
 */
function findFirstStable(view: View, revision: Revision): Progress | null {
  const { pods, departed, progress, bootable, now } = view;
  if (unreportedPods(view).length > 0) return null;
  const runningRevisions = startedPods(pods).map(({ running }) => running?.revision ?? null);
  const runsOtherRevision = runningRevisions.some(
    (running) => running !== null && running !== revision,
  );
  const servesOtherRevision = departed.some(
    ({ state, on }) => state === 'serving' && !on.includes(revision),
  );
  // An only pod may be the canary of a rollout that was forgotten. If it never served, it proves nothing.
  const hasServed = startedPods(pods).some(
    (pod) => pod.running?.revision === revision && (isServing(pod) || hasStopped(pod)),
  );
  const runsOnlyThisRevision = hasServed && !runsOtherRevision && !servesOtherRevision;
  if (bootable === null || runsOnlyThisRevision) {
    if (runsOtherRevision || isQuarantined(progress, revision))
      return startIfAllowed(view, progress, revision);
    // No pod reloads. So a policy can be recreated, or added to running pods, without an effect on them.
    return {
      ...progress,
      stable: revision,
      stableSince: now,
      reasons: [{ reason: 'Adopted', revision }],
    };
  }
  // `bootable` was stable before the policy was deleted or lost its status, so it becomes stable again. Pods on other revisions are not called back, because their
  // history is unknown. Without this stable, all new pods would start on the sources' content at once.
  const restored: Progress = {
    ...progress,
    stable: bootable,
    stableSince: now,
    reasons: [{ reason: 'AdoptedAgain', revision: bootable }],
  };
  return revision === bootable
    ? restored
    : (startIfAllowed(createView(view.situation, restored), restored, revision) ?? restored);
}

function startIfAllowed(view: View, progress: Progress, revision: Revision): Progress | null {
  const failure = progress.quarantined.find((entry) => entry.revision === revision);
  const isSecondTry = failure !== undefined && isTimeForSecondTry(view, failure);
  if (failure !== undefined && !isSecondTry && !hasOtherTemplate(view, failure)) return null;
  if (holdBeforeStart(view) !== null) return null;
  return startRollout(
    view,
    progress,
    revision,
    isSecondTry ? { kind: 'SecondTry' } : startCause(view, revision),
  );
}

/** The quarantine is for the pair: content that failed in one pod spec is tried in another. Content of a release that was undone comes with any. */
export function hasOtherTemplate(
  { releases, workloads }: Snapshot,
  { revision, reason, specs }: Quarantined,
): boolean {
  const hasUntried = releases.some(
    ({ state, triedWith }) => state === 'waiting' && triedWith !== revision,
  );
  return (
    hasUntried && (reason === 'ReleaseUndone' || specs !== digestTemplates(workloads, []).specs)
  );
}

/** An undecided edit is retried when the pods are healthy. A failed edit is retried after a renewal that it may have needed, such as a new password. */
function isTimeForSecondTry(
  snapshot: Snapshot,
  { reason, at, isFinal = false }: Quarantined,
): boolean {
  const healthySince = secondTryAt(snapshot);
  if (isReturning(snapshot.progress)) return false;
  if (isUnproved(reason)) return healthySince !== null && healthySince <= snapshot.now;
  return !isFinal && !isByPerson(reason) && (lastRenewal(snapshot.progress) ?? 0) > at;
}

/** When the pods will have been healthy for the first wave's bake, and for at least `UNREADY_MS`. Null if half of them are not Ready. */
export function secondTryAt(snapshot: Snapshot): Millis | null {
  // The second canary is compared with the pod that went back, so the two must be of about the same age.
  if (snapshot.progress.quarantined.at(-1)?.reason === 'Suspected') return healthyAt(snapshot, 0);
  return healthyAt(snapshot, Math.max(UNREADY_MS, snapshot.policy.waves[0]?.bakeMs ?? 0));
}

/** Makes the first candidate stable when no started pod is left to test it. New pods wait for a stable revision, so waiting for them would never end. */
function adoptCandidate({ now, progress }: Snapshot, revision: Revision): Progress {
  return {
    ...endRollout(progress, { reason: 'AdoptedUnproved', revision }),
    stable: revision,
    stableSince: now,
  };
}
