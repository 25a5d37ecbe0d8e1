/**
 * Counts requests and errors in a metrics page or in a piece of a log. This file is pure, and returns only numbers.
 * A new counter or log format is one line in a table. Tenants write the input, so each expression must take linear time.
 */

import type { Count, Signal } from './comparison.ts';

export type Counted = Count & { readonly signal: Signal };

/** Counters of requests, best first. `only` selects the requests that the pod received. A mesh comes last: it counts what other pods cause, too. */
const COUNTERS: readonly {
  readonly name: string;
  readonly series: RegExp;
  readonly only?: RegExp;
}[] = [
  {
    name: 'http_server_request_duration',
    series: /^http_server_(request_)?duration(_seconds|_milliseconds)?_count$/,
  },
  { name: 'http_server_requests', series: /^http_server_requests_(seconds_count|total)$/ },
  { name: 'grpc_server_handled_total', series: /^grpc_server_handled_total$/ },
  { name: 'http_requests_total', series: /^(?!.*client)(\w+_)?http_requests?(_received)?_total$/ },
  {
    name: 'http_request_duration',
    series: /^(?!.*client)(\w+_)?http_requests?_duration_(seconds|milliseconds|ms)_count$/,
  },
  { name: 'django_http_responses', series: /^django_http_responses_total_by_status_total$/ },
  { name: 'traefik_entrypoint_requests_total', series: /^traefik_entrypoint_requests_total$/ },
  { name: 'nginx_ingress_controller_requests', series: /^nginx_ingress_controller_requests$/ },
  {
    name: 'haproxy_frontend_http_responses_total',
    series: /^haproxy_frontend_http_responses_total$/,
  },
  {
    name: 'istio_requests_total',
    series: /^istio_requests_total$/,
    only: /reporter="destination"/,
  },
  { name: "Linkerd's response_total", series: /^response_total$/, only: /direction="inbound"/ },
  {
    name: 'envoy_http_downstream_rq_xx',
    series: /^envoy_http_downstream_rq_xx$/,
    only: /manager_prefix="(?!admin"|agent"|stats")/,
  },
];

