/**
 * Remembers the templates that need no rollout, which find-releases.ts gives the stage `passed`.
 * For example, `kubectl set image` changes v1 to v2 while the config r1 is stable:
 *
 * | Field of the state | Before   | After               | So that                              |
 * | ------------------ | -------- | ------------------- | ------------------------------------ |
 * | `releases`         | empty    | v2 passed, with r1  | the next reconcile does not hold v2  |
 * | `stable`           | r1 in v1 | r1 in v2            | a failed edit goes back to r1 in v2  |
 * | `earlier`          | empty    | r1 in v1            | a return to v1 is never held         |
 *
 * The three fields do not depend on each other. A second call changes nothing.
 */

import type { ReleaseRecord, Revision } from '../../../lib/model/situation.ts';
import { isServing } from '../pods/index.ts';
import {
  historyAfterAdvance,
  historyAfterReturn,
  inServingSpecs,
  isActive,
  liveRevision,
  NO_ROLLOUT,
  pendingEdit,
  type Release,
  revisionsOfPresentSpecs,
  type Snapshot,
  type State,
} from '../state/index.ts';
import { MAX_RELEASES, toRecord } from './release-records.ts';

export function acceptPassedTemplates(snapshot: Snapshot): State {
  const { state, stable, source } = snapshot;
  if (stable === null) return state;
  const releases = snapshot.releases.slice(0, MAX_RELEASES);
  const justPassed = releases.filter(({ stage, owner, template }) => {
    const record = state.releases.find((it) => it.owner === owner.name);
    const isRecorded = record?.template === template.name && record.isPassed;
    return stage === 'passed' && !isRecorded;
  });
  const unchanged = releases.filter((release) => !justPassed.includes(release));
  return {
    ...state,
    // A workload that has no release any more loses its record.
    releases: [
      ...state.releases.filter((record) => unchanged.some((it) => it.owner.name === record.owner)),
      ...justPassed.map((release) => recordAsPassed(release, liveRevision(source) ?? stable)),
    ],
    stable: followServingSpecs(snapshot),
    earlier: historyAfterPassing(snapshot, stable, justPassed),
  };
}

/** The record keeps the sources' revision, so that a later edit can be recognized. */
export function recordAsPassed(release: Release, live: Revision): ReleaseRecord {
  return { ...toRecord(release, live, NO_ROLLOUT), isPassed: true };
}

/** Stable with the pod specs that have passed. During a rollout, stable stays as it is. */
export function followServingSpecs(snapshot: Snapshot): State['stable'] {
  const { stable, rollout } = snapshot.state;
  if (stable === null || isActive(rollout)) return stable;
  // While an edit is waiting and no pod serves, the new spec may still need that edit.
  if (pendingEdit(snapshot) !== null && !snapshot.pods.some(isServing)) return stable;
  return { ...stable, ...inServingSpecs(snapshot, stable.revision) };
}

/**
 * Going from v1 to v2 adds v1 to the history. Going back to v1 does not add v2. An entry covers all
 * workloads of the policy: if two went to v2 together, it is a return only when both are back.
 */
function historyAfterPassing(
  snapshot: Snapshot,
  stable: Revision,
  justPassed: readonly Release[],
): State['earlier'] {
  const withOtherSpec = justPassed.filter(({ from, template }) => from.spec !== template.spec);
  if (withOtherSpec.length === 0) return snapshot.state.earlier;
  const isReturn = revisionsOfPresentSpecs(snapshot).length > 0;
  return isReturn
    ? historyAfterReturn(snapshot, stable)
    : historyAfterAdvance(snapshot, stable, withOtherSpec);
}
