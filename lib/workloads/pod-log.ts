/** Reads the logs of containers, and selects the part that says why an app failed. */

import { text as textOf } from 'node:stream/consumers';
import { type Kube, PODS, pathOf, type Query } from '../kube/client.ts';
import type { Mask } from '../text/mask.ts';
import { firstLine } from '../text/one-line.ts';
import type { Container } from './containers.ts';
import type { Pod } from './pods.ts';

export type AppLog = {
  readonly pod: string;
  readonly container: string;
  readonly lines: readonly string[];
  /** All values that the pod's Secrets have had are hidden. */
  readonly isMasked?: boolean | undefined;
};

type LogClient = Pick<Kube, 'watch'>;
type PodName = Pick<Pod, 'namespace' | 'name'>;

const LOG_LINES_MAX = 20;
const MAX_BYTES = 256 * 1024;
const MAX_LINE_LENGTH = 300;
const MAX_STAMP_LENGTH = 40;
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
const TAIL_LINES = LOG_LINES_MAX - MAX_EARLIER_ERRORS;

function isErrorLine(line: string): boolean {
  // The frames of a stack trace are indented.
  if (!/^\S/.test(line)) return false;
  return (ERROR_WORDS.test(line) || EXCEPTION.test(line)) && !ACCESS_LOG_LINE.test(line);
}

const FATAL_WORDS = /\b(emerg|fatal|panic|crit|critical)\b/i;

/**
 * The line that most likely says why the app failed. A fatal error wins over an exception, and an
 * exception over other errors. Later errors tend to follow from the first one, but a stack trace
 * ends with its cause.
 */
export function findCauseLine(lines: readonly string[]): string | undefined {
  const errors = lines.filter(isErrorLine);
  return (
    errors.find((line) => FATAL_WORDS.test(line)) ??
    errors.findLast((line) => EXCEPTION.test(line)) ??
    errors[0]
  );
}

type Suspicion = {
  /** The container that the policy's handle names. */
  readonly named?: string | undefined;
  /** Earlier exits have nothing to do with the failure. */
  readonly since?: number;
  /** The reload itself has failed, so the other containers do not matter. */
  readonly hasRefused?: boolean;
};

/**
 * The container that most likely says why a pod failed: one that has exited, or else an unready
 * one. Among equals, the one that is reloaded comes first. `exit` is absent unless it has exited.
 */
export function findFailedContainer(pod: Pod, { named, since = 0, hasRefused }: Suspicion) {
  const { initializing, containers, nativeSidecars = [], configReader } = pod;
  const all = [...containers, ...nativeSidecars];
  const reloaded = all.filter(({ name }) => name === (named ?? configReader));
  const suspects = hasRefused && reloaded.length > 0 ? reloaded : [...reloaded, ...all];
  // Kubernetes reports whole seconds.
  const hasExited = ({ lastExit }: Container) =>
    lastExit !== undefined && lastExit.at + 1000 > since;
  const container =
    initializing ?? suspects.find(hasExited) ?? suspects.find(({ ready }) => !ready) ?? suspects[0];
  return { container, exit: container && hasExited(container) ? container.lastExit : undefined };
}

/** `sinceSeconds` leaves out older lines. It is relative, so a node's wrong clock does no harm. */
export async function readFailedLog(
  kube: LogClient,
  pod: Pod,
  suspicion: Suspicion = {},
  sinceSeconds?: number,
  mask: Mask = (line) => line,
): Promise<AppLog> {
  const failed = findFailedContainer(pod, suspicion);
  const container = failed.container?.name ?? '';
  // A container that runs again has the crash in its previous log.
  const previous = failed.exit !== undefined && failed.container?.endedAt === null;
  const log = await readTail(kube, pod, { container, previous, sinceSeconds });
  const lines = KUBELET_ERROR.test(log)
    ? [LOST_LOG]
    : selectLines(log.replaceAll(COLOUR, ''), mask);
  return { pod: pod.name, container, lines };
}

/** The kubelet answers 200 before it opens a log, so it sends its own error as the log's text. */
const KUBELET_ERROR =
  /^(?:unable to retrieve container logs for \S+|failed to (?:try resolving symlinks in path|open log file) "[^"]*\/pods\/.*)\n?$/;
const LOST_LOG = '(this log is lost: the kubelet has removed the container)';

/**
 * The kubelet goes back `tailLines` lines, and sends `limitBytes` from there. So long lines push
 * the newest ones over the limit, and fewer lines are then read. TAIL_LINES always fit, because
 * containerd splits a line at 16 KiB, and `tailLines` counts the parts.
 */
async function readTail(kube: LogClient, pod: PodName, query: Query): Promise<string> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const read = async (tailLines: number) =>
    textOf(await openLog(kube, pod, { ...query, tailLines, limitBytes: MAX_BYTES }, signal));
  const log = await read(LINES_READ);
  const isCut = Buffer.byteLength(log) >= MAX_BYTES;
  return isCut ? await read(TAIL_LINES).catch(() => log) : log;
}

/**
 * Selects at most LOG_LINES_MAX lines, without blank lines and immediate repeats. A longer log is
 * reduced to its tail and the last errors before it, because a stack trace or later requests may
 * have pushed the real error out of the tail.
 */
function selectLines(text: string, mask: Mask): string[] {
  const all = text.split('\n').filter((line, i, lines) => line.trim() && line !== lines[i - 1]);
  const earlier = all.slice(0, -TAIL_LINES);
  const errors = earlier.filter(isErrorLine);
  const selected =
    all.length <= LOG_LINES_MAX
      ? all
      : [...errors.slice(-MAX_EARLIER_ERRORS), ...all.slice(earlier.length)];
  return selected.map((line) => firstLine(mask(line), MAX_LINE_LENGTH));
}

/** Reads a container's log, and removes colours. */
export async function readLog(kube: LogClient, pod: PodName, query: Query): Promise<string> {
  const log = await openLog(kube, pod, query, AbortSignal.timeout(TIMEOUT_MS));
  return (await textOf(log)).replaceAll(COLOUR, '');
}

/** `kube.watch` is used for its raw stream. `watch: undefined` keeps this a plain GET. */
export function openLog(
  kube: LogClient,
  { namespace, name }: PodName,
  query: Query,
  signal: AbortSignal,
): Promise<AsyncIterable<Uint8Array>> {
  const path = pathOf(PODS, { namespace, name, subresource: 'log' });
  return kube.watch(path, { query: { ...query, watch: undefined }, signal });
}

/** The node's time at the start of a line, in a log that was read with `timestamps`. */
export function readStamp(line = ''): number {
  return Date.parse(line.slice(0, MAX_STAMP_LENGTH).split(' ')[0] ?? '');
}

export function withoutStamp(line: string): string {
  return line.slice(line.indexOf(' ') + 1);
}
