/**
 * Cleans up after a policy whose `mode: Leave` is complete. The "kept" objects are the copies of
 * ConfigMaps and Secrets that the operator stored for it: one for each revision, and
 * `<source>-stable`.
 */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import { sourcesOfPolicy } from '../../../crds/source.ts';
import { isLeaving } from '../../../lib/inject/claim.ts';
import { reloadsAt, requestsAt } from '../../../lib/kube/client.ts';
import { reloadsOf } from '../../../lib/policy/policy-reloads.ts';
import { hasUnreadableParts, policiesIn } from '../../../lib/policy/read-policy.ts';
import type { SourceKind } from '../../../lib/sources/content.ts';
import { COPY_LABEL, stableName, stableNameFor } from '../../../lib/sources/revisions.ts';
import { type SourceData, sourcePath } from '../../../lib/sources/source-kinds.ts';
import { CA_CONFIG_MAP, POLICY_LABEL } from '../../../lib/workloads/pod-marks.ts';
import { isOpen } from '../../observe/policies/actions-and-requests.ts';
import type { ReportContext } from '../report-context.ts';
import { writeAnswer } from './answer-requests.ts';
import {
  copyNames,
  listCopies,
  mountedIn,
  sourcesNamedBy,
  watchedReferencesIn,
} from './copy-references.ts';

/**
 * Deletes the revisions, `<source>-stable` objects and Reloads of a policy that has left:
 * `mode: Leave` is set, and no pod depends on it. For the last policy of a namespace, it also
 * deletes the objects that earlier policies left behind. Returns false if it must be called again,
 * because a pod still refers to one of the objects.
 */
export async function forgetKept(policy: ReloadPolicy, context: ReportContext): Promise<boolean> {
  const { namespace, name, uid } = policy.metadata;
  const entries = context.policies.list(namespace);
  // Delete nothing if this version cannot read a policy, which might refer to any of the objects.
  if (entries.some(hasUnreadableParts)) return true;
  // Other policies that are leaving do not count. Objects that their pods refer to are protected
  // below.
  const otherPolicies = policiesIn(entries).filter(
    (other) => other.metadata.uid !== uid && !isLeaving(other),
  );
  const isLastPolicy = otherPolicies.length === 0;
  const usedByOthers = new Set(otherPolicies.flatMap((other) => keptFor(other, context)));
  const ownObjects = new Set(keptFor(policy, context));
  const candidates = isLastPolicy
    ? [
        ...ownObjects,
        ...(await listLabelledObjects(namespace, context)),
        `ConfigMap/${CA_CONFIG_MAP}`,
      ]
    : ownObjects;

  const usedByWatchedPods = watchedReferencesIn(namespace, context);
  /**
   * Pods are listed only if an object may be deleted, because this runs every two seconds while
   * pods terminate.
   */
  let mounted: ReadonlySet<string> | null = null;
  let areOwnObjectsGone = true;
  for (const ref of new Set(candidates)) {
    const [kind, object] = ref.split('/') as [SourceKind, string];
    if (usedByOthers.has(ref) || (kind === 'Secret' && !context.sees.secrets(namespace))) continue;
    const path = sourcePath(kind, namespace, object);
    const found = await context.kube.get<SourceData>(path);
    if (found === null || !isOurs(kind, found, context)) continue;
    if (!context.lead.isLeading()) return false;
    if (!usedByWatchedPods.has(ref))
      mounted ??= await mountedIn(namespace, new Set(candidates), context);
    const isInUse = usedByWatchedPods.has(ref) || mounted?.has(ref) === true;
    if (!isInUse) await context.kube.remove(path, { preconditions: { uid: found.metadata.uid } });
    // The policy waits only for its own objects, not for those that a deleted policy's pods use.
    if (isInUse && ownObjects.has(ref)) areOwnObjectsGone = false;
  }
  if (!areOwnObjectsGone) return false;

  await deleteHistory(namespace, isObsolete, context);
  context.log.info(
    { namespace, policy: name },
    'the policy has left: what was kept for it is deleted',
  );
  return true;

  /** The last policy also cleans up after policies that no longer exist. */
  function isObsolete({ spec }: Reload | ReloadRequest): boolean {
    if (spec.policy === name) return true;
    return (
      isLastPolicy && !policiesIn(entries).some(({ metadata }) => metadata.name === spec.policy)
    );
  }
}

