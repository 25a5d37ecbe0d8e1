/**
 * Ends a rollout as Argo Rollouts ends its release: see releases/argo-releases.ts.
 *
 * | Argo                                          | The edit                        |
 * | --------------------------------------------- | ------------------------------- |
 * | aborts green                                  | is refused, until Argo retries  |
 * | goes back to blue, as after an undo           | begins again, in our waves      |
 * | promotes green before any pod has the edit    | begins again, in our waves      |
 * | promotes green, and scales blue down          | becomes stable                  |
 */

import type { Failure, Owner, ReleaseRecord } from '../../../lib/model/situation.ts';
import { recordsOfRollout, waitingReleases } from '../releases/index.ts';
import {
  type ActiveView,
  addToQuarantine,
  hasCandidate,
  liveRevision,
  reasonOfFailure,
  type State,
  type View,
} from '../state/index.ts';
import { beginRollback } from './roll-back.ts';
import { succeed } from './succeed.ts';

type ArgoRelease = { readonly owner: Owner; readonly record: ReleaseRecord };

export function followArgo(view: View): State | null {
  if (!hasCandidate(view)) return null;
  const releases = listArgoReleases(view);
  const aborted = releases.find(
    ({ owner, record }) => owner.promotion?.aborted === record.template,
  );
  if (aborted !== undefined) return refuseCandidate(view, aborted);
  if (releases.some((it) => isWithdrawn(view, it) || isPromotedWithoutEdit(view, it)))
    return beginRollback(view.state, { reason: 'GoingBack', revision: view.stable ?? '' });
  if (!isJudgedByArgo(view) || !releases.every((it) => isOver(view, it))) return null;
  const text = 'Argo Rollouts promoted it';
  return { ...succeed(view), reasons: [{ reason: 'Succeeded', revision: view.candidate, text }] };
}

/** Argo releases all workloads of the policy, so our waves have no pod to judge. */
export function isJudgedByArgo(view: ActiveView): boolean {
  const { length } = listArgoReleases(view);
  return length > 0 && length === view.workloads.length;
}

function listArgoReleases(view: ActiveView): readonly ArgoRelease[] {
  return recordsOfRollout(view).flatMap((record) => {
    const owner = view.workloads.find(({ name }) => name === record.owner);
    return owner?.promotion === undefined ? [] : { owner, record };
  });
}

function refuseCandidate(view: ActiveView, { record }: ArgoRelease): State {
  const failure: Failure = {
    reason: 'Aborted',
    message: `Argo Rollouts aborted ${record.template}`,
  };
  const state = addToQuarantine(view, view.state, view.rollout.candidate, failure);
  return beginRollback(state, reasonOfFailure(view.candidate, failure));
}

function isPromotedByArgo({ owner, record }: ArgoRelease): boolean {
  return owner.promotion?.stable === record.template;
}

/** The workload has left green, for blue or for a template that does not take the edit. */
function isWithdrawn(view: ActiveView, release: ArgoRelease): boolean {
  const { owner, record } = release;
  const newest = owner.templates[0]?.name;
  if (newest === record.template) return false;
  if (newest === record.from) return true;
  return (
    !isPromotedByArgo(release) && !waitingReleases(view).some((it) => it.owner.name === owner.name)
  );
}

function isPromotedWithoutEdit({ pods, rollout }: ActiveView, release: ArgoRelease): boolean {
  const green = pods.filter(({ template }) => template === release.record.template);
  const haveAllMissedEdit = green.length > 0 && green.every(({ isBehind }) => isBehind);
  return isPromotedByArgo(release) && (rollout.kind === 'Pending' || haveAllMissedEdit);
}

/**
 * Blue keeps its content while Argo keeps it ready for an undo, unless the next change has come.
 */
function isOver(view: ActiveView, release: ArgoRelease): boolean {
  const { owner, record } = release;
  const isBlueScaledDown = !owner.templates.find(({ name }) => name === record.from)?.size;
  const hasNextTemplate = owner.templates[0]?.name !== record.template;
  const hasNextEdit = ![null, view.candidate].includes(liveRevision(view.source));
  return isPromotedByArgo(release) && (isBlueScaledDown || hasNextTemplate || hasNextEdit);
}
