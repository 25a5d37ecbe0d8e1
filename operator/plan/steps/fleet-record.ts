/** Derives what a policy tells its fleet, from the state after the plan's step. */

import { sourceOfFile } from '../../../lib/model/file-names.ts';
import {
  type ChangeState,
  type FleetRecord,
  type FleetSituation,
  hasChange,
  hasFailed,
  isRollingOut,
  isUnderWay,
  type SharedChange,
} from '../../../lib/model/fleet.ts';
import { findFleetRule, phaseOf } from '../../../lib/model/reasons.ts';
import type { Millis, Reason, Revision } from '../../../lib/model/situation.ts';
import type { VerdictCode } from '../../../lib/model/verdicts.ts';
import {
  awaitsApproval,
  isCounted,
  listAnswers,
  listHolds,
  replacesPodsFor,
  stopsDeadline,
} from '../holds/index.ts';
import {
  isEditUnread,
  isNextStart,
  judgeUnread,
  listUnreadFiles,
  startedPods,
  unreportedPods,
} from '../pods/index.ts';
import { isScaledToZero, isTriedOnFirstPods } from '../releases/index.ts';
import { areAllUnmanaged, causeOf, hasCandidate, isGoingBack, type View } from '../state/index.ts';

/** The record keeps this many failed changes, and as many other finished ones. */
const MAX_FINISHED = 8;

export function recordForFleet(view: View, reasons: readonly Reason[]): FleetRecord | undefined {
  const { fleet, now } = view;
  if (fleet === undefined) return undefined;
  const { record } = fleet;
  const rule = findFleetRule(reasons);
  const since = record.waits?.since ?? view.edited?.first ?? now;
  const needsRoom = fleet.live !== null && replacesPodsFor(view, fleet.live);
  const replacesSince = findReplacesSince(view, fleet);
  const isExtra = replacesSince === record.replacesSince ? record.isExtra : !fleet.hasRoom;
  const { isExtra: _, ...kept } = record;
  const needsRestart =
    view.rollout.kind === 'Idle' &&
    record.changes.some((it) => findUnreadVerdicts(view, it).includes('Unread'));
  return {
    ...kept,
    changes: dropOldChanges(record.changes.flatMap((it) => followChange(view, fleet, it) ?? [])),
    replacesSince,
    ...(replacesSince !== null && isExtra && { isExtra }),
    waits: rule === undefined ? null : { rule, since, needsRoom },
    isHeld: ['Paused', 'Degraded'].includes(phaseOf(reasons)) || needsRestart,
    canProve: canProve(view),
    skippedStage: findSkippedStage(view, fleet),
  };
}

/**
 * Gives the change its new state. The first matching row wins.
 *
 * | The change                                       | Its state                           |
 * | ------------------------------------------------ | ----------------------------------- |
 * | is in stable                                     | usually Done: see `findStableState` |
 * | is in the candidate                              | Running, Retrying or Failed         |
 * | is rolled back, or has failed and is not retried | Failed, or FailedBefore             |
 * | is in the sources                                | Waiting                             |
 * | has failed, and a person has retried it          | none: the result is null            |
 * | was under way, or is being reverted              | Withdrawn                           |
 */
function followChange(
  view: View,
  fleet: FleetSituation,
  change: SharedChange,
): SharedChange | null {
  const { stable, quarantined, rollout, now } = view;
  const withState = (state: ChangeState, revision = change.revision) => {
    const since = state === change.state ? change.since : now;
    return { ...change, state, revision, since };
  };
  if (hasChange(fleet, stable, change)) return withState(findStableState(view, fleet, change));
  if (hasCandidate(view) && hasChange(fleet, view.candidate, change)) {
    const running = hasFailed(change) ? 'Retrying' : 'Running';
    const state = view.rollout.failed === null ? running : 'Failed';
    const revert = isGoingBack(rollout) && ({ isRevert: true } as const);
    return { ...withState(state, view.candidate), begunAt: change.begunAt ?? now, ...revert };
  }

  // The sources' revision, if it has the change.
  const live = hasChange(fleet, fleet.live, change) ? fleet.live : null;
  const failure = quarantined.findLast(
    ({ revision }) => revision === change.revision || revision === live,
  );
  const failed = isFailureOver(view, fleet, change) ? 'FailedBefore' : 'Failed';
  if (failure !== undefined) return withState(failed, failure.revision);
  // A read error is no change, but a rollout that has ended must not stay in the record as running.
  if (fleet.live === null && !isRollingOut(change)) return change;
  // A tool may apply a refused change again by itself. Only a person ends its failure.
  if (hasFailed(change) && !hasJustAcceptedRequest(view)) return withState(failed);
  if (live !== null) return withState('Waiting', live);

  if (hasFailed(change)) return null;
  const isReverted = isGoingBack(rollout);
  return isUnderWay(change) || isReverted ? withState('Withdrawn') : change;
}

