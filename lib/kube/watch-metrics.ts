import { Counter, Gauge, type Registry } from 'prom-client';
import type { Health } from './reflector.ts';

type Watched = Readonly<Record<string, { readonly health: () => Health }>>;

/** Registers the metrics about the health of watches. The values are read at each scrape. */
export function watchMetrics(registry: Registry) {
  const registers = [registry];
  let watched: Watched = {};
  const forEachWatch = (visit: (resource: string, health: Health) => void) => {
    for (const [resource, { health }] of Object.entries(watched)) visit(resource, health());
  };
  const counter = (name: string, help: string, valueOf: (health: Health) => number) =>
    new Counter({
      name,
      help,
      labelNames: ['resource'] as const,
      registers,
      collect() {
        this.reset();
        forEachWatch((resource, health) => this.inc({ resource }, valueOf(health)));
      },
    });

  new Gauge({
    name: 'watch_heard_timestamp_seconds',
    help: 'When the API server was heard of last: an event, a bookmark or a list. Each replica; under a minute old.',
    labelNames: ['resource'] as const,
    registers,
    collect() {
      forEachWatch((resource, { lastHeardAt }) => {
        if (lastHeardAt !== null) this.set({ resource }, lastHeardAt / 1000);
      });
    },
  });
  new Gauge({
    name: 'watch_failing',
    help: 'Whether the last try to list or watch failed; the log says why. Each replica.',
    labelNames: ['resource'] as const,
    registers,
    collect() {
      forEachWatch((resource, { failing }) => this.set({ resource }, failing === null ? 0 : 1));
    },
  });
  counter(
    'watch_relists_total',
    'Lists after the first one: the API server no longer had what was to be followed. Each replica.',
    (it) => it.relists,
  );
  counter('watch_reconnects_total', 'Watches that were begun again. Each replica; about one a minute.', (it) => it.reconnects);
  counter('watch_stalls_total', 'Watches that were silent for too long, and given up. Each replica.', (it) => it.stalls);
  counter(
    'watch_garbled_total',
    'Lines of watches that could not be read. The watch is opened again, or the object is left out if it is too large. Each replica.',
    (it) => it.garbled,
  );

  return {
    watches: (stores: Watched) => {
      watched = stores;
    },
  };
}
