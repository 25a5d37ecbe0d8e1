/**
 * The first pods of a new workload may come before its generated policy. The webhook asks the
 * leader how long it may defer them: see webhook/defer-pods.ts. This file has the answer.
 */

import type { Millis } from '../../../lib/model/situation.ts';
import { classOfWorkload } from '../../../lib/policy/protection.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import {
  canProtect,
  isObserving,
  type ProtectionContext,
} from '../../observe/workloads/observe-protection.ts';

/** The pods of a workload wait for its policy only until the workload is this old. */
const MAX_DEFER_MS: Millis = 20_000;
/** A shorter failure may be a conflict, which the next reconcile resolves. */
const FAILING_MS: Millis = 3_000;

type DeferralContext = ProtectionContext & {
  readonly cache: { readonly failingSince: ReadonlyMap<string, Millis> };
};

/**
 * Returns a function that says how much longer a workload's pods may wait. That is 0 if no policy
 * is going to protect them.
 */
export function createDeferral(
  generator: { readonly isFailingIn: (namespace: string) => boolean },
  context: DeferralContext,
) {
  return (namespace: string, workloadKey: string): Millis => {
    if (!canProtect(namespace, context) || generator.isFailingIn(namespace)) return 0;
    if (isNewPolicyFailing(namespace, context)) return 0;
    const workload = context.workloadsIn(namespace).find(({ owner }) => owner.key === workloadKey);
    if (workload === undefined || !workload.readsConfig) return 0;
    const className = classOfWorkload(workload, context.classesIn(namespace));
    if (className === null || isObserving(className, context)) return 0;

    const createdAt = context.workloadOf(namespace, workload.owner)?.createdAt ?? 0;
    const ageMs = Math.max(0, context.now() - createdAt);
    return Math.max(0, MAX_DEFER_MS - ageMs);
  };
}

/** A policy in the namespace cannot write its first status, so it cannot pin any pod. */
function isNewPolicyFailing(namespace: string, { policies, cache, now }: DeferralContext): boolean {
  return policiesIn(policies.list(namespace))
    .filter(({ status }) => status?.stableRevision === undefined)
    .some(
      ({ metadata }) => now() >= (cache.failingSince.get(metadata.uid) ?? Infinity) + FAILING_MS,
    );
}