/** The change is in stable, but the pods may be on their way back from it. */
function findStableState(view: View, fleet: FleetSituation, change: SharedChange): ChangeState {
  const { candidate, rollout, situation, pods } = view;
  const isOnTheWayBack = candidate !== null && !hasChange(fleet, candidate, change);
  const { isUndo } = causeOf(rollout);
  if (isOnTheWayBack && isUndo) return 'Failed';
  if (isOnTheWayBack && isGoingBack(rollout)) return 'Withdrawn';
  // The change stays for its new image, although it has failed: see releases/new-images.ts.
  const hasSucceeded = rollout.kind === 'Idle' && rollout.outcome === 'Succeeded';
  if (change.state === 'Failed' && !hasSucceeded) return 'Failed';
  if (findUnreadVerdicts(view, change).length > 0) return change.state;
  const hasReachedPods = situation.progress?.waves.some((wave) => wave.pods > 0) === true;
  const wasUnread = () =>
    isEditUnread({ ...view, candidate: view.stable, stable: situation.progress?.stable ?? null });
  const isJustProved = isRollingOut(change) && hasReachedPods && pods.length > 0 && !wasUnread();
  return change.state === 'Done' || isJustProved ? 'Done' : 'Unproved';
}

/**
 * An app that has not read a change has not tried it. If its user has asked for reloads, the change
 * stays under way until the pods run it, and later stages wait. With the label alone they go on.
 */
function findUnreadVerdicts(view: View, change: SharedChange): readonly VerdictCode[] {
  const { situation, fleet, stable } = view;
  const isStable = fleet !== undefined && hasChange(fleet, stable, change);
  if (situation.isGenerated || !isRollingOut(change) || !isStable) return [];
  // A new leader believes its predecessor until the sidecars have reported.
  if (unreportedPods(situation).length > 0) return [fleet.record.isHeld ? 'Unread' : 'Loading'];
  return startedPods(situation.pods)
    .filter((pod) => listUnreadFiles(pod).some(({ file }) => sourceOfFile(file) === change.source))
    .flatMap((pod) => judgeUnread(pod, situation)?.code ?? []);
}

/** The source has been reverted, or a later change of it has succeeded. */
function isFailureOver({ stable }: View, fleet: FleetSituation, change: SharedChange): boolean {
  const { live, digests, record } = fleet;
  if (hasChange(fleet, live, change)) return false;
  const digestIn = (revision: Revision | null) => digests.get(revision ?? '')?.get(change.source);
  const isFixed = record.changes
    .slice(record.changes.indexOf(change) + 1)
    .some(({ source, state }) => source === change.source && state === 'Done');
  const isReverted = live !== null && digestIn(live) === digestIn(stable);
  return change.state === 'FailedBefore' || isFixed || isReverted;
}

function dropOldChanges(changes: readonly SharedChange[]): readonly SharedChange[] {
  const finished = changes.filter((it) => !isUnderWay(it));
  const dropped = [...Map.groupBy(finished, hasFailed).values()].flatMap((group) =>
    group.slice(0, -MAX_FINISHED),
  );
  return changes.filter((it) => !dropped.includes(it));
}

/** A rollout makes room for the others while it waits for a person. With full nodes it does not. */
function findReplacesSince(view: View, { record }: FleetSituation): Millis | null {
  if (view.rollout.kind === 'Returning') return record.replacesSince;
  if (!hasCandidate(view) || !replacesPodsFor(view, view.candidate)) return null;
  const isStopped = listHolds(view).some(
    ({ reasons }) => reasons[0]?.reason !== 'NoRoom' && stopsDeadline(reasons),
  );
  if (isStopped || awaitsApproval(view)) return null;
  if (hasJustBegun(view) && !isCounted(record, view.now)) return view.now;
  return record.replacesSince ?? view.now;
}

