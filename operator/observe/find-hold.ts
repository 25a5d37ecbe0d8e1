/**
 * Finds the problem that keeps a policy's sources from rolling out. Preflight, the check of an edit
 * before any pod gets it, comes last.
 */

import type { Checker } from '../../crds/preflight.ts';
import { findCheckCommand } from '../../lib/delivery/delivery-fields.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { missingOptIn } from './installation/rights.ts';
import type { ObserveContext } from './observe-context.ts';
import { OVER_BUDGET } from './revisions/contents.ts';
import type { StoredRevisions } from './revisions/observe-revisions.ts';
import { heldBy, heldByPreflight } from './sources/edits.ts';
import type { Listed, LiveContent } from './sources/observe-sources.ts';
import type { Workloads } from './workloads/observe-workloads.ts';

/** What a reconcile has read, and the time after the last read. */
export type Readings = {
  readonly listed: Listed;
  readonly live: LiveContent;
  readonly stored: StoredRevisions;
  readonly now: Millis;
};

/** Finds the first problem that holds a rollout. Preflight runs only if there is no other. */
export function findHold(
  { listed, live, stored }: Readings,
  pods: readonly Pod[],
  { conflict, classFault }: Record<'conflict' | 'classFault', string | null>,
  context: ObserveContext,
) {
  const { loaded, regroupedPolicy, reading, contents, traits } = stored;
  const holdBeforePreflight =
    heldBy('PolicyConflict', conflict) ??
    live.holdBeforeRead ??
    heldBy('RightMissing', missingOptIn(listed.policy, context.isLabelled, context.sees)) ??
    heldBy('ClassUnusable', classFault) ??
    heldBy('RevisionGone', loaded.gone) ??
    heldBy('RevisionsTooLarge', loaded.isOverBudget(reading) ? OVER_BUDGET : null);
  // The first reconcile after `kubectl reload on` only looks for content that pods run already.
  const mayStartRollout =
    listed.policy.spec.mode !== 'Observe' && !hasReason(listed.policy, 'SwitchedOff');
  const runsPreflight = holdBeforePreflight === null && mayStartRollout;
  if (!runsPreflight) {
    // A call without an edit makes preflight drop the edit that it was checking.
    context.checks.verdictOn(regroupedPolicy, null, pods);
    return { held: holdBeforePreflight, isHeldByPreflight: false };
  }

  const edit = {
    policy: regroupedPolicy,
    reading,
    contents,
    pods,
    guessedCheck: findGuessedCheck(listed.workloads),
    isReleasing: live.hasNewTemplate || traits.isRenewal === true,
  };
  const held = heldByPreflight(edit, context.checks);
  return { held, isHeldByPreflight: held !== null };
}

/**
 * A workload with a single pod has no canary. So preflight runs the config check of the program
 * that was recognized in the pod, if that program's profile has one.
 */
function findGuessedCheck({ deliveries, owners }: Workloads): Checker | undefined {
  if (deliveries === null || owners[0]?.wanted !== 1) return undefined;
  // With the delivery NextStart, an edit waits for the next pod. That pod would miss the edit if it
  // were created during the check.
  const isNextStart = deliveries.sources.some(({ delivery }) => delivery === 'NextStart');
  return isNextStart ? undefined : findCheckCommand(deliveries);
}
