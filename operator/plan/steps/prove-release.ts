/**
 * `releases: Canary`. A release is a Deployment's change to a new pod template. Its first new pod has to stay Ready for the bake time and pass the gates
 * (`Proving`). The other new pods are "held" meanwhile: a scheduling gate keeps them unscheduled.
 */

import { timeoutMs, UNREADY_MS } from '../pods/state.ts';
import type { ProvenRelease } from '../progress.ts';
import { joinReasons } from '../reasons.ts';
import type { Failure, PodHolds, Measure, Millis, Plan, Progress, Reason, Release, Revision, Situation } from '../situation.ts';
import { type View, createView } from '../view.ts';
import { earliest, sayVerdict, sentence, formatTime } from '../words.ts';
import { judgeGates } from './measured-gates.ts';

/** The longest hold after the first pod is Ready: two minutes, minus the time to see that pod and to start the others. */
const MAX_PROVING_MS: Millis = 115_000;
/** Equals RELEASES_MAX in crds/rollout.ts, the limit of the status. */
const MAX_RELEASES = 10;

/** A held pod with outdated config is recreated only at this age, so that pods are not recreated in a loop. */
const MIN_AGE_TO_RECREATE_MS: Millis = 3_000;
/** After this time, a held pod starts with the config that it has. Its successor might get the same config again. */
const RECREATE_PERIOD_MS: Millis = 30_000;

const RELEASE_REASONS: readonly Reason['reason'][] = ['ReleaseStarting', 'ReleaseProving', 'ReleaseStopped', 'ReleaseUnheld'];

/** Adds to the plan which new pods wait, which may start, and which failed. Changes nothing for a policy without `releases: Canary`. */
export function proveReleases(situation: Situation, planned: Plan): Plan {
  const { releases, now } = situation;
  const recorded = situation.progress?.releases ?? [];
  const progress = withoutOwnReasons(planned.progress);
  // act/hold-pods.ts starts the pods that are still held for such a policy.
  if (releases === undefined) return { ...planned, progress: progress.releases.length === 0 ? progress : { ...progress, releases: [] } };
  const view = createView(situation, progress);
  const steps = releases.underWay.slice(0, MAX_RELEASES).map((release) => {
    const before = recorded.find((it) => isSameRelease(it, release));
    return { release, after: judgeRelease(view, release, before) };
  });
  const superseded = recorded
    .filter((it) => it.state !== 'Passed' && !releases.underWay.some((release) => isSameRelease(it, release)))
    // The Deployment went on to another version before this release had passed.
    .map((it): ProvenRelease => (it.state === 'Failed' ? it : { ...it, state: 'Failed', since: now }));
  const current = steps.flatMap(({ after }) => after ?? []);
  // If another reconcile follows at once, it may find that the sources' new revision belongs to the release.
  const isLastReconcile = planned.wakeAt === null || planned.wakeAt > now;
  const holding = steps.map(({ release, after }) => holdPods(view, release, after, isLastReconcile));
  const measuredRelease = steps.find(({ release, after }) => isMeasured(view, release, after));
  return {
    ...planned,
    progress: withReasons({ ...progress, releases: [...current, ...superseded].slice(0, MAX_RELEASES) }, current, releases.unfit),
    measure:
      planned.measure ??
      (measuredRelease === undefined ? null : planMeasurement(view, measuredRelease.release, measuredRelease.after?.readyAt ?? now)),
    holding: {
      // A failed template stays held, because its Deployment may return to it.
      templates: [...holding.flatMap(({ templates }) => templates), ...superseded.map(({ template }) => template)],
      start: holding.flatMap(({ start }) => start),
      remove: holding.flatMap(({ remove }) => remove),
    },
    wakeAt: earliest([planned.wakeAt, ...steps.map(({ release, after }) => nextWakeAt(view, release, after))]),
  };
}

function isSameRelease(record: ProvenRelease, { owner, spec }: Release): boolean {
  return record.owner === owner && record.spec === spec;
}

