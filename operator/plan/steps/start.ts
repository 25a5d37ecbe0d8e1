/**
 * Begins a rollout: Idle → Pending, and on to Rolling unless a person has to approve the first
 * wave.
 */

import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { NoWaves, Quarantined, Revision, StartCause } from '../../../lib/model/situation.ts';
import { causeOf } from '../causes.ts';
import { isRevert, wasStable } from '../earlier-targets.ts';
import { hasNeverServed, isScaledToZero } from '../pods/nothing-to-protect.ts';
import { findUnhealthy } from '../pods/uncured.ts';
import { recordOpened } from '../releases/release-records.ts';
import { rollsOutWith, joinsRunningRenewal, isRenewal } from '../renewals.ts';
import type { ActiveRollout, State } from '../rollout.ts';
import type { Release, View } from '../snapshot.ts';
import { candidacyIn } from '../stored-state.ts';
import { targetOf } from '../targets.ts';
import { createView } from '../view.ts';
import { followServingSpecs } from './accept-templates.ts';
import { findAnotherTry, hasOtherTemplate } from './another-try.ts';
import { holdBeforeStart } from './holds.ts';
import { approvalNeeded, openWave } from './open-wave.ts';

export type Start = {
  readonly revision: Revision;
  readonly startedBy: StartCause;
  /** The sources' revision, if the rollout goes to another one. */
  readonly undone?: Revision | null;
};

/** Begins a rollout of the sources' revision. Null if that is in quarantine, or has to wait. */
export function startIfAllowed(view: View, revision: Revision): State | null {
  const { state, quarantined, source } = view;
  // A "spent" edit has used up its tries: see choose-content.ts.
  if (source.kind === 'present' && source.isSpent) return null;
  const failure = quarantined.find((entry) => entry.revision === revision);
  const anotherTry = failure === undefined ? null : findAnotherTry(view, failure);
  const isUntried = failure === undefined || hasOtherTemplate(view, failure);
  const mayTry = isUntried || anotherTry !== null;
  if (!mayTry) return null;
  if (holdBeforeStart(view) !== null) return null;
  const start = describeStart(view, revision);
  return startRollout(view, state, { ...start, startedBy: anotherTry ?? start.startedBy });
}

/** Finds the cause for a rollout of the sources' revision. */
export function describeStart(view: View, revision: Revision): Start {
  if (isRenewal(view)) return { revision, startedBy: { kind: 'Renewal' } };
  if (isRevert(view, revision))
    return { revision, startedBy: { kind: 'Rollback', by: 'the sources', reason: null } };
  const hasTemplate = view.releases.some(({ stage }) => stage !== 'passed');
  return { revision, startedBy: { kind: hasTemplate ? 'Release' : 'Edit' } };
}

/**
 * `state` is the view's state, or what the caller has made of it. A rollout in it is superseded.
 */
export function startRollout(view: View, state: State, start: Start): State {
  const { revision } = start;
  const { takesTemplates, renews } = causeOf(start);
  const unfinished = view.releases.filter(({ stage }) => stage !== 'passed');
  const taken = takesTemplates ? unfinished.filter((it) => rollsOutWith(view, revision, it)) : [];
  const heldBack = unfinished.filter((it) => !taken.includes(it));
  const rollout = createRollout(view, start, heldBack);
  // The revision leaves the quarantine for this try. But its entry may stand for a template that
  // failed with it. So it stays during an undo or a restart, which take no templates.
  const isTriedAgain = (it: Quarantined) => takesTemplates && it.revision === revision;
  const pending = createView(view.situation, {
    ...state,
    stable: followServingSpecs(view),
    rollout,
    quarantined: state.quarantined.filter((it) => !isTriedAgain(it)),
    releases: recordOpened(state.releases, rollout, taken),
    // `trigger.renewalInterval` counts from the first of several renewals that roll out together.
    renewedAt: renews && !joinsRunningRenewal(view) ? view.now : state.renewedAt,
    request: null,
  });
  const approval = approvalNeeded(pending);
  if (approval === null) return openWave({ ...pending, rollout, candidate: revision });
  return { ...pending.state, rollout: { ...rollout, pace: 'Held' }, reasons: approval };
}

function createRollout(view: View, start: Start, heldBack: readonly Release[]): ActiveRollout {
  const { revision, startedBy, undone = null } = start;
  return {
    ...candidacyIn(INITIAL_PROGRESS),
    kind: 'Pending',
    // The count continues if the policy was recreated. Otherwise the Reload's name would be taken,
    // and sidecars would reject attempts as duplicates.
    number: Math.max(view.rollout.number, view.lastReload ?? 0) + 1,
    candidate: targetOf(view, revision, heldBack),
    undone,
    startedBy,
    startedAt: view.now,
    noWaves: whyNoWaves(view, start, heldBack),
    wave: 0,
    waves: [],
    heard: [],
    uncured: [],
    unhealthy: findUnhealthy(view),
    // Without replicas a rollout passes at once. But a last try has to prove itself on a pod.
    isAtZero: isScaledToZero(view) && !causeOf(start).isLastTry,
  };
}

function whyNoWaves(view: View, start: Start, heldBack: readonly Release[]): NoWaves | null {
  const { source } = view;
  const { revision } = start;
  const { restart, skipsWaves, wasRefused } = causeOf(start);
  if (restart !== null || wasRefused) return null;
  if (skipsWaves === 'always') return 'GoingBack';
  if (skipsWaves === 'ifStableBefore' && wasStable(view, revision, heldBack)) return 'GoingBack';
  // With `together: true`, pods must not differ in that source, as with a key that they share.
  const isOfSources = source.kind === 'present' && source.revision === revision;
  if (isOfSources && source.isTogether) return 'Together';
  return hasNeverServed(view) ? 'NeverReady' : null;
}
