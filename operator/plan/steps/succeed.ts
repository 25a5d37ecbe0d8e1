/** Active → Idle: the candidate becomes stable. */

import { asText } from '../../../lib/model/reasons.ts';
import { sayChecked } from '../judge/index.ts';
import { hasRenewedSource, recordsOfRollout, unpassedReleases } from '../releases/index.ts';
import {
  type ActiveView,
  causeOf,
  endAs,
  historyAfterAdvance,
  historyAfterReturn,
  isGoingBack,
  isSameTarget,
  quarantineUndone,
  type State,
} from '../state/index.ts';

export function succeed(view: ActiveView): State {
  const { state, rollout, candidate, stable, now } = view;
  // `since` is the time when the content became stable, so a rollout without an edit keeps it.
  const since = candidate === stable ? (state.stable?.since ?? null) : now;
  return quarantineUndone(view, {
    ...state,
    stable: { ...rollout.candidate, since },
    earlier: historyAfterSuccess(view),
    quarantined: quarantineAfterSuccess(view),
    repeats: state.repeats.filter((it) => !isSameTarget(it, rollout.candidate)),
    rollout: endAs(rollout, { kind: 'Idle', outcome: 'Succeeded' }),
    releases: state.releases.map((it) =>
      it.rollout === rollout.number ? { ...it, isPassed: true } : it,
    ),
    reasons: [{ reason: 'Succeeded', revision: candidate, ...asText(sayChecked(view)) }],
  });
}

/**
 * Takes the old stable revision out of the quarantine. For example, r1 is there because a template
 * failed with it while r1 was stable. Once r2 is stable, that entry would forbid going back to r1.
 */
function quarantineAfterSuccess({ state, candidate, stable }: ActiveView): State['quarantined'] {
  if (candidate === stable) return state.quarantined;
  return state.quarantined.filter(({ revision }) => revision !== stable);
}

function historyAfterSuccess(view: ActiveView): State['earlier'] {
  const { rollout, candidate } = view;
  // After a renewal, the credentials of earlier targets may no longer work. The history is cleared,
  // so that going back to one of them needs waves.
  if (causeOf(rollout).renews || hasRenewedSource(view.source)) return [];
  if (isGoingBack(rollout)) return historyAfterReturn(view, candidate);
  // A template that only waits beside this rollout has not changed the target.
  const hasMovedWorkload = recordsOfRollout(view).length > 0;
  return historyAfterAdvance(view, candidate, hasMovedWorkload ? unpassedReleases(view) : []);
}
