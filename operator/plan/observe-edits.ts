/** `mode: Observe` changes no pod. It records how the pods that start on an edit behave, and which wave would have stopped the edit. */

import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import type {
  Millis,
  ObservedEdit,
  Plan,
  Policy,
  Progress,
  TargetPod,
} from '../../lib/model/situation.ts';
import { earliest, formatDuration } from '../../lib/model/words.ts';
import { NO_EXEMPTIONS } from './exemptions.ts';
import { readAnswer } from './pods/answer.ts';
import { weighFailures } from './pods/evidence.ts';
import { countReached } from './pods/shares.ts';
import { isSince } from './pods/state.ts';
import { type AnsweredPod, NO_MOVES, type PlanInput, type Snapshot } from './snapshot.ts';
import { loadState } from './stored-state.ts';
import { withState } from './view.ts';

const RETENTION_MS: Millis = 30 * 24 * 3_600_000;
const MAX_EDITS = 30;

/** Stands for the unknown revision that pods had before the edit. */
const REVISION_BEFORE_EDIT = 'before';

export function observeEdits(situation: PlanInput, before: Progress): Plan {
  const { source, now, requests } = situation;
  const previousEdit = before.edits.at(-1);
  const isNewEdit = source.kind === 'present' && source.revision !== previousEdit?.revision;
  const edits = isNewEdit
    ? [
        ...before.edits,
        {
          revision: source.revision,
          at: now,
          isFirst: previousEdit === undefined,
          pods: 0,
          ready: 0,
          wave: null,
          message: null,
        },
      ]
    : before.edits;
  const last = edits.at(-1);
  const judged = last === undefined ? null : judgeEdit(situation, last);
  const [request] = requests;
  return {
    progress: {
      ...before,
      edits: [
        ...edits.slice(0, -1).filter(({ at }) => at > now - RETENTION_MS),
        ...(judged === null ? [] : [judged.edit]),
      ].slice(-MAX_EDITS),
      phase: 'Healthy',
      reasons: [{ reason: 'Observing' }],
    },
    assignments: [],
    ...NO_MOVES,
    exempted: NO_EXEMPTIONS,
    answer:
      request === undefined
        ? null
        : { reload: request.reload, refused: 'the policy only observes (mode)' },
    measure: null,
    gates: [],

    wakeAt: judged?.wakeAt ?? null,
  };
}

/** Judges an edit like a canary: compares the pods that started on the edit with the pods that started before it. */
function judgeEdit(
  situation: PlanInput,
  edit: ObservedEdit,
): { readonly edit: ObservedEdit; readonly wakeAt: Millis | null } {
  const { revision, at } = edit;
  const startedAfterEdit = ({ pin }: TargetPod) => pin?.begunAt != null && isSince(pin.begunAt, at);
  // Builds the rollout that would have run, so that the usual code can judge the pods.
  const pods = situation.pods.map(
    (pod): TargetPod => ({
      ...pod,
      managed: true,
      running: {
        revision: startedAfterEdit(pod) ? revision : REVISION_BEFORE_EDIT,
        at: pod.bornAt,
        proof: 'Booted',
      },
    }),
  );
  const progress: Progress = {
    ...INITIAL_PROGRESS,
    rollout: 1,
    stable: REVISION_BEFORE_EDIT,
    candidate: revision,
    startedAt: at,
  };
  const snapshot: Snapshot = {
    ...withState(situation, loadState(progress)),
    pods,
    releases: [],
    owners: situation.workloads,
  };
  const answers = pods
    .filter(startedAfterEdit)
    .toSorted((a, b) => (a.pin?.begunAt ?? 0) - (b.pin?.begunAt ?? 0))
    .map((pod) => ({ pod, answer: readAnswer(snapshot, pod, revision) }));
  const isReady = ({ answer }: AnsweredPod) => answer.kind === 'applied';
  const counted = {
    ...edit,
    pods: Math.max(edit.pods, answers.length),
    ready: Math.max(edit.ready, answers.filter(isReady).length),
  };
  const wakeAt = earliest(
    answers.map(({ answer }) => (answer.kind === 'awaited' ? answer.until : null)),
  );
  const firstFailedIndex = answers.findIndex(({ answer }) => answer.kind === 'failed');
  const failed = answers[firstFailedIndex];
  if (edit.message !== null || failed === undefined) return { edit: counted, wakeAt };
  const evidence = weighFailures(snapshot, answers);
  switch (evidence.kind) {
    case 'undecided':
      return { edit: counted, wakeAt };
    case 'compare':
      return {
        edit: {
          ...counted,
          message: 'pods failed on it, and none on the content before is left to compare them with',
        },
        wakeAt,
      };
    case 'fail': {
      const lastedMs = readyDurationMs(failed.pod, situation.now);
      const wave = waveThatStops(situation.policy, {
        size: pods.length,
        healthy: answers.slice(0, firstFailedIndex).filter(isReady).length,
        lastedMs,
      });
      const lateNote =
        wave === null
          ? `; it failed after ${formatDuration(lastedMs)}, when all waves had passed`
          : '';
      return {
        edit: { ...counted, wave, message: `${evidence.failure.message}${lateNote}` },
        wakeAt,
      };
    }
  }
}

/** How long the pod was Ready before it failed. */
function readyDurationMs({ pin, unreadySince }: TargetPod, now: Millis): Millis {
  const readyAt = pin?.firstReadyAt ?? null;
  return readyAt === null ? 0 : Math.max(0, (unreadySince ?? now) - readyAt);
}

/** Returns the first wave (from 1) that includes the failed pod and still bakes when the pod fails. Null if all waves would have passed. */
function waveThatStops(
  { waves }: Policy,
  seen: { readonly size: number; readonly healthy: number; readonly lastedMs: Millis },
): number | null {
  let bakedMs = 0;
  const index = waves.findIndex(({ upTo, bakeMs }) => {
    bakedMs += bakeMs;
    return countReached(upTo, seen.size) > seen.healthy && seen.lastedMs <= bakedMs;
  });
  return index === -1 ? null : index + 1;
}
