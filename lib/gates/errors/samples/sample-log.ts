/**
 * Reduces log lines to counts for the gate `errors`: responses ("answers") by status and duration,
 * entries at error level, and failures by their shape. The tables below have the known access logs.
 * Logs are untrusted input, so each regular expression must run in linear time.
 */

import { isAboutLogin, isDeniedStatus } from './denials.ts';
import { firstMatch, type LineLevel, levelOf } from './log-levels.ts';
import { saysFailure, shapeOf } from './log-shapes.ts';
import { isUsualProbe, type ProbeTest } from './probes.ts';
import { type Activity, addTo, type Lines, NO_SAMPLE, type Sample, type Tally } from './sample.ts';
import { GOOD, groupStatus } from './statuses.ts';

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
  /^\d{10}\.\d{3} {1,6}\d{1,9} \S{1,60} [A-Z_]{3,60}\/([1-5]\d\d) /, // Squid
  /" (NOERROR|FORMERR|SERVFAIL|NXDOMAIN|NOTIMP|REFUSED) qr\b/, // CoreDNS
];

/** HAProxy answers 503 where others answer 404. It then logs its frontend in place of a backend. */
const NO_ROUTE = /\] ([\w.-]{1,60})~? \1\/<NOSRV> -1\/-1\/-1\/-1\/\d{1,9} 503 /;

/**
 * Where an access log has the time of an answer, and its unit. A second group overrides the unit.
 */
