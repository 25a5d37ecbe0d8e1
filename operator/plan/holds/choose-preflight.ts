/**
 * Decides whether preflight checks an edit before any pod gets it, and with which checks.
 * operator/observe/find-source-fault.ts calls this before the plan is made, and starts the checks.
 */

import type { Owner, Revision } from '../../../lib/model/situation.ts';

type PreflightFacts = {
  /** The revision that would roll out next. */
  readonly revision: Revision;
  readonly stable: Revision;
  readonly candidate: Revision | undefined;
  readonly quarantined: readonly { readonly revision: Revision }[];
  /** The targets that were stable before. */
  readonly earlier: readonly { readonly revision: Revision }[];
  readonly workloads: readonly Owner[];
  readonly isObserving: boolean;
  /** This is the first reconcile after `kubectl reload on`. */
  readonly wasOff: boolean;
  readonly isRenewal: boolean;
  readonly hasNewTemplate: boolean;
  /** A source has the delivery NextStart. */
  readonly hasNextStart: boolean;
};

/** The checks that run besides those that the policy lists. */
type PreflightChoice = {
  readonly comparesWithStable: boolean;
  /** The config check of the program that was recognized in the pod, if its profile has one. */
  readonly runsProfileCheck: boolean;
};

/** Null if the revision needs no preflight. */
export function choosePreflight(facts: PreflightFacts): PreflightChoice | null {
  const { workloads, isObserving, wasOff, isRenewal, hasNewTemplate, hasNextStart } = facts;
  // The first reconcile after `kubectl reload on` only looks for content that pods run already.
  const mayStartRollout = !isObserving && !wasOff;
  if (!mayStartRollout || !isNewEdit(facts)) return null;

  const hasNoCanary = workloads[0]?.wanted === 1;
  return {
    // A new pod template may need other keys than stable has.
    comparesWithStable: !hasNewTemplate && !isRenewal,
    // With NextStart, an edit waits for the next pod. That pod would miss the edit if it were
    // created during the check.
    runsProfileCheck: hasNoCanary && !hasNextStart,
  };
}

/** A revision that has begun to roll out has passed, even if a newer operator would hold it. */
function isNewEdit({ revision, stable, candidate, quarantined, earlier }: PreflightFacts): boolean {
  const tried = [...quarantined, ...earlier].map((it) => it.revision);
  return ![stable, candidate, ...tried].includes(revision);
}

/** `kubectl rollout restart` made the newest template, so its pods need no other keys. */
export function isOnlyRestarted({ templates: [newest, ...older] }: Owner): boolean {
  const hasSameSpec = older.every(({ hasPods, spec }) => !hasPods || spec === newest?.spec);
  return hasSameSpec && older.length > 0 && newest?.restartedAt !== older[0]?.restartedAt;
}
