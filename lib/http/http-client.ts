/**
 * An HTTP client for URLs that users write. It limits time and size, and refuses addresses such as
 * the cloud's metadata service.
 */

import dns from 'node:dns';
import type { IncomingHttpHeaders } from 'node:http';
import { BlockList, isIP, isIPv6, type LookupFunction, type Socket } from 'node:net';
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import pLimit from 'p-limit';
import { buildConnector, Client, type Dispatcher } from 'undici';
import { checkCa } from '../pki/tenant-pem.ts';
import type { Clock } from '../process/process.ts';
import { reasonOf } from '../text/one-line.ts';
import { Problem } from '../text/problem.ts';
import { connectThrough, type EgressProxy } from './egress-proxy.ts';
import { GUARDED_TLS, guardHandshake } from './handshake-guard.ts';
import type { ClientCertificate } from './login.ts';

export type HttpRequest = {
  /** Such as `http://[fd00::1]:8080`. */
  readonly origin: string;
  readonly path: string;
  readonly method: 'GET' | 'POST' | 'HEAD';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly tls: {
    readonly ca?: string | Buffer;
    /** The client's own certificate, and its key. */
    readonly cert?: string | Buffer;
    readonly key?: string | Buffer;
    readonly servername?: string;
    readonly rejectUnauthorized?: boolean;
    /** Replaces `ca`, which would be parsed again for each request. */
    readonly secureContext?: SecureContext;
    readonly checkServerIdentity?: () => undefined;
  };
  /** The time from connecting to the last byte of the answer. */
  readonly timeoutMs: number;
  readonly maxBytes: number;
  /** Overrides the `mayAsk` of `createHttpClient`. */
  readonly mayAsk?: AddressFilter;
  /**
   * Only for a host that the admin has named: `mayAsk` does not see the address that a proxy
   * connects to.
   */
  readonly proxy?: EgressProxy | undefined;
  /** Called with the headers of the answer: lower-case names. */
  readonly onHeaders?: (headers: IncomingHttpHeaders) => void;
  /** Called with the size so far, before more bytes are kept. False ends the request. */
  readonly fits?: (bytes: number) => boolean;
  /** Called with the raw bytes of a complete answer. `body` has them decoded as UTF-8. */
  readonly onBody?: (bytes: Buffer) => void;
  /**
   * For an endless answer: reading stops when this returns true, or after `timeoutMs`. It is called
   * with the latest bytes.
   */
  readonly isEnough?: (latest: string) => boolean;
};

export type HttpAnswer =
  | { readonly kind: 'answer'; readonly status: number; readonly body: string }
  | Unanswered;

export type Unanswered =
  /** `answered 200 with more than 64 KiB`. */
  | { readonly kind: 'too large'; readonly message: string }
  /** The address is blocked, such as a loopback or cloud metadata address. No request was sent. */
  | { readonly kind: 'never asked'; readonly message: string }
  /** `does not answer: ECONNREFUSED`. */
  | { readonly kind: 'no answer'; readonly message: string; readonly code: string | null };

/** Sends a request. Failures are returned as values. It throws only the signal's reason. */
export type HttpClient = (request: HttpRequest, signal: AbortSignal) => Promise<HttpAnswer>;

/** The timeout for connecting. It also applies where the answer may take longer. */
const CONNECT_TIMEOUT_MS = 8_000;

/** `isEnough` sees this many earlier characters again, because a match may span two chunks. */
const OVERLAP_CHARS = 100;

const NEVER_ASKED = 'ERR_NEVER_ASKED';
/** The code of an answer that did not come in time. */
export const TOO_SLOW = 'ERR_TOO_SLOW';

/** The most requests at once, over all policies. Each answer takes memory. */
const MAX_CONCURRENT_REQUESTS = 32;

/**
 * Creates a client for untrusted servers. Each request has its own connection, follows no redirect,
 * and is limited in time and size.
 */
export function createHttpClient(
  clock: Clock,
  mayAsk: AddressFilter = isAllowedAddress,
  maxConcurrent = MAX_CONCURRENT_REQUESTS,
): HttpClient {
  const inSlot = pLimit(maxConcurrent);
  return (request, signal) =>
    inSlot(async () => {
      signal.throwIfAborted();
      const controller = new AbortController();
      const onAbort = () => controller.abort();
      signal.addEventListener('abort', onAbort, { once: true });
      const cancel = clock.after(request.timeoutMs, onAbort);
      try {
        const answer = await sendRequest(request, request.mayAsk ?? mayAsk, controller.signal);
        signal.throwIfAborted();
        return answer;
      } catch (error) {
        signal.throwIfAborted();
        if (!controller.signal.aborted) return failureOf(error);
        return noAnswer(`does not answer within ${request.timeoutMs / 1000}s`, TOO_SLOW);
      } finally {
        cancel();
        signal.removeEventListener('abort', onAbort);
      }
    });
}