const DURATION_IN_LINE: readonly (readonly [format: RegExp, unit: string])[] = [
  [/\d\/-?\d{1,9}\/-?\d{1,9}\/-?\d{1,9}\/\+?(\d{1,9}) \d{3} /, 'ms'], // HAProxy
  [/" \d{3} [A-Z,-]{1,20} \d{1,12} \d{1,12} (\d{1,9}) /, 'ms'], // Envoy
  [/" \d{1,9} (\d{1,6}\.\d{3}) \[/, 's'], // ingress-nginx
  [/\b(?:request_time|rt)"?[=:] ?"?([\d.]{1,12})/, 's'], // nginx
  [/"duration":([\d.]{1,20}),"size"/, 's'], // Caddy
  [/"Duration":(\d{1,15})/, 'ns'], // Traefik as JSON
  [/\b(?:responseTime|(?:duration|latency|elapsed|time)_?[mM]s)"?[=:] ?"?([\d.]{1,20})/, 'ms'], // pino-http, gRPC
  [/(?: |(?:duration|latency|elapsed|took)"?[=:]"?)(\d[\d.]{0,20}) ?([nµm]?s)(?:ecs)?\b/, 's'], // Traefik, Rails, Gin, CoreDNS
];
const SECONDS_IN: Readonly<Record<string, number>> = { ns: 1e-9, µs: 1e-6, ms: 1e-3, s: 1 };
const DURATION_BOUNDS = [0.1, 0.25, 0.5, 0.75, 1, 1.5, 2, 3, 5, 10, 15, 30, 60, 180, Infinity];

/** The first line of a stack trace that was printed without a logger. */
const TRACE_START =
  /^(?:Traceback \(most recent|Exception in thread |panic: |[\w.$]{0,120}(?:Error|Exception)(?::| \[|$))/;

const COLOUR = new RegExp(`${String.fromCodePoint(0x1b)}\\[[0-9;]{0,32}m`, 'g');
const MAX_LINE_LENGTH = 4096;
/** A line that belongs to the entry above it. An indented line with its own date does not. */
const CONTINUATION = /^(\s(?!\s{0,8}\[?\d{4}[-/]\d\d)|$|Caused by: )/;
/** Further shapes of one read are counted as one, so a hostile log cannot fill the memory. */
const MAX_SHAPES = 50;
export const FURTHER_SHAPES = '(many different lines)';

export const ACCESS_LOG = 'the access log';
/**
 * The gate prefers the data source with the lowest rank. The access log ranks after counters that
 * have exact statuses, and before those that have only classes such as 4xx.
 */
export const ACCESS_LOG_RANK = 100;

type Entry = {
  readonly line: string;
  readonly level: LineLevel | null;
  readonly status: string | undefined;
  readonly isProbe: boolean;
};

/** Counts the lines that one container wrote in `seconds`. */
export function sampleLog(
  rawLines: readonly string[],
  seconds: number,
  isProbe: ProbeTest = isUsualProbe,
): Sample {
  const entries = rawLines.map((raw) => {
    const line = raw.slice(0, MAX_LINE_LENGTH).replaceAll(COLOUR, '');
    const level = levelOf(line);
    return {
      line,
      level,
      status: level === 'debug' ? undefined : firstMatch(STATUS_IN_LINE, line),
      isProbe: isProbe(line),
    };
  });
  return {
    ...NO_SAMPLE,
    tallies: [tallyAnswers(entries, seconds)],
    lines: countLevels(entries, seconds),
    ...countShapes(entries, seconds),
    logged: countEntries(rawLines, seconds, isProbe),
  };
}

export function countEntries(
  lines: readonly string[],
  seconds: number,
  isProbe: ProbeTest,
): Activity {
  const entries = lines.filter((line) => !CONTINUATION.test(line) && !isProbe(line));
  return { count: entries.length, seconds };
}

function countShapes(
  entries: readonly Entry[],
  seconds: number,
): Pick<Sample, 'shapes' | 'otherShapes' | 'denials'> {
  const counts = new Map<string, number>();
  const otherShapes = new Map<string, number>();
  const denied = new Map<string, number>();
  let deniedErrors = 0;
  let others = 0;
  let isFailure = false;
  for (const { line, level, status, isProbe } of entries) {
    if (CONTINUATION.test(line) || isProbe) continue;
    const isTraceOfFailure: boolean = isFailure && TRACE_START.test(line);
    if (isTraceOfFailure) continue;
    isFailure = status === undefined ? saysFailure(line, level) : groupStatus(status) !== GOOD;
    if (!isFailure) {
      others += 1;
      if (status === undefined && level !== 'debug') addShape(otherShapes, line);
      continue;
    }
    const shape = addShape(counts, line);
    const isDenial =
      status === undefined ? isAboutLogin(line) : isDeniedStatus(groupStatus(status));
    if (isDenial) addTo(denied, shape, 1);
    if (isDenial && (level === 'error' || TRACE_START.test(line))) deniedErrors += 1;
  }
  const denials = { errorLines: deniedErrors, shapes: denied };
  return { shapes: { counts, others, seconds }, otherShapes, denials };
}

/** Returns the shape under which the line was counted. */
function addShape(counts: Map<string, number>, line: string): string {
  const own = shapeOf(line);
  const shape = counts.has(own) || counts.size < MAX_SHAPES ? own : FURTHER_SHAPES;
  addTo(counts, shape, 1);
  return shape;
}

function tallyAnswers(entries: readonly Entry[], seconds: number): Tally {
  const answers = new Map<string, number>();
  const times: number[] = [];
  for (const { line, status, isProbe } of entries) {
    if (status === undefined || isProbe) continue;
    addTo(answers, groupStatus(NO_ROUTE.test(line) ? '404' : status), 1);
    const time = findSeconds(line);
    if (time !== undefined) times.push(time);
  }
  const bounds = times.length === 0 ? [] : DURATION_BOUNDS;
  const durations = new Map(
    bounds.map((bound) => [bound, times.filter((time) => time <= bound).length]),
  );
  return {
    source: ACCESS_LOG,
    rank: ACCESS_LOG_RANK,
    isLog: true,
    seconds,
    answers,
    durations,
  };
}

function findSeconds(line: string): number | undefined {
  for (const [format, usualUnit] of DURATION_IN_LINE) {
    const [, value, unit = usualUnit] = format.exec(line) ?? [];
    if (value !== undefined) return Number(value) * (SECONDS_IN[unit] ?? 1);
  }
  return undefined;
}

/** Counts the error entries, and those of other levels (`calm`). A stack trace is one error. */
function countLevels(entries: readonly Entry[], seconds: number): Lines {
  let errors = 0;
  let calm = 0;
  /**
   * True if a stack trace on the next line would belong to the previous entry. Such a trace is not
   * counted: either its entry was already counted, or that entry is only a warning or debug line.
   */
  let isTraceExpected = false;
  for (const { line, level, isProbe } of entries) {
    if (CONTINUATION.test(line)) continue;
    if (TRACE_START.test(line)) {
      if (!isTraceExpected) errors += 1;
      // Python names the exception once more, below the trace.
      isTraceExpected = line.startsWith('Traceback');
      continue;
    }
    if (level === 'error') errors += 1;
    else if (level !== null && !isProbe) calm += 1;
    isTraceExpected = level !== null && level !== 'info';
  }
  return { errors, calm, seconds };
}
