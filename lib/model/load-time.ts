/** How long an app may take to load files that the sidecar has swapped. */

import type { Millis, Policy } from './policy.ts';

/** Some apps poll their files once a minute. */
const WATCH_MS: Millis = 70_000;

export function loadEndsAt(
  swappedAt: Millis,
  { timeoutMs, watchesFiles }: Pick<Policy, 'timeoutMs' | 'watchesFiles'>,
): Millis {
  return swappedAt + Math.max(timeoutMs, watchesFiles ? WATCH_MS : 0);
}
