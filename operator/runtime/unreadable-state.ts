/**
 * Replaces the reconcile of a policy whose `status.memory` cannot be parsed, for example after a
 * downgrade of the operator. That field holds the planner's state, so no rollout can continue.
 * The same goes for a policy whose Secrets cannot be read yet, or whose namespace is switched off.
 */

import { isDeepStrictEqual } from 'node:util';
import { MESSAGE_MAX, timeOf } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type ReloadPolicyStatus, stableIn } from '../../crds/reload-policy-status.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { policiesAt } from '../../lib/kube/client.ts';
import { toPublicReason } from '../../lib/model/public-status.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { sayStatus } from '../../lib/policy/explain.ts';
import { REASONS_MAX } from '../../lib/policy/policy-status.ts';
import { cut } from '../../lib/text/cut.ts';
import type { SecretsUnknownError } from '../observe/installation/rights.ts';
import { selectedPods, sidecarsIn } from '../observe/pods/selected-pods.ts';
import { SWITCHED_OFF } from '../report/metrics/policy-metrics.ts';
import { choosePins } from '../webhook/apply-reads.ts';
import type { Offer } from '../webhook/slots/offer.ts';
import type { Context } from './context.ts';

type Fault =
  | { readonly reason: 'StateUnreadable' | 'SecretsUnreadable'; readonly text: string }
  | { readonly reason: 'SwitchedOff' };
type FaultContext = Pick<Context, 'kube' | 'slots' | 'lead' | 'log' | 'now'>;

/** Lets new pods start on stable, and says in the status why nothing else happens. */
export async function holdUnreadable(
  policy: ReloadPolicy,
  fault: string,
  context: FaultContext,
): Promise<void> {
  const { namespace, name, uid } = policy.metadata;
  context.slots.offer(uid, stableOffer(policy));
  const reason = { reason: 'StateUnreadable', text: cut(fault, MESSAGE_MAX) } as const;
  if (await writeFault(policy, reason, context))
    context.log.error({ namespace, policy: name, message: fault }, 'status.memory cannot be read');
}

/**
 * A new policy waits for the Secrets, and so do its first pods. For any other policy the reconcile
 * fails, so that the webhook pins pods as it does after other failures. Returns when to try again.
 */
export async function awaitSecrets(
  policy: ReloadPolicy,
  error: SecretsUnknownError,
  context: FaultContext,
): Promise<Millis> {
  const { metadata, status } = policy;
  if (context.now() >= error.reportAt)
    await writeFault(policy, { reason: 'SecretsUnreadable', text: metadata.namespace }, context);
  else if (status?.stableRevision === undefined) return error.reportAt;
  throw error;
}

/**
 * Stops all work for the policy. The reason in the status tells a later reconcile that we were off.
 */
export async function stayOff(policy: ReloadPolicy, context: Context): Promise<void> {
  const { namespace, name, uid } = policy.metadata;
  // Without an offer, the first pod after `kubectl reload on` waits for a reconcile.
  context.slots.forget(uid);
  // A sidecar that reconnects must not get a candidate that nobody judges.
  const pods = selectedPods(policy, context.pods.list(namespace));
  for (const { address } of pods.flatMap(sidecarsIn)) context.link.withdraw(address);
  context.gates.keep(policy, null);
  context.checks.verdictOn(policy, null, []);
  context.metrics.setPolicy(namespace, name, SWITCHED_OFF);
  if (await writeFault(policy, { reason: 'SwitchedOff' }, context))
    context.log.info({ namespace, policy: name }, 'Fleet Reload is switched off for this policy');
}

/** Returns whether the status has changed. */
async function writeFault(
  policy: ReloadPolicy,
  fault: Fault,
  { kube, lead, now }: FaultContext,
): Promise<boolean> {
  const { namespace, name, resourceVersion } = policy.metadata;
  const status = describeFault(policy, fault, now());
  const isWritten = isDeepStrictEqual({ ...policy.status, ...status }, policy.status);
  if (isWritten || !lead.isLeading()) return false;
  // A merge patch leaves the memory alone, and also the fields that only a newer version knows.
  const patch = { metadata: { resourceVersion }, status };
  await kube.patch(policiesAt(namespace, name, 'status'), patch, 'merge');
  return true;
}

/**
 * An offer tells the webhook which revision new pods get. Without one, a new pod would read the
 * live sources, which may have a refused edit.
 */
function stableOffer(policy: ReloadPolicy): Offer {
  const stable = hasReason(policy, 'RevisionGone') ? undefined : stableIn(policy.status);
  const { sources, ...pins } = choosePins(policy, stable?.sources ?? []);
  return {
    ...pins,
    stable: stable === undefined ? null : { revision: stable.name, sources },
    candidate: null,
    freeSlots: 0,
    seen: new Set(),
    templates: new Map(),
    known: null,
  };
}

/** The fields of the status that change. */
function describeFault(
  { metadata, status = {} }: ReloadPolicy,
  reason: Fault,
  now: Millis,
): ReloadPolicyStatus {
  const isDegraded = status.phase === 'Degraded';
  const phase = isDegraded ? 'Degraded' : 'Paused';
  const message = sayStatus({ metadata, status: { phase, reasons: [reason] } }, MESSAGE_MAX);
  const trueConditionType = isDegraded ? 'Stalled' : 'Reconciling';
  // The planner reads its earlier reasons again when the memory is readable.
  const earlierReasons = (status.reasons ?? []).filter((it) => it.reason !== reason.reason);
  return {
    phase,
    message,
    reasons: [reason, ...earlierReasons].slice(0, REASONS_MAX),
    conditions: (['Ready', 'Reconciling', 'Stalled', 'Protected'] as const).map((type) => {
      const value = type === trueConditionType ? 'True' : 'False';
      const last = status.conditions?.find((it) => it.type === type && it.status === value);
      return {
        type,
        status: value,
        reason: toPublicReason(reason.reason),
        message,
        observedGeneration: metadata.generation ?? 0,
        lastTransitionTime: last?.lastTransitionTime ?? timeOf(now),
      };
    }),
  };
}
