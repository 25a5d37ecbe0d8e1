/** Tells the operator which files the app has read, if that operator can parse the frame. */

import type { Assign } from '../../lib/protocol/protocol.ts';
import { MIN_READ_WATCH_MS, type Reads, type ReadsFrame } from '../../lib/protocol/reads.ts';
import type { ReadWatcher } from '../reads/read-watcher.ts';

export function createReadReporter(
  watcher: Pick<ReadWatcher, 'report' | 'setWatchMs'>,
  send: (frame: ReadsFrame) => unknown,
) {
  let isUnderstood = false;
  let lastSent = '';
  /** Returns the report, unless the operator has it. */
  const takeNews = (): Reads | null => {
    const report = watcher.report();
    const text = JSON.stringify(report, (key, value) => (/agoMs$/i.test(key) ? 0 : value));
    const isNews = text !== lastSent;
    lastSent = text;
    return isNews ? report : null;
  };
  const flush = (): void => {
    const report = isUnderstood ? takeNews() : null;
    if (report !== null) send({ type: 'reads', ...report });
  };
  return {
    flush,
    /** The field for a hello, which every operator accepts. */
    forHello(): { readonly reads?: Reads } {
      lastSent = '';
      const reads = takeNews();
      return reads === null ? {} : { reads };
    },
    assigned({ watchReadsMs }: Pick<Assign, 'watchReadsMs'>): void {
      isUnderstood = watchReadsMs !== undefined;
      watcher.setWatchMs(watchReadsMs ?? MIN_READ_WATCH_MS);
      flush();
    },
    /** Call this when the stream ends. The next operator may be an older one. */
    stop(): void {
      isUnderstood = false;
    },
  };
}
