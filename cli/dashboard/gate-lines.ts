// Fetches the dashboard's line charts: one chart for each metrics gate, from a range query to
// Prometheus.

import { readDecimal } from '../../crds/decimal.ts';
import type { GatesSpec } from '../../crds/gates/gates.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { expandQuery } from '../../lib/gates/metrics/metrics.ts';
import { sendsSecret } from '../../lib/gates/metrics/metrics-server.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { parseJson } from '../../lib/text/json.ts';
import { type ObservedPod, runningRevision } from '../cluster/pods.ts';
import { getFromService } from '../cluster/proxy.ts';

/**
 * The chart of a metrics gate, starting shortly before the rollout. If the query returns several
 * series, each point is the worst of their values: the highest if the gate has `max`, and otherwise
 * the lowest.
 */
export type GateLine = {
  readonly min: number | null;
  readonly max: number | null;
  /** The times are in ms since 1970, oldest first. */
  readonly points: readonly (readonly [at: number, value: number])[];
};

type Target = { readonly policy: ReloadPolicy; readonly pods: readonly ObservedPod[] };
type MetricsSpec = NonNullable<GatesSpec['metrics']>[number];
type CachedCharts = {
  readonly at: number;
  readonly lines: ReadonlyMap<string, GateLine['points']>;
};

const QUERY_INTERVAL_MS = 5_000;
const TIME_BEFORE_ROLLOUT_MS = 60_000;
const POINTS_PER_CHART = 60;

/**
 * Queries Prometheus through the API server, with the user's rights. The charts of the last rollout
 * stay until the next rollout.
 */
export function createGateLines(kube: Kube) {
  let chartsByPolicyUid = new Map<string, CachedCharts>();

  return {
    /** The charts by gate name. A gate is missing if the CLI cannot reach its Prometheus. */
    of: ({ metadata, spec }: ReloadPolicy): ReadonlyMap<string, GateLine> => {
      // A new limit may end the rollout before the next query.
      const charts = (spec.gates.metrics ?? []).flatMap(({ name, min, max }) => {
        const points = chartsByPolicyUid.get(metadata.uid)?.lines.get(name);
        return points
          ? [[name, { min: readDecimal(min), max: readDecimal(max), points }] as const]
          : [];
      });
      return new Map(charts);
    },
    /** Runs the queries that are due. Returns true if a chart was fetched. */
    read: async (targets: readonly Target[], now: number): Promise<boolean> => {
      const isDue = ({ policy: { metadata, status } }: Target) =>
        status?.candidateRevision !== undefined &&
        now - (chartsByPolicyUid.get(metadata.uid)?.at ?? 0) >= QUERY_INTERVAL_MS;
      const fetchEntry = async (target: Target) =>
        [target.policy.metadata.uid, await fetchCharts(kube, target, now)] as const;
      const fetched = await Promise.all(targets.filter(isDue).map(fetchEntry));
      const existingUids = new Set(targets.map(({ policy }) => policy.metadata.uid));
      chartsByPolicyUid = new Map(
        [...chartsByPolicyUid, ...fetched].filter(([uid]) => existingUids.has(uid)),
      );
      return fetched.some(([, { lines }]) => lines.size > 0);
    },
  };
}

async function fetchCharts(kube: Kube, target: Target, now: number): Promise<CachedCharts> {
  const gates = target.policy.spec.gates.metrics ?? [];
  const lines = await Promise.all(gates.map((gate) => queryLine(kube, gate, target, now)));
  return { at: now, lines: new Map(lines.filter((line) => line !== null)) };
}

/** Returns the gate's name and its points, or null if the CLI cannot query it. */
async function queryLine(kube: Kube, spec: MetricsSpec, target: Target, now: number) {
  const { prometheus } = spec;
  if (prometheus?.query === undefined) return null;
  // The CLI reads no Secret.
  const mayNeedSecret = sendsSecret(prometheus) || prometheus.headers !== undefined;
  if (mayNeedSecret) return null;

  const query = fillInPodNames(prometheus.query, target);
  const url = new URL(prometheus.address);
  url.pathname = `${url.pathname.replace(/\/+$/, '')}/api/v1/query_range`;
  url.search = new URLSearchParams({ query, ...timeRange(target.policy, now) }).toString();
  // If the query fails, the page shows only the verdict.
  const body = await getFromService(kube, url).catch(() => null);
  if (body === null) return null;
  return [spec.name, parsePoints(body, readDecimal(spec.max) !== null)] as const;
}

/** Fills the query's placeholders for pods. The other placeholders get dummy values. */
function fillInPodNames(query: string, { policy, pods }: Target): string {
  const isCanary = (pod: ObservedPod) => runningRevision(pod) === policy.status?.candidateRevision;
  const canary = pods.filter(isCanary).map(({ name }) => name);
  const control = pods.filter((pod) => !isCanary(pod)).map(({ name }) => name);
  const values = { canary, control, rollout: 0, wave: 0, since: 0, candidate: '' };
  return expandQuery(query, values, (name) => ({ name, ip: null }));
}

/** The parameters of a range query, in seconds. */
function timeRange({ status }: ReloadPolicy, now: number) {
  const rolloutStart = status?.startTime ?? status?.waves?.[0]?.openTime ?? '';
  const start = Date.parse(rolloutStart) - TIME_BEFORE_ROLLOUT_MS;
  const step = Math.max(1, Math.ceil((now - start) / POINTS_PER_CHART / 1000));
  return { start: String(start / 1000), end: String(now / 1000), step: String(step) };
}

/** Each series has values such as `[[time in s, "0.5"], …]`. */
type Matrix = {
  readonly data?: {
    readonly result?: readonly { readonly values?: readonly (readonly [number, string])[] }[];
  };
};

function parsePoints(body: string, hasUpperBound: boolean): GateLine['points'] {
  const matrix = parseJson(body) as Matrix | undefined;
  const byTime = new Map<number, number>();
  const worst = hasUpperBound ? Math.max : Math.min;
  for (const [time, text] of matrix?.data?.result?.flatMap(({ values = [] }) => values) ?? []) {
    const value = Number(text);
    if (Number.isFinite(value)) byTime.set(time, worst(value, byTime.get(time) ?? value));
  }
  return [...byTime].toSorted(([a], [b]) => a - b).map(([time, value]) => [time * 1000, value]);
}
