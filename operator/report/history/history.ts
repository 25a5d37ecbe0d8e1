/**
 * Writes the history of a policy's rollouts: one Reload object for each rollout, named
 * `<policy>-<n>`.
 */

import { isDeepStrictEqual } from 'node:util';
import { API_VERSION, MESSAGE_MAX } from '../../../crds/kind.ts';
import type { Reload, ReloadSpec, ReloadStatus } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { isGenerated } from '../../../lib/inject/claim.ts';
import { MAX_WATCH_LAG_MS } from '../../../lib/kube/cache.ts';
import {
  findByName,
  type Kube,
  type KubeObject,
  NAMESPACES,
  type OwnerReference,
  pathOf,
  reloadsAt,
} from '../../../lib/kube/client.ts';
import { nullIf } from '../../../lib/kube/errors.ts';
import type { Progress, Revision } from '../../../lib/model/situation.ts';
import { sayStart } from '../../../lib/model/words.ts';
import { knownStatus, reloadsOf } from '../../../lib/policy/policy-reloads.ts';
import { editorOfRevision } from '../../../lib/sources/read.ts';
import { cut } from '../../../lib/text/cut.ts';
import type { Observed } from '../../observe/observe.ts';
import { causeOf } from '../../plan/state/index.ts';
import type { ReportCache, ReportContext } from '../report-context.ts';
import { collectReloads } from './collect-reloads.ts';
import { buildReloadStatus, findPodsOnCandidate, type Transition } from './reload-status.ts';
import { readOrigin } from './rollout-origin.ts';

/**
 * Keeps one Reload for each rollout, derived from the policy's status.
 * A Reload that is deleted during its rollout is created again. The next reconcile repeats a write
 * that a crash skipped.
 */
export async function keepHistory(
  observed: Observed,
  policy: ReloadPolicy,
  after: Progress,
  context: ReportContext,
): Promise<void> {
  const { namespace, uid } = policy.metadata;
  const { pods: targetPods, progress: before } = observed.situation;
  const reloads = reloadsOf(policy, context.reloads.list(namespace));
  const podsWithCandidate = findPodsOnCandidate(before, after, targetPods);
  if (podsWithCandidate !== null) context.cache.podsOnCandidate.set(uid, podsWithCandidate);
  const reloadSpec = reloadSpecOf(observed, policy, after);
  if (reloadSpec !== null) await createReload(policy, reloadSpec, context);

  const transition: Transition = {
    policy,
    before,
    after,
    targetPods,
    now: context.now(),
    pods: context.cache.podsOnCandidate.get(uid) ?? null,
    failedLog: context.cache.failedLogs.get(uid) ?? null,
    receivers: context.receiversFor(namespace),
  };
  // The oldest comes first, so that records end in the order of their rollouts.
  for (const reload of reloads.toSorted((a, b) => a.spec.rollout - b.spec.rollout)) {
    const currentStatus = knownStatus(reload, context.cache.reloads);
    // `change` is the user's name for an edit. Tools apply the sources before the policy, so a
    // rollout can begin with the previous edit's name. The status then gets the right name.
    const change =
      reload.spec.rollout === reloadSpec?.rollout && currentStatus.outcome === undefined
        ? reloadSpec.change
        : undefined;
    const isRenamed =
      change !== undefined && change !== (currentStatus.change ?? reload.spec.change);
    const desiredStatus = {
      ...buildReloadStatus(reload, currentStatus, transition),
      ...(isRenamed && { change }),
    };
    if (!isDeepStrictEqual(currentStatus, desiredStatus)) await writeStatus(reload, desiredStatus);
    else forgetWritten(reload, context.cache);
  }
  await collectReloads(observed, policy, context);

  async function writeStatus({ metadata }: Reload, status: ReloadStatus): Promise<void> {
    // The resourceVersion prevents overwriting a newer status. A deleted Reload needs no status.
    const body = { metadata: { resourceVersion: metadata.resourceVersion }, status };
    await context.kube
      .patch(reloadsAt(namespace, metadata.name, 'status'), body, 'merge')
      .catch(nullIf('NotFound'));
    context.cache.reloads.written.set(metadata.uid, cachedFields(status));
    // Forget the log once it is written. The watch's cache drops the logs of Reloads, so every
    // later reconcile would find the log missing, and write it again.
    if (status.log !== undefined) context.cache.failedLogs.delete(policy.metadata.uid);
  }
}

/** Drops the cached status once the watch shows it. */
function forgetWritten(
  { metadata, status = {} }: Reload,
  { reloads: { written } }: ReportCache,
): void {
  if (isDeepStrictEqual(written.get(metadata.uid), cachedFields(status)))
    written.delete(metadata.uid);
}

