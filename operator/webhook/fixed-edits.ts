/**
 * Only a leader updates a policy's status. Without one, the status still calls the sources refused
 * after their fix, and `helm upgrade` would succeed on the old config. So the webhook reads the
 * refused ConfigMaps itself before it keeps them from a pod.
 */

import { hash } from 'node:crypto';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { withoutHash } from '../../crds/source.ts';
import { hasRefusedEdit, identify, policiesSelecting } from '../../lib/inject/claim.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { createLimiter, createReadCache } from '../../lib/limits/limiters.ts';
import { listRecords, type RefusedContent } from '../../lib/model/source-table.ts';
import type { Clock } from '../../lib/process/process.ts';
import { hasChanged } from '../../lib/sources/refused-config-maps.ts';
import { type SourceData, sourcePath } from '../../lib/sources/source-kinds.ts';
import { type PodManifest, type PodTemplate, referencesIn } from '../../lib/workloads/pod-spec.ts';
import { templateOf } from '../../lib/workloads/templates.ts';
import { findStart } from './apply-reads.ts';
import { awaitUntil } from './await-until.ts';
import { pinCronJobPod } from './cron-jobs.ts';
import type { ReviewTiming } from './pinning.ts';

/**
 * Returns the policies for one review. A policy whose refused ConfigMaps have all changed is
 * treated as if it had no refused edit.
 */
export type NoticeFixes = (
  policies: readonly ReloadPolicy[],
  pod: PodManifest,
  timing: ReviewTiming,
) => Promise<readonly ReloadPolicy[]>;

/** Whether all ConfigMaps of the policy's refused edit have changed, under the pod's names. */
export type IsFixed = (policy: ReloadPolicy, pod: Referrer, timeoutMs: number) => Promise<boolean>;

/** A pod, or its template. */
type Referrer = Required<Pick<PodTemplate, 'spec'>> & PodTemplate;

type FixOptions = {
  readonly kube: Pick<Kube, 'get'>;
  /** Null until the webhook has read its token. */
  readonly token: () => string | null;
  readonly clock: Pick<Clock, 'now' | 'after'>;
};

type RefusedConfigMap = RefusedContent & { readonly source: string };

type Search = {
  readonly namespace: string;
  readonly refused: readonly RefusedConfigMap[];
  readonly deadline: number;
};

/** The reads get at most half of the review's time. The rest is for the leader's answer. */
const MAX_READ_MS = 1_000;
/** A ConfigMap may have 1 MiB, so few are read at once. */
const MAX_READS = { perNamespace: 1, total: 4 };
/** 1 MiB of usual text or of binary data fits. Escaped characters could take six times that. */
const MAX_READ_BYTES = 2 << 20;
const MAX_CACHE_ENTRIES = 10_000;
/** The pods of a template share one answer for this long. */
const SHARED_MS = 1_000;

export function createFixNotice(isFixed: IsFixed, now: () => number): NoticeFixes {
  return async (policies, pod, { isHurried, isRepeat, timeLeftMs }) => {
    // A repeated review must read, too: it may reach another replica, which would pin the pod.
    if (isHurried && !isRepeat) return policies;
    const deadline = now() + Math.min(MAX_READ_MS, timeLeftMs() / 2);
    const fixed = new Set<ReloadPolicy>();
    for (const policy of findRefusing(policies, pod, now()))
      if (await isFixed(policy, pod, deadline - now())) fixed.add(policy);
    return fixed.size === 0 ? policies : policies.map((it) => (fixed.has(it) ? asFree(it) : it));
  };
}

export function createFixCheck({ kube, token, clock }: FixOptions): IsFixed {
  const limiter = createLimiter(MAX_READS);
  const answers = createReadCache<boolean>(MAX_CACHE_ENTRIES, SHARED_MS, clock.now);
  return async (policy, pod, timeoutMs) => {
    if (timeoutMs <= 0 || !hasRefusedConfigMaps(policy)) return false;
    const { namespace } = policy.metadata;
    const refused = listRefused(policy).map(indexObjects(pod));
    const search = { namespace, refused, deadline: clock.now() + timeoutMs };
    const key = hash(
      'sha256',
      JSON.stringify([namespace, templateOf(pod.metadata ?? {}), refused]),
    );
    const answer = answers(key, () => limiter.run(namespace, () => haveAllChanged(search)));
    return (await awaitUntil(answer, search.deadline, clock)) === true;
  };

  /** A ConfigMap that cannot be read within the limits counts as unchanged: the edit stays out. */
  async function haveAllChanged({ namespace, refused, deadline }: Search): Promise<boolean> {
    const knownToken = token();
    for (const entry of refused) {
      const timeoutMs = Math.floor(deadline - clock.now());
      if (knownToken === null || timeoutMs <= 0) return false;
      const path = sourcePath('ConfigMap', namespace, entry.object);
      const limits = { timeoutMs, maxSize: MAX_READ_BYTES };
      const object = await kube.get<SourceData>(path, limits).catch(() => null);
      if (!hasChanged(entry, object, { namespace, token: knownToken })) return false;
    }
    return true;
  }
}

/** The policies whose refusal alone keeps their sources from the pod. */
function findRefusing(
  policies: readonly ReloadPolicy[],
  pod: PodManifest,
  now: number,
): readonly ReloadPolicy[] {
  const refusing = policies.filter(hasRefusedConfigMaps);
  if (refusing.length === 0 || pinCronJobPod(pod, refusing, now) !== null) return refusing;
  return policiesSelecting(identify(pod.metadata), refusing).filter(
    (it) => findStart(asFree(it), pod) === 'live' && findStart(it, pod) !== 'live',
  );
}

function hasRefusedConfigMaps(policy: ReloadPolicy): boolean {
  return hasRefusedEdit(policy) && listRefused(policy).length > 0;
}

function listRefused({ status }: ReloadPolicy): readonly RefusedConfigMap[] {
  return listRecords(status).flatMap(({ source, refused }) =>
    refused ? { source, ...refused } : [],
  );
}

/** With kustomize, the fix is a new object, which only the pod names. */
function indexObjects({ spec }: Referrer): (entry: RefusedConfigMap) => RefusedConfigMap {
  const references = new Set(referencesIn(spec));
  const bySource = Map.groupBy(references, withoutHash);
  return (entry) => {
    if (references.has(`ConfigMap/${entry.object}`)) return entry;
    const [renamed] = bySource.get(entry.source) ?? [];
    return { ...entry, object: renamed?.split('/')[1] ?? entry.object };
  };
}

function asFree(policy: ReloadPolicy): ReloadPolicy {
  const memory = policy.status?.memory;
  const edit = memory?.progress?.edit;
  const progress = {
    ...memory?.progress,
    edit: edit ? { ...edit, verdict: 'free' as const } : null,
  };
  return { ...policy, status: { ...policy.status, memory: { ...memory, progress } } };
}
