/**
 * Collects what the messages say about the last rollout: what it changes, and which probe failed.
 */

import type { Millis, Progress } from '../../lib/model/situation.ts';
import { type RolloutNotes, summarizeChange } from '../../lib/policy/prose.ts';
import type { FailedProbe } from '../../lib/workloads/failed-probe.ts';
import type { Observed } from '../observe/observe.ts';

export type ProbeLookup = {
  readonly rollout: number;
  readonly endsAt: Millis;
  /** Null until the failed probe is found. */
  probe: FailedProbe | null;
};

/**
 * The notes stay in the status until the next rollout, because the candidate's content does not.
 */
export function collectNotes(
  { policy: { status }, contents }: Observed,
  progress: Progress,
  lookup: ProbeLookup | undefined,
): RolloutNotes {
  const kept = status?.rollout === progress.rollout ? status.memory : undefined;
  const summary = kept?.summary ?? summarize(progress, contents);
  const found = lookup?.rollout === progress.rollout ? lookup.probe : null;
  const failedProbe = found ?? kept?.failedProbe;
  return { ...(summary && { summary }), ...(failedProbe && { failedProbe }) };
}

function summarize(
  { rollout, stable, candidate, releases }: Progress,
  contents: Observed['contents'],
): string {
  const [from, to] = [stable, candidate].map((it) => contents.find(({ name }) => name === it));
  if (from === undefined || to === undefined) return '';
  const workloads = releases.filter((it) => it.rollout === rollout).map(({ owner }) => owner);
  return summarizeChange(from.sources, to.sources, [...new Set(workloads)]);
}
