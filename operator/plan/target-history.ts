/**
 * Writes the history of the targets that were stable (`state.earlier`, the latest first).
 * earlier-targets.ts reads it. For example, r1 is stable with the pod template A:
 *
 * | Then becomes stable         | The history gains                                  |
 * | --------------------------- | -------------------------------------------------- |
 * | r2 with the template B      | r1, with `templates: A`                            |
 * | r3, an edit alone           | r2, with `templates: null`, because B has stayed   |
 * | r2 again, a revert          | nothing, and it loses r2                           |
 *
 * `templates` is a digest of the templates' names. If the workloads get these templates again, that
 * counts as `kubectl rollout undo`, and the entry's revision returns too. Null prevents that.
 */

import type { EarlierTarget, Revision } from '../../lib/model/situation.ts';
import { hasEditServedAlone } from './releases/release-records.ts';
import type { State } from './rollout.ts';
import type { Facts, Release, Snapshot } from './snapshot.ts';
import { digestNames, isSameTarget, targetOf } from './targets.ts';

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
  const { state, stable, workloads, now } = snapshot;
  const hasEdit = revision !== stable;
  const isUnchanged = !hasEdit && releases.length === 0;
  if (stable === null || isUnchanged) return state.earlier;
  // The old target had neither the new templates of `releases`, nor those that are still waiting.
  const waiting = snapshot.releases.filter(({ stage }) => stage === 'waiting');
  const oldTarget = targetOf(snapshot, stable, [...releases, ...waiting]);
  // The templates after a `kubectl rollout undo` of `releases`. Other workloads keep their newest.
  const templates = shouldUndoRestoreContent(snapshot, releases, hasEdit)
    ? digestNames(workloads, releases)
    : null;
  return [{ ...oldTarget, templates, leftAt: now }, ...state.earlier].slice(0, MAX_EARLIER);
}

/**
 * Whether a later return to the old templates should bring the old content back. It usually should,
 * but the edit stays in two cases:
 * - The edit served before its template came, so it was a change of its own.
 * - The edit came with a move from B to the older template A. If B comes again, that is no undo: a
 *   pipeline has applied it.
 */
function shouldUndoRestoreContent(
  facts: Facts,
  releases: readonly Release[],
  hasEdit: boolean,
): boolean {
  const keepsEdit = (it: Release) => hasEditServedAlone(facts, it) || goesToOlderTemplate(it);
  const mustEditStay = hasEdit && releases.every(keepsEdit);
  return releases.length > 0 && !mustEditStay;
}

function goesToOlderTemplate({ template, from }: Release): boolean {
  return (template.createdAt ?? 0) < (from.createdAt ?? 0);
}

/**
 * The history after going back to `revision`. That target is stable again, so its entry goes.
 * The target that was left gets no entry, so that it needs its waves again.
 */
export function historyAfterReturn(facts: Facts, revision: Revision): State['earlier'] {
  const target = targetOf(facts, revision);
  const names = digestNames(facts.workloads);
  const isStableAgain = (it: EarlierTarget) =>
    isSameTarget(it, target) && (it.templates === null || it.templates === names);
  return facts.state.earlier.filter((it) => !isStableAgain(it));
}