function canProve(view: View): boolean {
  const { pods, workloads, isLeaving = false } = view;
  const hasNoTarget = pods.length === 0 && workloads.length === 0;
  if (hasNoTarget || isScaledToZero(view) || isTriedOnFirstPods(view)) return false;
  return !isNextStart(view) && !isEditUnread(view) && !isLeaving && !areAllUnmanaged(pods);
}

/** The answer at the start of the rollout is kept until its end. */
function findSkippedStage(view: View, fleet: FleetSituation): number | null {
  if (!hasCandidate(view)) return null;
  if (!hasJustBegun(view)) return fleet.record.skippedStage;
  const answers = listAnswers(view, fleet, view.candidate);
  return answers.flatMap((it) => (it.kind === 'go' ? (it.skippedStage ?? []) : []))[0] ?? null;
}

/** `situation.progress` is the status before this plan. */
function hasJustBegun({ rollout, situation }: View): boolean {
  return rollout.number !== situation.progress?.rollout;
}

function hasJustAcceptedRequest({ state, situation }: View): boolean {
  const { lastAnswer } = state;
  return (
    lastAnswer?.refused === null && lastAnswer.reload !== situation.progress?.lastAnswer?.reload
  );
}

/** The content of the sources that the fleet lists. */
type SharedContent = {
  /** The revision of all the policy's sources. */
  readonly revision: Revision;
  readonly sources: readonly {
    readonly source: string;
    /** The entry of `fleet.sources` that matches it. */
    readonly listed: string;
    readonly digest: string | null;
    /** The annotation `fleetreload.dev/change`. Undefined if it must not be read now. */
    readonly annotation: string | undefined;
    /** Digests the content with the fleet's key. Only a new change needs that. */
    readonly computeId: () => string;
  }[];
};

/**
 * Adds the changes that have just arrived. `stable` has the digests of the stable revision, by
 * source. The reconcile calls this before the plan, because the fleet is asked about each change.
 */
export function recordArrivals(
  record: FleetRecord,
  live: SharedContent,
  stable: ReadonlyMap<string, string | null> | undefined,
  now: Millis,
): FleetRecord {
  let { changes } = record;
  const sources: Record<string, string> = {};
  for (const content of live.sources) {
    const { source, listed, digest } = content;
    const annotation = content.annotation ?? record.sources[source] ?? '';
    sources[source] = annotation;
    if (digest === null || stable === undefined || stable.get(source) === digest) continue;

    // The annotation names this change only if it has changed, too. If it still says commit-1, it
    // is left over from the previous edit.
    const isNamed = annotation !== '' && annotation !== (record.sources[source] ?? annotation);
    const known = changes.find((it) => it.source === source && it.digest === digest);
    const name = isNamed ? annotation : (known?.name ?? null);
    if (known !== undefined && (isUnderWay(known) || hasFailed(known))) {
      // The change keeps its first name. A later commit with the same content reaches the
      // namespaces at different times, so its name would split the change in two.
      const named = { ...known, name: known.name ?? name };
      const isNewest = changes.findLast((it) => it.source === source) === known;
      // A failed change that is applied again keeps its failure, and takes its turn like a new one.
      const isAppliedAgain = known.state === 'FailedBefore' || (hasFailed(known) && !isNewest);
      const { begunAt: _, ...notBegun } = named;
      changes = isAppliedAgain
        ? [...changes.filter((it) => it !== known), { ...notBegun, arrivedAt: now }]
        : changes.with(changes.indexOf(known), named);
      continue;
    }
    const id = content.computeId();
    const arrival = {
      revision: live.revision,
      state: 'Waiting',
      arrivedAt: now,
      since: now,
    } as const;
    const pattern = listed !== source && { pattern: listed };
    const arrived: SharedChange = { source, ...pattern, digest, id, name, ...arrival };
    changes = [...changes.filter((it) => it !== known), arrived];
  }
  return { ...record, changes, sources };
}
