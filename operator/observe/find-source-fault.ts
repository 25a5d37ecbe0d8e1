/**
 * Finds the problem that keeps a policy's sources from rolling out. Preflight, the check of an edit
 * before any pod gets it, comes last.
 */

import { findCheckCommand } from '../../lib/delivery/delivery-fields.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { joinMessages, type Message } from '../../lib/model/clauses.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { compareWithStable } from '../../lib/preflight/content-faults.ts';
import { containsContent } from '../../lib/sources/content.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { choosePreflight } from '../plan/holds/index.ts';
import { findExclusion, missingOptIn } from './installation/rights.ts';
import type { ObserveContext } from './observe-context.ts';
import { OVER_BUDGET } from './revisions/contents.ts';
import type { StoredRevisions } from './revisions/observe-revisions.ts';
import { blockedBy } from './sources/edits.ts';
import type { Listed, LiveContent } from './sources/observe-sources.ts';

/** What a reconcile has read, and the time after the last read. */
export type Readings = {
  readonly listed: Listed;
  readonly live: LiveContent;
  readonly stored: StoredRevisions;
  readonly now: Millis;
};

/** Finds the first problem that blocks the sources. Preflight runs only if there is no other. */
export function findSourceFault(
  readings: Readings,
  pods: readonly Pod[],
  { conflict, classFault }: Record<'conflict' | 'classFault', string | null>,
  context: ObserveContext,
) {
  const { listed, live, stored } = readings;
  const { loaded, regroupedPolicy, reading } = stored;
  const faultBeforePreflight =
    blockedBy('PolicyConflict', conflict) ??
    blockedBy('RightMissing', findExclusion(listed.policy, context.rights)) ??
    live.faultBeforeRead ??
    blockedBy('RightMissing', missingOptIn(listed.policy, context.isLabelled, context.sees)) ??
    blockedBy('ClassUnusable', classFault) ??
    blockedBy('RevisionGone', loaded.gone) ??
    blockedBy('RevisionsTooLarge', loaded.isOverBudget(reading) ? OVER_BUDGET : null);
  const edit = faultBeforePreflight === null ? findEditToCheck(readings) : null;
  // Preflight has two parts. The comparison with stable comes first, and the other checks run only
  // if it finds no fault.
  const comparisonFault = findComparisonFault(edit, listed);
  if (edit === null || comparisonFault !== null) {
    // A call without an edit makes preflight drop the edit that it was checking.
    context.checks.verdictOn(regroupedPolicy, null, pods);
    const fault = faultBeforePreflight ?? blockByPreflight(comparisonFault, edit);
    return { fault, isBlockedByPreflight: comparisonFault !== null };
  }

  const verdict = context.checks.verdictOn(regroupedPolicy, edit.content, pods, edit.guess);
  const fault =
    verdict.kind === 'running'
      ? blockedBy('PreflightRunning', 'preflight is checking the edit before any pod gets it')
      : blockByPreflight(verdict.kind === 'failed' ? verdict : null, edit);
  return { fault, isBlockedByPreflight: fault !== null };
}

/** A Secret that was written with a faulty ConfigMap waits, too, and may be a revocation. */
function blockByPreflight(fault: Message | null, edit: ReturnType<typeof findEditToCheck>) {
  if (fault === null || edit === null) return null;
  const { content, stable } = edit;
  const changed = content.sources.filter((it) => !containsContent(stable.sources, it));
  const secret = changed.find(({ kind }) => kind === 'Secret');
  if (
    secret === undefined ||
    changed.length === 1 ||
    fault.message.includes(`Secret ${secret.name}`)
  )
    return blockedBy('PreflightFailed', fault);
  const advice = `Secret ${secret.name} is held with it, until you fix or revert that edit`;
  return blockedBy('PreflightFailed', joinMessages([fault, advice]));
}

/** Starts no check. Of the slow checks, it knows only the recent failures. */
export function isKnownToFailPreflight(
  readings: Omit<Readings, 'now'>,
  { checks }: ObserveContext,
): boolean {
  const edit = findEditToCheck(readings);
  if (edit === null) return false;
  const { listed } = readings;
  const hasFailed = checks.hasFailed(listed.policy.metadata.uid, edit.content.name);
  return hasFailed || findComparisonFault(edit, listed) !== null;
}

function findComparisonFault(edit: ReturnType<typeof findEditToCheck>, { policy }: Listed) {
  return edit?.comparesWithStable
    ? compareWithStable(edit.stable.sources, edit.content.sources, policy.spec.preflight)
    : null;
}

/** Null if the planner wants no preflight, or if there is no edit of a stable revision. */
function findEditToCheck({ listed, live, stored }: Omit<Readings, 'now'>) {
  const { regroupedPolicy, reading, contents, traits } = stored;
  const { spec, status } = regroupedPolicy;
  const { deliveries, owners } = listed.workloads;
  const stable = contents.find(({ name }) => name === status?.stableRevision);
  if (reading.kind !== 'present' || stable === undefined) return null;
  const choice = choosePreflight({
    revision: reading.revision.name,
    stable: stable.name,
    candidate: status?.candidateRevision,
    quarantined: status?.quarantined ?? [],
    earlier: rememberedIn(status).earlier,
    workloads: owners,
    isObserving: spec.mode === 'Observe',
    wasOff: hasReason(listed.policy, 'SwitchedOff'),
    isRenewal: traits.isRenewal === true,
    hasNewTemplate: live.hasNewTemplate,
    hasNextStart: deliveries?.sources.some(({ delivery }) => delivery === 'NextStart') ?? false,
  });
  if (choice === null) return null;
  const { comparesWithStable, runsProfileCheck } = choice;
  const command = runsProfileCheck && deliveries ? findCheckCommand(deliveries) : undefined;
  const guess = command && { command, stable };
  return { content: reading.revision, stable, comparesWithStable, guess };
}
