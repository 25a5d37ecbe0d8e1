import { isIP } from 'node:net';
import { type ConnectionOptions, connect as connectByTls, type TLSSocket } from 'node:tls';
import { type ClientOptions, WebSocket } from 'ws';
import { fromOperator } from './operator-frames.ts';
import type { Log } from '../log/json-log.ts';
import {
  CHUNK_BYTES,
  type FromOperator,
  type FromSidecar,
  type Hello,
  LINK_PATH,
  MAX_TEXT_BYTES,
  NOT_LEADER,
  PING_MS,
  SUBPROTOCOL,
} from '../../lib/protocol/protocol.ts';
import { summaryLine, errorSummary, seconds } from '../../lib/text/one-line.ts';

export type Session = {
  /** False where nobody is connected. */
  send(frame: FromSidecar): boolean;
  close(): void;
};

export type Link = {
  /** HOST:PORT */
  readonly operator: string;
  /** Which of the pod's sidecars this is; null where it has one. */
  readonly container: string | null;
  /** As `ca`, read at each dial: the kubelet renews them. */
  readonly token: () => string;
  readonly ca: () => readonly string[];
  readonly hello: () => Hello;
  readonly onFrame: (frame: FromOperator) => void;
  readonly onBytes: (piece: Uint8Array) => void;
  readonly onLost: () => void;
  readonly log: Log;
  readonly random: () => number;
  readonly silenceMs?: number;
  readonly connectMs?: number;
};

/** An operator that came back lets its fleet in one by one, which takes 10,000 pods half a minute: who dials again waits anew. */
const HANDSHAKE_MS = 30_000;
/** Before that, the kernel of its node answers at once. To the address of a pod that has just gone, each repetition of the first packet is lost as well. */
const CONNECT_MS = 4_000;
/**
 * The operator pings. When one is so late, the stream is given up: not sooner than another leader could have taken the Lease, or the next dial
 * would be answered by nobody.
 */
const SILENCE_MS = PING_MS + 20_000;
/** A stream that ended sooner was a try in vain. */
const LASTED_MS = 15_000;

/** One stream to the operator, dialled again for as long as the sidecar runs. */
export function session(link: Link): Session {
  let socket: WebSocket | null = null;
  let waiting: NodeJS.Timeout | null = null;
  let failedTries = 0;
  let lastLogged = '';
  let closed = false;

  const dial = (): void => {
    waiting = null;
    try {
      socket = connect(link);
    } catch (error) {
      return redialAfter(errorSummary(error), pauseBefore(failedTries++, link.random()));
    }
    follow(socket);
  };
  const follow = (current: WebSocket): void => {
    let problem = '';
    let connected = false;
    let isNotLeader = false;
    const silenceMs = link.silenceMs ?? SILENCE_MS;
    const since = performance.now();
    let silence: NodeJS.Timeout | undefined;
    const alive = () => {
      silence?.refresh();
      lastLogged = '';
      if (!connected) link.log('info', 'connected to the operator', { event: 'Connected', operator: link.operator });
      connected = true;
    };
    current.on('open', () => {
      silence = setTimeout(() => {
        problem = `the operator was silent for ${seconds(silenceMs)}`;
        current.terminate();
      }, silenceMs);
      current.send(JSON.stringify(link.hello()));
    });
    current.on('ping', alive);
    current.on('error', (error) => (problem ||= summaryLine(error.message)));
    current.on('unexpected-response', (_, response) => {
      response.once(
        'data',
        (body: Buffer) => (problem = `the operator answered ${response.statusCode}: ${summaryLine(body.toString('utf8'))}`),
      );
      response.once('close', () => current.terminate());
      response.once('end', () => current.terminate());
      problem = `the operator answered ${response.statusCode}`;
      isNotLeader = response.statusMessage === NOT_LEADER;
    });
    current.on('message', (data: Buffer, isBinary) => {
      alive();
      receive(link, current, data, isBinary);
    });
    current.on('close', (code, reason) => {
      clearTimeout(silence);
      socket = null;
      link.onLost();
      if (performance.now() - since > LASTED_MS) failedTries = 0;
      const because = summaryLine(reason.toString()) || problem || `closed with code ${code}`;
      if (isNotLeader) return redialAfter(because, pauseForLeader(link.random()));
      redialAfter(because, pauseBefore(failedTries++, link.random()));
    });
  };
  const redialAfter = (because: string, ms: number): void => {
    if (closed) return;
    // Once for each reason, not once for each try.
    if (because !== lastLogged)
      link.log('warn', `not connected to the operator: ${because}`, { event: 'Disconnected', operator: link.operator });
    lastLogged = because;
    waiting = setTimeout(dial, ms);
  };

  dial();
  return {
    send(frame) {
      if (socket?.readyState !== WebSocket.OPEN) return false;
      socket.send(JSON.stringify(frame));
      return true;
    },
    close() {
      closed = true;
      if (waiting !== null) clearTimeout(waiting);
      socket?.terminate();
    },
  };
}

