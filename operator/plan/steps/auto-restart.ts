/**
 * `restartOn.auto`: pods reload if the app can, and are replaced if they must be. A wave first
 * reloads its pods. When the app has had its time to read the files, the wave goes on like this:
 *
 * | A pod of the wave                                     | Then                  |
 * | ----------------------------------------------------- | --------------------- |
 * | runs the edit                                         | it bakes              |
 * | has read files that may be bad                        | one pod is replaced   |
 * | has not read them, although an earlier wave's pod has | that pod is replaced  |
 * | has not read them                                     | all pods are replaced |
 *
 * This step only records the choice. move/choose-driver.ts then lets the next reconcile replace.
 */

import { parseFileName, sayKeys } from '../../../lib/model/file-names.ts';
import { loadEndsAt } from '../../../lib/model/load-time.ts';
import {
  type Arrival,
  findArrivals,
  findEvidence,
  isLastWave,
  replacesOpenWave,
} from '../../../lib/model/progress.ts';
import type { Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import { baking, earliest } from '../../../lib/model/words.ts';
import {
  judgeGates,
  lastComparison,
  measurementsOf,
  progressDeadline,
  withEvidence,
} from '../judge/index.ts';
import { endDetachedPods } from '../move/index.ts';
import {
  classifyLoad,
  describeEdit,
  findRefusalGate,
  hasReloaded,
  type Load,
} from '../pods/index.ts';
import {
  type ActiveView,
  currentRestart,
  isActive,
  type State,
  type View,
  withoutBake,
} from '../state/index.ts';

/** By then the gate `errors` has had its second round, which is the first to compare requests. */
const COMPARED_MS: Millis = 10_000;
const MAX_ARRIVALS = 64;

type Loaded = { readonly pod: TargetPod; readonly load: Load };

export type AutoStep =
  | { readonly kind: 'go on'; readonly state: State }
  | { readonly kind: 'wait'; readonly until: Millis | null; readonly reasons: readonly Reason[] }
  | { readonly kind: 'replace'; readonly state: State };

/** For a wave whose pods have all answered. `isOver`: nothing else keeps the wave open. */
export function chooseAutoStep(view: ActiveView, isOver: boolean): AutoStep {
  const { policy, replacesPods, state, rollout } = view;
  if (policy.auto === undefined) return { kind: 'go on', state };
  const deadline = isOver && isEndingReplacement(view) ? progressDeadline(view) : null;
  if (deadline !== null && view.now < deadline)
    return {
      kind: 'wait',
      until: deadline,
      reasons: [baking(view.candidate, rollout.wave, policy)],
    };
  if (replacesPods) return { kind: 'go on', state };
  const loads = classifyLoads(view);
  const withKind = (kind: Load['kind']) => loads.filter(({ load }) => load.kind === kind);
  const pending = withKind('pending');
  if (pending.length > 0) {
    const until = earliest(pending.map(({ load }) => ('until' in load ? load.until : null)));
    return { kind: 'wait', until, reasons: [sayPending(view, pending)] };
  }
  const [unread, unproved] = [withKind('unread'), withKind('unproved')];
  // An earlier wave may have had only pods that started on the edit.
  const canReload = loads.some(({ pod, load }) => load.kind !== 'unread' && hasReloaded(pod));
  const replacesAll = unread.length > 0 && (rollout.wave === 0 || !canReload);
  const noted = rollout.wave === 0 || replacesAll ? noteArrivals(view, loads) : state;
  if (unread.length + unproved.length === 0) return { kind: 'go on', state: noted };

  const quietAt = unread.length > 0 || isOver ? null : awaitComplaint(view, unproved);
  if (quietAt !== null) return { kind: 'wait', until: quietAt, reasons: [] };
  const begunAgain = { ...withoutBake(rollout), canaries: [], progressedAt: view.now };
  const recorded = recordChoice(view, noted, replacesAll);
  return { kind: 'replace', state: { ...recorded, rollout: begunAgain } };
}

/**
 * This plan deletes a pod that the wave has replaced. Until that pod is gone, the next wave would
 * replace its pods, too. A delete that was refused is not awaited.
 */
function isEndingReplacement(view: ActiveView): boolean {
  if (!isReplacedWave(view) || isLastWave(view.rollout)) return false;
  const { deleteDetached } = endDetachedPods(view);
  return view.removed.some((pod) => deleteDetached.includes(pod.uid) && !pod.unreplaced);
}

function isReplacedWave({ state, candidate, rollout }: View): boolean {
  return replacesOpenWave({ ...state, candidate, rollout: rollout.number, wave: rollout.wave });
}

function recordChoice(view: ActiveView, state: State, replacesAll: boolean): State {
  const { rollout, candidate, stable } = view;
  // Pods that only catch up with stable have no edit to tell them apart.
  if (!replacesAll || stable === null || candidate === stable) {
    const replacedWave = { rollout: rollout.number, wave: rollout.wave };
    return withEvidence(state, candidate, { replacedWave });
  }
  // The record is that of the later of the two revisions.
  const isEarlier = state.earlier.some(({ revision }) => revision === candidate);
  return withEvidence(state, isEarlier ? stable : candidate, { needsRestart: true });
}

function classifyLoads(view: ActiveView): readonly Loaded[] {
  const { state, policy, candidate, reached } = view;
  // The gate `refusal` has accepted the edit so far, unless it cannot read the log.
  const gate = judgeGates(view).find((it) => it.gate === findRefusalGate(policy)?.name);
  const isAccepted = gate !== undefined && !gate.isUnjudged;
  const known = describeEdit(state, policy, candidate);
  const edit = isAccepted ? { ...known, profiled: policy.profiled ?? [] } : known;
  return reached.map((pod) => ({ pod, load: classifyLoad(pod, edit, view) }));
}

/**
 * An app that complains or fails requests needs no restart to refuse the edit. And its new pod may
 * start on the typo with its defaults, which would seem to prove it. Null if nothing is in doubt.
 */
function awaitComplaint(view: ActiveView, unproved: readonly Loaded[]): Millis | null {
  const { policy, now } = view;
  const gate = policy.gates.find(({ kind }) => kind === 'errors');
  if (gate === undefined) return null;
  const readAt = Math.max(
    ...unproved.map(({ pod: { running } }) => running?.readAt ?? running?.at ?? 0),
  );
  const last = lastComparison(measurementsOf(view, gate.name));
  const isCalm = (last?.state === 'alike' || last?.state === 'not judged') && !last.finding;
  const isQuiet = isCalm && last.at >= readAt + COMPARED_MS;
  const endsAt = loadEndsAt(readAt, { ...policy, watchesFiles: true });
  return isQuiet || now >= endsAt ? null : endsAt;
}

function listChanged(loads: readonly Loaded[]) {
  return loads.flatMap(({ pod }) => pod.running?.reads?.files.filter((it) => !it.isEarlier) ?? []);
}

function sayPending(view: ActiveView, pending: readonly Loaded[]): Reason {
  const awaited = listChanged(pending).filter(({ state }) => state !== 'Read');
  if (awaited.length === 0) return baking(view.candidate, view.rollout.wave, view.policy);
  return { reason: 'AwaitingReads', text: sayKeys(awaited.map(({ file }) => parseFileName(file))) };
}

/** Remembers what the canaries have done with each changed file. */
function noteArrivals({ state, policy }: ActiveView, loads: readonly Loaded[]): State {
  const unread = loads.filter(({ load }) => load.kind === 'unread');
  const isUnproved = loads.some(({ load }) => load.kind === 'unproved');
  const files = listChanged(unread.length > 0 ? unread : loads);
  const missed = files.filter(({ state }) => state !== 'Read');
  const news = (unread.length > 0 && missed.length > 0 ? missed : files).map(
    ({ file, state }): Arrival => {
      if (unread.length > 0) return { file, way: state === 'Unread' ? 'Unread' : 'Unknown' };
      return { file, way: isUnproved ? 'Proved' : 'Reloaded' };
    },
  );
  if (news.length === 0) return state;
  const byFile = new Map(findArrivals(state, policy).map((it) => [it.file, it]));
  // One canary that has not read a key decides for all.
  for (const it of news) if (byFile.get(it.file)?.way !== 'Unread') byFile.set(it.file, it);
  const keys = [...byFile.values()]
    .toSorted((a, b) => Number(a.way === 'Unread') - Number(b.way === 'Unread'))
    .slice(-MAX_ARRIVALS);
  return { ...state, arrivals: { setup: policy.auto ?? '', keys } };
}

/** Says why a rollout replaces pods, although its policy reloads. */
export function sayAutoRestart(view: View): readonly Reason[] {
  const { state, policy, rollout, candidate, replacesPods } = view;
  if (policy.auto === undefined || !replacesPods || !isActive(rollout)) return [];
  if (currentRestart(rollout) !== null) return [];
  if (rollout.wave === 0 && isReplacedWave(view)) return [{ reason: 'ProvingFiles' }];
  // An only pod keeps its predecessor through the next wave.
  const hasProved = findEvidence(state, candidate)?.replacedWave?.wave === 0;
  return hasProved ? [] : [{ reason: 'ReplacingUnread' }];
}