/** Returns an `HttpClient` for URLs that the admin has written. */
export function withProxy(ask: HttpClient, proxy: EgressProxy | undefined): HttpClient {
  return (request, signal) => ask({ ...request, proxy }, signal);
}

async function sendRequest(
  request: HttpRequest,
  mayAsk: AddressFilter,
  signal: AbortSignal,
): Promise<HttpAnswer> {
  const { origin, path, method, body = null, tls, proxy, timeoutMs, maxBytes } = request;
  assertMayAsk(origin, mayAsk);
  const direct = withGuard(
    buildConnector({
      ...tls,
      ...GUARDED_TLS,
      allowH2: false,
      timeout: Math.min(timeoutMs, CONNECT_TIMEOUT_MS),
      lookup: lookupOf(mayAsk),
    }),
  );
  const connect = proxy ? connectThrough(proxy, direct, signal) : direct;
  // A chunked body takes more bytes on the wire, so half of `maxBytes` is allowed on top.
  const client = new Client(origin, {
    allowH2: false,
    connect: limitBytesRead(connect, 1.5 * maxBytes + FRAMING_BYTES),
  });
  try {
    const headers = { 'user-agent': 'fleet-reload', ...request.headers };
    const response = await client.request({ path, method, headers, body, reset: true, signal });
    request.onHeaders?.(response.headers);
    return await readBody(response, request, signal);
  } finally {
    await client.destroy();
  }
}

/** Puts {@link guardHandshake} between TCP and TLS. `httpSocket` is the tunnel of a proxy. */
function withGuard(connect: buildConnector.connector): buildConnector.connector {
  return (options, done) => {
    if (options.protocol !== 'https:') return connect(options, done);
    const startTls = (tcp: Socket) => {
      try {
        // undici returns its socket, and takes any stream. Its types say neither.
        guardHandshake(
          tcp,
          (stream) =>
            connect({ ...options, httpSocket: stream as Socket }, done) as unknown as TLSSocket,
        );
      } catch (error) {
        tcp.destroy();
        done(error as Error, null);
      }
    };
    if (options.httpSocket !== undefined) return startTls(options.httpSocket);
    connect({ ...options, protocol: 'http:', port: options.port || '443' }, (error, tcp) =>
      error === null ? startTls(tcp) : done(error, null),
    );
  };
}

async function readBody(
  { statusCode: status, body }: Dispatcher.ResponseData,
  { maxBytes, fits, isEnough, onBody }: HttpRequest,
  signal: AbortSignal,
): Promise<HttpAnswer> {
  // Copy into one buffer. In a list of chunks, a chunk of one byte would keep a whole read of
  // 64 KiB in memory.
  let received = Buffer.alloc(0);
  let bytes = 0;
  let latest = '';
  try {
    for await (const chunk of body as AsyncIterable<Buffer>) {
      const size = bytes + chunk.length;
      if (size > maxBytes)
        return {
          kind: 'too large',
          message: `answered ${status} with more than ${maxBytes / 1024} KiB`,
        };
      if (fits?.(size) === false) return noAnswer('has to wait: too many reads are in progress');
      if (size > received.length)
        received = Buffer.concat([received], Math.min(2 * size, maxBytes));
      bytes += chunk.copy(received, bytes);
      // Pass only the end: an answer may come byte by byte, and searching all of it each time is
      // quadratic.
      latest = latest.slice(-OVERLAP_CHARS) + chunk.toString('latin1');
      if (isEnough?.(latest)) break;
    }
  } catch (error) {
    // For an endless answer the timeout is not an error: the bytes so far are the answer.
    if (isEnough === undefined || !signal.aborted) throw error;
  }
  onBody?.(received.subarray(0, bytes));
  return { kind: 'answer', status, body: received.toString('utf8', 0, bytes) };
}

/** The bytes allowed beside the body: headers, chunk lengths, and the socket's read-ahead. */
const FRAMING_BYTES = 512 * 1024;

/**
 * Destroys a connection once it has received more than `maxBytes`. Limiting the body is not enough:
 * a server can send gigabytes of framing around a body of a few bytes.
 */
function limitBytesRead(
  connect: buildConnector.connector,
  maxBytes: number,
): buildConnector.connector {
  return (options, done) =>
    connect(options, (...connected) => {
      const [, socket] = connected;
      socket?.on('readable', () => {
        if (socket.bytesRead > maxBytes)
          socket.destroy(new Error('it sends far more bytes than its body has'));
      });
      // A TLS alert leaves the socket open, and undici would report only "other side closed".
      socket?.once('error', (error) => socket.destroy(error));
      done(...connected);
    });
}

/** Describes the error of a connection that could not be made, or broke. */
export function failureOf(error: unknown): Unanswered {
  const { code } = (error ?? {}) as { code?: unknown };
  if (code === NEVER_ASKED)
    return { kind: 'never asked', message: `is not allowed: ${reasonOf(error)}` };
  return noAnswer(`does not answer: ${reasonOf(error)}`, typeof code === 'string' ? code : null);
}

function noAnswer(message: string, code: string | null = null): Unanswered {
  return { kind: 'no answer', message, code };
}

