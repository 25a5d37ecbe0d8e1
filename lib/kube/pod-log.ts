/** Reads the part of a pod's log that says why its app failed. */

import { text as textOf } from 'node:stream/consumers';
import { firstLine } from '../text/one-line.ts';
import type { Kube, Query } from './client.ts';
import type { Pod } from './pods.ts';

export type AppLog = {
  readonly pod: string;
  readonly container: string;
  readonly lines: readonly string[];
};

const LOG_LINES_MAX = 20;
const MAX_BYTES = 256 * 1024;
const MAX_LINE_LENGTH = 300;
const TIMEOUT_MS = 3000;
const ERROR_WORDS =
  /\b(emerg|alert|crit|critical|err|error|fatal|panic|invalid|unknown|unexpected|cannot|failed|failure|exception)\b/i;
/** Lines of an access log are skipped, because a request's path may contain such a word. */
const ACCESS_LOG_LINE = /"[A-Z]+ \S+ HTTP\//;
/**
 * `stripVTControlCharacters` is not used: it takes seconds for 64 KiB of escapes that never end.
 */
const COLOUR = new RegExp(`${String.fromCodePoint(0x1b)}\\[[0-9;]{0,32}[A-Za-z]`, 'g');
/** The last line of a stack trace in Python, or the first one in Java: `KeyError: 'PORT'`. */
const EXCEPTION = /(Error|Exception): /;
const LINES_READ = 100;
const MAX_EARLIER_ERRORS = 5;

function isErrorLine(line: string): boolean {
  return (ERROR_WORDS.test(line) || EXCEPTION.test(line)) && !ACCESS_LOG_LINE.test(line);
}

/** The log of the container that keeps the pod from being Ready, or else of its first container. */
export async function readFailedLog(kube: Pick<Kube, 'watch'>, pod: Pod): Promise<AppLog> {
  const { initializing, containers, nativeSidecars = [] } = pod;
  const unready = initializing ?? [...containers, ...nativeSidecars].find(({ ready }) => !ready);
  const { name: container = '', endedAt = null, starts = [] } = unready ?? containers[0] ?? {};
  // A container that runs again has the crash in its previous log.
  const previous = endedAt === null && starts.length > 1;
  const query = { container, previous, tailLines: LINES_READ, limitBytes: MAX_BYTES };
  return { pod: pod.name, container, lines: selectLines(await readLog(kube, pod, query)) };
}

/**
 * Selects at most LOG_LINES_MAX lines, without blank lines and immediate repeats. A longer log is
 * reduced to its tail and the last errors before it, because a stack trace or later requests may
 * have pushed the real error out of the tail.
 */
function selectLines(text: string): string[] {
  const all = text.split('\n').filter((line, i, lines) => line.trim() && line !== lines[i - 1]);
  const tailLength = LOG_LINES_MAX - MAX_EARLIER_ERRORS;
  const earlier = all.slice(0, -tailLength);
  // The frames of a stack trace are indented.
  const errors = earlier.filter((line) => /^\S/.test(line) && isErrorLine(line));
  const selected =
    all.length <= LOG_LINES_MAX
      ? all
      : [...errors.slice(-MAX_EARLIER_ERRORS), ...all.slice(earlier.length)];
  return selected.map((line) => firstLine(line, MAX_LINE_LENGTH));
}

/**
 * Reads a container's log, and removes colours. `kube.watch` is used because it returns the raw
 * stream.
 */
export async function readLog(
  kube: Pick<Kube, 'watch'>,
  { namespace, name }: Pick<Pod, 'namespace' | 'name'>,
  query: Query,
): Promise<string> {
  const path = `/api/v1/namespaces/${namespace}/pods/${name}/log`;
  const log = await kube.watch(path, {
    query: { ...query, watch: undefined },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  return (await textOf(log)).replaceAll(COLOUR, '');
}
