/**
 * Checks that NetworkPolicies let the sidecars reach the operator, and prints the rules that are
 * missing.
 */

import type {
  V1NetworkPolicyEgressRule,
  V1NetworkPolicySpec,
  V1ObjectMeta,
} from '@kubernetes/client-node';
import type { ApiFields } from '../../lib/kube/api-types.ts';
import { type Labels, PODS, pathIn } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { boundLabels, isSidecar } from '../../lib/workloads/pod-marks.ts';
import { allContainers, type PodManifest } from '../../lib/workloads/pod-spec.ts';
import { matches, type Selector } from '../../lib/workloads/selector.ts';
import { type Cluster, listAll, withLeanMetadata } from '../cluster/cluster.ts';
import { listPolicies } from '../cluster/objects.ts';
import { CHART_LABEL, findOperatorNamespace, getNamespace } from '../cluster/operators.ts';
import { printYaml } from '../manifests/yaml-documents.ts';
import { type Finding, failed, passed, undecided } from './checks.ts';

/** Selectors have our own type, because the client's allows any string as an operator. */
type Peer = { readonly namespaceSelector?: Selector; readonly podSelector?: Selector };
export type EgressRule = ApiFields<V1NetworkPolicyEgressRule, 'ports'> & {
  readonly to?: readonly Peer[];
};

export type NetworkPolicy = {
  readonly metadata: ApiFields<V1ObjectMeta, never, 'name' | 'namespace'>;
  readonly spec: ApiFields<V1NetworkPolicySpec, never, 'policyTypes'> & {
    readonly podSelector: Selector;
    readonly egress?: readonly EgressRule[];
  };
};

/** Pods that a sidecar connects to. */
type Destination = {
  readonly namespace: string;
  readonly namespaceLabels?: Labels;
  readonly podLabels: Labels;
};

const NETWORK_POLICIES = { apiVersion: 'networking.k8s.io/v1', plural: 'networkpolicies' };
const NAMESPACE_NAME = 'kubernetes.io/metadata.name';
const OPERATOR_LABELS = { 'app.kubernetes.io/name': 'fleet-reload' };
const CLUSTER_DNS: Destination = { namespace: 'kube-system', podLabels: { 'k8s-app': 'kube-dns' } };
const LINK_PORT = { protocol: 'TCP', port: 8443, name: 'link' };
const DNS_PORT = { protocol: 'UDP', port: 53, name: 'dns' };

/** The check is skipped if no NetworkPolicy limits egress, or if no pod has a sidecar. */
export async function checkNetworkPolicies(
  cluster: Cluster,
  { pod, system }: { readonly pod: string | undefined; readonly system: string | undefined },
): Promise<readonly Finding[]> {
  const { kube, namespace } = cluster;
  const path = pathIn(NETWORK_POLICIES, namespace);
  const items = await listAll(kube, path, withLeanMetadata<NetworkPolicy>);
  if (!items.some(limitsEgress)) return [];
  const readLabels = (it: PodManifest) => {
    const isNamed = pod === undefined || it.metadata?.name === pod;
    const hasSidecar = allContainers(it).some(({ name }) => isSidecar(name));
    return isNamed && hasSidecar ? [boundLabels(it.metadata?.labels)] : [];
  };
  const pods = (await listAll(kube, pathIn(PODS, namespace), readLabels)).flat();
  if (pods.length === 0) return [];

  const operator = await readOperator(cluster, system ?? (await findOperatorNamespace(cluster)));
  const counts = (await listPolicies(cluster)).flatMap(({ status }) => status?.pods ?? []);
  const isCutOff = counts.some(({ connected, managed }) => connected < managed);
  return [describeMissingRules(findMissingRules(items, pods, operator), isCutOff)];
}

/**
 * Reads the labels of the operator's Namespace and pods. If the user may not read them, falls back
 * to the labels that every installation has.
 */
async function readOperator(cluster: Cluster, namespace: string): Promise<Destination> {
  const found = await getNamespace(cluster, namespace).catch(nullIf('Forbidden'));
  const readLabels = ({ metadata }: PodManifest) => metadata?.labels;
  const pods = await listAll(cluster.kube, pathIn(PODS, namespace), readLabels, {
    query: { labelSelector: CHART_LABEL },
  }).catch(nullIf('Forbidden'));
  return {
    namespace,
    namespaceLabels: found?.metadata.labels ?? {},
    podLabels: pods?.[0] ?? OPERATOR_LABELS,
  };
}

