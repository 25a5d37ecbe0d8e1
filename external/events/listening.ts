/**
 * An ExternalConfig may name message brokers in `spec.refreshOn`. This file keeps a connection to
 * each of them. A message only says that the config may have changed, so it starts a poll of the
 * ExternalConfig's server.
 */

import type { ExternalConfig } from '../../crds/external-config.ts';
import type { Change } from '../../lib/kube/cache.ts';
import { backoffMs } from '../../lib/kube/errors.ts';
import type { Log } from '../../lib/process/process.ts';
import { reasonOf } from '../../lib/text/one-line.ts';
import { Problem } from '../../lib/text/problem.ts';
import { toSocketAddress } from '../client/connection.ts';
import {
  createMemoryBudget,
  type ReadDependencies,
  readServer,
  resolveServer,
} from '../client/read-server.ts';
import { createBrokerWorker } from './broker-worker.ts';
import { findBroker } from './brokers.ts';
import { type EventKind, type ListenContext, pause } from './event.ts';

type Options = ReadDependencies & { readonly log: Log; readonly pollNow: (key: string) => void };

/** The limit for one namespace. A listener holds a connection for hours. */
const MAX_LISTENERS = 50;
const BACKOFF = { baseMs: 2_000, maxMs: 60_000, random: Math.random };

type Listener = {
  readonly namespace: string;
  readonly abortController: AbortController;
  /**
   * The `contains` texts of each ExternalConfig. A message must contain one of them. Undefined
   * matches every message.
   */
  readonly subscribers: Map<string, readonly (string | undefined)[]>;
};

/**
 * ExternalConfigs with the same queue share a listener, because a queue delivers each message only
 * once. A lost, repeated or forged message changes only the time of a poll.
 */
export function createBrokerListeners({ log, pollNow, ...dependencies }: Options) {
  const listeners = new Map<string, Listener>();
  const reserveMemory = createMemoryBudget();
  const runJob = createBrokerWorker();
  return {
    onChange: ({ kind, key, object }: Change<ExternalConfig>): void => {
      const wanted = kind === 'removed' ? new Map<string, WantedListener>() : wantedBy(object);
      for (const [id, { subscribers, abortController }] of listeners) {
        if (!wanted.has(id)) subscribers.delete(key);
        if (subscribers.size > 0) continue;
        abortController.abort();
        listeners.delete(id);
      }
      for (const [id, { texts, ...broker }] of wanted) {
        const listener = listeners.get(id) ?? startListener(id, object.metadata.namespace, broker);
        listener?.subscribers.set(key, texts);
      }
    },
    stop: () => {
      for (const { abortController } of listeners.values()) abortController.abort();
      listeners.clear();
    },
  };

  function startListener(id: string, namespace: string, broker: Broker): Listener | null {
    const inNamespace = [...listeners.values()].filter((each) => each.namespace === namespace);
    if (inNamespace.length >= MAX_LISTENERS) {
      const message =
        'there are too many different entries of refreshOn in this namespace: this one is ignored';
      log.warn({ namespace, most: MAX_LISTENERS }, message);
      return null;
    }
    const listener = {
      namespace,
      abortController: new AbortController(),
      subscribers: new Map(),
    } satisfies Listener;
    listeners.set(id, listener);
    void listen(listener, broker);
    return listener;
  }

  /** Connects to the broker, and reconnects with backoff until the listener is stopped. */
  async function listen(
    { namespace, abortController: { signal }, subscribers }: Listener,
    { kind, spec }: Broker,
  ): Promise<void> {
    const onMessage = createMessageFilter(subscribers, pollNow);
    const read: ListenContext['read'] = (httpServer, since) => {
      const { fits, release } = reserveMemory(namespace);
      const withBudget = { ...dependencies, fits };
      return readServer(httpServer, since, namespace, withBudget, signal).finally(release);
    };
    for (let failures = 0; !signal.aborted; failures += 1) {
      const startedAt = Date.now();
      let address: string | null = null;
      const bufferReservation = reserveMemory(namespace);
      try {
        // `open` throws for an invalid address. The CRD checks only which characters it has.
        const { listen: listenToBroker, ...server } = kind.open(spec);
        ({ address } = server);
        const resolved = await resolveServer(server, namespace, dependencies);
        if ('reason' in resolved) throw new Error(resolved.message);
        const { credentials } = resolved;
        await listenToBroker({
          login: credentials.login,
          findAddress: async (address) => {
            const located = await dependencies.locate(new URL(address), namespace);
            if (located instanceof Problem) throw new Error(located.message);
            return toSocketAddress(located, credentials.tls);
          },
          read,
          runJob,
          onMessage,
          fits: bufferReservation.fits,
          signal,
        });
        throw new Error('the server ended the connection');
      } catch (error) {
        if (signal.aborted) return;
        // A connection that lasted long resets the backoff.
        if (Date.now() - startedAt > BACKOFF.maxMs) failures = 0;
        const fields = { namespace, server: address, message: reasonOf(error) };
        if (failures === 0)
          log.warn(fields, 'cannot listen to the broker: changes wait for the next refresh');
      } finally {
        bufferReservation.release();
      }
      await pause(signal, backoffMs(failures + 1, BACKOFF));
    }
  }
}

/** The maximum number of characters to search in one turn of the event loop. */
const MAX_SEARCHED_CHARACTERS = 8 << 20;
/** The fixed cost of each search, so that many tiny messages also reach the limit. */
const SEARCH_OVERHEAD_CHARACTERS = 64;

/**
 * Returns a function that starts a poll for each subscriber whose text is in a message.
 * Each subscriber polls at most once per turn of the event loop, because one read of a socket may
 * bring 3,000 messages. If there is too much to search, all subscribers poll.
 */
export function createMessageFilter(
  subscribers: Listener['subscribers'],
  pollNow: Options['pollNow'],
): (message: string | null) => void {
  /** The subscribers that have not polled in this turn. Null before the first message of a turn. */
  let notYetPolled: Listener['subscribers'] | null = null;
  let searched = 0;
  return (message) => {
    if (notYetPolled === null) {
      [notYetPolled, searched] = [new Map(subscribers), 0];
      setImmediate(() => (notYetPolled = null));
    }
    for (const [key, texts] of notYetPolled) {
      searched += texts.length * ((message?.length ?? 0) + SEARCH_OVERHEAD_CHARACTERS);
      const shouldPoll =
        message === null ||
        searched > MAX_SEARCHED_CHARACTERS ||
        texts.some((text) => text === undefined || message.includes(text));
      if (shouldPoll && notYetPolled.delete(key)) pollNow(key);
    }
  };
}

type Broker = { readonly kind: EventKind; readonly spec: object };
type WantedListener = Broker & { readonly texts: readonly (string | undefined)[] };

/**
 * Returns the listeners that an ExternalConfig needs. Entries that differ only in `contains` share
 * one.
 */
function wantedBy({
  metadata: { namespace },
  spec: { refreshOn = [] },
}: ExternalConfig): ReadonlyMap<string, WantedListener> {
  const wanted = new Map<string, WantedListener>();
  for (const entry of refreshOn) {
    const found = findBroker(entry);
    if (found === null) continue;
    const { contains, ...spec } = found.spec;
    const id = JSON.stringify([namespace, Object.keys(entry), spec]);
    wanted.set(id, { kind: found.kind, spec, texts: [...(wanted.get(id)?.texts ?? []), contains] });
  }
  return wanted;
}