/** The label with the answer: `500`, `5xx`, `5`, or a code of gRPC. */
const STATUS_LABEL = /[{,](?:\w{0,20}_)?(?:code|status|statusCode|code_class)="(\w{1,20})"/;
/** A mesh sees a failed call of gRPC as an answer 200. Another label says that it failed. */
const FAILED_IN_MESH = /grpc_response_status="(2|4|12|13|14|15)"|classification="failure"/;
const GRPC_FAILURES = /^(Unknown|Internal|Unavailable|DataLoss|DeadlineExceeded|Unimplemented)$/;

/** Formats of access logs. The group is the answer's status. The first row that matches counts. */
const STATUS_IN_LINE: readonly RegExp[] = [
  / HTTP\/[\d.]{1,3}\\?"(?: from \S{1,60} -)? (\d{3})\b/, // nginx, Apache, Envoy, Traefik, gunicorn, uvicorn, Django, morgan, chi
  /\d\/-?\d{1,9}\/-?\d{1,9}\/-?\d{1,9}\/\+?\d{1,9} (\d{3}) /, // HAProxy
  /"(?:[\w.]{0,20}[._])?(?:status|status_?code|response_?code|DownstreamStatus)": ?"?([1-5]\d\d)\b/i, // JSON: Caddy, Traefik, pino-http
  /\b(?:status|status_?code|http_status|response_code)[=:] ?"?([1-5]\d\d)\b/i, // logfmt, lograge
  /grpc[._]code"?[=:] ?"?(\w{2,20})/, // go-grpc-middleware
  /(?:Completed|Sent|responded|\(HTTP\/[\d.]{1,3}) ([1-5]\d\d)\b/, // Rails, Phoenix, Serilog, uWSGI
  /Request finished HTTP\/\S{1,3} \w{1,7} \S{1,500} (?:\S{1,80} ){0,2}?- ([1-5]\d\d) /, // ASP.NET Core
  /\| {1,3}([1-5]\d\d) {1,3}\| {1,20}[\d.]{1,12}[nµm]?s/, // Gin, Fiber
  /\b(?:GET|HEAD|POST|PUT|PATCH|DELETE) \/\S{0,500} (?:HTTP\/[\d.]{1,3} )?([1-5]\d\d)\b/, // morgan, Koa, Next.js
];

/** Formats of log levels. The group is the level. The first row that matches counts, so `INFO retry after ERROR` is no error. */
const LEVEL_IN_LINE: readonly RegExp[] = [
  /"(?:level|lvl|severity|severity_?text|level_?name|log[._]?level|@l|@level)": ?"?([a-z]+|[1-6]0\b)/i, // zap, slog, pino, bunyan, Logstash
  /(?:^| )(?:level|lvl|severity)="?([a-z]+)/i, // logfmt: logrus, slog, go-kit
  /^([IWEF])(?:\d{4} \d\d:|, \[\d)/, // klog, Ruby
  /^(?:[\d:.,+/TZ -]{8,35} )?(?:\[[^\]]{1,40}\] )?(trce|dbug|debug|info|warn|fail|error|crit): /, // .NET, winston
  // nginx, Apache, Envoy, zap, structlog
  /^.{0,80}?[[\t](?:\w{1,20}:)?(debug|info|notice|warn|warning|error|crit|critical|alert|emerg|fatal|panic) {0,8}[\]\t]/i,
  // Python, Logback, Log4j, Serilog, zerolog, PostgreSQL
  /^.{0,120}?\b(TRACE|DEBUG|DBG|INFO|INF|LOG|NOTICE|WARN|WARNING|WRN|ERROR|ERRO|ERR|SEVERE|CRITICAL|FATAL|FTL|PANIC)\b/,
];
const ERROR_LEVEL =
  /^(e|f|[56]0|err|erro|error|eror|fail|severe|crit|critical|alert|emerg|emergency|fatal|ftl|d?panic)$/i;
const WARNING_LEVEL = /^(w|40|wrn|warn|warning)$/i;
/** An edit often switches these levels on. Their lines quote other servers' answers, and errors that the app has handled. */
const DEBUG_LEVEL = /^([12]0|dbg|dbug|debug|trce|trace|verbose)$/i;
/** The first line of a stack trace that was printed without a logger. */
const TRACE_START =
  /^(?:Traceback \(most recent|Exception in thread |panic: |[\w.$]{0,120}(?:Error|Exception)(?::| \[|$))/;

/** Probes and scrapes are no traffic. They would hide the error lines of an app that serves nothing else. */
const PROBE =
  /kube-probe\/|[ "=]\/(?:-\/|_|api\/(?:v\d\/)?)?(?:actuator|health(?:[zy]|[_-]?check)?|live(?:z|ness)?|read(?:yz?|iness)|ping|up|metrics)(?![\w-])|grpc\.health\./;
const COLOUR = new RegExp(`${String.fromCodePoint(0x1b)}\\[[0-9;]{0,32}m`, 'g');
const MAX_LINE_LENGTH = 4096;

const ACCESS_LOG: Signal = {
  name: 'the access log',
  rank: COUNTERS.length,
  per: 'logged requests',
};
const ERROR_LINES: Signal = {
  name: 'log lines at error level',
  rank: COUNTERS.length + 1,
  per: 'seconds',
};

/** Counts the lines that one container wrote in `seconds`. A stack trace is one error. */
export function countLog(lines: readonly string[], seconds: number): readonly Counted[] {
  const answers = new Map<string, number>();
  let errors = 0;
  let calmLines = 0;
  /** The next line that looks like the start of a trace belongs to an entry that was counted, or to one that is no error. */
  let isTraceExpected = false;
  for (const raw of lines) {
    const line = raw.slice(0, MAX_LINE_LENGTH).replaceAll(COLOUR, '');
    const level = firstMatch(LEVEL_IN_LINE, line) ?? '';
    const status = DEBUG_LEVEL.test(level) ? undefined : firstMatch(STATUS_IN_LINE, line);
    if (status !== undefined && !PROBE.test(line))
      answers.set(status, (answers.get(status) ?? 0) + 1);
    if (/^(\s|$|Caused by: )/.test(line)) continue;
    if (TRACE_START.test(line)) {
      if (!isTraceExpected) errors += 1;
      // Python names the exception once more, below the trace.
      isTraceExpected = line.startsWith('Traceback');
      continue;
    }
    if (ERROR_LEVEL.test(level)) errors += 1;
    else if (level !== '' && !PROBE.test(line)) calmLines += 1;
    isTraceExpected = [ERROR_LEVEL, WARNING_LEVEL, DEBUG_LEVEL].some((levels) =>
      levels.test(level),
    );
  }
  return [
    ...countAnswers(ACCESS_LOG, answers, seconds),
    { signal: ERROR_LINES, errors, requests: 0, calmLines, seconds },
  ];
}

/** The totals of the known counters in a page of Prometheus' text format. */
export function countPage(page: string): readonly Counted[] {
  const answersByRank = new Map<number, Map<string, number>>();
  for (const { name, labels, value } of readSeries(page)) {
    const rank = COUNTERS.findIndex(
      ({ series, only }) => series.test(name) && (only?.test(labels) ?? true),
    );
    if (rank === -1 || PROBE.test(labels)) continue;
    const status = FAILED_IN_MESH.test(labels) ? '500' : STATUS_LABEL.exec(labels)?.[1];
    if (status === undefined) continue;
    const answers = answersByRank.get(rank) ?? new Map<string, number>();
    answersByRank.set(rank, answers.set(status, (answers.get(status) ?? 0) + value));
  }
  return [...answersByRank].flatMap(([rank, answers]) =>
    countAnswers({ name: COUNTERS[rank]?.name ?? '', rank, per: 'requests' }, answers, 0),
  );
}

/** The totals of the app's own counters. Each is a name, with or without labels: `orders_total{result="failed"}`. */
export function countOwnCounter(
  page: string,
  errors: string,
  requests: string | undefined,
): readonly Counted[] {
  const series = readSeries(page);
  const total = (selector: string) => {
    const [wanted, ...pairs] = selector.match(/^[\w:]+|\w+="[^"]*"/g) ?? [];
    const hasPairs = (labels: string) =>
      pairs.every((pair) => labels.includes(`{${pair}`) || labels.includes(`,${pair}`));
    return series.reduce(
      (sum, { name, labels, value }) => (name === wanted && hasPairs(labels) ? sum + value : sum),
      0,
    );
  };
  const signal = {
    name: errors,
    rank: 0,
    per: requests === undefined ? 'seconds' : 'requests',
  } as const;
  return [
    {
      signal,
      errors: total(errors),
      requests: requests === undefined ? 0 : total(requests),
      seconds: 0,
    },
  ];
}

function readSeries(
  page: string,
): readonly { readonly name: string; readonly labels: string; readonly value: number }[] {
  // Buckets are most of a page. A label's value may have braces, and an exemplar after ` # ` has its own.
  return [
    ...page.matchAll(/^([\w:]{1,200})(?<!_bucket)(\{.{0,2000}?\})? (\d[\d.eE+]{0,30})(?: |$)/gm),
  ].flatMap(([, name = '', labels = '', value]) =>
    Number(value) <= Number.MAX_SAFE_INTEGER ? [{ name, labels, value: Number(value) }] : [],
  );
}

/** `answers`: the number of requests for each status. A counter that knows only classes, such as `4xx`, cannot count rejections. */
function countAnswers(
  signal: Signal,
  answers: ReadonlyMap<string, number>,
  seconds: number,
): readonly Counted[] {
  const total = (isCounted: (status: string) => boolean) =>
    [...answers].reduce((sum, [it, n]) => (isCounted(it) ? sum + n : sum), 0);
  const requests = total(() => true);
  const failures = {
    signal,
    errors: total((it) => /^5(\d\d|xx)?$/.test(it) || GRPC_FAILURES.test(it)),
    requests,
    seconds,
  };
  if ([...answers.keys()].some((it) => /^[1-5](xx)?$/.test(it))) return [failures];
  const rejections = total((it) => ['401', '404', 'Unauthenticated'].includes(it));
  return [
    failures,
    { signal: { ...signal, isRejections: true }, errors: rejections, requests, seconds },
  ];
}

function firstMatch(formats: readonly RegExp[], line: string): string | undefined {
  for (const format of formats) {
    const found = format.exec(line)?.[1];
    if (found !== undefined) return found;
  }
  return undefined;
}
