/** Lists the ports of a pod's app, and says which of them are known to speak HTTP. */

import type { V1EndpointSlice } from '@kubernetes/client-node';
import type { ApiJson } from '../../../kube/api-types.ts';
import { ENDPOINT_SLICES, type Kube, pathIn } from '../../../kube/client.ts';
import type { Container, PodManifest } from '../../../workloads/pod-spec.ts';
import { appContainers, optsOutOfScrapes } from './pod-sources.ts';

const MAX_PORTS_OF_CONTAINER = 32;
const SLICE_LIMITS = { query: { limit: 200 }, maxSize: 4 << 20, timeoutMs: 1_000 };

/** `scheme` is undefined if neither a probe nor the port's name says HTTP. */
export type AppPort = {
  readonly container: string;
  readonly port: number;
  readonly name: string | undefined;
  readonly scheme: string | undefined;
};

/**
 * The TCP ports that the app declares or probes. On the node's network, they may be another
 * program's.
 */
export function listAppPorts(manifest: PodManifest): readonly AppPort[] {
  if (manifest.spec.hostNetwork || optsOutOfScrapes(manifest)) return [];
  return appContainers(manifest).flatMap(listContainerPorts);
}

function listContainerPorts(container: Container): readonly AppPort[] {
  const { ports = [], readinessProbe, livenessProbe, startupProbe } = container;
  const declared = ports.filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const probedSchemes = new Map<number, string>();
  for (const probe of [readinessProbe, livenessProbe, startupProbe]) {
    // A probe with a `host` does not ask the pod's address.
    if (probe?.httpGet === undefined || probe.httpGet.host) continue;
    const { port, scheme = 'HTTP' } = probe.httpGet;
    const number = declared.find(({ name }) => name === port)?.containerPort ?? port;
    if (typeof number === 'number') probedSchemes.set(number, scheme.toLowerCase());
  }
  const numbers = new Set([...probedSchemes.keys(), ...declared.map((it) => it.containerPort)]);
  return [...numbers].slice(0, MAX_PORTS_OF_CONTAINER).map((port) => {
    const name = declared.find(({ containerPort }) => containerPort === port)?.name;
    const scheme = probedSchemes.get(port) ?? name?.split('-').find(isHttp);
    return { container: container.name, port, name, scheme };
  });
}

/**
 * By port of this pod: the scheme that a Service's `appProtocol` names. The operator may not list
 * Services, so it reads their EndpointSlices. A failed read gives no schemes.
 */
export async function readAppProtocols(
  kube: Pick<Kube, 'list'>,
  namespace: string,
  uid: string,
): Promise<ReadonlyMap<number, string>> {
  const slices = await kube
    .list<ApiJson<Partial<V1EndpointSlice>>>(pathIn(ENDPOINT_SLICES, namespace), SLICE_LIMITS)
    .catch(() => null);
  const schemes = new Map<number, string>();
  for (const { endpoints, ports } of slices?.items ?? []) {
    if (!endpoints?.some(({ targetRef }) => targetRef?.uid === uid)) continue;
    for (const { port, appProtocol = '' } of ports ?? []) {
      const scheme = appProtocol.toLowerCase();
      if (port !== undefined && isHttp(scheme)) schemes.set(port, scheme);
    }
  }
  return schemes;
}

function isHttp(word: string): boolean {
  return word === 'http' || word === 'https';
}
