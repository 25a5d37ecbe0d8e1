/** Opens the next wave of a rollout. */

import { openedWaves } from '../../../lib/model/progress.ts';
import type { Reason } from '../../../lib/model/situation.ts';
import { awaitingPods, countWave } from '../../../lib/model/words.ts';
import { causeOf, currentCause } from '../causes.ts';
import { countMissing } from '../pods/missing.ts';
import { nextWave, reachesFurther } from '../pods/waves.ts';
import { enter, type State } from '../rollout.ts';
import { type ActiveSnapshot, liveRevision, type Snapshot } from '../snapshot.ts';
import { findApprover } from './accepted-actions.ts';

/** Pending or Baking → Rolling. If the wave reaches no further, its pods do not bake twice. */
export function openWave(snapshot: ActiveSnapshot): State {
  const { state, rollout, candidate, policy, now } = snapshot;
  const { upTo } = nextWave(snapshot);
  const hasNewPods = reachesFurther(snapshot, { upTo }) || countMissing(snapshot) > 0;
  const keepsBaking = rollout.kind === 'Baking' && !hasNewPods;
  const staged = keepsBaking ? rollout : enter(rollout, { kind: 'Rolling' });
  const wave = openedWaves(rollout);
  const record = {
    upTo,
    openedAt: now,
    passedAt: null,
    pods: 0,
    approvedBy: findApprover(rollout),
  };
  return {
    ...state,
    rollout: { ...staged, wave, waves: [...rollout.waves, record], canaries: [], pace: 'Moving' },
    reasons: [awaitingPods(candidate, wave, policy)],
  };
}

/** Why the next wave may not open without a person; null where it may. */
export function approvalNeeded(snapshot: Snapshot): readonly Reason[] | null {
  const { rollout, policy } = snapshot;
  if (findApprover(rollout) !== null || !currentCause(rollout).waitsForApproval) return null;
  const waits: Reason = { reason: 'AwaitingApproval', ...countWave(openedWaves(rollout), policy) };
  const text = undoneInCandidate(snapshot);
  if (text !== undefined) return [waits, { reason: 'BringsBackUndone', text }];
  return nextWave(snapshot).approval ? [waits] : null;
}

/**
 * The undone change that the first wave would bring back. A retry and an undo ask for their content
 * by name, so they need no approval for it.
 */
export function undoneInCandidate({
  rollout,
  candidate,
  source,
  broughtBack,
}: Snapshot): string | undefined {
  if (rollout.kind !== 'Pending' || causeOf(rollout).isNamedByPerson) return undefined;
  return liveRevision(source) === candidate ? broughtBack : undefined;
}
