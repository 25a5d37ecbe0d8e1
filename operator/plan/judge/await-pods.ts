/**
 * Decides what becomes of the bake while a wave is waiting for some of its pods:
 *
 * | The wave waits for                                       | Its bake     |
 * | -------------------------------------------------------- | ------------ |
 * | something outside the rollout, such as a quota or a node | begins again |
 * | a restart that the policy allows, or a new pod           | goes on      |
 * | any other pod to get the candidate                       | begins again |
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { earliest, earliestAfter } from '../../../lib/model/words.ts';
import { settleDeadlines } from '../move/index.ts';
import { isLate, runsCandidate } from '../pods/index.ts';
import type { ActiveView, Snapshot } from '../state/index.ts';
import { makesUpForShortBakes } from '../waves/index.ts';
import {
  type AwaitedPod,
  appliedBeforeBake,
  findBlocker,
  findStartingCanary,
  sayBaking,
  sayRolling,
} from './wave-reasons.ts';

export type Wait = {
  readonly kind: 'wait';
  /** `pods`: some pods do not run the candidate yet. `bake`: all do, and the gates have to pass. */
  readonly stage: 'pods' | 'bake';
  readonly until: Millis | null;
  /** `reset`: the time that the wave has baked so far does not count. */
  readonly bake: { readonly kind: 'running'; readonly since: Millis } | { readonly kind: 'reset' };
  readonly reasons: readonly Reason[];
};

/** Describes the wait for the pods of the wave that have not applied the candidate yet. */
export function waitForAnswers(view: ActiveView): Wait {
  const { rollout, answers } = view;
  const awaited = answers.flatMap(({ pod, answer }) =>
    answer.kind === 'awaited' ? [{ pod, ...answer }] : [],
  );
  const blocker = findBlocker(view, awaited);
  if (blocker !== null) {
    // A new pod that waits for a node does not end the watch over all others.
    const keepsWatching = makesUpForShortBakes(view) && keepsBaking(view, awaited);
    return keepsWatching ? waitAndKeepBake(view, blocker, null) : waitAndResetBake(blocker);
  }

  const deadlines = awaited.map(({ until }) => until);
  if (rollout.kind === 'Baking' && keepsBaking(view, awaited))
    return waitAndKeepBake(view, sayBaking(view, awaited), earliest(deadlines));
  const slowAt = earliestAfter(view.now, [findStartingCanary(view, awaited)?.slowAt ?? null]);
  // `settleDeadlines`: a pod that is unready right after its reload has a limited time to recover.
  const until = earliest([...deadlines, ...settleDeadlines(view), slowAt]);
  return waitAndResetBake(sayRolling(view, awaited), until);
}

/** The bake goes on while a pod restarts, or while new pods join. */
function keepsBaking(view: ActiveView, awaited: readonly AwaitedPod[]): boolean {
  const hasPodOnCandidate = view.answers.some(
    ({ pod, answer }) => answer.kind === 'applied' || appliedBeforeBake(pod, view),
  );
  return hasPodOnCandidate && !awaited.some(({ pod }) => resetsBake(pod, view));
}

/** Waits for pods. The bake begins again when they all run the candidate. */
export function waitAndResetBake(reason: Reason, until: Millis | null = null): Wait {
  return { kind: 'wait', stage: 'pods', until, bake: { kind: 'reset' }, reasons: [reason] };
}

/** Waits for pods. A bake that is running goes on meanwhile. */
export function waitAndKeepBake(
  { rollout }: ActiveView,
  reason: Reason,
  until: Millis | null,
): Wait {
  if (rollout.kind !== 'Baking') return waitAndResetBake(reason, until);
  const bake = { kind: 'running', since: rollout.since } as const;
  return { kind: 'wait', stage: 'pods', until, bake, reasons: [reason] };
}

/**
 * A pod that has yet to get the candidate was no part of the bake, so the bake begins again. New
 * pods and pods of the last wave are exceptions: they join the running bake.
 */
function resetsBake(pod: TargetPod, snapshot: Snapshot): boolean {
  const { rollout } = snapshot;
  const isNewPod = isLate(pod, rollout);
  if (isNewPod || isLastWave(rollout)) return false;
  return !runsCandidate(pod, snapshot);
}
