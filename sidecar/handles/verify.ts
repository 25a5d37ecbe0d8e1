/**
 * After a reload, checks that the app really runs the new config. The policy's `verify` selects one
 * of two checks: `workers` (a master process, as in nginx, has replaced its workers), or `http`
 * (the app answers with the expected value).
 */

import { isUtf8 } from 'node:buffer';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LoginFault } from '../../crds/access.ts';
import type { Verify } from '../../lib/protocol/protocol.ts';
import { atPath, parseJson, toText } from '../../lib/text/json.ts';
import { seconds, summaryLine } from '../../lib/text/one-line.ts';
import type { Quote } from '../../lib/text/quote.ts';
import { type AppProcesses, isSameProcess, type Process } from '../state/journal.ts';
import { type Failure, failed, type Work, type WorkResult } from '../state/work.ts';
import { runnerFor } from './index.ts';
import type { HandleContext } from './kind.ts';
import { type AppAnswer, type AppRequestContext, askApp, quotingFor } from './loopback.ts';
import { isQuitting, listProcesses, readProcess, readTitle } from './processes.ts';

type VerifyWork = Extract<Work, { kind: 'verify' }>;
type NotYet = Extract<CheckResult, { kind: 'not yet' }>;

/**
 * The first checks come quickly, so that a fast reload is confirmed early. Later checks are less
 * frequent.
 */
const FIRST_PAUSE_MS = 5;
const MAX_PAUSE_MS = 50;
/**
 * Each request gets only the time that is left, so near the deadline it may time out even if the
 * app is responsive. "Near" is the last second or the last fifth of the timeout, whichever is
 * shorter.
 */
const NEAR_DEADLINE_MS = 1000;
const NEAR_DEADLINE_SHARE = 1 / 5;

/** Polls until the app proves that it runs the new files, or until the timeout. */
export async function verify(work: VerifyWork, context: HandleContext): Promise<WorkResult> {
  const { handle } = work.assign;
  if (handle.verify === null)
    return failed('the policy has no `verify` that could tell whether the app took it', {
      appReached: true,
    });
  const { signal } = context;
  const start = context.now();
  let previous: NotYet | null = null;
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(pause * 1.5, MAX_PAUSE_MS)) {
    const remainingMs = Math.max(0, work.timeoutMs - (context.now() - start));
    // An abort only ends the pause.
    await sleep(Math.min(pause, remainingMs), null, { signal }).catch(() => {});
    const tookMs = context.now() - start;
    // On a busy machine the last check is late. The message still shows the policy's timeout.
    const check = await checkOnce(handle.verify, work, Math.min(tookMs, work.timeoutMs), context);
    if (check.kind === 'proved') return check;
    if (check.kind === 'never') return findExit(work, context) ?? toFailure(check);
    // The last request may time out on a busy app. Then the previous answer is the better message.
    const wasCutShort = check.late && isNearDeadline(work, tookMs);
    const previousAnswer: NotYet | null = previous?.absent ? null : previous;
    const bestResult: NotYet = wasCutShort ? (previousAnswer ?? check) : check;
    const isOver = signal.aborted || tookMs >= work.timeoutMs;
    // An app that answers is running, whichever process it has now.
    if (isOver) return (bestResult.absent && findExit(work, context)) || toFailure(bestResult);
    previous = bestResult;
  }
}

/**
 * An exit of the signalled process explains a failed check. The exit alone does not fail
 * `verify.http`, because some apps reload by starting a new process.
 */
function findExit({ before, assign }: VerifyWork, { proc }: HandleContext): Failure | null {
  if (before === null || isRunning(before, proc)) return null;
  const message = sayExit(before, runnerFor(assign.handle).name(assign.handle));
  return { ...failed(message, { appReached: true }), hasAppExited: true };
}

function isRunning(process: Process, proc: string): boolean {
  const current = readProcess(proc, process.pid);
  return current !== null && isSameProcess(current, process);
}

function sayExit({ name, pid }: AppProcesses, reloadName: string): string {
  return `${name} ${pid} exited after ${reloadName}`;
}