function connect({ operator, container, token, ca, connectMs = CONNECT_MS }: Link): WebSocket {
  const trusted = ca();
  if (trusted.length === 0) throw new Error('no CA yet: the ConfigMap fleetreload-ca is not mounted, or not there');
  return new WebSocket(`wss://${operator}${LINK_PATH}${container === null ? '' : `/${container}`}`, [SUBPROTOCOL], {
    ca: [...trusted],
    headers: { authorization: `Bearer ${token()}` },
    maxPayload: Math.max(CHUNK_BYTES, MAX_TEXT_BYTES),
    maxFragments: 64,
    perMessageDeflate: false,
    handshakeTimeout: HANDSHAKE_MS,
    minVersion: 'TLSv1.2',
    // Of the ways to call it that node has, ws uses this one.
    createConnection: ((options: ConnectionOptions) => connectWithin(connectMs, options)) as NonNullable<ClientOptions['createConnection']>,
  });
}

/** The time begins when the name has its address: a name server may be slow. */
function connectWithin(ms: number, options: ConnectionOptions): TLSSocket {
  const { host = '' } = options;
  const socket = connectByTls({ ...options, path: undefined, servername: isIP(host) ? '' : host });
  socket.once('connectionAttempt', () => {
    const late = setTimeout(() => socket.destroy(new Error(`nobody answers there within ${seconds(ms)}`)), ms);
    socket.once('connect', () => clearTimeout(late));
    socket.once('close', () => clearTimeout(late));
  });
  return socket;
}

function receive({ onFrame, onBytes, log }: Link, socket: WebSocket, data: Buffer, isBinary: boolean): void {
  let frame: FromOperator | null;
  try {
    if (isBinary) return onBytes(data);
    frame = fromOperator(data.toString('utf8'));
  } catch (error) {
    const because = errorSummary(error);
    log('error', `a frame of the operator was not understood: ${because}`);
    return socket.close(1008, because.slice(0, 120));
  }
  if (frame !== null) onFrame(frame);
}

/** An operator that goes is lost to the whole fleet at once: 10,000 pods are spread over two seconds before anybody dials, and not over a blink. */
const FIRST_MS = 2_000;
const LAST_MS = 10_000;
/** Another replica leads a second or two after the leader has ended, and the Service points at it a moment later: the first dials may well be too early. */
const EARLY_TRIES = 4;
/** A replica that does not lead says so; the Service points at the leader in a moment. */
const SOON_MS = 400;

/** Full jitter: anywhere up to a bound that doubles with each later try in vain, so that a fleet does not come back as one. `random` is in [0, 1). */
export function pauseBefore(failedTries: number, random: number): number {
  return random * Math.min(LAST_MS, FIRST_MS * 2 ** Math.max(0, failedTries - EARLY_TRIES));
}

/** The dial reached a replica that does not lead. */
export function pauseForLeader(random: number): number {
  return SOON_MS / 4 + random * SOON_MS;
}
