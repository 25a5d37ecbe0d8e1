/**
 * The sidecar's WebSocket connection to the operator, called the stream. Text frames carry JSON,
 * and binary frames carry files.
 */

import { hash } from 'node:crypto';
import { isIP } from 'node:net';
import path from 'node:path';
import { type ConnectionOptions, connect as connectByTls, type TLSSocket } from 'node:tls';
import { type ClientOptions, WebSocket } from 'ws';
import {
  BUSY,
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
import { errorSummary, seconds, summaryLine } from '../../lib/text/one-line.ts';
import { readOrEmpty } from '../files/folder.ts';
import type { Log } from '../log/json-log.ts';
import { writeAtomically } from '../state/journal.ts';
import { parseOperatorFrame } from './operator-frames.ts';

export type OperatorStream = ReturnType<typeof createStream>;

export type StreamOptions = {
  /** HOST:PORT */
  readonly operator: string;
  /** The name of this sidecar's container. Null if the pod has only one sidecar. */
  readonly container: string | null;
  /** `token` and `ca` are read for each connection, because the kubelet renews them. */
  readonly token: () => string;
  readonly ca: () => readonly string[];
  readonly hello: () => Hello;
  readonly onFrame: (frame: FromOperator) => void;
  readonly onBytes: (piece: Uint8Array) => void;
  readonly onLost: () => void;
  readonly log: Log;
  readonly random: () => number;
  /** Tests change these times. */
  readonly queuedMs?: number;
  readonly silenceMs?: number;
  readonly connectMs?: number;
};

/**
 * A restarted operator admits sidecars one by one, and a sidecar that reconnects loses its turn.
 * While TLS is unanswered, Node waits twice this time.
 */
const HANDSHAKE_MS = 30_000;
/**
 * The operator's queue comes before TLS, so it shows only as a connection that stays unanswered
 * this long. A mesh's proxy also accepts connections, but gives up sooner if the operator is gone.
 */
const QUEUED_MS = 20_000;
/**
 * A live node accepts a TCP connection at once. The address of a deleted pod never answers, so a
 * longer wait does not help.
 */
const CONNECT_MS = 4_000;
/**
 * The sidecar closes the stream if no ping arrives for this long.
 * The time is long enough for another leader to take the Lease. An earlier reconnect would reach no
 * leader.
 */
const SILENCE_MS = PING_MS + 20_000;
/** A stream must last this long to reset the backoff for reconnects. */
const MIN_HEALTHY_STREAM_MS = 15_000;
const CLOSE_POLICY_VIOLATION = 1008;
/** A WebSocket close frame has room for a reason of 123 bytes. */
const MAX_CLOSE_REASON_LENGTH = 120;

/** Keeps one stream to the operator open, and reconnects until `close` is called. */
export function createStream(options: StreamOptions) {
  let socket: WebSocket | null = null;
  let reconnectTimer: NodeJS.Timeout | undefined;
  let failedTries = 0;
  let lastLogged = '';
  let closed = false;
  let signsOfLife = 0;
  /**
   * When the present try's TCP connection was accepted. Null once the operator has answered, or the
   * try has ended.
   */
  let waitingSince: number | null = null;
  /** The last try ended in the operator's queue, or with its answer `busy`. */
  let isOperatorBusy = false;

  const dial = (): void => {
    try {
      socket = connect(options, () => (waitingSince = performance.now()));
    } catch (error) {
      isOperatorBusy = false;
      return redialAfter(errorSummary(error), reconnectDelayMs(failedTries++, options.random()));
    }
    watchSocket(socket);
  };
  const watchSocket = (current: WebSocket): void => {
    let closeReason = '';
    let connected = false;
    let refusal: string | undefined;
    let isSilent = false;
    const silenceMs = options.silenceMs ?? SILENCE_MS;
    const dialedAt = performance.now();
    let silenceTimer: NodeJS.Timeout | undefined;
    const markAlive = () => {
      signsOfLife++;
      silenceTimer?.refresh();
      lastLogged = '';
      if (!connected)
        options.log('info', 'connected to the operator', {
          event: 'Connected',
          operator: options.operator,
        });
      connected = true;
    };
    current.on('open', () => {
      waitingSince = null;
      silenceTimer = setTimeout(() => {
        isSilent = true;
        closeReason = `the operator was silent for ${seconds(silenceMs)}`;
        current.terminate();
      }, silenceMs);
      current.send(JSON.stringify(options.hello()));
    });
    current.on('ping', markAlive);
    current.on('error', (error) => (closeReason ||= summaryLine(error.message)));
    current.on('unexpected-response', (_, response) => {
      response.once(
        'data',
        (body: Buffer) => (closeReason += `: ${summaryLine(body.toString('utf8'))}`),
      );
      response.once('close', () => current.terminate());
      response.once('end', () => current.terminate());
      closeReason = `the operator answered ${response.statusCode}`;
      refusal = response.statusMessage;
      waitingSince = null;
    });
    current.on('message', (data: Buffer, isBinary) => {
      markAlive();
      receive(options, current, data, isBinary);
    });
    current.on('close', (code, reason) => {
      clearTimeout(silenceTimer);
      if (connected && !isSilent) signsOfLife++;
      isOperatorBusy = refusal === BUSY || wasQueued(waitingSince, options);
      waitingSince = null;
      socket = null;
      options.onLost();
      if (performance.now() - dialedAt > MIN_HEALTHY_STREAM_MS) failedTries = 0;
      const message = summaryLine(reason.toString()) || closeReason || `closed with code ${code}`;
      redialAfter(
        message,
        refusal === NOT_LEADER
          ? notLeaderDelayMs(options.random())
          : reconnectDelayMs(failedTries++, options.random()),
      );
    });
  };
  const redialAfter = (message: string, ms: number): void => {
    if (closed) return;
    // Log each reason once, and not for each try.
    if (message !== lastLogged)
      options.log('warn', `not connected to the operator: ${message}`, {
        event: 'Disconnected',
        operator: options.operator,
      });
    lastLogged = message;
    reconnectTimer = setTimeout(dial, ms);
  };

  dial();
  return {
    /** Returns false if the stream is not connected. */
    send(frame: FromSidecar): boolean {
      if (socket?.readyState !== WebSocket.OPEN) return false;
      socket.send(JSON.stringify(frame));
      return true;
    },
    /** The stream is open, or the operator is alive and has yet to admit it. */
    isReachable: (): boolean =>
      isOperatorBusy || wasQueued(waitingSince, options) || socket?.readyState === WebSocket.OPEN,
    /**
     * Counts the operator's signs of life: each ping, each frame, and each close of a working
     * stream that our silence timer did not cause. runtime/follow-live.ts uses the count to tell
     * whether the operator was still reachable after an edit.
     */
    countSignsOfLife: (): number => signsOfLife,
    close() {
      closed = true;
      clearTimeout(reconnectTimer);
      socket?.terminate();
    },
  };
}

function wasQueued(waitingSince: number | null, { queuedMs = QUEUED_MS }: StreamOptions): boolean {
  return waitingSince !== null && performance.now() - waitingSince >= queuedMs;
}

function connect(
  { operator, container, token, ca, connectMs = CONNECT_MS }: StreamOptions,
  onAccepted: () => void,
): WebSocket {
  const trustedCas = ca();
  if (trustedCas.length === 0)
    throw new Error('no CA yet: the ConfigMap fleetreload-ca is not mounted, or not there');
  return new WebSocket(
    `wss://${operator}${LINK_PATH}${container === null ? '' : `/${container}`}`,
    [SUBPROTOCOL],
    {
      ca: [...trustedCas],
      headers: { authorization: `Bearer ${token()}` },
      maxPayload: Math.max(CHUNK_BYTES, MAX_TEXT_BYTES),
      maxFragments: 64,
      perMessageDeflate: false,
      handshakeTimeout: HANDSHAKE_MS,
      minVersion: 'TLSv1.2',
      // ws always calls this function with an options object.
      createConnection: ((tls: ConnectionOptions) =>
        connectWithin(connectMs, tls).once('connect', onAccepted)) as NonNullable<
        ClientOptions['createConnection']
      >,
    },
  );
}

/** The timeout starts after the DNS lookup, because a name server may be slow. */
function connectWithin(ms: number, options: ConnectionOptions): TLSSocket {
  const { host = '' } = options;
  const socket = connectByTls({ ...options, path: undefined, servername: isIP(host) ? '' : host });
  socket.once('connectionAttempt', () => {
    const giveUp = () => {
      if (socket.connecting) socket.destroy(new Error(`no answer within ${seconds(ms)}`));
    };
    // A process that was short of CPU runs its timers first. The answer may be waiting behind them.
    const timeout = setTimeout(() => setImmediate(giveUp), ms);
    socket.once('connect', () => clearTimeout(timeout));
    socket.once('close', () => clearTimeout(timeout));
  });
  return socket;
}

function receive(
  { onFrame, onBytes, log }: StreamOptions,
  socket: WebSocket,
  data: Buffer,
  isBinary: boolean,
): void {
  let frame: FromOperator | null;
  try {
    if (isBinary) return onBytes(data);
    frame = parseOperatorFrame(data.toString('utf8'));
  } catch (error) {
    const message = errorSummary(error);
    log('error', `a frame of the operator was not understood: ${message}`);
    return socket.close(CLOSE_POLICY_VIOLATION, message.slice(0, MAX_CLOSE_REASON_LENGTH));
  }
  if (frame !== null) onFrame(frame);
}

/**
 * All sidecars lose the operator at the same moment. Their first reconnects are spread over this
 * time.
 */
const MIN_BACKOFF_MS = 2_000;
const MAX_BACKOFF_MS = 10_000;
/**
 * A new leader needs a second or two, and the Service a little longer. So the backoff does not grow
 * during the first tries.
 */
const EARLY_TRIES = 4;
/**
 * The pause after a replica answered that it is not the leader. The Service will soon point at the
 * leader.
 */
const NOT_LEADER_PAUSE_MS = 400;

/**
 * Exponential backoff with full jitter, in ms, so that the sidecars do not reconnect together.
 * `random` is in [0, 1).
 */
export function reconnectDelayMs(failedTries: number, random: number): number {
  return (
    random * Math.min(MAX_BACKOFF_MS, MIN_BACKOFF_MS * 2 ** Math.max(0, failedTries - EARLY_TRIES))
  );
}

/** The pause in ms after a connection to a replica that is not the leader. */
export function notLeaderDelayMs(random: number): number {
  return NOT_LEADER_PAUSE_MS / 4 + random * NOT_LEADER_PAUSE_MS;
}

const STORED_CA_FILE = 'ca.pem';

/**
 * Returns the CAs that may sign the operator's certificate: the mounted one, and the one from an
 * earlier stream. Either may be missing.
 */
export function readTrustedCas(mountedCaFile: string, stateFolder: string): string[] {
  const pems = [readOrEmpty(mountedCaFile), readOrEmpty(path.join(stateFolder, STORED_CA_FILE))];
  return pems.filter((pem) => pem.includes('-----BEGIN CERTIFICATE-----'));
}

/**
 * Stores the CA of the operator's next certificate. The kubelet may update the mounted CA too late.
 */
export function storeCa(stateFolder: string, pem: string): void {
  writeAtomically(path.join(stateFolder, STORED_CA_FILE), pem);
}

/** Returns the sha256 of the stored CA in hex, or null if there is none. */
export function readStoredCaDigest(stateFolder: string): string | null {
  const pem = readOrEmpty(path.join(stateFolder, STORED_CA_FILE));
  return pem === '' ? null : hash('sha256', pem);
}
