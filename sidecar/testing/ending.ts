/** Helpers for tests that step through the simulated pod of fake-pod.ts. */

import assert from 'node:assert/strict';
import type { WorkResult } from '../state/work.ts';
import type { FakePod } from './fake-pod.ts';

/**
 * Finishes one piece of work after another, until work of this kind, such as `swap`, is pending.
 */
export function finishUntil(pod: FakePod, kind: string): void {
  for (let i = 0; pod.pending() !== kind && i < 20; i++) pod.finish();
  assert.equal(pod.pending(), kind);
}

/** One line for each ack that the sidecar has sent, such as `r2 applied Confirmed`. */
export function outcomes(pod: FakePod): string[] {
  return pod.acks.map(
    ({ revision, outcome }) =>
      `${revision} ${outcome.kind} ${outcome.kind === 'applied' ? outcome.proof : outcome.message}`,
  );
}

/** A failed result, to pass to `pod.finish`. */
export function refuse(message: string, appReached = false): WorkResult {
  return { kind: 'failed', message, appReached };
}