function toFailure({ message, absent = false, login }: Omit<NotYet, 'kind'>): Failure {
  const failure = failed(summaryLine(message, 400), { appReached: true, absent });
  return login ? { ...failure, login } : failure;
}

async function checkOnce(
  method: Verify,
  work: VerifyWork,
  tookMs: number,
  context: HandleContext,
): Promise<CheckResult> {
  const { before, onDisk, assign, timeoutMs, usedMs } = work;
  if (method.kind === 'workers') {
    if (before === null)
      return { kind: 'never', message: 'its workers before the reload are not known' };
    const reloadName = runnerFor(assign.handle).name(assign.handle);
    return checkWorkers(before, reloadName, usedMs + tookMs, context.proc);
  }
  // The app must answer with the revision's name, or with the value of a key. If `equals` is null,
  // any successful answer counts.
  const { equals } = method;
  const expected =
    equals === 'Revision'
      ? onDisk.revision
      : equals && context.read(onDisk, equals.source, equals.key).trim();
  if (expected === null && equals !== null)
    return {
      kind: 'never',
      message: 'the files it booted on have no name that it could answer with',
    };
  // Near the deadline this may be the last answer, so its message shows the full timeout.
  const reportedMs = usedMs + (isNearDeadline(work, tookMs) ? timeoutMs : tookMs);
  return checkOverHttp(method, expected, reportedMs, {
    ...context,
    timeoutMs: Math.max(MAX_PAUSE_MS, timeoutMs - tookMs),
  });
}

function isNearDeadline({ timeoutMs }: VerifyWork, tookMs: number): boolean {
  return timeoutMs - tookMs < Math.min(NEAR_DEADLINE_MS, timeoutMs * NEAR_DEADLINE_SHARE);
}

/** The result of one check. After `not yet` the polling continues. `never` ends it as a failure. */
export type CheckResult =
  | { readonly kind: 'proved' }
  /** `absent`: the port is closed. `late`: the request timed out. */
  | {
      readonly kind: 'not yet';
      readonly message: string;
      readonly absent?: boolean;
      readonly late?: boolean;
      readonly login?: LoginFault;
    }
  | { readonly kind: 'never'; readonly message: string };

/**
 * A master starts all new workers together. If there are still fewer than before after this time,
 * we assume that the new config asks for fewer.
 */
const WORKER_START_MS = 1000;

/**
 * Checks whether a master has replaced its workers, which proves that it accepted the config.
 * Old workers may drain for a long time. But no old worker may still serve, because it could accept
 * a connection with the old config.
 */
export function checkWorkers(
  before: AppProcesses,
  reloadName: string,
  tookMs: number,
  proc: string,
): CheckResult {
  const { name, pid } = before;
  if (!isRunning(before, proc)) return { kind: 'never', message: sayExit(before, reloadName) };
  const workers = listWorkers(before, proc);
  const { oldWorkers, newWorkers } = workers;
  const hasEnoughNewWorkers = areEnoughStarted(workers, before.workers.length, tookMs);
  const isStillServing = (worker: Process) => isServing(readTitle(proc, worker.pid));
  if (hasEnoughNewWorkers && !oldWorkers.some(isStillServing)) return { kind: 'proved' };
  const state = describeWorkers(oldWorkers, newWorkers);
  return {
    kind: 'not yet',
    message: `${name} master ${pid} ${state} for ${seconds(tookMs)} after ${reloadName}`,
  };
}

type Workers = Record<'oldWorkers' | 'newWorkers', readonly Process[]>;

/** The master's present workers, except those that are draining or quitting. */
function listWorkers(before: AppProcesses, proc: string): Workers {
  const isDraining = (child: Process) =>
    before.draining.some((worker) => isSameProcess(child, worker));
  const isOld = (child: Process) => before.workers.some((worker) => isSameProcess(child, worker));
  const workers = listProcesses(proc)
    .filter(({ parent }) => parent === before.pid)
    .filter(({ name }) => !before.sameName || name === before.name)
    .filter((child) => !isDraining(child));
  return {
    oldWorkers: workers.filter(
      (worker) => isOld(worker) && !isQuitting(readTitle(proc, worker.pid)),
    ),
    newWorkers: workers.filter((worker) => !isOld(worker)),
  };
}