function cachedFields({
  outcome,
  actions,
  templates,
  undoneIn,
  change,
  awaitsApproval,
}: ReloadStatus): ReloadStatus {
  return { outcome, actions, templates, undoneIn, change, awaitsApproval };
}

async function createReload(
  policy: ReloadPolicy,
  spec: ReloadSpec,
  { kube, reloads, cache, now }: ReportContext,
): Promise<void> {
  const { namespace } = policy.metadata;
  const name = `${spec.policy}-${spec.rollout}`;
  const key = `${namespace}/${name}`;
  const { made: recentlyCreated } = cache.reloads;
  if (reloads.get(key)) return recentlyCreated.delete(key);
  if (recentlyCreated.get(key)) return;
  const ownerReferences = await ownersOf(policy, kube);
  // A record without its origin is better than none.
  const origin = await readOrigin(kube, policy, spec).catch(() => ({}));
  const reload = {
    apiVersion: API_VERSION,
    kind: 'Reload',
    metadata: { name, ownerReferences },
    spec: { ...spec, ...origin },
  };
  // The Reload may exist already, while the watch does not show it yet.
  await kube.create(reloadsAt(namespace), reload).catch(nullIf('AlreadyExists'));
  recentlyCreated.set(key, true, now() + MAX_WATCH_LAG_MS);
}

/** The spec of the current rollout's Reload. Null between rollouts. */
function reloadSpecOf(
  { policy: observedPolicy, reading, situation }: Observed,
  policy: ReloadPolicy,
  after: Progress,
): ReloadSpec | null {
  const revision = rollingRevision(situation.progress, after);
  if (revision === null) return null;
  const sourcesOf = (name: Revision) =>
    [policy, observedPolicy]
      .flatMap(({ status }) => status?.revisions ?? [])
      .find((it) => it.name === name)?.sources;
  const sources = sourcesOf(revision);
  const from = after.stable;
  const fromSources = from === null ? undefined : sourcesOf(from);
  const changedBy = revision === from ? null : editorOfRevision(reading, revision);
  // The edit's name (`change`) applies only to a rollout of the live sources, not to an undo or a
  // restart. If a source's annotation differs from `spec.change`, the annotation wins, because
  // tools apply the sources before the policy.
  const isLive =
    reading.kind === 'present' &&
    reading.revision.name === revision &&
    causeOf(after).restart === null;
  const change = isLive
    ? (reading.changes?.find((it) => it !== policy.spec.change) ?? policy.spec.change)
    : undefined;
  const summary = policy.status?.memory?.summary;
  return {
    policy: policy.metadata.name,
    rollout: after.rollout,
    revision,
    ...(sources && { sources }),
    ...(from !== null && { from }),
    ...(fromSources && { fromSources }),
    ...(change !== undefined && { change }),
    ...(summary !== undefined && { summary }),
    ...(changedBy !== null && { changedBy }),
    reason: cut(sayStart(after.startedBy), MESSAGE_MAX),
  };
}

/**
 * The revision of the current rollout. A failed rollout is current until its pods are back on
 * stable.
 */
function rollingRevision(before: Progress | null, after: Progress): Revision | null {
  if (after.rollout === 0) return null;
  for (const progress of [after, before]) {
    if (progress?.rollout !== after.rollout || progress.outcome !== null) continue;
    const revision =
      progress.candidate ??
      progress.quarantined.findLast(({ rollout }) => rollout === after.rollout)?.revision;
    if (revision !== undefined) return revision;
  }
  return null;
}

type Owned = Pick<ReloadPolicy, 'apiVersion' | 'kind' | 'metadata'>;

/**
 * The owners of a Reload. The policy is one, so that Argo CD and `kubectl tree` show the Reload
 * below it. The Namespace is the other, so that the garbage collector keeps the Reload when the
 * policy is deleted. If the Namespace cannot be read, there are no owners: otherwise the history
 * would be deleted with the policy. For a generated policy the workload is the other owner. The
 * Reloads go with the workload, and then the copies that they name are collected.
 */
export async function ownersOf(
  { apiVersion, kind, metadata }: Owned,
  kube: Pick<Kube, 'list'>,
): Promise<readonly OwnerReference[]> {
  const { name, namespace, uid, ownerReferences = [] } = metadata;
  if (isGenerated({ metadata })) return [{ apiVersion, kind, name, uid }, ...ownerReferences];
  const found = findByName<KubeObject>(kube, pathOf(NAMESPACES), namespace, { metadataOnly: true });
  const namespaceObject = await found.catch(nullIf('Forbidden'));
  if (!namespaceObject) return [];
  return [
    { apiVersion, kind, name, uid },
    { apiVersion: 'v1', kind: 'Namespace', name: namespace, uid: namespaceObject.metadata.uid },
  ];
}
