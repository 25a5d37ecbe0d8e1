/**
 * Finds the level of a log line. Logs are untrusted, so each expression must run in linear time.
 */

export type LineLevel = 'error' | 'warning' | 'info' | 'debug';

/**
 * `postfix/smtpd[174]: fatal: bad value`. The level follows the first colon and space, because a
 * client may have written the rest of the line.
 */
export const FATAL_PREFIX = /^(?:(?:(?!: ).){1,120}: )?([Ff]atal|[Pp]anic): /;

/**
 * Formats of log levels. The group is the level. The first row that matches counts, so
 * `INFO retry after ERROR` is not an error.
 */
const LEVEL_IN_LINE: readonly RegExp[] = [
  /"(?:level|lvl|severity|severity_?text|level_?name|log[._]?level|@l|@level)": ?"?([a-z]+|[1-6]0\b)/i, // zap, slog, pino, bunyan, Logstash
  /(?:^| )(?:level|lvl|severity)="?([a-z]+)/i, // logfmt: logrus, slog, go-kit
  /^([IWEF])(?:\d{4} \d\d:|, \[\d)/, // klog, Ruby
  /^(?:[\d:.,+/TZ -]{8,35} )?(?:\[[^\]]{1,40}\] )?(trce|dbug|debug|info|warn|fail|error|crit): /, // .NET, winston
  // nginx, Apache, Envoy, zap, structlog
  /^.{0,80}?[[<\t] ?(?:\w{1,20}:)?(trace|debug|info|notice|warn|warning|error|crit|critical|alert|emerg|fatal|panic) {0,8}[\]>\t]/i,
  // Python, Logback, Log4j, Serilog, zerolog, PostgreSQL
  /^.{0,120}?\b(TRACE|TRC|DEBUG|DBG|INFO|INF|LOG|NOTICE|WARN|WARNING|WRN|ERROR|ERRO|ERR|SEVERE|CRITICAL|FATAL|FTL|PANIC)\b/,
  /^.{0,80}?(?:^|[ [])([DIWEF])(?:!| \||\]) /, // one letter: `E!`, `E |` or `[E]`
  FATAL_PREFIX,
  /^(?:(?!: ).){1,120}\[\d{1,9}\]: (error|warning): /, // syslog: Postfix, OpenSSH
];
const ERROR_LEVEL =
  /^(e|f|[56]0|err|erro|error|eror|fail|severe|crit|critical|alert|emerg|emergency|fatal|ftl|d?panic)$/i;
const WARNING_LEVEL = /^(w|40|wrn|warn|warning)$/i;
/**
 * An edit often switches these levels on. Their lines quote other servers' answers, and errors that
 * the app has handled.
 */
const DEBUG_LEVEL = /^(d|[12]0|dbg|dbug|debug|trc|trce|trace|verbose)$/i;

/** Null if the line has no level in a known format. */
export function levelOf(line: string): LineLevel | null {
  const word = firstMatch(LEVEL_IN_LINE, line);
  if (word === undefined) return null;
  if (ERROR_LEVEL.test(word)) return 'error';
  if (WARNING_LEVEL.test(word)) return 'warning';
  return DEBUG_LEVEL.test(word) ? 'debug' : 'info';
}

/** The first group of the first format that matches. */
export function firstMatch(formats: readonly RegExp[], line: string): string | undefined {
  for (const format of formats) {
    const found = format.exec(line)?.[1];
    if (found !== undefined) return found;
  }
  return undefined;
}
