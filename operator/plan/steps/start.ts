/**
 * Begins a rollout: Idle → Pending, and on to Rolling unless a person has to approve the first
 * wave. A rollout that is still active is superseded. `startIfAllowed` first decides whether the
 * sources' revision may begin now, and with which cause.
 *
 * The candidate is a revision together with the new pod templates that the rollout "takes". Other
 * new templates are "held back" for a later rollout. For example, a `helm upgrade` takes its
 * template, and `kubectl reload undo` takes none. causes.ts has that rule for each cause.
 */

import { INITIAL_CANDIDACY, INITIAL_ROLLOUT_RECORD } from '../../../lib/model/progress.ts';
import type { NoWaves, Revision, StartCause } from '../../../lib/model/situation.ts';
import { holdBeforeStart } from '../holds/index.ts';
import { findAnotherTry, hasOtherTemplate } from '../judge/index.ts';
import {
  followServingSpecs,
  hasNeverServed,
  hasUnpassedRelease,
  isRenewal,
  isScaledToZero,
  joinsRunningRenewal,
  recordOpened,
  rollsOutWith,
  unpassedReleases,
} from '../releases/index.ts';
import {
  type ActiveRollout,
  causeOf,
  changesSecret,
  findAccepted,
  findFailure,
  isActive,
  isRevert,
  type Release,
  type State,
  targetOf,
  type View,
  wasStable,
} from '../state/index.ts';
import { createSnapshot, findUnhealthy } from '../waves/index.ts';
import { approvalNeeded, openWave } from './open-wave.ts';

export type Start = {
  readonly revision: Revision;
  readonly startedBy: StartCause;
  /** Set in an undo: if the rollout goes back to r1 and the sources keep r2, this is r2. */
  readonly undone?: Revision | null;
};

/**
 * Starts a rollout, and opens its first wave unless that needs an approval. The result is built on
 * `state`: usually `view.state`, or a copy in which the caller has recorded a failure or an undo.
 */
export function startRollout(view: View, state: State, start: Start): State {
  const isTaken = (release: Release) =>
    causeOf(start).takesTemplates && rollsOutWith(view, start.revision, release);
  const taken = unpassedReleases(view).filter(isTaken);
  const heldBack = unpassedReleases(view).filter((it) => !isTaken(it));
  const rollout = createRollout(view, start, heldBack);
  // `trigger.renewalInterval` counts from the first of several renewals that roll out together.
  const beginsInterval = causeOf(start).renews && !joinsRunningRenewal(view);
  const pending: State = {
    ...state,
    // Stable takes over the pod specs that serve now, so that a rollback returns to those.
    stable: followServingSpecs(view),
    rollout,
    quarantined: quarantineDuring(start, state),
    releases: recordOpened(state, rollout, taken),
    renewedAt: beginsInterval ? view.now : state.renewedAt,
    gateFailures: [],
  };

  // The pods have other roles in the new rollout, so the first wave needs a new snapshot.
  const next = createSnapshot(view.situation, pending);
  const approval = approvalNeeded(next);
  if (approval === null) return openWave({ ...next, rollout, candidate: start.revision });
  return { ...pending, rollout: { ...rollout, pace: 'Held' }, reasons: approval };
}

/**
 * A revision leaves the quarantine while it is tried again, unless the rollout takes no templates.
 * For example, r1 has failed with the new template B, and an undo goes to r1 in the old template A.
 * The entry for r1 stays, or B would roll out again.
 */
function quarantineDuring(start: Start, { quarantined }: State): State['quarantined'] {
  if (!causeOf(start).takesTemplates) return quarantined;
  return quarantined.filter(({ revision }) => revision !== start.revision);
}

