/**
 * Limits the lines that say that a pod has applied an edit. By default `kubectl logs` shows at most
 * 10 MiB, so a few edits of 10,000 pods would push out every warning.
 */

import { createBuckets } from '../../lib/limits/limiters.ts';
import type { Clock, Log } from '../../lib/process/process.ts';

export type LogRoutine = (
  fields: { readonly namespace: string; readonly [field: string]: unknown },
  message: string,
) => void;

/** For each namespace. */
const LINE_RATE = { perSecond: 10, burst: 1_000 };
const NOTICE_RATE = { perSecond: 1 / 60, burst: 1 };
const NOTICE = 'many pods are reporting: some of their lines appear only with --log-level debug';

/** Logs at the level `info` up to the limit, and at `debug` above it. */
export function createRoutineLog(
  log: Pick<Log, 'info' | 'debug'>,
  clock: Pick<Clock, 'now'>,
): LogRoutine {
  const mayLog = createBuckets(LINE_RATE, clock);
  const mayNotify = createBuckets(NOTICE_RATE, clock);
  return (fields, message) => {
    const { namespace } = fields;
    if (mayLog(namespace)) return log.info(fields, message);
    if (mayNotify(namespace)) log.info({ namespace }, NOTICE);
    log.debug(fields, message);
  };
}
