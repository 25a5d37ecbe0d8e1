/**
 * Only a leader updates a policy's status. Without one, the status still calls the sources refused
 * after their fix, and `helm upgrade` would succeed on the old config. So the webhook reads the
 * refused ConfigMaps itself before it keeps them from a pod.
 */

import { hash } from 'node:crypto';
import type { RefusedConfigMap } from '../../crds/memory.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { withoutHash } from '../../crds/source.ts';
import { hasRefusedEdit, identify, policiesSelecting } from '../../lib/inject/claim.ts';
import { pinCronJobPod } from '../../lib/inject/cron-jobs.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { createExpiring, createLimiter } from '../../lib/limits/limiters.ts';
import { hasRefusedContent } from '../../lib/sources/refused-config-maps.ts';
import { type SourceData, sourcePath } from '../../lib/sources/source-kinds.ts';
import { type PodManifest, referencesIn } from '../../lib/workloads/pod-spec.ts';
import { chooseStart } from './pinning.ts';

/** Returns the policies for one review. A policy whose refused edit has changed counts as free. */
export type NoticeFixes = (
  policies: readonly ReloadPolicy[],
  pod: PodManifest,
  timeLeftMs: number,
) => Promise<readonly ReloadPolicy[]>;

type FixOptions = {
  readonly kube: Pick<Kube, 'get'>;
  /** Null until the webhook has read its token. */
  readonly token: () => string | null;
  readonly now: () => number;
};

/** The reads get at most half of the review's time. The rest is for the leader's answer. */
const MAX_READ_MS = 1_000;
/** A ConfigMap may have 1 MiB, so few are read at once. */
const MAX_READS = { perNamespace: 1, total: 4 };
/** The repeated review of a pod has little time, and must agree with the first one. */
const FIX_CACHE = { max: 10_000, ttlMs: 5_000 };

export function createFixNotice({ kube, token, now }: FixOptions): NoticeFixes {
  const limiter = createLimiter(MAX_READS);
  const fixes = createExpiring<true>(FIX_CACHE.max, now);
  return async (policies, pod, timeLeftMs) => {
    const deadline = now() + Math.min(MAX_READ_MS, timeLeftMs / 2);
    const fixed = new Set<ReloadPolicy>();
    for (const policy of policies)
      if (keepsEditFrom(policy, pod, now()) && (await isFixed(policy, pod, deadline)))
        fixed.add(policy);
    return fixed.size === 0 ? policies : policies.map((it) => (fixed.has(it) ? asFree(it) : it));
  };

  async function isFixed({ metadata, status }: ReloadPolicy, pod: PodManifest, deadline: number) {
    const refused = (status?.memory?.refusedConfigMaps ?? []).map((it) => asNamedBy(pod, it));
    if (refused.length === 0) return false;
    const key = hash('sha256', JSON.stringify([metadata.namespace, refused]));
    if (fixes.get(key)) return true;
    return await limiter.run(metadata.namespace, async () => {
      // Another review may have found the fix while this one was waiting.
      if (fixes.get(key)) return true;
      const hasChanged = await hasAnyChanged(metadata.namespace, refused, deadline);
      if (hasChanged) fixes.set(key, true, now() + FIX_CACHE.ttlMs);
      return hasChanged;
    });
  }

  /** A ConfigMap that cannot be read in time counts as unchanged, so the edit stays out. */
  async function hasAnyChanged(
    namespace: string,
    refused: readonly RefusedConfigMap[],
    deadline: number,
  ): Promise<boolean> {
    const knownToken = token();
    for (const entry of refused) {
      const timeoutMs = Math.floor(deadline - now());
      if (knownToken === null || timeoutMs <= 0) return false;
      const object = await kube
        .get<SourceData>(sourcePath('ConfigMap', namespace, entry.object), { timeoutMs })
        .catch(() => 'unknown' as const);
      if (object === 'unknown') return false;
      if (!hasRefusedContent(entry, object, { namespace, token: knownToken })) return true;
    }
    return false;
  }
}

/** Whether the pod would read the sources if their edit were not refused. */
function keepsEditFrom(policy: ReloadPolicy, pod: PodManifest, now: number): boolean {
  if (!hasRefusedEdit(policy)) return false;
  if (pinCronJobPod(pod, [policy], now) !== null) return true;
  const isSelected = policiesSelecting(identify(pod.metadata), [policy]).length > 0;
  return (
    isSelected && chooseStart(policy, pod) !== 'live' && chooseStart(asFree(policy), pod) === 'live'
  );
}

/** With kustomize, the fix is a new object, which only the pod names. */
function asNamedBy({ spec }: PodManifest, entry: RefusedConfigMap): RefusedConfigMap {
  const references = referencesIn(spec);
  if (references.includes(`ConfigMap/${entry.object}`)) return entry;
  const renamed = references.find((it) => withoutHash(it) === `ConfigMap/${entry.source}`);
  return { ...entry, object: renamed?.split('/')[1] ?? entry.object };
}

function asFree(policy: ReloadPolicy): ReloadPolicy {
  const memory = policy.status?.memory;
  const progress = { ...memory?.progress, live: 'free' as const };
  return { ...policy, status: { ...policy.status, memory: { ...memory, progress } } };
}
