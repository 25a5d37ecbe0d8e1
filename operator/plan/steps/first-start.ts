/**
 * The first start is the last wave. An app can ignore a typo at a reload, and crash on it at its
 * next start, when the edit r2 is already stable. A "trial" then tells the edit from other causes,
 * such as a database that is down:
 *
 * | Stage        | What happens                  | Then                                         |
 * | ------------ | ----------------------------- | -------------------------------------------- |
 * | none         | a pod fails to start on r2    | `Trying`: that pod alone gets r1             |
 * | `Trying`     | the pod becomes Ready on r1   | `Suspected`: it gets r2 back                 |
 * | `Suspected`  | a pod fails to start on r2    | `Confirming`: that pod alone gets r1         |
 * | `Confirming` | the pod becomes Ready on r1   | r2 is refused, and all pods go back to r1    |
 * | any          | the pod fails on r1, too      | it gets the next fallback, or the trial ends |
 * | any          | a pod becomes Ready on r2     | `Ended`: see record-starts.ts                |
 *
 * move/trial-pod.ts says whether we cause that second start, or wait for it.
 */

import { clause } from '../../../lib/model/clauses.ts';
import { INITIAL_ROLLOUT_RECORD } from '../../../lib/model/progress.ts';
import type {
  Millis,
  Reason,
  StartTrial,
  Target,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { replaceTrialPod } from '../move/index.ts';
import {
  byName,
  findTrialPod,
  hasReloaded,
  isExhausted,
  isSince,
  settledAt,
} from '../pods/index.ts';
import {
  addToQuarantine,
  cutFailure,
  digestSpecs,
  listFallbacks,
  reasonOfFailure,
  type State,
  type View,
} from '../state/index.ts';
import { beginRollback } from './roll-back.ts';

/** An app may fail twice while it waits for its proxy or its database. */
const FAILED_STARTS = 3;

/** Unless the pods lack the edit, a failure after this time more likely has another cause. */
const DAY_MS: Millis = 24 * 3_600_000;

/** How long a stage waits for a start. The kubelet's back-off alone may take five minutes. */
const TRYING_MS: Millis = 900_000;

/** Begins, moves or ends the trial of an Idle policy. Null for no change. */
export function followFirstStart(view: View): State | null {
  const { state, now } = view;
  const trial = state.started?.trial;
  const fallbacks = findUsableFallbacks(view);
  if (trial === undefined || trial.stage === 'Ended') return beginTrial(view, fallbacks[0], trial);

  const index = fallbacks.findIndex(({ revision }) => revision === trial.revision);
  const fallback = fallbacks[index];
  if (fallback === undefined) return withTrial(state, { ...trial, stage: 'Ended', at: now });
  if (trial.stage !== 'Suspected') return followTry(view, trial, fallback, fallbacks[index + 1]);

  // The first pod may just have needed one more start, on any files. This pod gets that start.
  const failed = view.pods.find((pod) => {
    const starts = listFailedStarts(view, pod);
    return starts.length > FAILED_STARTS && starts.some((at) => at > trial.at);
  });
  return failed === undefined ? null : tryFallback(view, 'Confirming', failed, fallback);
}

/** Only the ConfigMaps may differ: an old Secret may be dead, and a new image may need the edit. */
function findUsableFallbacks(view: View): readonly Target[] {
  const { state, stable, policy, replacesPods, digests, workloads, now } = view;
  const isInTime = state.started?.unread === stable || now < (state.stable?.since ?? 0) + DAY_MS;
  if (replacesPods || policy.onFailure !== 'Rollback' || !isInTime) return [];
  const secrets = digests?.get(stable ?? '')?.secrets;
  return listFallbacks({ ...state, stable }).filter(
    ({ revision, specs }) =>
      secrets !== undefined &&
      digests?.get(revision)?.secrets === secrets &&
      specs === digestSpecs(workloads),
  );
}

/** The starts that have failed on the pod's present files, if it is down and has stable. */
function listFailedStarts(
  { stable }: View,
  { crash, running, link, unreadySince, isUnprobed }: TargetPod,
): readonly Millis[] {
  if (crash === undefined || link.kind !== 'connected' || running?.revision !== stable) return [];
  // A start that became Ready has not failed. Without a probe, each start is Ready for a moment.
  const since = Math.max(running.at, isUnprobed ? 0 : (unreadySince ?? 0));
  return crash.starts.filter((at) => isSince(at, since));
}

/** A pod that was failing during the last trial begins no other, or an outage would never rest. */
function beginTrial(view: View, fallback?: Target, last?: StartTrial): State | null {
  if (fallback === undefined) return null;
  const pod = view.pods.find(
    (it) =>
      listFailedStarts(view, it).length >= FAILED_STARTS &&
      (it.unreadySince ?? it.bornAt) > (last?.at ?? -Infinity),
  );
  return pod === undefined ? null : tryFallback(view, 'Trying', pod, fallback);
}

function tryFallback(
  { state, now }: View,
  stage: StartTrial['stage'],
  pod: TargetPod,
  { revision }: Target,
): State {
  // The node's clock may be ahead. A start from before this moment must not count for the fallback.
  const at = Math.max(now, ...(pod.crash?.starts ?? []));
  const message = pod.crash?.message ?? '';
  return withTrial(state, { stage, uid: pod.uid, pod: pod.name, revision, at, message });
}

function followTry(view: View, trial: StartTrial, fallback: Target, next?: Target): State | null {
  const { state, now } = view;
  const pod = findTrialPod(view);
  // The successor of a deleted pod gets a trial of its own.
  if (pod === undefined) return { ...state, started: { ...state.started, trial: undefined } };
  const { running, crash, startedAt, link } = pod;
  // A new leader does not know yet which files the pod has.
  const isOverdue = now >= trial.at + TRYING_MS;
  if (link.kind !== 'connected' && !isOverdue) return null;

  const isOnFallback = running?.revision === trial.revision;
  const isOnItsFiles = (start: Millis) => start > Math.max(trial.at, running?.at ?? 0);
  if (now >= (settledAt(pod) ?? Infinity)) {
    const hasStarted = isOnFallback && (!hasReloaded(pod) || startedAt.some(isOnItsFiles));
    if (hasStarted && trial.stage === 'Confirming') return refuseStable(view, trial, fallback);
    return withTrial(state, { ...trial, stage: hasStarted ? 'Suspected' : 'Ended', at: now });
  }
  const hasFailed =
    (isOnFallback && crash?.starts.some(isOnItsFiles)) || isExhausted(view, pod, trial.revision);
  if (hasFailed && next !== undefined) return tryFallback(view, trial.stage, pod, next);
  return hasFailed || isOverdue ? withTrial(state, { ...trial, stage: 'Ended', at: now }) : null;
}

function withTrial(state: State, trial: StartTrial): State {
  return { ...state, started: { ...state.started, trial } };
}

/**
 * Idle → Returning. The rollback gets a new number, because the edit's own Reload has ended. As a
 * second try, its failure is final.
 */
function refuseStable(view: View, { pod, message }: StartTrial, fallback: Target): State {
  const { state, rollout, lastReload = 0, now } = view;
  const edit = state.stable ?? fallback;
  const failure = cutFailure({
    reason: 'PodRestarted',
    ...clause(
      'Exit',
      `${pod} cannot start on ${edit.revision} (${message}), but has started on ${fallback.revision}. That has happened twice`,
    ),
  });
  // The edits after the fallback have had no start either, so they need their waves again.
  const place = state.earlier.findIndex(({ revision }) => revision === fallback.revision);
  const openedAt = state.stable?.since ?? now;
  const undone: State = {
    ...state,
    stable: { ...fallback, since: now },
    earlier: place === -1 ? [] : state.earlier.slice(place + 1),
    started: { stable: fallback },
    podFailures: [{ pod, message }],
    gateFailures: [],
    rollout: {
      ...INITIAL_ROLLOUT_RECORD,
      kind: 'Returning',
      number: Math.max(rollout.number, lastReload) + 1,
      startedBy: { kind: 'SecondTry' },
      startedAt: now,
      // All pods have had the edit since it became stable.
      waves: [{ upTo: '100%', openedAt, passedAt: null, pods: view.pods.length, approvedBy: null }],
    },
  };
  const refused = addToQuarantine(view, undone, edit, failure);
  return beginRollback(refused, reasonOfFailure(edit.revision, failure));
}

/** Says what the open trial is waiting for. */
export function sayTrial(view: View): readonly Reason[] {
  const { state, stable, pods, workloads, now } = view;
  const trial = state.started?.trial;
  if (trial === undefined || trial.stage === 'Ended' || stable === null) return [];
  const details = { revision: stable, names: [trial.pod], text: trial.revision };
  if (trial.stage !== 'Suspected') return [{ reason: 'TryingEarlierFiles', ...details }];

  const isStartComing =
    replaceTrialPod(view).length > 0 ||
    pods.some(({ ready }) => !ready) ||
    workloads.some(({ missing }) => missing > 0);
  const toDelete = findTrialPod(view) ?? pods.toSorted(byName)[0];
  if (toDelete === undefined || (isStartComing && now < trial.at + TRYING_MS))
    return [{ reason: 'AwaitingSecondStart', ...details }];
  return [{ reason: 'FirstStartFailed', ...details, names: [trial.pod, toDelete.name] }];
}

/** The times at which the trial may move without an event. */
export function trialTimes(view: View): readonly (Millis | null)[] {
  const { started, stable } = view.state;
  const trial = started?.trial;
  if (trial === undefined || trial.stage === 'Ended') return [];
  const pod = findTrialPod(view);
  return [trial.at + TRYING_MS, (stable?.since ?? 0) + DAY_MS, pod ? settledAt(pod) : null];
}
