/**
 * Test fixtures for the link, which is the operator's WebSocket server for sidecars: a real server
 * on loopback, a client that plays the sidecar, and builders for their frames.
 */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { after } from 'node:test';
import { type ClientOptions, WebSocket } from 'ws';
import { issue, makeAuthority } from '../../../lib/pki/certificates.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import {
  type Assign,
  AUDIENCE,
  contentOf,
  type FileEntry,
  type FromSidecar,
  type Hello,
  LINK_PATH,
  SUBPROTOCOL,
} from '../../../lib/protocol/protocol.ts';
import { until as pollUntil } from '../../../test/support/until.ts';
import { claimsOf } from '../authenticate.ts';
import { createLink, type LinkOptions } from '../link.ts';
import { GOODBYE_MS } from '../pod-stream.ts';
import type { Assignment } from '../roster.ts';
import type { LinkPod } from '../token-review.ts';
import { NO_COUNTERS } from './no-counters.ts';

/**
 * Starts a link that knows the pods with the uids `1` and `2`, and accepts `tokenOf(uid)` from
 * them. It records its log in `logged`, its metrics in `counted`, and calls of `onChange` in
 * `changed`.
 */
export async function aLink(overrides: Partial<LinkOptions> = {}) {
  const clock = turnedClock(Date.now()); // TLS checks certificates against the real time.
  const authority = await makeAuthority(clock.now());
  const pods = new Map<string, LinkPod>([aPod('1'), aPod('2')].map((pod) => [pod.uid, pod]));
  const logged: { message: string; fields: object }[] = [];
  const recordLog = (fields: object, message: string) => void logged.push({ message, fields });
  const counted: string[] = [];
  const changed: string[] = [];
  let open = 0;

  const link = await createLink({
    host: '127.0.0.1',
    port: 0,
    serving: await issue(authority, ['link.test'], clock.now()),
    review: async (token) => {
      const pod = pods.get(claimsOf(token)?.podUid ?? '');
      return pod ? { kind: 'pod', pod } : { kind: 'refused', reason: 'invalid_token' };
    },
    podOf: (uid) => managed(pods.get(uid)),
    onChange: (uid) => changed.push(uid),
    log: { debug: recordLog, info: recordLog, warn: recordLog, error: recordLog },
    counters: {
      ...NO_COUNTERS,
      streams: (count) => {
        open = count;
      },
      refused: (reason) => counted.push(`refused ${reason}`),
      ended: (reason) => counted.push(`ended ${reason}`),
      ignored: (frame) => counted.push(`ignored ${frame}`),
      outranked: (by) => counted.push(`outranked ${by}`),
      reviewed: () => counted.push('reviewed'),
    },
    clock,
    ...overrides,
  });
  // A test that fails does not reach its own `close`.
  after(async () => {
    const closed = link.close();
    clock.turn(GOODBYE_MS);
    await closed;
  });
  const url = `wss://127.0.0.1:${link.port}${LINK_PATH}`;
  const tls = { ca: authority.cert, servername: 'link.test' };
  const dial = (token: string, more: ClientOptions = {}) =>
    new WebSocket(url, SUBPROTOCOL, {
      ...tls,
      perMessageDeflate: false,
      headers: { authorization: `Bearer ${token}` },
      ...more,
    });
  return {
    link,
    clock,
    authority,
    pods,
    logged,
    counted,
    changed,
    url,
    tls,
    dial,
    streams: () => open,
    /** Connects a sidecar for that pod, and sends its hello unless `hello` is null. */
    join: async (uid: string, hello: Partial<Hello> | null = {}) => {
      const sidecar = aSidecar(dial(tokenOf(uid)));
      await sidecar.opened;
      if (hello !== null) sidecar.say(aHello(hello));
      return sidecar;
    },
  };
}

/** A pod-bound ServiceAccount token with a fake signature. It expires in an hour. */
export function tokenOf(uid: string, claims: object = {}): string {
  const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
  const payload = {
    aud: [AUDIENCE],
    exp: Math.floor(Date.now() / 1000) + 3600,
    'kubernetes.io': { pod: { uid } },
    ...claims,
  };
  return `${part({ alg: 'RS256' })}.${part(payload)}.c2lnbmF0dXJl`;
}

