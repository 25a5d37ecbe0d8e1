/** Runs one process of `node:test`, and ends it if it hangs. */

import { run } from 'node:test';

export type TestProcess = {
  /** Several files share the process. */
  readonly files: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  /** The time limit of each test. */
  readonly testMs: number;
  /** The time limit of the process. Node has none: a failed test that leaves a server open would keep the process for ever. */
  readonly processMs: number;
};

/** The part of node's events that we read. */
export type TestEvent = {
  readonly type: string;
  readonly data: {
    readonly nesting?: number;
    readonly message?: string;
    readonly name?: string;
    readonly file?: string;
    readonly details?: { readonly error?: { readonly failureType?: string; readonly cause?: unknown } };
  };
};

/** All events of the process. If it was ended, `hang` says how far it had come; node then counts one cancelled test. */
export async function runTestProcess(given: TestProcess): Promise<{ readonly events: readonly TestEvent[]; readonly hang: string | null }> {
  const { files, env, testMs, processMs } = given;
  const signal = AbortSignal.timeout(processMs);
  const what = files.length === 1 ? { files } : { files: [`${import.meta.dirname}/../together.ts`], argv: files };
  const options = { ...what, concurrency: 1, timeout: testMs, signal, env }; // `env` is not in the types of Node 24 yet
  const events: TestEvent[] = [];
  for await (const event of run(options)) events.push(event as TestEvent);
  return {
    events,
    hang: signal.aborted ? `${files[0]}: its process was ended after ${processMs / 1000} s. ${describeLastTest(events)}` : null,
  };
}

/** Says which test a process had reached. */
export function describeLastTest(events: readonly TestEvent[]): string {
  // Node reports the process itself as a test, and that one begins first.
  const last = events
    .filter(({ type }) => type === 'test:dequeue')
    .slice(1)
    .at(-1)?.data;
  if (last === undefined) return 'No test had begun.';
  const hasEnded = events.some(({ type, data }) => type === 'test:complete' && data.name === last.name);
  return `The last test that began ${hasEnded ? 'had ended' : 'still ran'}: "${last.name}", in ${last.file}.`;
}
