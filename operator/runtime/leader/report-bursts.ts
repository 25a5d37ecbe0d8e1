/**
 * Lets a burst of routine reports from sidecars share one reconcile. A reconcile looks at all pods
 * of its policy, so it would take the CPU from the sidecars that have yet to report.
 */

import type { Clock } from '../../../lib/process/process.ts';
import type { Report } from '../../link/report.ts';

/** A smaller policy's reconcile costs too little to wait for. */
const MIN_PODS = 500;
/** A burst has ended after this silence: 0.5 s for 10,000 pods. */
const QUIET_MS_PER_POD = 0.05;
/** A burst that goes on gets a reconcile after this many such times: 10 s for 10,000 pods. */
const MAX_WAITS = 20;

/** A refusal starts a rollback, and a starting pod waits for its files. Neither may wait. */
export function isRoutine(report: Report | undefined): boolean {
  return (
    report !== undefined && report.booted && report.running !== null && report.refused === null
  );
}

/**
 * Returns the function to call for each routine report, with its policy's key and number of pods.
 */
export function createReportBursts(enqueue: (key: string) => void, clock: Pick<Clock, 'after'>) {
  /** By policy in a burst: whether a report has come during the present wait. */
  const hasNews = new Map<string, boolean>();

  const wait = (key: string, quietMs: number, waitsLeft: number): void => {
    hasNews.set(key, false);
    clock.after(quietMs, () => {
      if (hasNews.get(key) && waitsLeft > 1) return wait(key, quietMs, waitsLeft - 1);
      hasNews.delete(key);
      enqueue(key);
    });
  };

  return (key: string, pods: number): void => {
    if (pods < MIN_PODS) enqueue(key);
    else if (hasNews.has(key)) hasNews.set(key, true);
    else wait(key, pods * QUIET_MS_PER_POD, MAX_WAITS);
  };
}