function createRollout(view: View, start: Start, heldBack: readonly Release[]): ActiveRollout {
  const { revision, startedBy, undone = null } = start;
  return {
    // The defaults: nothing has failed, and no pod has the candidate yet.
    ...INITIAL_ROLLOUT_RECORD,
    ...INITIAL_CANDIDACY,
    kind: 'Pending',
    // The count continues if the policy was recreated. Otherwise the Reload's name would be taken,
    // and sidecars would reject attempts as duplicates.
    number: Math.max(view.rollout.number, view.lastReload ?? 0) + 1,
    candidate: targetOf(view, revision, heldBack),
    undone,
    startedBy,
    startedAt: view.now,
    actions: keptPause(view, start),
    noWaves: whyNoWaves(view, start, heldBack),
    unhealthy: findUnhealthy(view),
    // An urgent edit stays urgent if it begins again with a new template.
    isUrgent: isActive(view.rollout) && view.rollout.isUrgent && view.candidate === revision,
    // The last try of content that has failed before gets one canary, even after a scale from zero.
    isAtZero: isScaledToZero(view) && !causeOf(start).isLastTry,
  };
}

/**
 * A person's pause outlasts a retry of the open rollout, and each try that nobody has asked for.
 * Otherwise the paused edit would reach all pods.
 */
function keptPause(view: View, start: Start): ActiveRollout['actions'] {
  const { rollout, candidate } = view;
  const pause = findAccepted(rollout, 'pause');
  if (pause === undefined) return [];
  const { isLastTry, restart } = causeOf(start);
  const followsRollback =
    isLastTry && findFailure(view, start.revision)?.rollout === rollout.number;
  const isSameChange = start.revision === candidate && restart === null;
  return followsRollback || isSameChange ? [pause] : [];
}

/** Why all pods move at once. Null for the usual waves. */
function whyNoWaves(view: View, start: Start, heldBack: readonly Release[]): NoWaves | null {
  const { source } = view;
  const { revision, startedBy } = start;
  const { restart, isUndo } = causeOf(start);
  // A restart always has waves. So does content that was refused once: one pod has to prove it.
  if (restart !== null || startedBy.kind === 'Rescue') return null;
  // The old value of a Secret may have stopped working since it was stable.
  if (startedBy.kind === 'Rollback' && !changesSecret(view, revision)) return 'GoingBack';
  if (isUndo && wasStable(view, revision, heldBack)) return 'GoingBack';
  // All pods need the same content of a source with `together: true`, such as a shared key.
  const isLiveRevision = source.kind === 'present' && source.revision === revision;
  if (isLiveRevision && source.isTogether) return 'Together';
  return hasNeverServed(view) ? 'NeverReady' : null;
}

/** Begins the rollout. Null if the revision may not be tried, or has to wait. */
export function startIfAllowed(view: View, revision: Revision): State | null {
  const start = findAllowedStart(view, revision);
  if (start === null || holdBeforeStart(view) !== null) return null;
  return startRollout(view, view.state, start);
}

function findAllowedStart(view: View, revision: Revision): Start | null {
  const { source } = view;
  // `isSpent`: the edit has failed with older Secrets, and gets no more tries (choose-content.ts).
  if (source.kind === 'present' && source.isSpent) return null;

  const failure = findFailure(view, revision);
  if (failure === undefined) return describeStart(view, revision);

  // The revision has failed before. It rolls out again only if a try is due, such as a SecondTry,
  // or if it comes with another pod template.
  const anotherTry = findAnotherTry(view, failure);
  if (anotherTry !== null) return { revision, startedBy: anotherTry };
  return hasOtherTemplate(view, failure) ? describeStart(view, revision) : null;
}

/** Finds the cause for a rollout of the sources' revision. */
export function describeStart(view: View, revision: Revision): Start {
  if (isRenewal(view)) return { revision, startedBy: { kind: 'Renewal' } };
  if (isRevert(view, revision))
    return { revision, startedBy: { kind: 'Rollback', by: 'the sources', reason: null } };
  return { revision, startedBy: { kind: hasUnpassedRelease(view) ? 'Release' : 'Edit' } };
}
