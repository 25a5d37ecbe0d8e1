/**
 * Handles a workload that was deleted and created again under the same policy. Stable belonged to
 * the old workload. The new one has no pod to protect, so it starts on the present content. Only a
 * target that was refused stays refused. See
 * docs/design/decisions/0003-the-users-objects-are-the-truth.md.
 */

import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { isUnproved } from '../../../lib/model/reasons.ts';
import type { Progress, Revision } from '../../../lib/model/situation.ts';
import { endAs, loadState, type State, storeState, type View } from '../state/index.ts';
import { withMarksUsed } from './urgency.ts';

/** The pod specs in which a revision is refused, as digests. An empty list means every pod spec. */
export type Refusal = { readonly specs: readonly string[] };

/**
 * Any state → Idle: makes the present content stable for a new workload. Null if nothing changes.
 */
export function adoptForNewWorkload(view: View): State | null {
  const { newWorkload, source, kept, isLeaving, now, state, stable, rollout } = view;
  if (newWorkload === undefined || isLeaving || source.kind !== 'present') return null;
  const { revision } = source;
  const isStored = kept.includes(revision);
  if (revision === stable || !isStored) return null;
  const refusal = findRefusal(storeState(state), revision, newWorkload.formerSpecs);
  const staysRefused = refusal?.specs.length === 0 || refusal?.specs.includes(newWorkload.specs);
  if (staysRefused) return null;

  // An unfinished rollout of the deleted workload ends here.
  const outcome = rollout.kind === 'Idle' ? rollout.outcome : 'Aborted';
  const fresh = loadState(INITIAL_PROGRESS);
  return {
    ...fresh,
    stable: { revision, specs: newWorkload.specs, since: now },
    quarantined: state.quarantined.filter((entry) => entry.revision !== revision),
    rollout: endAs({ ...fresh.rollout, number: rollout.number }, { kind: 'Idle', outcome }),
    // The last answer and the used urgent marks stay, so that no request or mark applies twice.
    lastAnswer: state.lastAnswer,
    usedMarks: withMarksUsed(view).usedMarks,
    reasons: [{ reason: 'Adopted', revision }],
  };
}

/**
 * Null unless a gate or a person has refused the revision. The refusal applies to the pod specs
 * in which the revision failed. It also applies to `lastSpecs`, those of the deleted workload,
 * because a restore from a backup brings them back.
 */
export function findRefusal(
  { quarantined, stable, candidate, failed }: Progress,
  revision: Revision,
  lastSpecs: string | undefined,
): Refusal | null {
  if (revision === stable) return null;
  const entry = quarantined.find((it) => it.revision === revision);
  // With `onFailure: Pause`, a candidate that failed is not in quarantine yet.
  const failure = revision === candidate ? failed : entry;
  if (!failure) return null;
  // Content that is only suspected was not refused.
  if (isUnproved(failure.reason)) return null;
  return { specs: [...new Set([entry?.specs, lastSpecs])].filter((it) => it !== undefined) };
}
