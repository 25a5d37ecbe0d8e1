/**
 * Writes the history of the targets that were stable (`state.earlier`, the latest first).
 * earlier-targets.ts reads it.
 */

import type { Revision } from '../../../lib/model/situation.ts';
import type { State } from './rollout.ts';
import type { Facts, Release, Snapshot } from './snapshot.ts';
import { isSameTarget, targetOf } from './targets.ts';

const MAX_EARLIER = 10;

/**
 * Adds an entry for the old stable target. The pods have left it for `revision`, and for the new
 * templates of `releases`.
 */
export function historyAfterAdvance(
  snapshot: Snapshot,
  revision: Revision,
  releases: readonly Release[],
): State['earlier'] {
  const { state, stable, now } = snapshot;
  const hasEdit = revision !== stable;
  const isUnchanged = !hasEdit && releases.length === 0;
  if (stable === null || isUnchanged) return state.earlier;
  // The old target had neither the new templates of `releases`, nor those that are still waiting.
  const waiting = snapshot.releases.filter(({ stage }) => stage === 'waiting');
  const oldTarget = targetOf(snapshot, stable, [...releases, ...waiting]);
  return [{ ...oldTarget, leftAt: now }, ...state.earlier].slice(0, MAX_EARLIER);
}

/**
 * The history after going back to `revision`. That target is stable again, so its entry goes.
 * The target that was left gets no entry, so that it needs its waves again.
 */
export function historyAfterReturn(facts: Facts, revision: Revision): State['earlier'] {
  const target = targetOf(facts, revision);
  return facts.state.earlier.filter((it) => !isSameTarget(it, target));
}
