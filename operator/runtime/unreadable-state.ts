/**
 * Replaces the reconcile of a policy whose `status.memory` cannot be parsed, for example after a
 * downgrade of the operator. That field holds the planner's state, so no rollout can continue.
 */

import { isDeepStrictEqual } from 'node:util';
import { MESSAGE_MAX, timeOf } from '../../crds/kind.ts';
import { type ReloadPolicyStatus, stableIn } from '../../crds/reload-policy-status.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { policiesAt } from '../../lib/kube/client.ts';
import { REASONS_MAX } from '../../lib/policy/policy-status.ts';
import { cut } from '../../lib/text/cut.ts';
import { sayNextCommand } from '../../lib/model/next-command.ts';
import { sayReasons } from '../../lib/model/reasons.ts';
import type { Millis } from '../../lib/model/situation.ts';
import type { Offer } from '../webhook/slots/slots.ts';
import type { Context } from './context.ts';
import { withoutRenewed } from '../../lib/inject/pin.ts';
import { toPublicReason } from '../../lib/model/public-reasons.ts';

const REASON = 'StateUnreadable';

/** Lets new pods start on stable, and says in the status why nothing else happens. */
export async function holdUnreadable(
  policy: ReloadPolicy,
  fault: string,
  { kube, slots, lead, log, now }: Pick<Context, 'kube' | 'slots' | 'lead' | 'log' | 'now'>,
): Promise<void> {
  const { namespace, name, uid, resourceVersion } = policy.metadata;
  slots.offer(uid, stableOffer(policy));
  const status = describeFault(policy, fault, now());
  const isWritten = isDeepStrictEqual({ ...policy.status, ...status }, policy.status);
  if (isWritten || !lead.isLeading()) return;
  // A merge patch leaves the memory alone, and also the fields that only a newer version knows.
  const patch = { metadata: { resourceVersion }, status };
  await kube.patch(policiesAt(namespace, name, 'status'), patch, 'merge');
  log.error({ namespace, policy: name, message: fault }, 'status.memory cannot be read');
}

/**
 * An offer tells the webhook which revision new pods get. Without one, a new pod would read the
 * live sources, which may have a refused edit.
 */
function stableOffer(policy: ReloadPolicy): Offer {
  const stable = hasReason(policy, 'RevisionGone') ? undefined : stableIn(policy.status);
  const { names = {} } = policy.status?.memory ?? {};
  return {
    stable:
      stable === undefined
        ? null
        : { revision: stable.name, sources: withoutRenewed(policy, stable.sources) },
    candidate: null,
    names,
    freeSlots: 0,
    seen: new Set(),
    templates: new Map(),
    known: null,
  };
}

/** The fields of the status that change. */
function describeFault(
  { metadata, status = {} }: ReloadPolicy,
  fault: string,
  now: Millis,
): ReloadPolicyStatus {
  const reason = { reason: REASON, text: cut(fault, MESSAGE_MAX) } as const;
  const command = sayNextCommand([reason], {
    policy: metadata.name,
    namespace: metadata.namespace,
  });
  const message = cut(`${sayReasons([reason])}; ${command}`, MESSAGE_MAX);
  const isDegraded = status.phase === 'Degraded';
  const trueConditionType = isDegraded ? 'Stalled' : 'Reconciling';
  // The planner reads its earlier reasons again when the memory is readable.
  const earlierReasons = (status.reasons ?? []).filter((it) => it.reason !== REASON);
  return {
    phase: isDegraded ? 'Degraded' : 'Paused',
    message,
    reasons: [reason, ...earlierReasons].slice(0, REASONS_MAX),
    conditions: (['Ready', 'Reconciling', 'Stalled', 'Protected'] as const).map((type) => {
      const value = type === trueConditionType ? 'True' : 'False';
      const last = status.conditions?.find((it) => it.type === type && it.status === value);
      return {
        type,
        status: value,
        reason: toPublicReason(REASON),
        message,
        observedGeneration: metadata.generation ?? 0,
        lastTransitionTime: last?.lastTransitionTime ?? timeOf(now),
      };
    }),
  };
}
