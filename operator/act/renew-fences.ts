/** Turns the plan's fenced templates into the leases of lib/policy/stored-fences.ts. */

import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { Millis, Plan } from '../../lib/model/situation.ts';
import { earliest } from '../../lib/model/words.ts';
import { FENCE_LEASE_MS, type Fence } from '../../lib/policy/stored-fences.ts';
import type { Observed } from '../observe/observe.ts';

/** Each renewal is a status write. */
const RENEW_EVERY_MS: Millis = 60_000;
const OVERDUE_RETRY_MS: Millis = 5_000;
/** Further workloads of one policy are fenced only while its reconciles succeed. */
const FENCES_MAX = 500;

/**
 * `unmoved` has the workloads for which the last plan could not be carried out. Their leases run
 * on.
 */
export function renewFences(
  { policy, templates, situation: { now } }: Pick<Observed, 'policy' | 'templates' | 'situation'>,
  fenced: Plan['fencedTemplates'] = [],
  unmoved: ReadonlySet<string> = new Set(),
): readonly Fence[] {
  const stored = policy.status?.memory?.holds ?? [];
  const sorted = fenced.toSorted((a, b) => (a.owner < b.owner ? -1 : 1));
  return sorted.slice(0, FENCES_MAX).flatMap(({ owner: workload, template: name, isMoving }) => {
    const template = templates.find((it) => it.name === name && it.owner?.key === workload)?.digest;
    if (template === undefined) return [];
    if (!isMoving) return { workload, template, expiresAt: null };
    const before = stored.find((it) => it.workload === workload && it.template === template);
    const renewed = { workload, template, expiresAt: now + FENCE_LEASE_MS };
    if (before?.expiresAt == null) return renewed;
    return now >= dueAt(before.expiresAt) && !unmoved.has(workload) ? renewed : before;
  });
}

/** A bake may be longer than a lease, and no event causes a reconcile during it. */
export function nextRenewalAt({ memory }: ReloadPolicyStatus, now: Millis): Millis | null {
  const fences = memory?.holds ?? [];
  const due = earliest(
    fences.map(({ expiresAt }) => (expiresAt === null ? null : dueAt(expiresAt))),
  );
  return due === null ? null : Math.max(due, now + OVERDUE_RETRY_MS);
}

function dueAt(expiresAt: Millis): Millis {
  return expiresAt - FENCE_LEASE_MS + RENEW_EVERY_MS;
}
