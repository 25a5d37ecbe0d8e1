import { createBrokerWorker } from '../events/broker-worker.ts';
import type { Context } from '../events/event.ts';
import { located, placeOf } from '../client/locate.ts';

/** One thread for all tests, as the program has one for all listeners. */
const runJob = createBrokerWorker();

/** What a listener gets. It may connect to any address. */
export function aContext(traits: Partial<Context> = {}): Context {
  return {
    login: [],
    placeOf: async (address) =>
      placeOf(
        located(new URL(address), () => true),
        {},
      ),
    runJob,
    read: () => Promise.reject(new Error('not asked for')),
    said: () => {},
    signal: new AbortController().signal,
    ...traits,
  };
}
