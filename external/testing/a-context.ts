import { toDestination } from '../../lib/http/egress.ts';
import { toSocketAddress } from '../client/connection.ts';
import { createBrokerWorker } from '../events/broker-worker.ts';
import type { ListenContext } from '../events/event.ts';

/** All tests share one worker thread, as all listeners do in production. */
const runJob = createBrokerWorker();

/** A context for testing a broker listener. It allows connections to any address. */
export function aContext(overrides: Partial<ListenContext> = {}): ListenContext {
  return {
    login: [],
    findAddress: async (address) =>
      toSocketAddress(
        toDestination(new URL(address), () => true),
        {},
      ),
    runJob,
    read: () => Promise.reject(new Error('not asked for')),
    onMessage: () => {},
    signal: new AbortController().signal,
    ...overrides,
  };
}