/**
 * Deletes the Secret copies that no pod uses, before the operator gives up its right to do so. A
 * remaining policy does not need them, because it pins no pods without the label.
 */
export async function deleteLeftoverSecrets(
  namespace: string,
  isLabelledAgain: () => boolean,
  context: ReportContext,
): Promise<void> {
  const copies = await listLabelledObjects(namespace, context);
  const secrets = new Set(copies.filter((ref) => ref.startsWith('Secret/')));
  if (secrets.size === 0) return;
  for (const ref of secrets.difference(await mountedIn(namespace, secrets, context))) {
    const path = sourcePath('Secret', namespace, ref.slice('Secret/'.length));
    const found = await context.kube.get<SourceData>(path);
    if (isLabelledAgain() || !context.lead.isLeading()) return;
    if (found !== null && isOurs('Secret', found, context))
      await context.kube.remove(path, { preconditions: { uid: found.metadata.uid } });
  }
}

async function deleteHistory(
  namespace: string,
  isObsolete: (object: Reload | ReloadRequest) => boolean,
  context: ReportContext,
): Promise<void> {
  const { kube, reloads, requests } = context;
  for (const { metadata, status } of reloads.list(namespace).filter(isObsolete)) {
    // The operator may delete only Reloads that have ended. A policy can leave in the middle of a
    // rollout.
    const end = { status: { outcome: 'Superseded' } };
    if (status?.outcome === undefined)
      await kube.patch(reloadsAt(namespace, metadata.name, 'status'), end, 'merge');
    await kube.remove(reloadsAt(namespace, metadata.name));
  }
  for (const request of requests.list(namespace).filter(isObsolete)) {
    // The operator may delete only requests that have been answered.
    if (isOpen(request)) await writeAnswer(request, { refused: 'the policy has left' }, context);
    await kube.remove(requestsAt(namespace, request.metadata.name));
  }
}

/** The name is not enough, because a user may have created an object with such a name. */
function isOurs(kind: SourceKind, object: SourceData, context: ReportContext): boolean {
  const { name: objectName, labels } = object.metadata;
  if (objectName === CA_CONFIG_MAP || context.revisions.isKept(kind, object)) return true;
  return (
    labels?.[COPY_LABEL] === 'stable' && POLICY_LABEL in labels && objectName.endsWith('-stable')
  );
}

/** All objects of the namespace that have COPY_LABEL, as `Kind/name`. */
async function listLabelledObjects(
  namespace: string,
  { kube, sees }: ReportContext,
): Promise<readonly string[]> {
  const names: string[] = [];
  const readableKinds: readonly SourceKind[] = sees.secrets(namespace)
    ? ['ConfigMap', 'Secret']
    : ['ConfigMap'];
  for (const kind of readableKinds)
    for await (const { items } of listCopies(kube, kind, namespace, COPY_LABEL))
      names.push(...items.map(({ metadata }) => `${kind}/${metadata.name}`));
  return names;
}

/** The objects that are kept for the policy, such as `ConfigMap/web-config-3f2a9c01d2e4b6a8`. */
function keptFor(
  policy: ReloadPolicy,
  { reloads }: Pick<ReportContext, 'reloads'>,
): readonly string[] {
  const revisions = sourcesNamedBy(
    [policy],
    reloadsOf(policy, reloads.list(policy.metadata.namespace)),
  );
  return [
    ...copyNames(revisions),
    ...[...revisions, ...sourcesOfPolicy(policy)].flatMap(({ kind, name }) =>
      [stableName(name), stableNameFor(name, policy.metadata.name)].map(
        (stable) => `${kind}/${stable}`,
      ),
    ),
  ];
}