/** The pod as the operator's cache would return it, marked as having our sidecar. */
export function managed(
  pod: LinkPod | undefined,
): (LinkPod & { readonly managed: boolean }) | undefined {
  return pod && { ...pod, managed: true };
}

export function aPod(n: string): LinkPod {
  return { uid: n, namespace: 'shop', name: `web-${n}` };
}

export type Closed = { readonly code: number; readonly says: string };

/** The sidecar's end of a stream. Received frames are queued until the test calls `next`. */
export function aSidecar(stream: WebSocket) {
  const frames: (Buffer | object)[] = [];
  const waiting: ((frame: Buffer | object) => void)[] = [];
  stream.on('message', (data: Buffer, isBinary: boolean) => {
    const frame: Buffer | object = isBinary ? data : JSON.parse(data.toString());
    const reader = waiting.shift();
    if (reader) reader(frame);
    else frames.push(frame);
  });
  const closed = new Promise<Closed>((resolve) => {
    stream.on('close', (code, reason) => resolve({ code, says: reason.toString() }));
  });
  stream.on('error', () => {}); // Tests observe failures through `closed` or `refusal`.
  const next = () => {
    const frame = frames.shift();
    return frame
      ? Promise.resolve(frame)
      : new Promise<Buffer | object>((resolve) => waiting.push(resolve));
  };
  return {
    stream,
    opened: once(stream, 'open'),
    closed,
    say: (frame: FromSidecar) => stream.send(JSON.stringify(frame)),
    next,
    assigned: async () => (await next()) as Assign,
    /** Received frames that `next` has not returned yet. */
    unread: frames,
  };
}

/** Returns the HTTP status and body of a refused connection, or `a stream` if it was accepted. */
export async function refusal(stream: WebSocket): Promise<string> {
  stream.on('error', () => {});
  stream.once('open', () => stream.emit('unexpected-response', null, null));
  const [, response] = (await once(stream, 'unexpected-response')) as [
    unknown,
    (AsyncIterable<Buffer> & { statusCode: number }) | null,
  ];
  if (!response) return 'a stream';
  const body: Buffer[] = [];
  for await (const piece of response) body.push(piece);
  return `${response.statusCode} ${Buffer.concat(body).toString().trim()}`;
}

export function aHello(overrides: Partial<Hello> = {}): Hello {
  const defaults = {
    epoch: null,
    running: null,
    refused: null,
    trying: null,
    booted: true,
    trusts: null,
  };
  return { type: 'hello', protocol: 1, sidecar: '0.1.0', ...defaults, ...overrides };
}

/** An assignment whose files all belong to the source `configmaps/web`. */
export function anAssignment(
  revision: string,
  files: Record<string, string | Buffer>,
  overrides: Partial<Assignment> = {},
): Assignment {
  const entries = Object.entries(files).map(([key, bytes]) => fileOf(key, Buffer.from(bytes)));
  return {
    revision,
    content: contentOf(entries),
    attempt: '1.1',
    sources: ['configmaps/web'],
    files: entries,
    handle: { kind: 'signal', signal: 'SIGHUP', process: 'nginx', container: null, verify: null },
    timeoutMs: 3_000,
    containerId: null,
    appRuns: true,
    ...overrides,
  };
}

function fileOf(key: string, bytes: Buffer): FileEntry {
  const sha256 = createHash('sha256').update(bytes).digest('hex');
  return { source: 'configmaps/web', key, sha256, bytes: bytes.length, mode: 0o644 };
}

/** Polls until the condition holds. If it never does, the error quotes the condition's code. */
export function until(condition: () => boolean): Promise<void> {
  return pollUntil(condition.toString(), condition);
}

/** A link whose operator is the leader, in epoch 3. */
export async function leading(overrides: Parameters<typeof aLink>[0] = {}) {
  const fixture = await aLink(overrides);
  fixture.link.lead(3);
  return fixture;
}

/** Resolves when the other side has closed or reset the socket. */
export async function cut(socket: Socket): Promise<void> {
  socket.resume();
  // `once` would reject at a reset.
  if (!socket.closed) await new Promise((resolve) => socket.once('close', resolve));
}
