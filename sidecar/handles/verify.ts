import type { Placed } from '../state/journal.ts';
import type { Verify } from '../../lib/protocol/protocol.ts';
import { summaryLine } from '../../lib/text/one-line.ts';
import type { Result, Work } from '../state/work.ts';
import { kindOf, type Context } from './index.ts';
import { lookOverHttp } from './verify-http.ts';
import { lookAtWorkers, type Look } from './verify-workers.ts';

type Verifying = Extract<Work, { kind: 'verify' }>;
type NotYet = Extract<Look, { kind: 'not yet' }>;

/** The first look comes at once, so that a quick reload is proved quickly; later ones cost little. */
const FIRST_PAUSE_MS = 5;
const LAST_PAUSE_MS = 50;
/** An app that was given less than this to answer, or than this part of its time, has not shown that it hangs. */
const MOMENT_MS = 1000;
const MOMENT_PART = 1 / 5;

/** Looks until the app has proved that it runs the files, or the time is over. */
export async function verify(work: Verifying, context: Context, signal: AbortSignal): Promise<Result> {
  const { handle } = work.assign;
  if (handle.verify === null) return failed('the policy has no `verify` that could tell whether the app took it');
  const start = context.now();
  let said: NotYet | null = null;
  for (let pause = FIRST_PAUSE_MS; ; pause = Math.min(pause * 1.5, LAST_PAUSE_MS)) {
    await sleep(Math.min(pause, work.timeoutMs - (context.now() - start)), signal);
    const tookMs = context.now() - start;
    // A busy machine looks late for the last time; what was allowed is what is said.
    const look = await lookOnce(handle.verify, work, Math.min(tookMs, work.timeoutMs), context, signal);
    if (look.kind === 'proved') return look;
    if (look.kind === 'never') return failed(look.because);
    // The last look may end before a busy app answers: then what it said before is what is known.
    const known: NotYet = look.late && isHurried(work, tookMs) && said !== null && !said.absent ? said : look;
    if (signal.aborted || tookMs >= work.timeoutMs) return failed(known.because, known.absent);
    said = known;
  }
}

async function lookOnce(kind: Verify, work: Verifying, tookMs: number, context: Context, signal: AbortSignal): Promise<Look> {
  switch (kind.kind) {
    case 'workers': {
      if (work.before === null) return { kind: 'never', because: 'its workers before the reload are not known' };
      return lookAtWorkers(work.before, kindOf(work.assign.handle).name(work.assign.handle), tookMs, context.proc);
    }
    case 'http': {
      const { placed } = work;
      const expected = expectedOf(kind.equals, placed, context);
      if (expected === null && kind.equals !== null)
        return { kind: 'never', because: 'the files it booted on have no name that it could answer with' };
      // What it says in the last moment is what it said for all of its time, should it be too busy to say it once more.
      const saidMs = isHurried(work, tookMs) ? work.timeoutMs : tookMs;
      return lookOverHttp(kind, expected, saidMs, Math.max(LAST_PAUSE_MS, work.timeoutMs - tookMs), signal, context);
    }
  }
}

/** What the app should answer; null where nothing is compared, or where its files have no name. */
function expectedOf(equals: Extract<Verify, { kind: 'http' }>['equals'], placed: Placed, { read }: Context): string | null {
  if (equals === null) return null;
  return equals === 'Revision' ? placed.revision : read(placed, equals.source, equals.key).trim();
}

function isHurried({ timeoutMs }: Verifying, tookMs: number): boolean {
  return timeoutMs - tookMs < Math.min(MOMENT_MS, timeoutMs * MOMENT_PART);
}

function failed(because: string, absent = false): Result {
  return { kind: 'failed', because: summaryLine(because, 400), told: true, ...(absent && { absent }) };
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
