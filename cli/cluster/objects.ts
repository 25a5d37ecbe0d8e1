import { API_VERSION } from '../../crds/kind.ts';
import type { Reload } from '../../crds/reload.ts';
import { type ReloadPolicy, ReloadPolicySpec } from '../../crds/reload-policy.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Cluster } from './cluster.ts';
import { suggestName } from '../terminal/nearest.ts';

const POLICIES = { apiVersion: API_VERSION, plural: 'reloadpolicies' };
const RELOADS = { apiVersion: API_VERSION, plural: 'reloads' };

/** The API server writes most defaults into the object, and leaves out `handle`. A definition that is older than the plugin lacks others. */
const DEFAULTS = ReloadPolicySpec.parse({ targets: { selector: { matchLabels: { app: 'any' } } } });

export async function listPolicies({ kube, namespace }: Cluster, { everywhere = false } = {}): Promise<readonly ReloadPolicy[]> {
  const { items } = await kube.list<ReloadPolicy>(pathOf(POLICIES, everywhere ? {} : { namespace }));
  return items.map((item) => withDefaults({ ...item, apiVersion: API_VERSION, kind: 'ReloadPolicy' as const }));
}

/** Throws in words where there is none. */
export async function getPolicy(cluster: Cluster, name: string): Promise<ReloadPolicy> {
  const policy = await findPolicy(cluster, name);
  if (policy !== null) return policy;
  // Who may read one by its name may not be allowed to list them.
  const names = (await listPolicies(cluster).catch(() => [])).map(({ metadata }) => metadata.name);
  throw new Error(`there is no ReloadPolicy ${name} in the namespace ${cluster.namespace}${suggestName(name, names)}`);
}

export async function findPolicy({ kube, namespace }: Cluster, name: string): Promise<ReloadPolicy | null> {
  const policy = await kube.get<ReloadPolicy>(policyPath(namespace, name));
  return policy && withDefaults(policy);
}

/** Fields that this version does not know stay: `get -o yaml` shows them. */
export function withDefaults(policy: ReloadPolicy): ReloadPolicy {
  return { ...policy, spec: { ...DEFAULTS, ...policy.spec } };
}

export function policyPath(namespace: string, name: string): string {
  return pathOf(POLICIES, { namespace, name });
}

/** Oldest first; requests, which have no number, at their age among them. */
export async function listReloads({ kube, namespace }: Cluster): Promise<readonly Reload[]> {
  const { items } = await kube.list<Reload>(pathOf(RELOADS, { namespace }));
  return items
    .map((item) => ({ ...item, apiVersion: API_VERSION, kind: 'Reload' as const }))
    .toSorted((a, b) => bornAt(a).localeCompare(bornAt(b)) || (a.spec.rollout ?? 0) - (b.spec.rollout ?? 0));
}

export function findReload({ kube, namespace }: Cluster, name: string): Promise<Reload | null> {
  return kube.get<Reload>(reloadPath(namespace, name));
}

export function reloadPath(namespace: string, name?: string): string {
  return pathOf(RELOADS, { namespace, ...(name !== undefined && { name }) });
}

function bornAt({ metadata }: Reload): string {
  return metadata.creationTimestamp ?? '';
}
