/**
 * Reduces a pod's Prometheus metrics to counts for the gate `errors`: responses ("answers") by
 * status and duration. To support another metric, add a row to the tables below. The page is
 * untrusted input, so each regular expression must run in linear time.
 */

import { sumCounters } from './failure-series.ts';
import { firstMatch } from './log-levels.ts';
import { readSeries, readTypes, type Series } from './page-series.ts';
import { isUsualProbe, type ProbeTest } from './probes.ts';
import { addTo, NO_SAMPLE, NO_TALLY, type Sample, type Tally } from './sample.ts';
import { ACCESS_LOG_RANK } from './sample-log.ts';
import { GOOD, groupStatus, SERVER_ERROR } from './statuses.ts';

/**
 * - `name` is shown in verdicts. `series` matches the metric's name on the page. Default: `name`.
 * - `only` matches the labels of inbound requests, for a proxy that also counts others.
 * - `isVague`: the access log is preferred, because the metric has `4xx` instead of `404`, or may
 *   count other requests.
 */
type Metric = {
  readonly name: string;
  readonly series?: RegExp;
  readonly only?: RegExp;
  readonly isVague?: true;
};

const ISTIO_INBOUND = /reporter="destination"/;
const LINKERD_INBOUND = /direction="inbound"/;
const ENVOY_INBOUND = /manager_prefix="(?!admin"|agent"|stats")/;