/** Tells a reload from the replacement of a crashed worker. */
function areEnoughStarted(
  { oldWorkers, newWorkers }: Workers,
  countBefore: number,
  tookMs: number,
): boolean {
  if (newWorkers.length === 0) return false;
  if (newWorkers.length >= countBefore || oldWorkers.length === 0) return true;
  // The new config may ask for fewer workers. Replacing a crashed worker would not raise the total.
  const hasTotalGrown = oldWorkers.length + newWorkers.length > countBefore;
  return hasTotalGrown && tookMs >= WORKER_START_MS;
}

/**
 * nginx renames a worker that is shutting down, so a worker with this title still serves. Other
 * programs' titles never match.
 */
function isServing(title: string): boolean {
  return title.endsWith(': worker process');
}

function describeWorkers(oldWorkers: readonly Process[], newWorkers: readonly Process[]): string {
  if (oldWorkers.length === 0) return 'had no workers';
  return `kept its workers ${pids(oldWorkers)}${newWorkers.length === 0 ? '' : ` beside the new ${pids(newWorkers)}`}`;
}

function pids(processes: readonly Process[]): string {
  return processes.map(({ pid }) => pid).join(', ');
}

/**
 * Asks the app which config it runs. `expected` is trimmed, or null if any successful answer
 * counts. If `expected` comes from a Secret, the message shows neither it nor the answer.
 */
export async function checkOverHttp(
  verify: Extract<Verify, { kind: 'http' }>,
  expected: string | null,
  tookMs: number,
  context: AppRequestContext,
): Promise<CheckResult> {
  const { port, path, access, jsonPath, equals } = verify;
  const answer = await askApp({ port, path, method: 'GET', headers: [], access }, context);
  if (answer.kind === 'failed')
    return {
      kind: 'not yet',
      message: answer.message,
      absent: answer.absent === true,
      late: answer.late === true,
      ...(answer.login && { login: answer.login }),
    };
  if (expected === null) return { kind: 'proved' };
  const reported = valueIn(answer, jsonPath, quotingFor(access, context.quote));
  if (reported.value === expected) return { kind: 'proved' };
  const isFromSecret = typeof equals === 'object' && equals?.source.startsWith('secrets/') === true;
  const message = isFromSecret
    ? `${answer.asked} did not answer with the value expected within ${seconds(tookMs)}`
    : `${answer.asked} answered ${reported.shown} for ${seconds(tookMs)}, not ${quoted(expected)}`;
  return { kind: 'not yet', message };
}

/**
 * `value` is null if the answer has nothing to compare. `shown` describes the answer for messages.
 */
type Reported = { readonly value: string | null; readonly shown: string };

function valueIn(
  { body, encoding }: Extract<AppAnswer, { kind: 'answer' }>,
  jsonPath: string | null,
  quote: Quote,
): Reported {
  if (encoding !== undefined && encoding !== 'identity')
    return {
      value: null,
      shown: `a body in ${quoteOr(encoding, quote, 'an encoding')} (the sidecar does not decode it)`,
    };
  // Invalid bytes could decode to the expected text.
  if (!isUtf8(body)) return { value: null, shown: 'bytes that are not UTF-8' };
  const text = body.toString('utf8');
  if (jsonPath === null) return reportText(text, quote);
  const value = parseJson(text);
  if (value === undefined) {
    const quotable = quote(quoted(text));
    return { value: null, shown: quotable === null ? 'no JSON' : `no JSON (${quotable})` };
  }
  const found = atPath(value, jsonPath);
  if (found === undefined) return { value: null, shown: `nothing at ${jsonPath}` };
  // A value that is nested too deeply is never the expected one.
  return reportText(toText(found) ?? '[…', quote);
}

function reportText(text: string, quote: Quote): Reported {
  return { value: text.trim(), shown: quoteOr(text, quote, 'something else') };
}

function quoteOr(text: string, quote: Quote, otherwise: string): string {
  return quote(quoted(text)) ?? otherwise;
}

function quoted(text: string): string {
  return JSON.stringify(summaryLine(text, 80));
}
