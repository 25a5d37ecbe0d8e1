/** Answers the operator's `check`: could the handle be fired? It changes no file and no state. */

import type { Check, Checked } from '../../lib/protocol/protocol.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import { findMissingKey } from '../handles/check-logins.ts';
import { checkPort } from '../handles/check-port.ts';
import { findCheckFault } from '../handles/exec/check-files.ts';
import { exec } from '../handles/exec/exec.ts';
import { runnerFor } from '../handles/index.ts';
import type { CheckContext } from '../handles/kind.ts';

const REPEAT_MS = 3_000;

type Dependencies = {
  readonly context: CheckContext;
  readonly sleep: (ms: number) => Promise<unknown>;
  readonly send: (frame: Checked) => unknown;
};

export function createHandleChecker({ context, sleep, send }: Dependencies) {
  let newest: Check | null = null;
  return {
    /** Repeats the check until it passes, or another one begins. */
    async start(check: Check): Promise<void> {
      newest = check;
      // The loop of `handle.check` can be killed, like that of `exec`.
      const { recheckMs } = check.handle.check ? exec : runnerFor(check.handle);
      let reported: string | null | undefined;
      for (let waitedMs = 0; ; waitedMs += REPEAT_MS) {
        const fault = await findFault(check, context).catch((error) => errorSummary(error));
        if (newest !== check) return;
        if (fault !== reported && (fault === null || waitedMs >= check.graceMs)) {
          reported = fault;
          send({ type: 'checked', digest: check.digest, fault });
        }
        const pauseMs = fault === null ? recheckMs : REPEAT_MS;
        if (pauseMs === undefined) return;
        await sleep(pauseMs);
      }
    },
    /** Call this when the stream ends. The next operator may be too old to read an answer. */
    stop(): void {
      newest = null;
    },
  };
}

async function findFault({ handle, containerId }: Check, context: CheckContext) {
  const fault =
    findMissingKey(handle, context.logins) ??
    (await runnerFor(handle).findFault?.(handle, containerId, context)) ??
    (handle.check && (await findCheckFault(handle.check, context)));
  if (fault) return fault;
  return handle.verify?.kind === 'http' ? await checkPort(handle.verify.port, context.proc) : null;
}
