// Reads ReloadPolicies and Reloads from the cluster.

import { API_VERSION } from '../../crds/kind.ts';
import type { Reload } from '../../crds/reload.ts';
import { type ReloadPolicy, ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { CLASSES, pathOf, POLICIES, RELOADS } from '../../lib/kube/paths.ts';
import type { KubeObject } from '../../lib/kube/watch-events.ts';
import { type ClassLookup, inherit, overlay, readClass, splitOwnSpec } from '../../lib/policy/classes.ts';
import type { Cluster } from './cluster.ts';
import { suggestName } from '../terminal/nearest.ts';

/** The API server fills in no defaults for `handle`, and for fields that a class may give. */
const DEFAULTS = ReloadPolicySpec.parse({ targets: { selector: { matchLabels: { app: 'any' } } } });

export async function listPolicies({ kube, namespace }: Cluster, { everywhere = false } = {}): Promise<readonly ReloadPolicy[]> {
  const { items } = await kube.list<ReloadPolicy>(pathOf(POLICIES, everywhere ? {} : { namespace }));
  const classOf = await readClasses(kube, items);
  return items.map((item) => withEffectiveSpec({ ...item, apiVersion: API_VERSION, kind: 'ReloadPolicy' as const }, classOf));
}

/** Throws a message for the user if the policy does not exist. */
export async function getPolicy(cluster: Cluster, name: string): Promise<ReloadPolicy> {
  const policy = await findPolicy(cluster, name);
  if (policy !== null) return policy;
  // A user may have the right to get policies, but not to list them.
  const names = (await listPolicies(cluster).catch(() => [])).map(({ metadata }) => metadata.name);
  throw new Error(`there is no ReloadPolicy ${name} in the namespace ${cluster.namespace}${suggestName(name, names)}`);
}

export async function findPolicy({ kube, namespace }: Cluster, name: string): Promise<ReloadPolicy | null> {
  const policy = await kube.get<ReloadPolicy>(policyPath(namespace, name));
  return policy && withEffectiveSpec(policy, await readClasses(kube, [policy]));
}

/** Adds the defaults and the fields of the class to a stored policy. Unknown fields are kept, so that `get -o yaml` shows them. */
export function withEffectiveSpec(policy: ReloadPolicy, classOf: ClassLookup): ReloadPolicy {
  return { ...policy, spec: inherit(splitOwnSpec(overlay(DEFAULTS, policy.spec), policy.spec), classOf).spec };
}

/** Lists the classes, if one of the policies names a class. The chart lets every user read them. */
export async function readClasses(kube: Cluster['kube'], policies: readonly ReloadPolicy[]): Promise<ClassLookup> {
  const isNeeded = policies.some(({ spec }) => spec.className !== undefined);
  const { items } = isNeeded ? await kube.list<KubeObject>(pathOf(CLASSES)) : { items: [] };
  const classes = new Map(items.map((item) => [item.metadata.name, readClass(item)]));
  return (name) => classes.get(name);
}

export function policyPath(namespace: string, name: string): string {
  return pathOf(POLICIES, { namespace, name });
}

/** The Reloads of the namespace, oldest first. This includes a user's requests, such as an undo, which have no rollout number. */
export async function listReloads({ kube, namespace }: Cluster): Promise<readonly Reload[]> {
  const { items } = await kube.list<Reload>(pathOf(RELOADS, { namespace }));
  return items
    .map((item) => ({ ...item, apiVersion: API_VERSION, kind: 'Reload' as const }))
    .toSorted((a, b) => creationTime(a).localeCompare(creationTime(b)) || (a.spec.rollout ?? 0) - (b.spec.rollout ?? 0));
}

export function findReload({ kube, namespace }: Cluster, name: string): Promise<Reload | null> {
  return kube.get<Reload>(reloadPath(namespace, name));
}

export function reloadPath(namespace: string, name?: string): string {
  return pathOf(RELOADS, { namespace, ...(name !== undefined && { name }) });
}

function creationTime({ metadata }: Reload): string {
  return metadata.creationTimestamp ?? '';
}
