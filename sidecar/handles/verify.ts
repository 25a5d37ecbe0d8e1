import { isUtf8 } from 'node:buffer';
import type { Placed, Process, Seen } from '../state/journal.ts';
import type { Verify } from '../../lib/protocol/protocol.ts';
import { seconds, summaryLine } from '../../lib/text/one-line.ts';
import type { WorkResult, Work } from '../state/work.ts';
import { kindOf, type HandleContext } from './index.ts';
import { isQuitting, isSame, listProcesses, readProcess, readTitle } from './processes.ts';
import type { Quote } from '../log/json-log.ts';
import { atPath } from '../../lib/http/expect.ts';
import { type AppAnswer, ask, type AskContext, quotingFor } from './loopback.ts';

type Verifying = Extract<Work, { kind: 'verify' }>;
type NotYet = Extract<Check, { kind: 'not yet' }>;

/** The first checks come quickly, so that a fast reload is confirmed early. Later checks are less frequent. */
const FIRST_PAUSE_MS = 5;
const LAST_PAUSE_MS = 50;
/** A request near the deadline may time out although the app does not hang. "Near" is the smaller of this time and this share. */
const MOMENT_MS = 1000;
const MOMENT_PART = 1 / 5;

/** Polls until the app proves that it runs the new files, or until the timeout. */
export async function verify(work: Verifying, context: HandleContext, signal: AbortSignal): Promise<WorkResult> {
  const { handle } = work.assign;
  if (handle.verify === null) return failed('the policy has no `verify` that could tell whether the app took it');
  const start = context.now();
  let previous: NotYet | null = null;
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(pause * 1.5, LAST_PAUSE_MS)) {
    await sleep(Math.min(pause, work.timeoutMs - (context.now() - start)), signal);
    const tookMs = context.now() - start;
    // On a busy machine the last check is late. The message still shows the policy's timeout.
    const check = await checkOnce(handle.verify, work, Math.min(tookMs, work.timeoutMs), context, signal);
    if (check.kind === 'proved') return check;
    if (check.kind === 'never') return failed(check.because);
    // The last request may time out on a busy app. Then the previous answer is the better message.
    const known: NotYet = check.late && isNearDeadline(work, tookMs) && previous !== null && !previous.absent ? previous : check;
    if (signal.aborted || tookMs >= work.timeoutMs) return failed(known.because, known.absent);
    previous = known;
  }
}

async function checkOnce(kind: Verify, work: Verifying, tookMs: number, context: HandleContext, signal: AbortSignal): Promise<Check> {
  switch (kind.kind) {
    case 'workers': {
      if (work.before === null) return { kind: 'never', because: 'its workers before the reload are not known' };
      return checkWorkers(work.before, kindOf(work.assign.handle).name(work.assign.handle), tookMs, context.proc);
    }
    case 'http': {
      const { placed } = work;
      const expected = expectedValue(kind.equals, placed, context);
      if (expected === null && kind.equals !== null)
        return { kind: 'never', because: 'the files it booted on have no name that it could answer with' };
      // Near the deadline this may be the last answer, so its message shows the full timeout.
      const reportedMs = isNearDeadline(work, tookMs) ? work.timeoutMs : tookMs;
      return checkOverHttp(kind, expected, reportedMs, Math.max(LAST_PAUSE_MS, work.timeoutMs - tookMs), signal, context);
    }
  }
}

/** Returns the expected answer. Null if nothing is compared, or if the files have no revision name. */
function expectedValue(equals: Extract<Verify, { kind: 'http' }>['equals'], placed: Placed, { read }: HandleContext): string | null {
  if (equals === null) return null;
  return equals === 'Revision' ? placed.revision : read(placed, equals.source, equals.key).trim();
}

function isNearDeadline({ timeoutMs }: Verifying, tookMs: number): boolean {
  return timeoutMs - tookMs < Math.min(MOMENT_MS, timeoutMs * MOMENT_PART);
}

function failed(because: string, absent = false): WorkResult {
  return { kind: 'failed', because: summaryLine(because, 400), appReached: true, ...(absent && { absent }) };
}

function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, Math.max(0, ms));
    signal.addEventListener('abort', end);
  });
}

export type Check =
  | { readonly kind: 'proved' }
  /** `absent`: the port is closed. `late`: the request timed out. */
  | { readonly kind: 'not yet'; readonly because: string; readonly absent?: boolean; readonly late?: boolean }
  | { readonly kind: 'never'; readonly because: string };

/** A master starts all new workers together. If it has fewer workers after this time, the new config has fewer. */
const START_MS = 1000;

/**
 * Checks whether a master has replaced its workers, which proves that it accepted the config.
 * The master needs as many new workers as it had before, or no old ones. Fewer new workers count if the total has grown: replacing a
 * crashed worker does not raise the total.
 * Old workers may drain for a long time. But no old worker may still serve, because it could accept a connection with the old config.
 */
