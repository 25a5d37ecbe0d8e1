/**
 * The gate `metrics` asks Prometheus, or any URL that answers JSON. In a query, `{{canary}}` stands
 * for the pods on the candidate, and `{{control}}` for pods on stable.
 */

import { readDecimal } from '../../../crds/decimal.ts';
import { millis } from '../../../crds/duration.ts';
import type { MetricsSpec } from '../../../crds/gates/metrics.ts';
import { createTokenCache } from '../../http/oauth2.ts';
import type { Measure } from '../../model/situation.ts';
import { cut } from '../../text/cut.ts';
import { atPath, parseJson } from '../../text/json.ts';
import { Problem } from '../../text/problem.ts';
import {
  type Gate,
  type GateContext,
  type GateRunner,
  mistake,
  type Outcome,
  type PodOf,
  unknown,
} from '../gate.ts';
import { createCounterComparison, MAX_SCRAPE_MS } from './counter-comparison.ts';
import { connectToServer, type MetricsServer, TIMEOUT_MS } from './metrics-server.ts';
import { MAX_ORIGIN_LENGTH, readAnswer, readSamples } from './prometheus-answer.ts';

/**
 * The most pod names for {{canary}}, and for {{control}}. More names make the query slow, and a
 * sample is enough.
 */
const MAX_NAMES = 100;
/** The longest query after the names are filled in. 400 times {{canary}} would be 10 MB. */
const MAX_QUERY_LENGTH = 256 * 1024;
/** Matches no pod. An empty expression would match every series without the label. */
const NO_POD = '-';

const CONTROL = '{{control}}';

type PrometheusSpec = NonNullable<MetricsSpec['prometheus']>;
type JsonSpec = NonNullable<MetricsSpec['json']>;
type Reader = (server: MetricsServer, measure: Measure) => Promise<Outcome>;

export const metrics: GateRunner<MetricsSpec> = {
  plan: ({ name, prometheus, json, min, max, failures, noData, mode }) => {
    const comparesControl = (prometheus?.query ?? json?.url)?.includes(CONTROL) ?? true;
    return {
      kind: 'values',
      name,
      min: readDecimal(min),
      max: readDecimal(max),
      failures,
      noData,
      dryRun: mode === 'Observe',
      comparesControl,
    };
  },
  measure: metricsGate,
  serverAddress,
};

function serverAddress({ prometheus, json }: MetricsSpec): string {
  return prometheus?.address ?? json?.url ?? '';
}

function chooseReader({ prometheus, json }: MetricsSpec, podOf: PodOf): Reader {
  if (json) return (server, measure) => askJson(server, json, measure, podOf);
  if (prometheus?.errors !== undefined) return compareCounters(prometheus, podOf);
  return (server, measure) =>
    askPrometheus(server, expandQuery(prometheus?.query ?? '', measure, podOf));
}

/**
 * The first query waits for one interval, because the server has no data of the bake before that.
 * Counters are queried at once, to get their starting values.
 */
export function metricsGate(
  spec: MetricsSpec,
  context: Pick<GateContext, 'kube' | 'askServer' | 'inTurn' | 'podOf'>,
): Gate {
  const { prometheus, json } = spec;
  const address = serverAddress(spec);
  const tokens = createTokenCache();
  const read = chooseReader(spec, context.podOf);
  return {
    name: spec.name,
    spec,
    firstMs: prometheus?.errors === undefined ? millis(spec.interval) : 0,
    everyMs: millis(spec.interval),
    measure: async ({ policy, measure }, signal) => {
      const serverContext = { ...context, namespace: policy.metadata.namespace, signal, tokens };
      const server = await connectToServer(address, { ...prometheus, ...json }, serverContext);
      return server instanceof Problem ? mistake(server.message) : await read(server, measure);
    },
  };
}

async function askPrometheus(server: MetricsServer, query: string): Promise<Outcome> {
  if (query.length > MAX_QUERY_LENGTH)
    return mistake(
      `the query has ${query.length} characters with the names of pods in it: use {{canary}} and {{control}} less often`,
    );
  const { origin, pathname } = server.url;
  const form = new URLSearchParams({ query, timeout: `${TIMEOUT_MS / 1000}s` });
  return await server.ask(`${pathname.replace(/\/+$/, '')}/api/v1/query`, form, (answer) =>
    readAnswer(answer, origin, !server.hasSecret),
  );
}

