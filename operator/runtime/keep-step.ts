/** The third step of a reconcile: it stores all that has to exist before the status is written. */

import type { Millis, Plan } from '../../lib/model/situation.ts';
import type { Observed } from '../observe/observe.ts';
import { plan } from '../plan/steps/index.ts';
import { forgetKept } from '../report/history/forget-kept.ts';
import { keepFailedLog } from './app-log.ts';
import type { Context } from './context.ts';
import {
  asSourceFault,
  keepRevisions,
  labelsOf,
  usesSidecars,
  withPinnableSources,
} from './keep-revisions.ts';
import { lookUpFailedProbe } from './probe-lookup.ts';

export type Proposal = { readonly observed: Observed; readonly planned: Plan };

/** The final plan of a reconcile. */
export type KeptPlan = Proposal & {
  /** Like `observed`, but it also knows which sources have no copy for new pods. */
  readonly pinnable: Observed;
  /** When the probe that a canary has failed will be known, or null. */
  readonly probeKnownAt: Millis | null;
};

/**
 * Stores the copies that the plan needs. If one cannot be stored, the planner is told so and
 * decides again. It also keeps the evidence of a failure, which the rollback would remove.
 */
export async function keep(
  { observed, planned: proposed }: Proposal,
  context: Context,
): Promise<KeptPlan> {
  const unstored = await keepRevisions(observed, proposed.progress, context);
  const fault = asSourceFault(observed, proposed.progress, unstored);
  const planned = fault === null ? proposed : plan({ ...observed.situation, source: fault });
  const pinnable = withPinnableSources(observed, planned.progress, unstored);

  const probeKnownAt = lookUpFailedProbe(observed, planned.progress, context);
  await keepFailedLog(observed, planned.progress, context);
  await context.gates.keepBaseline(observed.policy, planned.baseline);
  return { observed, planned, pinnable, probeKnownAt };
}

/**
 * Makes the namespace fit the new status. Returns false if that has to be tried again.
 * - A policy that has left loses its stored objects. Nothing would delete them later.
 * - A policy with sidecars needs the CA, because its status lets new pods get their sidecar.
 */
export async function prepareNamespace(
  { observed, planned }: Proposal,
  context: Context,
): Promise<boolean> {
  const { policy, situation, reading } = observed;
  if (planned.progress.hasLeft)
    return situation.progress?.hasLeft === true || (await forgetKept(policy, context));
  if (situation.isObserving !== true && usesSidecars(observed))
    await context.publishCa(policy.metadata.namespace, labelsOf(reading));
  return true;
}
