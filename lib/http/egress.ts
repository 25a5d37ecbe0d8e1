/**
 * Decides which servers a gate or an ExternalConfig may connect to. Their requests come from our
 * pods, so the NetworkPolicies of their author do not apply. They can reach only the pods behind a
 * Service of their own namespace, and the servers that the admin has listed.
 */

import { isIP } from 'node:net';
import type { V1EndpointSlice, V1Pod, V1Service } from '@kubernetes/client-node';
import type { ApiJson } from '../kube/api-types.ts';
import { ENDPOINT_SLICES, type Kube, PODS, pathOf } from '../kube/client.ts';
import { flag, list } from '../process/process.ts';
import { Problem } from '../text/problem.ts';
import type { EgressProxy } from './egress-proxy.ts';
import {
  type AddressFilter,
  createNetworkCheck,
  type HttpClient,
  type HttpRequest,
  isAllowedAddress,
  sayNotListed,
  sayRefusedAddress,
} from './http-client.ts';

export type EgressLists = {
  /**
   * Host names, addresses and networks, such as `10.20.0.0/16` and
   * `mimir.monitoring?port=8080&namespace=shop`.
   */
  readonly egressAllow: readonly string[];
  /** Networks that are excluded from the networks in `egressAllow`. */
  readonly egressDeny: readonly string[];
  /** Only hosts that `egressAllow` has by name can use the proxy. */
  readonly proxy?: EgressProxy | undefined;
};

export const EGRESS_FLAGS = {
  egressAllow: flag(
    '--egress-allow',
    '',
    list,
    'hosts and networks that gates and ExternalConfigs may connect to, such as 10.20.0.0/16,mimir.monitoring?port=8080&namespace=shop&namespace=blog',
  ),
  egressDeny: flag(
    '--egress-deny',
    '',
    list,
    'networks to exclude from the allowed networks, such as those of pods, Services and nodes',
  ),
};

/**
 * The destination of a request, in the form that `ask` needs. `mayAsk` checks each resolved
 * address.
 */
export type Destination = Pick<HttpRequest, 'origin' | 'mayAsk' | 'proxy'> & {
  readonly headers: { readonly host: string };
  readonly servername: string;
};

/** Returns a Problem if the server is not allowed, or has no address. */
export type Locate = (url: URL, namespace: string) => Promise<Destination | Problem>;

/** The Service is allowed, but has no pod to connect to now. This can pass without a person. */
export class ServiceDown extends Problem {
  declare private readonly isDown: never;
}

type Reader = Pick<Kube, 'get' | 'list'>;

export function createLocate(kube: Reader, lists: EgressLists): Locate {
  const selectListed = createSelector(lists);
  const findRefusal = createHostCheck(lists);
  return async (url, namespace) => {
    const refusal = findRefusal(url, namespace);
    if (refusal !== null) return refusal;
    const listed = selectListed(namespace, portOf(url));
    if (listed.hasName(url.hostname))
      return { ...toDestination(url, isAllowedAddress), proxy: lists.proxy };
    const service = parseServiceHost(url.hostname, namespace);
    if (service === null) return toDestination(url, listed.hasAddress);

    const endpoint = await findEndpoint(kube, service, portOf(url));
    if (endpoint instanceof Problem) return endpoint;
    const isListed = selectListed(namespace, endpoint.port).hasAddress(endpoint.ip);
    // We connect to the checked pod. The Service's own address could lead elsewhere a moment later.
    if (isListed || (await isOwnPod(kube, namespace, endpoint)))
      return toDestination(url, isAllowedAddress, endpoint);
    return new Problem(
      `Service ${service.name} leads to a node, or out of its namespace: ${sayNotListed(endpoint.ip)}`,
    );
  };
}

/**
 * The part of the rule that needs no request, not even to DNS. Null does not mean that the server
 * is allowed.
 */
