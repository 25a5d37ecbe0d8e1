/**
 * Turns the URL in an ExternalConfig into an address to connect to, and protects against server-side request forgery.
 * `mayAsk` is the check that each resolved IP address must pass.
 */

import { connect as connectPlain, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { V1EndpointSlice, V1ServiceSpec } from '@kubernetes/client-node';
import type { ApiJson } from '../../lib/kube/api-types.ts';
import {
  assertMayAsk,
  isAllowedAddress,
  lookupOf,
  type MayAsk,
  type HttpRequest,
  TOO_SLOW,
  createNetworkCheck,
} from '../../lib/http/ask.ts';
import { type Kube, pathOf } from '../../lib/kube/client.ts';
import { Problem } from '../../lib/text/problem.ts';

/** The destination of a request, in the form that `ask` needs. */
export type Destination = Pick<HttpRequest, 'origin' | 'mayAsk'> & {
  readonly headers: { readonly host: string };
  readonly servername: string;
};

/** Returns a Problem if the address is not allowed, or if its Service has no address. */
export type Locate = (url: URL, namespace: string) => Promise<Destination | Problem>;

/**
 * Requests come from this program's pod, so an ExternalConfig must not reach more than its author's pods can.
 * A private address is allowed only if it is a Service of the same namespace, or is in `allowed`.
 * `allowed` has names, addresses and networks, such as `consul.infra.svc` and `10.20.0.0/16`.
 */
export function createLocate(kube: Pick<Kube, 'get' | 'list'>, allowed: readonly string[]): Locate {
  const isInAllowedNetwork = createNetworkCheck(allowed);
  return async (url, namespace) => {
    const service = parseServiceHost(url.hostname, namespace);
    const address = service === null ? null : await findServiceIp(kube, namespace, service);
    if (address instanceof Problem) return address;
    if (address !== null) return toDestination(url, isAllowedAddress, address.ip);
    // `isAllowedAddress` rejects loopback, link-local and cloud metadata addresses, even if they are listed.
    const isListed = allowed.includes(url.hostname);
    return toDestination(
      url,
      (ip) => isAllowedAddress(ip) && (isListed || !isPrivate(ip) || isInAllowedNetwork(ip)),
    );
  };
}

/** If `ip` is omitted, the hostname is resolved when the connection is opened. */
export function toDestination(url: URL, mayAsk: MayAsk, ip?: string): Destination {
  const isIpv6 = ip !== undefined && isIP(ip) === 6;
  const host = isIpv6 ? `[${ip}]` : (ip ?? url.hostname);
  return {
    origin: `${url.protocol}//${host}${url.port === '' ? '' : `:${url.port}`}`,
    mayAsk,
    headers: { host: url.host },
    servername: isIP(url.hostname.replace(/^\[|\]$/g, '')) === 0 ? url.hostname : '',
  };
}

/** Recognizes a Service of the namespace: `consul`, `consul.shop` or `consul.shop.svc`. `kafka-0.kafka.shop.svc` names one pod of a Service. */
function parseServiceHost(
  host: string,
  namespace: string,
): { readonly name: string; readonly pod?: string } | null {
  const suffixes = [`.${namespace}.svc.cluster.local`, `.${namespace}.svc`, `.${namespace}`];
  const suffix = suffixes.find((each) => host.endsWith(each)) ?? '';
  const labels = host.slice(0, host.length - suffix.length).split('.');
  const [name = '', ...otherLabels] = labels.toReversed();
  const [pod] = otherLabels;
  // An IPv6 address has no dot, either.
  const isIpv6 = host.startsWith('[');
  const maxPodLabels = suffix.includes('.svc') ? 1 : 0;
  if (name === '' || isIpv6 || otherLabels.length > maxPodLabels) return null;
  return pod === undefined ? { name } : { name, pod };
}

type Service = { readonly spec: ApiJson<V1ServiceSpec> };
type EndpointSlice = ApiJson<Partial<V1EndpointSlice>>;

/** Asks the API server and not DNS, because in DNS an ExternalName Service can point anywhere. */
async function findServiceIp(
  kube: Pick<Kube, 'get' | 'list'>,
  namespace: string,
  { name, pod }: { readonly name: string; readonly pod?: string },
): Promise<{ readonly ip: string } | Problem> {
  const service = await kube.get<Service>(
    pathOf({ apiVersion: 'v1', plural: 'services' }, { namespace, name }),
  );
  const serviceName = `Service ${name} of namespace ${namespace}`;
  if (service === null) return new Problem(`there is no ${serviceName}`);
  if (service.spec.type === 'ExternalName')
    return new Problem(
      `${serviceName} is an ExternalName Service: write its externalName into address`,
    );
  const { clusterIP } = service.spec;
  const isHeadless = !clusterIP || clusterIP === 'None';
  if (pod === undefined && !isHeadless) return { ip: clusterIP };
  const slices = await kube.list<EndpointSlice>(
    pathOf({ apiVersion: 'discovery.k8s.io/v1', plural: 'endpointslices' }, { namespace }),
    {
      query: { labelSelector: `kubernetes.io/service-name=${name}` },
    },
  );
  const ready = slices.items
    .flatMap(({ endpoints }) => endpoints ?? [])
    .filter(
      ({ hostname, conditions }) =>
        conditions?.ready !== false && (pod === undefined || hostname === pod),
    );
  const [ip] = ready.flatMap(({ addresses }) => addresses);
  return ip === undefined
    ? new Problem(`${serviceName} has no pod ${pod === undefined ? '' : `${pod} `}that is ready`)
    : { ip };
}

/**
 * Two ranges are unusual: some clusters assign pod addresses from 240.0.0.0/4, and 64:ff9b:1::/48
 * is for local NAT64, which can lead to any IPv4 address.
 */
const isPrivate = createNetworkCheck(
  '10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10 198.18.0.0/15 240.0.0.0/4 fc00::/7 fec0::/10 64:ff9b:1::/48'.split(
    ' ',
  ),
);

/** Returns the socket options for a protocol other than HTTP. The same rules for addresses apply. Throws if the address is not allowed. */
export function toSocketAddress(
  { origin, servername, mayAsk = isAllowedAddress }: Destination,
  tls: HttpRequest['tls'],
) {
  assertMayAsk(origin, mayAsk);
  const { protocol, hostname, port } = new URL(origin);
  const where = {
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port),
    lookup: lookupOf(mayAsk),
  };
  return {
    isPlain: protocol !== 'tls:',
    ...where,
    ...tls,
    ...(servername !== '' && { servername }),
  };
}

export type SocketAddress = ReturnType<typeof toSocketAddress>;

/** Opens a TCP or TLS connection, runs `work` on it for at most `withinMs`, and closes it. */
export async function withConnection<T>(
  destination: Destination,
  tls: HttpRequest['tls'],
  withinMs: number,
  signal: AbortSignal,
  work: (socket: Socket, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const abortedOrTimedOut = AbortSignal.any([signal, AbortSignal.timeout(withinMs)]);
  const { isPlain, ...where } = toSocketAddress(destination, tls);
  signal.throwIfAborted();
  const socket = isPlain ? connectPlain(where) : connectTls(where);
  abortedOrTimedOut.addEventListener('abort', () => socket.destroy(), { once: true });
  try {
    return await work(socket, abortedOrTimedOut);
  } catch (error) {
    signal.throwIfAborted();
    if (abortedOrTimedOut.aborted)
      throw Object.assign(new Error(`no response within ${withinMs / 1000}s`, { cause: error }), {
        code: TOO_SLOW,
      });
    throw error;
  } finally {
    socket.destroySoon();
  }
}