/**
 * Returns the NetworkPolicies to add for pods with these labels. Each copies the selector of an
 * existing policy: a wider selector would deny all other egress to pods that have no limit today.
 */
export function findMissingRules(
  policies: readonly NetworkPolicy[],
  pods: readonly Labels[],
  operator: Destination,
): readonly NetworkPolicy[] {
  const needs = listNeeds(operator);
  const missing = new Map<NetworkPolicy, Set<EgressRule>>();
  for (const labels of pods) {
    const limiting = policies.filter(
      (it) => limitsEgress(it) && matches(it.spec.podSelector, labels),
    );
    const [first] = limiting;
    if (first === undefined) continue;
    const rules = limiting.flatMap(({ spec }) => spec.egress ?? []);
    for (const { isMetBy, rule } of needs)
      if (!rules.some(isMetBy)) missing.set(first, new Set(missing.get(first)).add(rule));
  }
  return [...missing].map(([{ metadata, spec }, rules]) => ({
    metadata: { name: `${metadata.name}-fleet-reload`, namespace: metadata.namespace },
    spec: { podSelector: spec.podSelector, policyTypes: ['Egress'], egress: [...rules] },
  }));
}

/** A sidecar looks up the operator's Service, and connects to it. */
function listNeeds(operator: Destination) {
  const operatorPods = {
    namespaceSelector: { matchLabels: { [NAMESPACE_NAME]: operator.namespace } },
    podSelector: { matchLabels: OPERATOR_LABELS },
  };
  return [
    {
      isMetBy: (rule: EgressRule) => allowsPort(rule, LINK_PORT) && allowsPeer(rule, operator),
      rule: { to: [operatorPods], ports: [{ protocol: 'TCP', port: LINK_PORT.port }] },
    },
    {
      isMetBy: allowsDns,
      rule: { ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: DNS_PORT.port })) },
    },
  ];
}

function limitsEgress({ spec }: NetworkPolicy): boolean {
  return spec.policyTypes.includes('Egress');
}

/**
 * Clusters have their name servers in different places. So a rule that names the port counts,
 * whatever its peer.
 */
function allowsDns(rule: EgressRule): boolean {
  return rule.ports?.length ? allowsPort(rule, DNS_PORT) : allowsPeer(rule, CLUSTER_DNS);
}

function allowsPort({ ports = [] }: EgressRule, wanted: typeof LINK_PORT): boolean {
  if (ports.length === 0) return true;
  return ports.some(({ protocol = 'TCP', port, endPort }) => {
    if (protocol !== wanted.protocol) return false;
    if (typeof port === 'number') return port <= wanted.port && wanted.port <= (endPort ?? port);
    return port === undefined || port === wanted.name;
  });
}

/** An `ipBlock` does not count, because only some network plugins apply it to pods. */
function allowsPeer({ to = [] }: EgressRule, destination: Destination): boolean {
  if (to.length === 0) return true;
  const namespaceLabels = {
    ...destination.namespaceLabels,
    [NAMESPACE_NAME]: destination.namespace,
  };
  return to.some(
    ({ namespaceSelector, podSelector = {} }) =>
      namespaceSelector !== undefined &&
      matches(namespaceSelector, namespaceLabels) &&
      matches(podSelector, destination.podLabels),
  );
}

/**
 * A missing rule fails the check only if some sidecars are disconnected (`isCutOff`). Otherwise the
 * cluster may not enforce NetworkPolicies, or may allow the traffic in another way.
 */
export function describeMissingRules(
  missing: readonly NetworkPolicy[],
  isCutOff: boolean,
): Finding {
  const title = "this namespace's egress rules let the sidecars reach the operator";
  if (missing.length === 0) return passed(title);
  const type = { apiVersion: NETWORK_POLICIES.apiVersion, kind: 'NetworkPolicy' };
  const manifests = missing
    .map((it) => `\n---\n${printYaml({ ...type, ...it }).trimEnd()}`)
    .join('');
  if (isCutOff) return failed(title, `an egress rule is missing. Apply this:${manifests}`);
  const problem = `the sidecars are connected, but no egress rule allows it. If new ones cannot connect, apply this:${manifests}`;
  return undecided(title, problem);
}
