/**
 * A quota or an admission rule may refuse a pod because of our sidecar. Known workloads report
 * that, and get an exemption. Other owners report nothing that we can read. But each new pod
 * changes its policy's status. So if the policy has not changed since an earlier review, that pod
 * was refused. That holds only while a leader is reconciling the policy.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isForOtherOwner } from '../../lib/inject/claim.ts';
import type { Injection } from '../../lib/inject/inject.ts';
import { createExpiring } from '../../lib/limits/limiters.ts';
import type { AskFailing } from './slots/ask-slot.ts';

const GRACE_MS = 10_000;
/** A repeated review has 800 ms. */
const LEADER_TIMEOUT_MS = 500;
const CACHE = { max: 10_000, ttlMs: 3_600_000 };
const MESSAGE =
  'the last pod that got the sidecar did not appear, so the cluster may be refusing it';

export type RefusalGuard = (
  injections: readonly Injection[],
  policies: readonly ReloadPolicy[],
) => Promise<readonly Injection[]>;

/** Takes the sidecar back if the owner's pods seem to be refused with it. */
export function createRefusalGuard(now: () => number, askFailing: AskFailing): RefusalGuard {
  const firstTries = createExpiring<number>(CACHE.max, now);
  return async (injections, policies) => {
    const [only] = injections;
    if (only?.kind !== 'injected' || injections.length > 1) return injections;
    const policy = policies.find(({ metadata }) => metadata.name === only.policy);
    if (!policy || !isForOtherOwner(policy)) return injections;

    const key = `${policy.metadata.uid}/${policy.metadata.resourceVersion}`;
    const firstTry = firstTries.get(key) ?? now();
    firstTries.set(key, firstTry, now() + CACHE.ttlMs);
    if (now() < firstTry + GRACE_MS) return injections;
    const failing = await Promise.race([askFailing(), sleep(LEADER_TIMEOUT_MS, 'away' as const)]);
    if (failing === 'away' || failing.has(policy.metadata.uid)) return injections;
    return [{ kind: 'refused', policy: only.policy, message: MESSAGE }];
  };
}
