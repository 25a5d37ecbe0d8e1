import type { WebSocket } from 'ws';
import { PING_MS } from '../../lib/protocol/protocol.ts';
import type { Clock } from '../../lib/process/process.ts';
import { MAX_WAITING_BYTES } from './pod-stream.ts';

/**
 * Pings every stream every 30 s. A sidecar sends no pings: ours tell it that the operator is alive.
 * A ping finds a sidecar that hangs. TCP keepalives find a lost machine or network sooner.
 * A tenth of the streams is pinged at a time, because pings in a batch cost half as much.
 */
export type Heartbeat = {
  /** Calls `lost` once if the stream does not answer a ping within 15 s, or has too many unread bytes. */
  readonly watch: (stream: WebSocket, lost: (why: 'silent' | 'slow') => void) => void;
  readonly stop: () => void;
};

type Watched = { readonly batch: number; isPinged: boolean; readonly lost: (why: 'silent' | 'slow') => void };

const BATCHES = 10;

export function createHeartbeat(clock: Clock): Heartbeat {
  const watched = new Map<WebSocket, Watched>();
  let batch = 0;
  let next = 0;

  const stop = clock.every(PING_MS / BATCHES, () => {
    batch = (batch + 1) % BATCHES;
    const overdue = (batch + BATCHES / 2) % BATCHES;
    for (const [stream, state] of watched) {
      if (state.batch === overdue && state.isPinged) lose(stream, state, 'silent');
      if (state.batch === batch) ping(stream, state);
    }
  });

  function ping(stream: WebSocket, state: Watched): void {
    if (stream.bufferedAmount > MAX_WAITING_BYTES) return lose(stream, state, 'slow');
    if (stream.readyState !== stream.OPEN) return;
    stream.ping();
    state.isPinged = true;
  }

  function lose(stream: WebSocket, { lost }: Watched, why: 'silent' | 'slow'): void {
    watched.delete(stream);
    lost(why);
  }

  // One function serves all streams, since there are thousands.
  function onActivity(this: WebSocket): void {
    const state = watched.get(this);
    if (state) state.isPinged = false;
  }
  function onClose(this: WebSocket): void {
    watched.delete(this);
  }

  return {
    stop,
    watch: (stream, lost) => {
      next = (next + 1) % BATCHES;
      watched.set(stream, { batch: next, isPinged: false, lost });
      // Any message counts as an answer: behind a long file, a pong comes late.
      stream.on('pong', onActivity).on('message', onActivity).on('close', onClose);
    },
  };
}
