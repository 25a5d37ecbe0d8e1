/**
 * Remembers what the gates have really read from the app, for `kubectl reload status`.
 *
 * The first whole bake that passes in a rollout replaces the record, because the app may have lost
 * a signal. Any other bake only adds to it: it was too brief, or its edit was rolled back.
 */

import type { SeenSignals } from '../../../lib/model/progress.ts';
import { canJudgeRequests, isBlind } from '../../../lib/model/signal-sources.ts';
import type { GateVerdict } from '../../../lib/model/situation.ts';
import { type ActiveView, hasCandidate, type State, type View } from '../state/index.ts';
import { openBakeMs } from '../waves/index.ts';
import { judgeGates } from './measured-gates.ts';
import { MIN_JUDGED_BAKE_MS, measurementsOf, watchedSince } from './measurements.ts';

/** The record changes only when a bake ends, because the status is then written anyway. */
export function recordSignals(before: View, after: State): State {
  const bake = findEndedBake(before, after);
  return bake === null ? after : { ...after, signals: addBake(bake.view, bake.hasPassed) };
}

/** Null unless this step has ended a bake. */
export function findEndedBake(
  before: View,
  { rollout }: State,
): { readonly view: ActiveView; readonly hasPassed: boolean } | null {
  if (!hasCandidate(before) || before.rollout.kind !== 'Baking') return null;
  const { number, wave, waves } = before.rollout;
  const isSameRollout = rollout.number === number;
  if (isSameRollout && rollout.kind === 'Baking' && rollout.wave === wave) return null;
  const hasPassed = isSameRollout && rollout.waves[waves.length - 1]?.passedAt != null;
  return { view: before, hasPassed };
}

/** Whether a gate of this bake could have seen that requests fail. */
export function hasJudgedRequests(view: ActiveView): boolean {
  return !isBlind(readBake(view));
}

/** Whether the gates had time to judge the rollout that succeeds now, and saw no request. */
export function wasRolloutBlind(view: ActiveView): boolean {
  const signals = addBake(view, true);
  return signals?.rollout === view.rollout.number && isBlind(signals);
}

/** The record after this bake. Null while no gate has had the chance to read anything. */
function addBake(view: ActiveView, hasPassed: boolean): SeenSignals | null {
  const known = view.state.signals;
  const gates = view.policy.gates.filter(canJudgeRequests);
  if (gates.length === 0) return known;

  const { sources, gates: otherGates, hasVerdict, hasReadNoPod } = readBake(view);
  const isConclusive = hasPassed && wasWholeBake(view) && (known === null || !hasReadNoPod);
  if (known === null && !isConclusive && !hasVerdict) return null;

  const replacesRecord = isConclusive && known?.rollout !== view.rollout.number;
  const kept = replacesRecord ? null : known;
  const keptGates = kept?.gates.filter((gate) => gates.some(({ name }) => name === gate));
  return {
    rollout: kept?.rollout ?? view.rollout.number,
    sources: union(sources, kept?.sources),
    gates: union(otherGates, keptGates),
  };
}

/** What the gates have read in this bake alone. */
function readBake(view: ActiveView) {
  const gates = view.policy.gates.filter(canJudgeRequests);
  const decided = judgeGates(view).filter(restsOnRequests);
  const judging = gates.filter(({ name }) => decided.some(({ gate }) => gate === name));
  const comparisons = gates
    .filter(({ kind }) => kind === 'errors')
    .flatMap(({ name }) => measurementsOf(view, name))
    .filter((it) => it.kind === 'compared');
  return {
    sources: comparisons.flatMap(({ signals = [] }) => signals),
    gates: judging.filter(({ kind }) => kind !== 'errors').map(({ name }) => name),
    hasVerdict: judging.length > 0,
    // A new leader has no baseline, so it reads nothing from an only pod.
    hasReadNoPod: comparisons.length > 0 && comparisons.every((it) => !it.signals),
  };
}

/** A rejected reload says nothing about requests, and nor does a pass without evidence. */
function restsOnRequests({ kind, isUnjudged, isRejection }: GateVerdict): boolean {
  return (kind === 'fail' && !isRejection) || (kind === 'pass' && !isUnjudged);
}

/** This leader has measured this wave for long enough to find the app's signals. */
function wasWholeBake(view: ActiveView): boolean {
  const since = Math.max(watchedSince(view), view.rollout.waves.at(-1)?.openedAt ?? 0);
  return Math.min(openBakeMs(view), view.now - since) >= MIN_JUDGED_BAKE_MS;
}

function union(some: readonly string[], others: readonly string[] = []): readonly string[] {
  return [...new Set([...some, ...others])].toSorted();
}