/**
 * Each round queries the totals of the canary and the control, and compares their increases as the
 * gate `errors` does.
 */
function compareCounters({ errors = '', requests }: PrometheusSpec, podOf: PodOf): Reader {
  const compare = createCounterComparison(requests === undefined ? 'seconds' : 'requests');
  const counters = requests === undefined ? [errors] : [errors, requests];
  // Each counter is queried for the canary, and then for the control.
  const queries = counters.flatMap((it) =>
    ['{{canary}}', CONTROL].map((side) => it.replaceAll('{{pods}}', side)),
  );
  return async (server, measure) => {
    const sides = {
      canary: podNames(measure.canary, podOf),
      stable: podNames(measure.control, podOf),
    };
    const totals: (number | undefined)[] = [];
    for (const query of queries) {
      const outcome = await askPrometheus(server, expandQuery(query, measure, podOf));
      if (outcome.kind !== 'values') return outcome;
      if (outcome.values.length > 1)
        return mistake(
          'prometheus.errors and prometheus.requests must each return one value: use sum()',
        );
      totals.push(outcome.values[0]);
    }
    // An error counter often appears only with the first error. So the last pair of queries, which
    // counts requests if there is such a counter, shows whether each side is being scraped.
    const [hasCanary, hasStable] = totals.slice(-2).map((total) => total !== undefined);
    const at = Date.now();
    if (hasCanary && (hasStable || requests === undefined))
      return compare({ sides, at, totals: totals.map((total) => total ?? 0) });
    const isTooEarly = hasStable && at < measure.since + 2 * MAX_SCRAPE_MS;
    return isTooEarly
      ? unknown('Prometheus has no data for the pods with the edit yet')
      : { kind: 'values', values: [] };
  };
}

/**
 * Only a number leaves this function, and all failures get one message. Otherwise a policy's author
 * could read servers through the operator.
 */
async function askJson(
  server: MetricsServer,
  { url, jsonPath }: JsonSpec,
  measure: Measure,
  podOf: PodOf,
): Promise<Outcome> {
  const [from, to] = [new Date(measure.since), new Date()];
  const values: Readonly<Record<string, string | number>> = {
    canary: podNames(measure.canary, podOf).join(',') || NO_POD,
    control: podNames(measure.control, podOf).join(',') || NO_POD,
    from: Math.floor(from.getTime() / 1000),
    to: Math.floor(to.getTime() / 1000),
    fromTime: from.toISOString(),
    toTime: to.toISOString(),
  };
  const expanded = url.replaceAll(
    /\{\{(canary|control|from|to|fromTime|toTime)\}\}/g,
    (_, name: string) => String(values[name]),
  );
  const origin = cut(server.url.origin, MAX_ORIGIN_LENGTH);
  if (expanded.length > MAX_QUERY_LENGTH)
    return mistake(
      `${origin} cannot be queried: json.url is too long with the names of pods in it`,
    );
  const { pathname, search } = new URL(expanded);
  return await server.ask(pathname + search, null, (answer) => {
    if (answer.kind === 'never asked') return mistake(`${origin} ${answer.message}`);
    const body =
      answer.kind === 'answer' && answer.status === 200 ? parseJson(answer.body) : undefined;
    if (body === undefined)
      return unknown(`${origin} did not return JSON: see json.url and its login`);
    let value = atPath(body, jsonPath);
    while (Array.isArray(value)) value = value.at(-1);
    // Wrap the value as a Prometheus sample, [time, text], to parse it in the same way.
    return readSamples([{ value: [0, typeof value === 'number' ? String(value) : value] }]);
  });
}

function podNames(uids: readonly string[], podOf: PodOf): readonly string[] {
  return uids.flatMap((uid) => podOf(uid)?.name ?? []).slice(0, MAX_NAMES);
}

/**
 * Replaces both placeholders by an expression such as `(?:web-1|web-2[.]a)`. Unlike a backslash,
 * `[.]` works in any quotes.
 */
export function expandQuery(query: string, { canary, control }: Measure, podOf: PodOf): string {
  const namesOf = (uids: readonly string[]) => {
    const names = podNames(uids, podOf);
    return names.length === 0
      ? NO_POD
      : `(?:${names.map((name) => name.replaceAll('.', '[.]')).join('|')})`;
  };
  return query
    .replaceAll('{{canary}}', () => namesOf(canary))
    .replaceAll(CONTROL, () => namesOf(control));
}
