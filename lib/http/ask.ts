import dns from 'node:dns';
import type { IncomingHttpHeaders } from 'node:http';
import { BlockList, isIP, type LookupFunction } from 'node:net';
import { createSecureContext, type SecureContext } from 'node:tls';
import { buildConnector, Client } from 'undici';
import type { Clock } from '../process/process.ts';
import { slots } from '../limits/limiters.ts';
import { reasonOf } from '../text/one-line.ts';

export type Question = {
  /** `http://[fd00::1]:8080`. */
  readonly origin: string;
  readonly path: string;
  readonly method: 'GET' | 'POST' | 'HEAD';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly tls: {
    readonly ca?: string;
    /** In place of `ca`, which is read anew for each request. */
    readonly secureContext?: SecureContext;
    /** The client's own certificate, and its key. */
    readonly cert?: string;
    readonly key?: string;
    readonly servername?: string;
    readonly rejectUnauthorized?: boolean;
    readonly checkServerIdentity?: () => undefined;
  };
  /** From the connection to the answer's last byte. */
  readonly timeoutMs: number;
  readonly maxBytes: number;
  /** In place of what `createAsk` was told. */
  readonly mayAsk?: MayAsk;
  /** The lookup of the name waits for a slot here. A lookup cannot be cancelled, so it may take longer than its request. */
  readonly inLookupSlot?: InTurn;
  /** Called with the headers of the answer: lower-case names. */
  readonly onHeaders?: (headers: IncomingHttpHeaders) => void;
  /** Asked with how many bytes came, before more are kept. */
  readonly fits?: (bytes: number) => boolean;
  /** Called with the bytes of a whole answer: `body` has them as text, whatever they are. */
  readonly onBody?: (bytes: Buffer) => void;
  /** For an answer that goes on for ever: it is read until this holds, or for `timeoutMs`. It is asked with what came last. */
  readonly isEnough?: (latest: string) => boolean;
};

export type Answer = { readonly kind: 'answer'; readonly status: number; readonly body: string } | Unanswered;

export type Unanswered =
  /** `answered 200 with more than 64 KiB`. */
  | { readonly kind: 'too large'; readonly message: string }
  /** The address is one that means something else to the operator than to who wrote the policy. */
  | { readonly kind: 'never asked'; readonly message: string }
  /** `does not answer: ECONNREFUSED`. */
  | { readonly kind: 'no answer'; readonly message: string; readonly code: string | null };

/** Throws nothing but the signal's reason. */
export type Ask = (question: Question, signal: AbortSignal) => Promise<Answer>;

/** Who has not accepted a connection by then is away, also where an answer may take longer. */
const CONNECT_MS = 8_000;

/** What `isEnough` looks for may come in two pieces. */
const OVERLAP = 100;

const NEVER_ASKED = 'ERR_NEVER_ASKED';
/** The code of an answer that did not come in time. */
export const TOO_SLOW = 'ERR_TOO_SLOW';

/** At once, over all policies: an answer takes up to 64 KiB, and the operator has more to do. */
const AT_ONCE = 32;

/** Asks others over HTTP, never ourselves, and believes nothing of them: a connection each, no redirects, bounded in time and size. */
export function createAsk(clock: Clock, mayAsk: MayAsk = isElsewhere, atOnce = AT_ONCE): Ask {
  const inSlot = slots(atOnce);
  return (question, signal) =>
    inSlot(async () => {
      signal.throwIfAborted();
      const ours = new AbortController();
      const onAbort = () => ours.abort();
      signal.addEventListener('abort', onAbort, { once: true });
      const cancel = clock.after(question.timeoutMs, onAbort);
      try {
        const answer = await answerOf(question, question.mayAsk ?? mayAsk, ours.signal);
        signal.throwIfAborted();
        return answer;
      } catch (error) {
        signal.throwIfAborted();
        if (ours.signal.aborted) return noAnswer(`does not answer within ${question.timeoutMs / 1000}s`, { code: TOO_SLOW });
        return failureOf(error);
      } finally {
        cancel();
        signal.removeEventListener('abort', onAbort);
      }
    });
}

async function answerOf(
  { origin, path, method, headers, body, tls, timeoutMs, maxBytes, onHeaders, onBody, fits, isEnough, inLookupSlot }: Question,
  mayAsk: MayAsk,
  signal: AbortSignal,
): Promise<Answer> {
  assertMayAsk(origin, mayAsk);
  const lookup = lookupOf(mayAsk);
  const connect = buildConnector({
    ...tls,
    allowH2: false,
    timeout: Math.min(timeoutMs, CONNECT_MS),
    lookup: inLookupSlot ? lookupInSlot(lookup, inLookupSlot, () => client.destroyed) : lookup,
  });
  const client: Client = new Client(origin, { allowH2: false, connect: readingAtMost(connect, 1.5 * maxBytes + FRAMING_BYTES) });
  try {
    const response = await client.request({
      path,
      method,
      headers: { 'user-agent': 'fleet-reload', ...headers },
      body: body ?? null,
      reset: true,
      signal,
    });
    onHeaders?.(response.headers);
    // One buffer, and no list of pieces: a piece of one byte would keep a whole read of 64 KiB in memory.
    let kept = Buffer.alloc(0);
    let bytes = 0;
    let latest = '';
    const { statusCode: status } = response;
    try {
      for await (const piece of response.body as AsyncIterable<Buffer>) {
        const size = bytes + piece.length;
        if (size > maxBytes) return { kind: 'too large', message: `answered ${status} with more than ${maxBytes / 1024} KiB` };
        if (fits?.(size) === false) return noAnswer('has to wait: too much is read at this moment');
        if (size > kept.length) kept = Buffer.concat([kept], Math.min(2 * size, maxBytes));
        bytes += piece.copy(kept, bytes);
        // Not with the whole: an answer may come byte by byte.
        latest = latest.slice(-OVERLAP) + piece.toString('latin1');
        if (isEnough?.(latest)) break;
      }
    } catch (error) {
      if (isEnough === undefined || !signal.aborted) throw error;
    }
    onBody?.(kept.subarray(0, bytes));
    return { kind: 'answer', status, body: kept.toString('utf8', 0, bytes) };
  } finally {
    await client.destroy();
  }
}