/** Returns the next record of the release. Null if no pod waits and there is nothing to record. */
function judgeRelease(view: View, release: Release, before: ProvenRelease | undefined): ProvenRelease | null {
  const { now } = view;
  const { owner, template, spec, changedAt, older, wanted, isFit, isBack, started } = release;
  const revision = releaseRevision(view, release);
  // A failed release gets another try if it is released again, or if its config is retried or changed.
  const triedAt = Math.max(changedAt, bringsConfig(view, release) ? (view.progress.startedAt ?? 0) : 0);
  if (before === undefined || (before.state === 'Failed' && (triedAt > before.since || revision !== before.revision))) {
    if (older.pods === 0) return null;
    const record = { owner, template, spec, revision, since: now, readyAt: null };
    // A template that the Deployment goes back to needs no proof.
    if (!isFit || (isBack && before === undefined)) return { ...record, state: 'Passed', message: null };
    // No pod is held if older pods are unhealthy, or if it is too late. The message says why.
    const message =
      older.ready < Math.min(older.pods, wanted)
        ? `some older pods of ${owner} were not Ready`
        : started.length > 1
          ? `new pods of ${owner} have already started, because the webhook did not hold them`
          : null;
    return { ...record, state: message === null ? 'Proving' : 'Passed', message };
  }
  const updated = before.template === template && before.revision === revision ? before : { ...before, template, revision };
  switch (before.state) {
    case 'Failed':
      // A person promoted the release's config.
      return bringsConfig(view, release) && view.progress.failed === null
        ? { ...updated, state: 'Passed', since: now, message: null }
        : updated;
    case 'Passed':
      return older.pods === 0 ? null : updated;
    case 'Proving': {
      const readyAt = before.readyAt ?? firstReadyAt(release, now);
      const failure = findFailure(view, release, readyAt);
      if (failure !== null) return { ...updated, readyAt, state: 'Failed', since: now, message: failure.message };
      const hasPassed = !isFit || (readyAt !== null && (now >= readyAt + MAX_PROVING_MS || isProved(view, release, readyAt)));
      return hasPassed
        ? { ...updated, readyAt, state: 'Passed', since: now }
        : readyAt === before.readyAt
          ? updated
          : { ...updated, readyAt };
    }
  }
}

function firstReadyAt({ started }: Release, now: Millis): Millis | null {
  return earliest(started.map((pod) => (pod.firstReadyAt === null ? null : Math.min(pod.firstReadyAt, now))));
}

/** The revision that the new pods of the release start with. */
function releaseRevision(view: View, release: Release): Revision | null {
  return bringsConfig(view, release) ? view.progress.candidate : view.progress.stable;
}

/** The candidate came with this release. Then the candidate's rollout runs the gates. */
function bringsConfig({ progress }: View, release: Release): boolean {
  const { candidate, templates } = progress;
  return candidate !== null && templates.some((it) => it.owner === release.owner && it.spec === release.spec && it.revision === candidate);
}

function findFailure(view: View, release: Release, readyAt: Millis | null): Failure | null {
  const { progress, policy, now } = view;
  if (bringsConfig(view, release)) return progress.failed;
  const { older, started } = release;
  // If older pods are unhealthy too, the release is not at fault.
  if (readyAt === null || older.ready < older.pods) return null;
  const broken = started.filter(({ firstReadyAt: at, ready, unreadySince, restarts }) => {
    const staysUnready = !ready && now >= (unreadySince ?? now) + UNREADY_MS;
    return at !== null && (restarts > policy.restarts || staysUnready);
  });
  if (broken.length > 0)
    return { reason: 'MemberNotReady', message: sentence(broken.map(({ name }) => `${name} was Ready, and did not stay so`)) };
  const failed = judgeReleaseGates(view, release, readyAt).filter(({ kind }) => kind === 'fail');
  return failed.length === 0 ? null : { reason: 'GateFailed', message: sentence(failed.map(sayVerdict)) };
}

function isProved(view: View, release: Release, readyAt: Millis): boolean {
  const { progress, policy, now } = view;
  if (bringsConfig(view, release)) return progress.waves[0]?.passedAt != null;
  const isAnyReady = release.started.some(({ ready }) => ready);
  return (
    isAnyReady && now >= readyAt + releaseBakeMs(policy) && judgeReleaseGates(view, release, readyAt).every(({ kind }) => kind === 'pass')
  );
}

function releaseBakeMs({ waves }: View['policy']): Millis {
  return Math.min(waves[0]?.bakeMs ?? 0, MAX_PROVING_MS);
}

// ── Gates of a release without new config, which has no rollout to run them

function isMeasured(view: View, release: Release, after: ProvenRelease | null): boolean {
  return (
    after?.state === 'Proving' &&
    after.readyAt !== null &&
    view.progress.candidate === null &&
    view.policy.gates.length > 0 &&
    !bringsConfig(view, release)
  );
}

function planMeasurement(view: View, release: Release, since: Millis): Measure {
  const { rollout, wave, stable } = view.progress;
  const canary = release.started.filter(({ ready }) => ready).map(({ uid }) => uid);
  const control = view.pods.flatMap(({ uid, ready }) => (ready && !canary.includes(uid) ? [uid] : []));
  return { rollout, wave, since, candidate: stable ?? '', canary, control };
}

function judgeReleaseGates(view: View, release: Release, readyAt: Millis) {
  const { progress, pods } = view;
  if (progress.candidate !== null) return [];
  const isNew = ({ uid }: View['pods'][number]) => release.started.some((pod) => pod.uid === uid && pod.ready);
  // The gates see the release as a rollout of stable, with the new pods as its canary.
  const baking = { ...progress, candidate: progress.stable, bakeStartedAt: readyAt };
  return judgeGates({ ...view, progress: baking, pods: pods.filter((pod) => !isNew(pod)), reached: pods.filter(isNew) });
}

// ── Pods

