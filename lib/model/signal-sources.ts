/** Says whether the gates can see that an app fails requests. */

import type { SeenSignals } from './progress.ts';
import type { Gate, SignalSource } from './situation.ts';

const REQUEST_SOURCES: readonly SignalSource[] = ['OwnSignal', 'RequestMetrics', 'AccessLog'];

/** Without such a source, an app can fail every request unseen. */
export function seesRequests(signals: readonly string[] = []): boolean {
  return REQUEST_SOURCES.some((source) => signals.includes(source));
}

export function isBlind({ sources, gates }: Pick<SeenSignals, 'sources' | 'gates'>): boolean {
  return !seesRequests(sources) && gates.length === 0;
}

/** A dry run stops nothing, and the gate `refusal` only says whether the app has loaded an edit. */
export function canJudgeRequests(gate: Gate): boolean {
  return gate.kind === 'answers' ? !gate.isRejection : gate.kind === 'job' || !gate.dryRun;
}