/** Beside the body: headers, the lengths of chunks, and what the socket has read ahead. */
const FRAMING_BYTES = 512 * 1024;

/** Cuts a connection that brings more bytes. A server may send gigabytes around a body of a few bytes. */
function readingAtMost(connect: buildConnector.connector, maxBytes: number): buildConnector.connector {
  return (options, done) =>
    connect(options, (...connected) => {
      const [, socket] = connected;
      socket?.on('readable', () => {
        if (socket.bytesRead > maxBytes) socket.destroy(new Error('it sends far more bytes than its body has'));
      });
      done(...connected);
    });
}

/** Of a connection that could not be made, or broke. */
export function failureOf(error: unknown): Unanswered {
  if (codeOf(error) === NEVER_ASKED) return { kind: 'never asked', message: `is never asked: ${reasonOf(error)}` };
  return noAnswer(`does not answer: ${reasonOf(error)}`, error);
}

function noAnswer(message: string, error?: unknown): Unanswered {
  return { kind: 'no answer', message, code: codeOf(error) };
}

function codeOf(error: unknown): string | null {
  const { code } = (error ?? {}) as { code?: unknown };
  return typeof code === 'string' ? code : null;
}

/** Lets one look at a time through, over all policies: between two of them, the operator does its other work. */
export type InTurn = ReturnType<typeof slots>;

/** Whether a gate may ask at that IP address. */
export type MayAsk = (address: string) => boolean;

/**
 * Addresses that mean something else to the operator than to who wrote the policy: its own pod, its node, the cloud's metadata. An IPv4 address in IPv6 is that IPv4
 * address: as it is mapped (`::ffff:127.0.0.1`, which BlockList knows), compatible (`::127.0.0.1`) or translated (`64:ff9b::127.0.0.1`).
 */
const OWN = new BlockList();
for (const [net, bits] of [
  ['0.0.0.0', 8],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
] as const) {
  OWN.addSubnet(net, bits, 'ipv4');
  OWN.addSubnet(`64:ff9b::${net}`, 96 + bits, 'ipv6');
}
// Unspecified, loopback, and compatible ones.
OWN.addSubnet('::', 96, 'ipv6');
OWN.addSubnet('fe80::', 10, 'ipv6');
// Where clouds tell a machine its credentials, beside 169.254.0.0/16.
for (const address of ['100.100.100.200', '168.63.129.16', '192.0.0.192']) {
  OWN.addAddress(address, 'ipv4');
  OWN.addAddress(`64:ff9b::${address}`, 'ipv6');
}
// AWS, Google, Oracle, Scaleway, Akamai.
OWN.addSubnet('fd00:ec2::', 32, 'ipv6');
for (const address of ['fd20:ce::254', 'fd00:c1::a9fe:a9fe', 'fd00:42::42', 'fd00:a9fe:a9fe::1']) OWN.addAddress(address, 'ipv6');

export function isElsewhere(address: string): boolean {
  const [bare = ''] = address.split('%');
  return !OWN.check(bare, isIP(bare) === 6 ? 'ipv6' : 'ipv4');
}

/** Throws where the host is an address that may not be asked. A name is looked at as it is resolved, by `lookupOf`. */
export function assertMayAsk(origin: string, mayAsk: MayAsk): void {
  const host = new URL(origin).hostname.replace(/^\[|\]$/g, '');
  if (isIP(host) !== 0 && !mayAsk(host)) throw neverAsked(host);
}

/** Resolves a name, for the very connection that is made: it cannot mean another address a moment later. */
export function lookupOf(mayAsk: MayAsk): LookupFunction {
  return (name, options, done) =>
    dns.lookup(name, { ...options, all: true }, (error, found) => {
      if (error !== null) return done(error, '');
      const [first] = found;
      if (first === undefined || !found.every(({ address }) => mayAsk(address))) return done(neverAsked(name), '');
      return options.all ? done(null, found) : done(null, first.address, first.family);
    });
}

/** If the request has ended while it waited for a slot, nothing is looked up. */
function lookupInSlot(lookup: LookupFunction, inSlot: InTurn, isOver: () => boolean): LookupFunction {
  return (name, options, done) =>
    void inSlot(async () => {
      if (!isOver()) await new Promise<void>((resolve) => lookup(name, options, (...found) => (resolve(), done(...found))));
    }).catch((error: Error) => done(error, ''));
}

function neverAsked(host: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${host} is a loopback, link-local, unspecified or cloud metadata address`), { code: NEVER_ASKED });
}

/** All public CAs together fit. They take 100 ms to read, and nothing else runs meanwhile. */
const MAX_KIB = 256;

/** Reads a gate's CA certificates (PEM) once for all requests of a round, in its namespace's turn. Returns a message if they are too large. */
export async function trustIn(certificates: string, inTurn: InTurn): Promise<SecureContext | string> {
  return caFault(certificates) ?? (await inTurn(async () => createSecureContext({ ca: certificates })));
}

/** Why CA certificates are too large to read; null if they are not. */
export function caFault(certificates: string): string | null {
  return certificates.length > MAX_KIB * 1024
    ? `ca has more than ${MAX_KIB} KiB: give only the CAs that sign the server's certificate`
    : null;
}