export function createHostCheck(lists: EgressLists) {
  const selectListed = createSelector(lists);
  return (url: URL, namespace: string): Problem | null => {
    const host = bareHost(url);
    const listed = selectListed(namespace, portOf(url));
    if (isIP(host) !== 0)
      return listed.hasAddress(host) ? null : new Problem(sayRefusedAddress(host, host));
    const mayBeAllowed =
      listed.hasNetworks || listed.hasName(host) || parseServiceHost(host, namespace) !== null;
    return mayBeAllowed ? null : new Problem(sayNotListed(host));
  };
}

/** Returns an `HttpClient` for URLs that a user of this namespace has written. */
export function restrictAsk(ask: HttpClient, locate: Locate, namespace: string): HttpClient {
  return async (request, signal) => {
    const located = await locate(new URL(request.origin), namespace);
    if (located instanceof ServiceDown)
      return { kind: 'no answer', message: `does not answer: ${located.message}`, code: null };
    if (located instanceof Problem)
      return { kind: 'never asked', message: `is not allowed: ${located.message}` };
    const { servername, ...destination } = located;
    const headers = { ...request.headers, ...destination.headers };
    const tls = { ...request.tls, ...(servername !== '' && { servername }) };
    return await ask({ ...request, ...destination, headers, tls }, signal);
  };
}

/** Without an endpoint, the host name is resolved when the connection is opened. */
export function toDestination(url: URL, mayAsk: AddressFilter, endpoint?: Endpoint): Destination {
  const ip = endpoint && isIP(endpoint.ip) === 6 ? `[${endpoint.ip}]` : endpoint?.ip;
  return {
    origin: `${url.protocol}//${endpoint ? `${ip}:${endpoint.port}` : url.host}`,
    mayAsk,
    headers: { host: url.host },
    servername: isIP(bareHost(url)) === 0 ? url.hostname : '',
  };
}

/** Returns a function that selects the entries which are open to one namespace, on one port. */
function createSelector({ egressAllow, egressDeny }: EgressLists) {
  const entries = egressAllow.map(parseEntry);
  const isDenied = createNetworkCheck(egressDeny);
  return (namespace: string, port: number) => {
    const open = entries.filter(({ isOpenTo }) => isOpenTo({ namespace, port: String(port) }));
    return {
      hasNetworks: open.some(({ isNetwork }) => isNetwork),
      hasName: (name: string) => open.some(({ host }) => host === name),
      /** Loopback, link-local and cloud metadata addresses are refused even if they are listed. */
      hasAddress: (ip: string) =>
        isAllowedAddress(ip) && !isDenied(ip) && open.some(({ contains }) => contains(ip)),
    };
  };
}

/** An entry with a mistyped limit is open to nobody. */
function parseEntry(entry: string) {
  const [host = '', query] = entry.split('?');
  const limits = new URLSearchParams(query);
  const keys = [...new Set(limits.keys())];
  return {
    host,
    isNetwork: isIP(host.replace(/\/.*/, '')) !== 0,
    contains: createNetworkCheck([host]),
    isOpenTo: (request: Readonly<Record<string, string>>) =>
      keys.every((key) => limits.getAll(key).some((value) => value === request[key])),
  };
}

function bareHost({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, '');
}

function portOf({ port, protocol }: URL): number {
  return Number(port) || (protocol === 'https:' ? 443 : 80);
}

/** `hostname` selects one pod of the Service. */
type ServiceHost = {
  readonly namespace: string;
  readonly name: string;
  readonly hostname: string | undefined;
};

/**
 * Recognizes a Service of the namespace: `consul`, `consul.shop` or `consul.shop.svc`.
 * `kafka-0.kafka.shop.svc` names one pod of a Service.
 */
