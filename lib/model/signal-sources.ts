/** Says whether the gates can see that an app fails requests. */

import type { SignalSource } from './situation.ts';

const REQUEST_SOURCES: readonly SignalSource[] = ['OwnSignal', 'RequestMetrics', 'AccessLog'];

/** Without such a source, an app can fail every request unseen. */
export function seesRequests(signals: readonly SignalSource[] = []): boolean {
  return signals.some((signal) => REQUEST_SOURCES.includes(signal));
}