/** Runs `work` under a concurrency limit, as soon as a slot is free. */
export type InTurn = <T>(work: () => Promise<T>) => Promise<T>;

/** Whether requests to this IP address are allowed. */
export type AddressFilter = (address: string) => boolean;

/** `::/96` has the unspecified, loopback and IPv4-compatible addresses. */
const LOCAL_NETWORKS = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '::/96', 'fe80::/10'];
/** These metadata services are outside 169.254.0.0/16. */
const METADATA_SERVICES = ['100.100.100.200', '168.63.129.16', '192.0.0.192'];
/** AWS, Google, Oracle, Scaleway, Akamai. */
const IPV6_METADATA_SERVICES = [
  'fd00:ec2::/32',
  'fd20:ce::254',
  'fd00:c1::a9fe:a9fe',
  'fd00:42::42',
  'fd00:a9fe:a9fe::1',
];

/**
 * Addresses that a policy must not reach through the operator: its loopback, link-local addresses,
 * and the cloud's metadata service. IPv4 addresses are also blocked in their IPv6 forms: mapped
 * (`::ffff:127.0.0.1`, which BlockList handles), compatible (`::127.0.0.1`) and translated
 * (`64:ff9b::127.0.0.1`).
 */
const BLOCKED = [...LOCAL_NETWORKS, ...METADATA_SERVICES, ...IPV6_METADATA_SERVICES];
/** This check is built at its first use, because most commands of the plugin never need it. */
let isBlocked: ((address: string) => boolean) | undefined;

/** Whether an IP address is outside the blocked ranges. */
export function isAllowedAddress(address: string): boolean {
  isBlocked ??= createNetworkCheck(BLOCKED);
  return !isBlocked(address);
}

/**
 * Returns a function that says whether an IP address is in one of these networks or addresses.
 * Entries that are host names are skipped.
 */
export function createNetworkCheck(entries: readonly string[]): (address: string) => boolean {
  const nets = new BlockList();
  for (const entry of entries) {
    const [net = '', bits] = entry.split('/');
    const version = isIP(net);
    if (version === 0) continue;
    const addressBits = version === 4 ? 32 : 128;
    const length = bits === undefined ? addressBits : Number(bits);
    nets.addSubnet(net, length, version === 4 ? 'ipv4' : 'ipv6');
    // The same address behind NAT64.
    if (version === 4) nets.addSubnet(`64:ff9b::${net}`, 96 + length, 'ipv6');
  }
  return (address) => {
    const [bare = ''] = address.split('%');
    return nets.check(bare, isIP(bare) === 6 ? 'ipv6' : 'ipv4');
  };
}

/**
 * Throws if the host is a blocked IP address. `lookupOf` checks a host name when it is resolved.
 */
export function assertMayAsk(origin: string, mayAsk: AddressFilter): void {
  const host = new URL(origin).hostname.replace(/^\[|\]$/g, '');
  if (isIP(host) !== 0 && !mayAsk(host)) throw neverAsked(host, host);
}

/**
 * A DNS lookup that refuses blocked addresses. The connection uses the checked address, so DNS
 * rebinding cannot bypass the check.
 */
export function lookupOf(mayAsk: AddressFilter): LookupFunction {
  return (name, options, done) =>
    dns.lookup(name, { ...options, all: true }, (error, found) => {
      if (error !== null) return done(error, '');
      const [first] = found;
      const refused = found.find(({ address }) => !mayAsk(address));
      if (first === undefined || refused)
        return done(neverAsked(name, refused?.address ?? '::'), '');
      return options.all ? done(null, found) : done(null, first.address, first.family);
    });
}

function neverAsked(host: string, address: string): NodeJS.ErrnoException {
  return Object.assign(new Error(sayRefusedAddress(host, address)), { code: NEVER_ASKED });
}

/** Says why `host` is refused. The address that it resolves to is not revealed. */
export function sayRefusedAddress(host: string, address: string): string {
  return isAllowedAddress(address)
    ? sayNotListed(host)
    : `${host} is a loopback, link-local, unspecified or cloud metadata address`;
}

export function sayNotListed(host: string): string {
  return `an admin must add ${host} to the Helm value egress.allow`;
}

/**
 * Parses a gate's CA certificates (PEM), so that several requests can share the result. Parsing is
 * slow, so it runs under the limit `inTurn`. Returns a Problem if the certificates are refused.
 */
export async function loadCa(
  certificates: string,
  inTurn: InTurn,
  client: ClientCertificate = {},
): Promise<SecureContext | Problem> {
  return await inTurn(async () => {
    const ca = checkCa(certificates);
    return ca instanceof Problem ? ca : createSecureContext({ ca, ...client, ...GUARDED_TLS });
  });
}

/** `http://10.0.0.7:80`, or `http://[fd00::7]:80`. */
export function originAt(scheme: string, host: string, port: number | string): string {
  return `${scheme}://${isIPv6(host) ? `[${host}]` : host}:${port}`;
}