/** Counters of requests, best first. A mesh comes last: it counts what other pods cause, too. */
const COUNTERS: readonly Metric[] = [
  {
    name: 'http_server_request_duration',
    series: /^http_server_(request_)?duration(_seconds|_milliseconds)?_count$/,
  },
  { name: 'http_server_requests', series: /^http_server_requests_(seconds_count|total)$/ },
  { name: 'grpc_server_handled_total' },
  { name: 'http_requests_total', series: /^(?!.*client)(\w+_)?http_requests?(_received)?_total$/ },
  {
    name: 'http_request_duration',
    series: /^(?!.*client)(\w+_)?http_requests?_duration_(seconds|milliseconds|ms)_count$/,
  },
  { name: 'django_http_responses', series: /^django_http_responses_total_by_status_total$/ },
  { name: 'traefik_entrypoint_requests_total' },
  { name: 'nginx_ingress_controller_requests' },
  { name: 'haproxy_frontend_http_responses_total', isVague: true },
  { name: 'coredns_dns_responses_total' },
  { name: 'istio_requests_total', only: ISTIO_INBOUND },
  { name: "Linkerd's response_total", series: /^response_total$/, only: LINKERD_INBOUND },
  { name: 'envoy_http_downstream_rq_xx', isVague: true, only: ENVOY_INBOUND },
  {
    name: 'the request counter',
    series:
      /^(?!promhttp_|istio_|.*(client|upstream|backend|outgoing))\w+_(requests|responses|request_duration_seconds)_(total|count)$/,
    isVague: true,
    only: /[{,](?:code|status|status_code)="[1-5]\d\d"/,
  },
];

/** Histograms of the time to answer, best first. */
const HISTOGRAMS: readonly Metric[] = [
  {
    name: 'the HTTP histogram',
    series: /^http_server_((request_)?duration|requests)(_seconds|_milliseconds)?_bucket$/,
  },
  { name: 'the gRPC histogram', series: /^grpc_server_handling_seconds_bucket$/ },
  {
    name: 'the request histogram',
    series: /^(?!.*client)(\w+_)?http_requests?_duration_(seconds|milliseconds|ms)_bucket$/,
  },
  {
    name: "Django's histogram",
    series: /^django_http_requests_latency_including_middlewares_seconds_bucket$/,
  },
  {
    name: "the server's histogram",
    series:
      /^(traefik_entrypoint|nginx_ingress_controller|coredns_dns)_request_duration_seconds_bucket$/,
  },
  {
    name: "Istio's histogram",
    series: /^istio_request_duration_milliseconds_bucket$/,
    only: ISTIO_INBOUND,
  },
  { name: "Linkerd's histogram", series: /^response_latency_ms_bucket$/, only: LINKERD_INBOUND },
  {
    name: "Envoy's histogram",
    series: /^envoy_http_downstream_rq_time_bucket$/,
    only: ENVOY_INBOUND,
  },
];
const IN_MILLISECONDS = /(_ms|_milliseconds|_rq_time|^http_server_duration)_bucket$/;
const MAX_BUCKETS = 100;

/**
 * The label with the answer: `500`, `5xx`, `5`, or a code of gRPC or DNS. The usual names come
 * first, so that a label such as `cache_status` does not hide them.
 */
const STATUS_LABELS = [
  /[{,](?:(?:http|grpc|response|status)_){0,3}(?:r?code|status|statusCode|code_class)="(\w{1,20})"/,
  /[{,]\w{0,20}_(?:r?code|status|statusCode|code_class)="(\w{1,20})"/,
];
/** A mesh sees a failed call of gRPC as an answer 200. Another label says that it failed. */
const FAILED_IN_MESH = /grpc_response_status="(2|4|12|13|14|15)"|classification="failure"/;
const BOUND_LABEL = /[{,]le="([\w.+-]{1,30})"/;

/** The totals of the known counters and histograms, and of any counter that says failure. */
export function samplePage(page: string, isProbe: ProbeTest = isUsualProbe): Sample {
  const allSeries = readSeries(page);
  const byName = [...Map.groupBy(allSeries, ({ name }) => name)];
  const tallyEach = (
    metrics: readonly Metric[],
    read: (all: readonly Series[]) => Partial<Tally>,
  ) =>
    metrics.flatMap(({ name: source, series, only, isVague }, index) => {
      const rank = isVague ? ACCESS_LOG_RANK + index : index;
      const isMetric = (name: string) => series?.test(name) ?? name === source;
      const found = byName.flatMap(([name, all]) => (isMetric(name) ? all : []));
      const inbound = found.filter(({ labels }) => only?.test(labels) ?? true);
      if (inbound.length === 0) return [];
      return {
        ...NO_TALLY,
        source,
        rank,
        ...read(inbound.filter(({ labels }) => !isProbe(labels))),
      };
    });
  return {
    ...NO_SAMPLE,
    tallies: [...tallyEach(COUNTERS, readAnswers), ...tallyEach(HISTOGRAMS, readDurations)],
    ...sumCounters(allSeries, readTypes(page), isProbe),
  };
}

function readAnswers(series: readonly Series[]): Pick<Tally, 'answers'> {
  const answers = new Map<string, number>();
  for (const { labels, value } of series) {
    const status = FAILED_IN_MESH.test(labels) ? '500' : firstMatch(STATUS_LABELS, labels);
    if (status !== undefined) addTo(answers, groupStatus(status), value);
  }
  return { answers };
}

function readDurations(series: readonly Series[]): Pick<Tally, 'durations'> {
  const durations = new Map<number, number>();
  // Two histograms may have different bounds, so only one is read.
  const first = series[0]?.name ?? '';
  const unitsInSecond = IN_MILLISECONDS.test(first) ? 1000 : 1;
  for (const { name, labels, value } of series) {
    const bound = Number(BOUND_LABEL.exec(labels)?.[1]?.replace('Inf', 'Infinity'));
    if (name === first && bound >= 0) addTo(durations, bound / unitsInSecond, value);
  }
  return { durations: durations.size > MAX_BUCKETS ? new Map() : durations };
}

/** Each is the name of a counter, with or without labels: `orders_total{result="failed"}`. */
export type OwnCounters = {
  readonly errors?: string | undefined;
  readonly requests?: string | undefined;
};

/** The totals of the counters that a policy or a profile names. They outrank the known ones. */
export function sampleOwnCounters(
  page: string,
  counters: OwnCounters,
  isProbe: ProbeTest = isUsualProbe,
): Sample {
  const series = readSeries(page);
  const types = readTypes(page);
  const errors = sumSelected(series, counters.errors) ?? 0;
  if (counters.requests === undefined)
    return {
      ...sampleCounts(counters.errors ?? '', errors),
      counted: sumCounters(series, types, isProbe).counted,
    };
  const requests = sumSelected(series, counters.requests);
  // A counter that is missing may have been renamed, so it is not read as zero.
  const [name = ''] = counters.requests.split('{');
  // OpenMetrics declares `orders_total` as `orders`.
  const isDeclared = types.has(name) || types.get(name.replace(/_total$/, '')) === 'counter';
  if (requests === undefined && !isDeclared) return NO_SAMPLE;
  return sampleCounts(counters.errors ?? counters.requests, errors, requests ?? 0);
}

/**
 * Wraps an error count and a request count in a sample. The rank -1 puts it ahead of all built-in
 * metrics. Without `requests`, the errors are compared per second, like error lines in a log.
 */
export function sampleCounts(
  source: string,
  errors: number,
  requests?: number,
  seconds = 0,
): Sample {
  if (requests === undefined) return { ...NO_SAMPLE, lines: { source, errors, calm: 0, seconds } };
  const answers = new Map([
    [SERVER_ERROR, errors],
    [GOOD, requests - errors],
  ]);
  return { ...NO_SAMPLE, tallies: [{ ...NO_TALLY, source, rank: -1, seconds, answers }] };
}

function sumSelected(series: readonly Series[], selector = ''): number | undefined {
  const [wanted, ...pairs] = selector.match(/^[\w:]+|\w+="[^"]*"/g) ?? [];
  const hasPairs = (labels: string) =>
    pairs.every((pair) => labels.includes(`{${pair}`) || labels.includes(`,${pair}`));
  const selected = series.filter(({ name, labels }) => name === wanted && hasPairs(labels));
  return selected.length === 0 ? undefined : selected.reduce((sum, { value }) => sum + value, 0);
}
