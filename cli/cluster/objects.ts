/**
 * Reads ReloadPolicies, Reloads, and the immutable copies in which the operator keeps the content
 * of revisions. At the end are the warnings about a policy that several commands show.
 */

import { API_VERSION } from '../../crds/kind.ts';
import type { Reload } from '../../crds/reload.ts';
import { type ReloadPolicy, ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { sourcesOfPolicy, withoutHash } from '../../crds/source.ts';
import { isGenerated, takesNoPods } from '../../lib/inject/claim.ts';
import {
  CLASSES,
  type KubeObject,
  POLICIES,
  pathIn,
  pathOf,
  policiesAt,
  RELOADS,
  reloadsAt,
} from '../../lib/kube/client.ts';
import { isKube, nullIf } from '../../lib/kube/errors.ts';
import { withChosenFields } from '../../lib/policy/chosen-fields.ts';
import { adviseConfirmation, canConfirm } from '../../lib/policy/confirmation.ts';
import { migrateIfOld } from '../../lib/policy/migrate-memory.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import { indexPolicies, readProtectable } from '../../lib/policy/protection.ts';
import {
  type ClassLookup,
  inherit,
  overlay,
  readClass,
  splitOwnSpec,
} from '../../lib/policy/read-policy.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import { indexReferences, keptName, type SourceRef } from '../../lib/sources/revisions.ts';
import { kinds, type SourceData, sourcePath } from '../../lib/sources/source-kinds.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { configIn, type PodManifest } from '../../lib/workloads/pod-spec.ts';
import { describeError, suggestName } from '../terminal/outcome.ts';
import { type Cluster, type ContextCluster, listAll, withLeanMetadata } from './cluster.ts';
import { requireNamespace } from './operators.ts';
import { listSettledVerdicts, sayVerdict } from './verdicts.ts';
import { findWorkload, formatWorkload, parseWorkload, requireAtMostOne } from './workloads.ts';

/**
 * The default spec. A stored policy lacks the defaults for `handle` and for the fields that a class
 * can set, so the CLI adds them. The selector is a placeholder that satisfies the schema.
 */
const DEFAULTS = ReloadPolicySpec.parse({ targets: { selector: { matchLabels: { app: 'any' } } } });

/** `isWhole`: the policies keep all their metadata, because they are printed as they are. */
export async function listPolicies(
  cluster: Cluster,
  { everywhere = false, isWhole = false } = {},
): Promise<readonly ReloadPolicy[]> {
  const path = pathIn(POLICIES, everywhere ? null : cluster.namespace);
  const cache = isWhole ? undefined : cluster.policyLists;
  const policies = cache?.get(path) ?? fetchPolicies(cluster, path, isWhole);
  cache?.set(path, policies);
  return await policies;
}

async function fetchPolicies(
  cluster: Cluster,
  path: string,
  isWhole: boolean,
): Promise<readonly ReloadPolicy[]> {
  const items = await listAll(cluster.kube, path, (it: ReloadPolicy) =>
    isWhole ? it : withLeanMetadata(it),
  );
  const classOf = await readClasses(cluster, items);
  return items.map((item) =>
    withEffectiveSpec({ ...item, apiVersion: API_VERSION, kind: 'ReloadPolicy' as const }, classOf),
  );
}

/**
 * The policies in one context of the kubeconfig. `failing` is the error message if they cannot be
 * listed.
 */
export type ContextPolicies = {
  readonly context: string;
  readonly policies: readonly ReloadPolicy[];
  readonly failing: string | null;
};

/** Never throws. */
export async function listPoliciesIn(
  { context, open }: ContextCluster,
  everywhere: boolean,
  isWhole = false,
): Promise<ContextPolicies> {
  try {
    const policies = await listPolicies(open(), { everywhere, isWhole });
    return { context, policies, failing: null };
  } catch (error) {
    return { context, policies: [], failing: describeError(error) };
  }
}

/**
 * `name` is the name of a policy or of its workload. Throws a message for the user if the policy
 * does not exist.
 */
export async function getPolicy(cluster: Cluster, name: string): Promise<ReloadPolicy> {
  const policy = await resolvePolicy(cluster, name).catch((error: unknown) => {
    if (!isKube(error, 'Forbidden') || name.includes('/')) throw error;
    // A user may have the right to get policies, but not to list them.
    return findPolicy(cluster, name);
  });
  if (policy !== null) return policy;
  const others = await listPolicies(cluster).catch(() => null);
  if (others?.length === 0) await requireNamespace(cluster);
  const names = (others ?? []).flatMap(listAcceptedNames);
  const { namespace } = cluster;
  const suggestion = suggestName(name, names);
  if (!name.includes('/'))
    throw new Error(`there is no ReloadPolicy ${name} in the namespace ${namespace}${suggestion}`);
  const advice = suggestion || `: see what is protected with kubectl reload status -n ${namespace}`;
  throw new Error(`there is no ReloadPolicy for ${name} in the namespace ${namespace}${advice}`);
}

function listAcceptedNames({ metadata, spec }: ReloadPolicy): readonly string[] {
  const { workload } = spec.targets;
  if (workload === undefined) return [metadata.name];
  return [metadata.name, workload.name, formatWorkload(workload.kind, workload.name)];
}

/** The policy of that name, or else the policy of the workload `web` or `deployment/web`. */
export async function resolvePolicy(cluster: Cluster, typed: string): Promise<ReloadPolicy | null> {
  const named = typed.includes('/') ? null : await findPolicy(cluster, typed);
  return (
    named ??
    requireAtMostOne(typed, await listWorkloadPolicies(cluster, typed), (it) => it.metadata.name)
  );
}

async function listWorkloadPolicies(
  cluster: Cluster,
  typed: string,
): Promise<readonly ReloadPolicy[]> {
  const candidates = parseWorkload(typed);
  const policies = await listPolicies(cluster);
  const workload = await findWorkload(cluster, typed).catch(nullIf('Forbidden'));
  if (workload !== null) return indexPolicies(policies)(readProtectable(workload.kind, workload));
  // The workload is missing, or the user has no right to read it. Policies that name the workload
  // in `spec.targets` can still be found.
  return policies.filter(({ spec: { targets } }) =>
    candidates.some(
      ({ kind, name }) => targets.workload?.kind === kind && targets.workload.name === name,
    ),
  );
}

export async function findPolicy(cluster: Cluster, name: string): Promise<ReloadPolicy | null> {
  const policy = await cluster.kube.get<ReloadPolicy>(policiesAt(cluster.namespace, name));
  return policy && withEffectiveSpec(policy, await readClasses(cluster, [policy]));
}

/**
 * Adds the defaults, the fields of the class and a chosen handle to a stored policy. Unknown fields
 * are kept, so that `get -o yaml` shows them.
 */
export function withEffectiveSpec(policy: ReloadPolicy, classOf: ClassLookup): ReloadPolicy {
  const own = splitOwnSpec(overlay(DEFAULTS, policy.spec), policy.spec);
  const { spec, classFault } = inherit(own, classOf);
  // Without the class, the status shows its mode. `pin --all` must not restart observed pods.
  const inheritsObserve =
    classFault !== undefined &&
    !('mode' in own.overrides) &&
    policy.status?.reasons?.some(
      ({ reason }) => reason === 'Observing' || reason === 'ObservingPinnedPods',
    );
  return withChosenFields(
    { ...migrateIfOld(policy), spec: inheritsObserve ? { ...spec, mode: 'Observe' } : spec },
    'handle' in policy.spec ? undefined : policy.status?.memory?.chosen,
  );
}

/** Stands for each class if the user may not list them. A Role in a namespace cannot allow that. */
export const HIDDEN_CLASS = new Problem(
  "you may not read ReloadClasses, so this command assumes the default waves, gates and checks. Rollouts still follow the class. An admin can add you to the chart's value roles.classReaders",
);

/** Lists the classes, if one of the policies names a class. */
export async function readClasses(
  { kube, warn }: Cluster,
  policies: readonly ReloadPolicy[],
): Promise<ClassLookup> {
  if (policies.every(({ spec }) => spec.className === undefined)) return () => undefined;
  const toEntry = (item: KubeObject) => [item.metadata.name, readClass(item)] as const;
  const list = await listAll(kube, pathOf(CLASSES), toEntry).catch(nullIf('Forbidden'));
  if (list === null) {
    warn?.(HIDDEN_CLASS.message);
    return () => HIDDEN_CLASS;
  }
  const classes = new Map(list);
  return (name) => classes.get(name);
}

/** The Reloads of the namespace, oldest first. */
export async function listReloads(
  { kube, namespace }: Cluster,
  { everywhere = false } = {},
): Promise<readonly Reload[]> {
  const path = pathIn(RELOADS, everywhere ? null : namespace);
  const items = await listAll(kube, path, withLeanMetadata<Reload>);
  const creationTime = ({ metadata }: Reload) => metadata.creationTimestamp ?? '';
  return items
    .map((item) => ({ ...item, apiVersion: API_VERSION, kind: 'Reload' as const }))
    .toSorted(
      (a, b) => creationTime(a).localeCompare(creationTime(b)) || a.spec.rollout - b.spec.rollout,
    );
}

/** The Reloads that record a rollout of this policy. */
export function rolloutsOf(policyName: string, reloads: readonly Reload[]): readonly Reload[] {
  return reloads.filter(({ spec }) => spec.policy === policyName);
}

/** Returns {@link rolloutsOf} for many policies, which may be in several namespaces. */
export function indexReloads(
  reloads: readonly Reload[],
): (policy: ReloadPolicy) => readonly Reload[] {
  const index = Map.groupBy(reloads, (it) => `${it.metadata.namespace}/${it.spec.policy}`);
  return ({ metadata }) => index.get(`${metadata.namespace}/${metadata.name}`) ?? [];
}

export function findReload({ kube, namespace }: Cluster, name: string): Promise<Reload | null> {
  return kube.get<Reload>(reloadsAt(namespace, name));
}

/** The sources of each kept revision in the namespace, by revision name. */
export async function readRevisions(
  cluster: Cluster,
): Promise<ReadonlyMap<string, readonly SourceRef[]>> {
  const [policies, reloads] = await Promise.all([listPolicies(cluster), listReloads(cluster)]);
  return indexRevisions(policies, reloads);
}

export function indexRevisions(
  policies: readonly ReloadPolicy[],
  reloads: readonly Reload[],
): ReadonlyMap<string, readonly SourceRef[]> {
  const reloadsOf = indexReloads(reloads);
  return new Map(policies.flatMap((policy) => [...keptRevisions(policy, reloadsOf(policy))]));
}

/** Reads the kept copy of each source. Throws a message for the user if a copy is gone. */
export async function readContents(
  cluster: Cluster,
  sources: readonly SourceRef[],
): Promise<readonly SourceContent[]> {
  const contents = await readRemainingContents(cluster, sources);
  const gone = contents.find(({ isGone }) => isGone);
  if (gone === undefined) return contents;
  throw new Error(
    `${gone.kind} ${keptName(gone.name, gone.digest ?? '')} is gone: somebody deleted a stored revision`,
  );
}

/**
 * Like `readContents`, for a revision in the history. Its Secrets are not kept, and its ConfigMaps
 * give way to a quota.
 */
export function readRemainingContents(
  { kube, namespace }: Cluster,
  sources: readonly SourceRef[],
): Promise<readonly (SourceContent & { readonly isGone?: boolean })[]> {
  return Promise.all(
    sources.map(async ({ kind, name, digest }) => {
      // A source that did not exist has no digest and no copy.
      if (digest == null) return { kind, name, digest: null, files: [] };
      const object = await kube.get<SourceData>(
        sourcePath(kind, namespace, keptName(name, digest)),
      );
      if (object === null) return { kind, name, digest, files: [], isGone: true };
      return { kind, name, digest, files: kinds[kind].filesOf(object) };
    }),
  );
}

/**
 * Reads the sources as they are now, with the names and keys that a revision would have. The
 * resourceVersion stands in for the digest, which only the operator can compute.
 */
export function readLiveContents(
  { kube, namespace }: Cluster,
  policy: ReloadPolicy,
): Promise<readonly SourceContent[]> {
  const sources = sourcesOfPolicy(policy);
  return Promise.all(
    (policy.status?.observedSources ?? []).map(async ({ kind, name: objectName }) => {
      const findSource = (name: string) =>
        sources.find((it) => it.kind === kind && it.name === name);
      const source = findSource(objectName) ?? findSource(withoutHash(objectName));
      const { name = objectName, keys = null } = source ?? {};
      const object = await kube.get<SourceData>(sourcePath(kind, namespace, objectName));
      if (object === null) return { kind, name, digest: null, files: [] };
      const files = kinds[kind].filesOf(object).filter(({ key }) => keys?.includes(key) ?? true);
      return { kind, name, digest: object.metadata.resourceVersion, files };
    }),
  );
}

/**
 * Messages and the dashboard show the first 8 digits of a revision. Returns the one revision that
 * begins with `typed`, or else `typed` itself.
 */
export function expandRevision(typed: string, revisions: Iterable<string>): string {
  const [only, another] = new Set(
    [...revisions].filter((revision) => typed.length >= 4 && revision.startsWith(typed)),
  );
  return only !== undefined && another === undefined ? only : typed;
}

/**
 * Says that the pods are not known to run the last edit, or else that a reload would leave them
 * unknown.
 */
export function warnOfUnconfirmed(policy: ReloadPolicy): readonly string[] {
  if (takesNoPods(policy)) return [];
  const unknown = listSettledVerdicts(policy, 'Unconfirmed');
  if (unknown.length > 0 || canConfirm(policy)) return unknown.map(sayVerdict);
  return [`nothing confirms a reload: ${adviseConfirmation(policy)}`];
}

/** The condition Protected, if it is False. */
export function findProtectionGap({ status }: ReloadPolicy) {
  return status?.conditions?.find((it) => it.type === 'Protected' && it.status === 'False');
}

/** Warns if the pods are not protected, or are not known to run the edit. */
export function describeWarnings(policy: ReloadPolicy): readonly string[] {
  const gap = findProtectionGap(policy);
  return [
    ...(gap ? [`not protected: ${oneLine(gap.message)}`] : []),
    ...listSettledVerdicts(policy, 'Unconfirmed').map(sayVerdict),
  ];
}

/** Warns if the `sources` of written policies leave out some of the workload's config. */
export function findUnlistedSources(
  template: PodManifest,
  enforcing: readonly ReloadPolicy[],
): readonly string[] {
  const coversAll = (policy: ReloadPolicy) =>
    isGenerated(policy) || policy.spec.sources.length === 0;
  if (enforcing.length === 0 || enforcing.some(coversAll)) return [];
  // A chosen handle lists only the sources that are not Live. The deliveries have the others.
  const listed = enforcing.flatMap((it) => [
    ...sourcesOfPolicy(it),
    ...(it.status?.deliveries ?? []),
  ]);
  // A sidecar in the template mounts our stable copies.
  const unlisted = configIn(template.spec).filter((reference) => {
    const { isLive, hasStable } = indexReferences([reference, withoutHash(reference)]);
    return !listed.some((source) => isLive(source) || hasStable(source));
  });
  if (unlisted.length === 0) return [];
  return [
    `nothing stops a bad edit of ${unlisted.join(', ')}, which the policy's sources do not list`,
  ];
}