function parseServiceHost(host: string, namespace: string): ServiceHost | null {
  const suffixes = [`.${namespace}.svc.cluster.local`, `.${namespace}.svc`, `.${namespace}`];
  const suffix = suffixes.find((each) => host.endsWith(each)) ?? '';
  const labels = host.slice(0, host.length - suffix.length).split('.');
  const [name = '', ...otherLabels] = labels.toReversed();
  const maxPodLabels = suffix.includes('.svc') ? 1 : 0;
  if (!OBJECT_NAME.test(name) || otherLabels.length > maxPodLabels) return null;
  return { namespace, name, hostname: otherLabels[0] };
}

const SERVICES = { apiVersion: 'v1', plural: 'services' };
/** Names from a URL or an EndpointSlice become part of a request to the API server. */
const OBJECT_NAME = /^[a-z0-9][-a-z0-9.]*$/;
/** The size limit for each answer of the API server. */
const LIMITS = { maxSize: 2 << 20 };
/** An EndpointSlice usually has up to 100 pods, and we need only one. */
const MAX_SLICES = 8;

type EndpointSlice = ApiJson<Partial<V1EndpointSlice>>;
type Endpoint = { readonly ip: string; readonly port: number; readonly pod: string };

/** Asks the API server and not DNS, because in DNS a Service's name can point anywhere. */
async function findEndpoint(
  kube: Reader,
  { namespace, name, hostname }: ServiceHost,
  port: number,
): Promise<Endpoint | Problem> {
  const service = await kube.get<ApiJson<V1Service>>(pathOf(SERVICES, { namespace, name }), LIMITS);
  const title = `Service ${name} of namespace ${namespace}`;
  if (service === null) return new Problem(`there is no ${title}`);
  const { type, clusterIP, ports = [], ipFamilies = ['IPv4'] } = service.spec ?? {};
  if (type === 'ExternalName')
    return new Problem(
      `${title} is an ExternalName Service: use its externalName, and add that to the Helm value egress.allow`,
    );
  // The clients of a headless Service, or of one pod, name the pod's own port.
  const isPodPort = clusterIP === 'None' || hostname !== undefined;
  const servicePort = ports.find((it) => it.port === port && (it.protocol ?? 'TCP') === 'TCP');
  if (!isPodPort && servicePort === undefined) return new Problem(`${title} has no port ${port}`);

  const query = { labelSelector: `kubernetes.io/service-name=${name}`, limit: MAX_SLICES };
  const slicesPath = pathOf(ENDPOINT_SLICES, { namespace });
  const slices = await kube.list<EndpointSlice>(slicesPath, { ...LIMITS, query });
  for (const slice of slices.items) {
    if (!ipFamilies.includes(slice.addressType ?? '')) continue;
    const targetPort = slice.ports?.find((it) => (it.name ?? '') === (servicePort?.name ?? ''));
    const podPort = isPodPort ? port : targetPort?.port;
    const ready = findReadyPod(slice, hostname);
    if (ready && podPort) return { ...ready, port: podPort };
  }
  return new ServiceDown(`${title} has no pod ${hostname ? `${hostname} ` : ''}that is ready`);
}

function findReadyPod({ endpoints }: EndpointSlice, hostname: string | undefined) {
  const ready = endpoints?.find(
    (it) => it.conditions?.ready !== false && (hostname === undefined || it.hostname === hostname),
  );
  const ip = ready?.addresses[0];
  return ip ? { ip, pod: ready.targetRef?.name ?? '' } : null;
}

/**
 * An EndpointSlice can be written by hand, so the pod must confirm its address. A pod with
 * `hostNetwork` has its node's address, and the address of an ended pod may belong to another by
 * now.
 */
async function isOwnPod(kube: Reader, namespace: string, { ip, pod: name }: Endpoint) {
  if (!OBJECT_NAME.test(name)) return false;
  const pod = await kube.get<ApiJson<V1Pod>>(pathOf(PODS, { namespace, name }), LIMITS);
  const { phase, podIPs = [] } = pod?.status ?? {};
  const hasEnded = phase === 'Succeeded' || phase === 'Failed';
  return !hasEnded && !pod?.spec?.hostNetwork && podIPs.some((it) => it.ip === ip);
}
