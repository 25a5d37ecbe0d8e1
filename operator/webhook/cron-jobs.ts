/**
 * Keeps CronJobs working after a bad config edit. The ConfigMap still holds the refused edit, so a
 * CronJob's new pods are pinned to the immutable copy of the last good (stable) content. Other Jobs
 * read the ConfigMap itself, because they may be the migration that the edit needs.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';
import { sourcesOf } from '../../crds/source.ts';
import { hasReason, hasRefusedEdit, takesNoPods } from '../../lib/inject/claim.ts';
import { withRenamedSources } from '../../lib/inject/pin.ts';
import { findRecord } from '../../lib/model/source-table.ts';
import { findSource } from '../../lib/sources/content.ts';
import { pinnedName, type SourceRef } from '../../lib/sources/revisions.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { controllerIn, INJECT_LABEL } from '../../lib/workloads/pod-marks.ts';
import { allContainers, type PodManifest, requiredItemsIn } from '../../lib/workloads/pod-spec.ts';
import { whyReadLive } from './apply-reads.ts';

const WEEK_MINUTES = 7 * 24 * 60;

/** Returns the pod with the stable copies in place of refused sources. Null if nothing changes. */
export function pinCronJobPod(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
  now: number,
): PodManifest | null {
  if (!belongsToCronJob(pod, now) || pod.metadata?.labels?.[INJECT_LABEL] === 'false') return null;

  const refusing = policies.filter(hasRefusedConfigOnlyEdit);
  // A copy is immutable, so a pod that waits for a missing key would never start.
  const required = groupRequiredKeys(pod);
  if (refusing.some((policy) => lacksRequiredKey(policy, required))) return null;
  const stableSources = Map.groupBy(refusing.flatMap(findStableSources), keyOfSource);
  return withRenamedSources(pod, (kind, name) => {
    const digest = stableSources.get(keyOfSource({ kind, name }))?.[0]?.digest;
    return digest == null ? null : pinnedName(name, digest);
  });
}

/** By `ConfigMap/NAME`: the keys that the pod requires, as `ConfigMap/NAME/KEY`. */
type RequiredKeys = ReadonlyMap<string, readonly string[]>;

function groupRequiredKeys(pod: PodManifest): RequiredKeys {
  const variables = allContainers(pod)
    .flatMap(({ env = [] }) => env)
    .flatMap(({ valueFrom }) => valueFrom?.configMapKeyRef ?? [])
    .flatMap(({ name, key, optional }) => (optional ? [] : `ConfigMap/${name}/${key}`));
  const keys = new Set([...variables, ...requiredItemsIn(pod.spec)]);
  return Map.groupBy(keys, (key) => key.split('/', 2).join('/'));
}

/** Whether the pod requires a key of a source that the stable copy is not known to have. */
function lacksRequiredKey(policy: ReloadPolicy, required: RequiredKeys): boolean {
  return findStableSources(policy)
    .map(keyOfSource)
    .some((source) => {
      const known = new Set(findRecord(policy.status, source)?.stableKeys);
      return required.get(source)?.some((key) => !known.has(key.slice(source.length + 1)));
    });
}

/** A CronJob ends the name of each Job with its scheduled time, in minutes since 1970. */
function belongsToCronJob({ metadata }: PodManifest, now: number): boolean {
  const job = controllerIn(metadata?.ownerReferences ?? []);
  if (job?.kind !== 'Job') return false;
  const scheduledMinute = Number(/-(\d{8})$/.exec(job.name)?.[1]);
  return Math.abs(now / 60_000 - scheduledMinute) < WEEK_MINUTES;
}

/**
 * An edit that came with a new pod template does not count: the CronJob may have a new image too,
 * which needs that edit.
 */
function hasRefusedConfigOnlyEdit(policy: ReloadPolicy): boolean {
  const releases = policy.status?.memory?.progress?.releases ?? [];
  const hasCopies = !takesNoPods(policy) && !hasReason(policy, 'RevisionGone', 'RevisionNotKept');
  const haveTemplatesPassed =
    releases.every(({ isPassed }) => isPassed) && !hasReason(policy, 'PodSpecWaits');
  return hasCopies && hasRefusedEdit(policy) && haveTemplatesPassed;
}

/**
 * The ConfigMaps of the stable revision that were copied whole. A copy of selected keys may lack
 * those that the CronJob reads.
 */
function findStableSources(policy: ReloadPolicy): readonly SourceRef[] {
  const partial = sourcesOf(policy.spec.sources).filter(({ keys }) => keys !== null);
  const sources = stableIn(policy.status)?.sources ?? [];
  return sources
    .filter((it) => whyReadLive(policy, it, 'cronJob') === null)
    .filter((it) => findSource(partial, it) === undefined);
}
