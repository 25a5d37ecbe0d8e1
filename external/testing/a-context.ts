import { createBrokerWorker } from '../events/broker-worker.ts';
import type { ListenContext } from '../events/event.ts';
import { toDestination, toSocketAddress } from '../client/locate.ts';

/** One thread for all tests, as the program has one for all listeners. */
const runJob = createBrokerWorker();

/** What a listener gets. It may connect to any address. */
export function aContext(traits: Partial<ListenContext> = {}): ListenContext {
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
    ...traits,
  };
}