export function checkWorkers(before: Seen, what: string, tookMs: number, proc: string): Check {
  const { name, pid } = before;
  const master = readProcess(proc, pid);
  if (master === null || !isSame(master, before))
    return { kind: 'never', because: `${name} ${pid} was gone ${seconds(tookMs)} after ${what}` };
  const isDraining = (child: Process) => before.draining.some((worker) => isSame(child, worker));
  const children = listProcesses(proc).filter(
    (child) => child.parent === pid && (!before.sameName || child.name === name) && !isDraining(child),
  );
  const isOld = (child: Process) => before.workers.some((worker) => isSame(child, worker));
  const old = children.filter((child) => isOld(child) && !isQuitting(readTitle(proc, child.pid)));
  const renewed = children.filter((child) => !isOld(child));
  const hasFewer = tookMs >= START_MS && old.length + renewed.length > before.workers.length;
  const isRenewed = renewed.length >= 1 && (renewed.length >= before.workers.length || old.length === 0 || hasFewer);
  if (isRenewed && !old.some((child) => serves(readTitle(proc, child.pid)))) return { kind: 'proved' };
  return { kind: 'not yet', because: `${name} master ${pid} ${shown(old, renewed)} for ${seconds(tookMs)} after ${what}` };
}

/** nginx renames a worker that is shutting down, so a worker with this title still serves. Other programs' titles never match. */
function serves(title: string): boolean {
  return title.endsWith(': worker process');
}

function shown(old: readonly Process[], renewed: readonly Process[]): string {
  if (old.length === 0) return 'had no workers';
  return `kept its workers ${pids(old)}${renewed.length === 0 ? '' : ` beside the new ${pids(renewed)}`}`;
}

function pids(processes: readonly Process[]): string {
  return processes.map(({ pid }) => pid).join(', ');
}

/**
 * Asks the app which config it runs. `expected` is trimmed, or null if any successful answer counts.
 * If `expected` comes from a Secret, the message shows neither it nor the answer.
 */
export async function checkOverHttp(
  verify: Extract<Verify, { kind: 'http' }>,
  expected: string | null,
  tookMs: number,
  timeoutMs: number,
  signal: AbortSignal,
  context: AskContext,
): Promise<Check> {
  const { port, path, access, jsonPath, equals } = verify;
  const answer = await ask({ port, path, method: 'GET', headers: [], access }, timeoutMs, signal, context);
  if (answer.kind === 'failed')
    return { kind: 'not yet', because: answer.because, absent: answer.absent === true, late: answer.late === true };
  if (expected === null) return { kind: 'proved' };
  const reported = valueIn(answer, jsonPath, quotingFor(access, context.quote));
  if (reported.value === expected) return { kind: 'proved' };
  const secret = typeof equals === 'object' && equals?.source.startsWith('secrets/') === true;
  if (secret) return { kind: 'not yet', because: `${answer.asked} did not answer with the value expected within ${seconds(tookMs)}` };
  return {
    kind: 'not yet',
    because: `${answer.asked} answered ${reported.shown} for ${seconds(tookMs)}, not ${quoted(expected)}`,
  };
}

/** `value` is null if the answer has nothing to compare. `shown` describes the answer for messages. */
type Reported = { readonly value: string | null; readonly shown: string };

function valueIn({ body, encoding }: Extract<AppAnswer, { kind: 'answer' }>, jsonPath: string | null, quote: Quote): Reported {
  if (encoding !== undefined && encoding !== 'identity')
    return { value: null, shown: `a body in ${quoteOr(encoding, quote, 'an encoding')} (the sidecar does not decode it)` };
  // Invalid bytes could decode to the expected text.
  if (!isUtf8(body)) return { value: null, shown: 'bytes that are no UTF-8' };
  const text = body.toString('utf8');
  if (jsonPath === null) return plain(text, quote);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    const quotable = quote(text);
    // The parser's message is not used, because it quotes a part of the body.
    return { value: null, shown: quotable === null ? 'no JSON' : `no JSON (${quoted(quotable)})` };
  }
  const found = atPath(value, jsonPath);
  if (found === undefined) return { value: null, shown: `nothing at ${jsonPath}` };
  return plain(typeof found === 'string' ? found : written(found), quote);
}

/** JSON.stringify throws on very deep nesting. Such a value is never the expected one. */
function written(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch {
    return '[…';
  }
}

function plain(text: string, quote: Quote): Reported {
  return { value: text.trim(), shown: quoteOr(text, quote, 'something else') };
}

function quoteOr(text: string, quote: Quote, otherwise: string): string {
  const quotable = quote(text);
  return quotable === null ? otherwise : quoted(quotable);
}

function quoted(text: string): string {
  return JSON.stringify(summaryLine(text, 80));
}
