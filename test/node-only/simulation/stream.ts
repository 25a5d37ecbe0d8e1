import { EventEmitter } from 'node:events';
import type { WebSocket } from 'ws';
import type { FromSidecar } from '../../../lib/protocol/protocol.ts';
import type { Operator } from './operator.ts';

/**
 * A fake connection between a sidecar and an operator. Frames wait in order until the story
 * delivers them: `up` to the operator, `down` to the sidecar. A null entry closes the stream.
 */
export type Stream = {
  readonly pod: string;
  readonly operator: Operator;
  readonly up: (FromSidecar | null)[];
  readonly down: (string | Uint8Array | null)[];
  /** The operator's end, as its session sees it. */
  readonly socket: Socket;
};

/** As much of a WebSocket as the operator's session uses. */
type Socket = EventEmitter & { readyState: number };

const OPEN = 1;
const CLOSED = 3;

export function openStream(pod: string, operator: Operator): Stream {
  const down: (string | Uint8Array | null)[] = [];
  const close = () => {
    if (socket.readyState === CLOSED) return;
    socket.readyState = CLOSED;
    down.push(null);
  };
  const send = (data: string | Buffer, { binary }: { binary: boolean }, sent?: () => void) => {
    if (socket.readyState === OPEN) down.push(binary ? data : data.toString());
    sent?.();
  };
  const socket = Object.assign(new EventEmitter(), {
    readyState: OPEN,
    OPEN,
    bufferedAmount: 0,
    send,
    close,
    terminate: close,
  });
  return { pod, operator, up: [], down, socket };
}

export function asWebSocket({ socket }: Stream): WebSocket {
  return socket as unknown as WebSocket;
}

/** Delivers the next frame, or the end of the stream, to the operator. */
export function hear(stream: Stream): void {
  const frame = stream.up.shift();
  if (frame === undefined) return;
  if (frame === null) {
    stream.socket.readyState = CLOSED;
    stream.socket.emit('close');
  } else if (stream.socket.readyState === OPEN) {
    stream.socket.emit('message', Buffer.from(JSON.stringify(frame)), false);
  }
}

/** Drops all queued frames. Each end notices the break at its next read. */
export function breakStream({ up, down }: Stream): void {
  up.splice(0, up.length, null);
  down.splice(0, down.length, null);
}
