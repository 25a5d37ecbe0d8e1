/**
 * `mode: Observe` changes no pod. It records how the pods that start on an edit behave, and which
 * wave would have stopped the edit:
 * 1. `withNewEdit` adds an entry to `progress.edits` when the sources change.
 * 2. `judgeLastEdit` judges the pods that have started since then, by the rules for canaries.
 * 3. If a pod has failed, `waveThatStops` finds the wave that would still have been baking.
 */

import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { phaseOf } from '../../../lib/model/reasons.ts';
import type {
  Millis,
  ObservedEdit,
  Plan,
  Policy,
  Progress,
  Reason,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { earliest, firstNames, formatDuration } from '../../../lib/model/words.ts';
import { weighFailures, withShortestBakes } from '../judge/index.ts';
import { NO_EXEMPTIONS } from '../move/index.ts';
import { countReached, isSince } from '../pods/index.ts';
import { type AnsweredPod, loadState, type Snapshot } from '../state/index.ts';
import { createFacts, readAnswer } from '../waves/index.ts';

const RETENTION_MS: Millis = 30 * 24 * 3_600_000;
const MAX_EDITS = 30;

/** Stands for the unknown revision that pods had before the edit. */
const REVISION_BEFORE_EDIT = 'before';

/** The whole plan in `mode: Observe`. plan.ts calls this instead of taking a step. */
export function observeEdits(situation: Situation, before: Progress): Plan {
  const { edits, wakeAt } = judgeLastEdit(situation, withNewEdit(situation, before.edits));
  const [request] = situation.requests;
  const refused = 'the policy only observes (mode)';
  const { source } = situation;
  // Without the right to read a source, no edit is recorded at all.
  const lacksRight = source.kind === 'blocked' && source.reason === 'RightMissing';
  const faults = lacksRight ? [{ reason: 'RightMissing', text: source.message } as const] : [];
  const pinned = situation.pods.flatMap(({ name, pin }) => (pin?.isLeftover ? name : []));
  const mode: Reason =
    pinned.length === 0
      ? { reason: 'Observing' }
      : { reason: 'ObservingPinnedPods', names: firstNames(pinned) };
  const reasons = [mode, ...faults];
  return {
    progress: { ...before, edits, phase: phaseOf(reasons), reasons },
    assignments: [],
    forSidecars: [],
    restarts: null,
    sets: [],
    deletions: new Map(),
    shielded: new Set(),
    exempted: NO_EXEMPTIONS,
    answer: request === undefined ? null : { reload: request.reload, refused },
    measure: null,
    baseline: null,
    gates: [],
    wakeAt,
  };
}

/** Appends an empty entry if the sources have changed. `judgeLastEdit` fills it in. */
function withNewEdit({ source, now }: Situation, edits: Progress['edits']): Progress['edits'] {
  if (source.kind !== 'present' || source.revision === edits.at(-1)?.revision) return edits;
  const { revision } = source;
  const isFirst = edits.length === 0;
  return [...edits, { revision, at: now, isFirst, pods: 0, ready: 0, wave: null, message: null }];
}

/** Treats the pods that started after the last edit as its canaries. Old edits are dropped. */
function judgeLastEdit(situation: Situation, edits: Progress['edits']) {
  const edit = edits.at(-1);
  if (edit === undefined) return { edits, wakeAt: null };
  const snapshot = snapshotAsRollout(situation, edit);
  const answers = snapshot.pods
    .filter((pod) => startedAfter(edit, pod))
    .toSorted((a, b) => (a.pin?.begunAt ?? 0) - (b.pin?.begunAt ?? 0))
    .map((pod) => ({ pod, answer: readAnswer(snapshot, pod, edit.revision) }));
  // `message` says why the edit failed. The first verdict stays, and the counts never fall.
  const hasVerdict = edit.message !== null;
  const judged: ObservedEdit = {
    ...edit,
    pods: Math.max(edit.pods, answers.length),
    ready: Math.max(edit.ready, countApplied(answers)),
    ...(hasVerdict ? {} : describeFailure(snapshot, answers)),
  };
  const earlier = edits.slice(0, -1).filter(({ at }) => at > situation.now - RETENTION_MS);
  const deadlines = answers.map(({ answer }) => (answer.kind === 'awaited' ? answer.until : null));
  return { edits: [...earlier, judged].slice(-MAX_EDITS), wakeAt: earliest(deadlines) };
}

/**
 * `readAnswer` and `weighFailures` judge the pods of a rollout, and this mode has none. So this
 * snapshot presents the edit as the candidate. Pods that started after the edit run it, and all
 * others run stable. The snapshot is only read: it is not stored, and no move is planned from it.
 */
function snapshotAsRollout(situation: Situation, edit: ObservedEdit): Snapshot {
  const pods = situation.pods.map((pod): TargetPod => {
    const revision = startedAfter(edit, pod) ? edit.revision : REVISION_BEFORE_EDIT;
    return { ...pod, managed: true, running: { revision, at: pod.bornAt, proof: 'Booted' } };
  });
  const state = loadState({
    ...INITIAL_PROGRESS,
    rollout: 1,
    stable: REVISION_BEFORE_EDIT,
    candidate: edit.revision,
    startedAt: edit.at,
  });
  return { ...createFacts(situation, state), pods, releases: [], owners: situation.workloads };
}

/** Says how the edit failed, and which wave would have stopped it. Empty if it has not failed. */
function describeFailure(
  snapshot: Snapshot,
  answers: readonly AnsweredPod[],
): Partial<ObservedEdit> {
  const { policy, pods, now } = snapshot;
  const firstFailed = answers.find(({ answer }) => answer.kind === 'failed');
  if (firstFailed === undefined) return {};
  const { kind, failure } = weighFailures(snapshot, answers);
  // `undecided`: pods without the edit fail, too.
  if (kind === 'undecided') return {};

  const lastedMs = readyDurationMs(firstFailed.pod, now);
  // `answers` is in the order in which the pods started.
  const healthy = countApplied(answers.slice(0, answers.indexOf(firstFailed)));
  const wave = waveThatStops(policy, { size: pods.length, healthy, lastedMs });
  if (wave !== null) return { wave, message: failure.message };
  const tooLate = `it failed after ${formatDuration(lastedMs)}, when all waves had passed`;
  return { wave, message: `${failure.message}; ${tooLate}` };
}

function startedAfter({ at }: ObservedEdit, { pin }: TargetPod): boolean {
  return pin?.begunAt != null && isSince(pin.begunAt, at);
}

function countApplied(answers: readonly AnsweredPod[]): number {
  return answers.filter(({ answer }) => answer.kind === 'applied').length;
}

/** How long the pod was Ready before it failed. */
function readyDurationMs({ pin, unreadySince }: TargetPod, now: Millis): Millis {
  const readyAt = pin?.firstReadyAt ?? null;
  return readyAt === null ? 0 : Math.max(0, (unreadySince ?? now) - readyAt);
}

/**
 * Returns the first wave (from 1) that includes the failed pod and still bakes when the pod fails.
 * Null if all waves would have passed. Of `size` pods, `healthy` ones started well on the edit
 * before the failed pod did. That pod was Ready for `lastedMs`.
 *
 * For example, waves reach 1, 5 and 10 pods, and each bakes for 60 s. The third pod fails after
 * 90 s. It joins in wave 2 and outlasts that bake, so wave 3 stops the edit.
 */
function waveThatStops(
  { waves }: Policy,
  seen: { readonly size: number; readonly healthy: number; readonly lastedMs: Millis },
): number | null {
  let bakedMs = 0;
  for (const [index, { upTo, bakeMs }] of withShortestBakes(waves, seen.size).entries()) {
    const includesFailedPod = countReached(upTo, seen.size) > seen.healthy;
    if (!includesFailedPod) continue;
    bakedMs += bakeMs;
    if (seen.lastedMs <= bakedMs) return index + 1;
  }
  return null;
}
