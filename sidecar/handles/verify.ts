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

/** The first look comes at once, so that a quick reload is proved quickly; later ones cost little. */
const FIRST_PAUSE_MS = 5;
const LAST_PAUSE_MS = 50;
/** An app that was given less than this to answer, or than this part of its time, has not shown that it hangs. */
const MOMENT_MS = 1000;
const MOMENT_PART = 1 / 5;

/** Looks until the app has proved that it runs the files, or the time is over. */
export async function verify(work: Verifying, context: HandleContext, signal: AbortSignal): Promise<WorkResult> {
  const { handle } = work.assign;
  if (handle.verify === null) return failed('the policy has no `verify` that could tell whether the app took it');
  const start = context.now();
  let said: NotYet | null = null;
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(pause * 1.5, LAST_PAUSE_MS)) {
    await sleep(Math.min(pause, work.timeoutMs - (context.now() - start)), signal);
    const tookMs = context.now() - start;
    // A busy machine looks late for the last time; what was allowed is what is said.
    const check = await checkOnce(handle.verify, work, Math.min(tookMs, work.timeoutMs), context, signal);
    if (check.kind === 'proved') return check;
    if (check.kind === 'never') return failed(check.because);
    // The last look may end before a busy app answers: then what it said before is what is known.
    const known: NotYet = check.late && isNearDeadline(work, tookMs) && said !== null && !said.absent ? said : check;
    if (signal.aborted || tookMs >= work.timeoutMs) return failed(known.because, known.absent);
    said = known;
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
      // What it says in the last moment is what it said for all of its time, should it be too busy to say it once more.
      const reportedMs = isNearDeadline(work, tookMs) ? work.timeoutMs : tookMs;
      return checkOverHttp(kind, expected, reportedMs, Math.max(LAST_PAUSE_MS, work.timeoutMs - tookMs), signal, context);
    }
  }
}

/** What the app should answer; null where nothing is compared, or where its files have no name. */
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
  /** `absent`: nobody listens. `late`: the time was over before it answered. */
  | { readonly kind: 'not yet'; readonly because: string; readonly absent?: boolean; readonly late?: boolean }
  | { readonly kind: 'never'; readonly because: string };

/** A master starts its new workers together: who has fewer of them after this time wants fewer. */
const START_MS = 1000;

/**
 * A master that took its new config has new workers: as many as it had; or fewer, but then more in all, since one that died is followed by one. Old
 * ones may drain for long, but one that says that it still serves may take one more connection on the old config. A master that did not take it
 * keeps them; one that died will show none.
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

/** nginx and its kin rename a worker that was told to quit: `nginx: worker process is shutting down`. Who names itself otherwise is not asked. */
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

/** Asks the app what it runs. `expected` is trimmed; where it comes from a Secret neither it nor the answer is told. Null: its answer is not compared. */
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
  const said = valueIn(answer, jsonPath, quotingFor(access, context.quote));
  if (said.value === expected) return { kind: 'proved' };
  const secret = typeof equals === 'object' && equals?.source.startsWith('secrets/') === true;
  if (secret) return { kind: 'not yet', because: `${answer.asked} did not answer with the value expected within ${seconds(tookMs)}` };
  return {
    kind: 'not yet',
    because: `${answer.asked} answered ${said.shown} for ${seconds(tookMs)}, not ${quoted(expected)}`,
  };
}

/** Null: no value that could be compared. */
type Reported = { readonly value: string | null; readonly shown: string };

function valueIn({ body, encoding }: Extract<AppAnswer, { kind: 'answer' }>, jsonPath: string | null, quote: Quote): Reported {
  if (encoding !== undefined && encoding !== 'identity')
    return { value: null, shown: `a body in ${quoteOr(encoding, quote, 'an encoding')} (the sidecar does not decode it)` };
  // Decoded, other bytes might look like those expected.
  if (!isUtf8(body)) return { value: null, shown: 'bytes that are no UTF-8' };
  const text = body.toString('utf8');
  if (jsonPath === null) return plain(text, quote);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    const said = quote(text);
    // The parser's own words have a piece of the body in them, cut anywhere.
    return { value: null, shown: said === null ? 'no JSON' : `no JSON (${quoted(said)})` };
  }
  const found = atPath(value, jsonPath);
  if (found === undefined) return { value: null, shown: `nothing at ${jsonPath}` };
  return plain(typeof found === 'string' ? found : written(found), quote);
}

/** What is nested too deeply to be written is not what anybody expects. */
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
  const said = quote(text);
  return said === null ? otherwise : quoted(said);
}

function quoted(text: string): string {
  return JSON.stringify(summaryLine(text, 80));
}