/** Says which held pods start, and which pods are deleted. `isLastReconcile`: no other reconcile follows at once, so the release's revision is certain. */
function holdPods(view: View, release: Release, after: ProvenRelease | null, isLastReconcile: boolean): PodHolds {
  const { template, held, started, older, startupMs } = release;
  const { policy, now, isWebhookAway = false } = view;
  const stale = stalePods(view, release, after);
  const startable = isLastReconcile ? held.filter((pod) => !stale.includes(pod)).map(({ uid }) => uid) : [];
  const staleToDelete = isLastReconcile ? stale.filter(({ bornAt }) => now >= bornAt + MIN_AGE_TO_RECREATE_MS).map(({ uid }) => uid) : [];
  if (after === null || after.state === 'Passed') return { templates: [], start: startable, remove: staleToDelete };
  const templates = [template];
  if (after.state === 'Failed') {
    // Without the webhook, the successor would not be held, and would fail too.
    const isSafe = !isWebhookAway && older.ready > 0;
    return { templates, start: [], remove: isSafe ? started.filter(({ bornAt }) => bornAt <= after.since).map(({ uid }) => uid) : [] };
  }
  // The first pod may be on a broken node, so one more pod starts after each timeout.
  const allowedStarts = after.readyAt === null ? 1 + Math.floor((now - after.since) / timeoutMs(policy, { startupMs })) : 1;
  return { templates, start: startable.slice(0, Math.max(0, allowedStarts - started.length)), remove: staleToDelete };
}

/** Held pods that were created with another revision than their release has now. */
function stalePods(view: View, release: Release, after: ProvenRelease | null): Release['held'] {
  const revision = releaseRevision(view, release);
  if (after === null || revision === null || view.now >= after.since + RECREATE_PERIOD_MS) return [];
  return release.held.filter(({ on }) => on !== null && !on.includes(revision));
}

function nextWakeAt(view: View, release: Release, after: ProvenRelease | null): Millis | null {
  const { policy, now } = view;
  const { startupMs } = release;
  if (stalePods(view, release, after).length > 0) return now + 1_000;
  if (after?.state !== 'Proving') return null;
  const { readyAt, since } = after;
  const tryMs = timeoutMs(policy, { startupMs });
  if (readyAt === null) return since + tryMs * (1 + Math.floor((now - since) / tryMs));
  return earliest([readyAt + releaseBakeMs(policy), readyAt + MAX_PROVING_MS, now + UNREADY_MS].map((time) => (time > now ? time : null)));
}

// ── Reasons

function withoutOwnReasons(progress: Progress): Progress {
  const reasons = progress.reasons.filter(({ reason }) => !RELEASE_REASONS.includes(reason));
  if (reasons.length === progress.reasons.length) return progress;
  const names = progress.reasons.flatMap((it) => ('names' in it ? it.names : []));
  return { ...progress, reasons: reasons.length > 0 ? reasons : [{ reason: 'ReleaseInProgress', names }] };
}

function withReasons(progress: Progress, releases: readonly ProvenRelease[], unfit: readonly string[]): Progress {
  const failed = releases.filter(({ state }) => state === 'Failed');
  const proving = releases.filter(({ state }) => state === 'Proving');
  const releaseReasons = [...failed, ...proving].map(sayRelease);
  const isHealthy = progress.phase === 'Healthy';
  const phase = !isHealthy ? progress.phase : failed.length > 0 ? 'Degraded' : proving.length > 0 ? 'Progressing' : progress.phase;
  const unheld = [...unfit, ...releases.flatMap(({ state, message }) => (state === 'Passed' ? (message ?? []) : []))];
  const unheldReasons: readonly Reason[] = unheld.length === 0 ? [] : [{ reason: 'ReleaseUnheld', text: sentence(unheld) }];
  if (releaseReasons.length + unheldReasons.length === 0) return progress;
  const otherReasons = failed.length === 0 ? progress.reasons : progress.reasons.filter((it) => !isDuplicate(failed, it));
  return {
    ...progress,
    phase,
    reasons:
      isHealthy || failed.length > 0
        ? joinReasons(releaseReasons, otherReasons, unheldReasons)
        : joinReasons(otherReasons, releaseReasons, unheldReasons),
  };
}

/** `ReleaseStopped` repeats this reason and adds advice. The duplicate is dropped, so that the advice is not cut off. */
function isDuplicate(failed: readonly ProvenRelease[], other: Reason): boolean {
  if (other.reason === 'AwaitingRelease' || other.reason === 'ReleaseBringsConfig' || other.reason === 'ReleaseInProgress') return true;
  return 'text' in other && failed.some(({ message }) => message === other.text);
}

function sayRelease({ owner, state, since, readyAt, message }: ProvenRelease): Reason {
  const names = [owner];
  if (state === 'Failed') return { reason: 'ReleaseStopped', names, at: toSecond(since), text: message ?? '' };
  if (readyAt === null) return { reason: 'ReleaseStarting', names, at: toSecond(since) };
  return { reason: 'ReleaseProving', names, at: toSecond(readyAt + MAX_PROVING_MS) };
}

function toSecond(at: Millis): string {
  return formatTime(Math.floor(at / 1000) * 1000);
}
