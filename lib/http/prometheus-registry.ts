/** The Prometheus registry of a program, with the metrics that all programs have. */

import { Registry, collectDefaultMetrics, Gauge, Counter, Histogram } from 'prom-client';
import type { Health } from '../kube/reflector.ts';

export type Metered = ReturnType<typeof createRegistry>;

/**
 * `gauge`, `counter` and `histogram` register one metric each. A metric with `collect` is computed at each scrape: its series are removed,
 * and `collect` sets them again.
 */
export function createRegistry() {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  const registers = [registry];
  const collecting = <M extends { reset(): void }>(collect?: (metric: M) => void) =>
    collect && {
      collect(this: M) {
        this.reset();
        collect(this);
      },
    };
  return {
    registry,
    gauge: <L extends string = never>(name: string, labelNames: readonly L[], help: string, collect?: (gauge: Gauge<L>) => void) =>
      new Gauge<L>({ name, help, labelNames, registers, ...collecting(collect) }),
    counter: <L extends string = never>(name: string, labelNames: readonly L[], help: string, collect?: (counter: Counter<L>) => void) =>
      new Counter<L>({ name, help, labelNames, registers, ...collecting(collect) }),
    histogram: <L extends string = never>(name: string, labelNames: readonly L[], help: string, buckets: number[]) =>
      new Histogram<L>({ name, help, labelNames, buckets, registers }),
  };
}

type Watched = Readonly<Record<string, { readonly health: () => Health }>>;

/** Registers the metrics about the health of watches. Returns a function that sets the watches, by resource. */
export function watchMetrics(metered: Metered): (stores: Watched) => void {
  let watched: Watched = {};
  const register = (type: 'gauge' | 'counter', name: string, help: string, read: (health: Health) => number | null) =>
    metered[type](name, ['resource'], help, (metric: Pick<Counter, 'inc'>) => {
      for (const [resource, { health }] of Object.entries(watched)) {
        const value = read(health());
        if (value !== null) metric.inc({ resource }, value);
      }
    });

  register(
    'gauge',
    'watch_heard_timestamp_seconds',
    'When the API server last sent an event, a bookmark or a list. Each replica; under a minute old.',
    ({ lastHeardAt }) => lastHeardAt && lastHeardAt / 1000,
  );
  register('gauge', 'watch_failing', 'Whether the last try to list or watch failed; the log has the reason. Each replica.', (it) =>
    Number(it.failing !== null),
  );
  register('counter', 'watch_relists_total', 'Lists after the first one, because a watch expired. Each replica.', (it) => it.relists);
  register('counter', 'watch_reconnects_total', 'Watches that were opened again. Each replica; about one a minute.', (it) => it.reconnects);
  register('counter', 'watch_stalls_total', 'Watches that were silent for too long, and were closed. Each replica.', (it) => it.stalls);
  register(
    'counter',
    'watch_garbled_total',
    'Lines of watches that could not be read. The watch is opened again, or the object is left out if it is too large. Each replica.',
    (it) => it.garbled,
  );
  return (stores) => void (watched = stores);
}
