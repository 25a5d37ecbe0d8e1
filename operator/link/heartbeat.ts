import type { WebSocket } from 'ws';
import { PING_MS } from '../../lib/protocol/protocol.ts';
import type { Clock } from '../../lib/process/process.ts';
import { MAX_WAITING_BYTES } from './pod-stream.ts';

/** `isPinged`: a ping was sent, and nothing has arrived since. */
type Watched = { readonly batch: number; isPinged: boolean; readonly lost: (why: 'silent' | 'slow') => void };

const BATCHES = 10;

/**
 * Pings every stream every 30 s. A sidecar sends no pings: ours tell it that the operator is alive.
 * A ping finds a sidecar that hangs. TCP keepalives find a lost machine or network sooner.
 * A tenth of the streams is pinged at a time, because pings in a batch cost half as much.
 */
export function createHeartbeat(clock: Clock) {
  const watched = new Map<WebSocket, Watched>();
  let currentBatch = 0;
  let lastAssignedBatch = 0;

  const stop = clock.every(PING_MS / BATCHES, () => {
    currentBatch = (currentBatch + 1) % BATCHES;
    // The batch that was pinged half a cycle (15 s) ago.
    const overdueBatch = (currentBatch + BATCHES / 2) % BATCHES;
    for (const [stream, state] of watched) {
      if (state.batch === overdueBatch && state.isPinged) reportLost(stream, state, 'silent');
      if (state.batch === currentBatch) ping(stream, state);
    }
  });

  function ping(stream: WebSocket, state: Watched): void {
    if (stream.bufferedAmount > MAX_WAITING_BYTES) return reportLost(stream, state, 'slow');
    if (stream.readyState !== stream.OPEN) return;
    stream.ping();
    state.isPinged = true;
  }

  function reportLost(stream: WebSocket, { lost }: Watched, why: 'silent' | 'slow'): void {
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
    /** Calls `lost` once if the stream does not answer a ping within 15 s, or has too many unread bytes. */
    watch: (stream: WebSocket, lost: Watched['lost']): void => {
      lastAssignedBatch = (lastAssignedBatch + 1) % BATCHES;
      watched.set(stream, { batch: lastAssignedBatch, isPinged: false, lost });
      // Any message counts as an answer: behind a long file, a pong comes late.
      stream.on('pong', onActivity).on('message', onActivity).on('close', onClose);
    },
  };
}
