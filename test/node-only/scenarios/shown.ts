/** Formats the output of the scenario verbs `measuring`, `gates`, `waves` and `quarantine`. */

import type { Millis, Plan, Progress } from '../../../lib/model/situation.ts';
import { sayVerdict } from '../../../lib/model/words.ts';

/** The groups of pods that the plan asks the gates to measure. */
export function measureLine({ measure }: Pick<Plan, 'measure'>): string {
  if (measure === null) return '  nothing is measured';
  const { rollout, wave, candidate, canary, control, fresh, warm, resting } = measure;
  const group = (label: string, pods?: readonly string[] | null) =>
    pods?.length ? `; ${label}: ${listPods(pods)}` : '';
  const otherGroups =
    group('new on stable', fresh) + group('warm', warm) + group('resting', resting);
  return `  rollout ${rollout}, wave ${wave + 1}: ${candidate} in ${listPods(canary)}, against ${listPods(control)}${otherGroups}`;
}

export function gateLines({ gates }: Pick<Plan, 'gates'>): readonly string[] {
  return gates.map((verdict) => `  ${verdict.kind}: ${sayVerdict(verdict, 'Gate').message}`);
}

/** One line for each opened wave. Times are relative to the start of the rollout. */
export function waveLines({ waves, startedAt }: Progress): readonly string[] {
  const since = (at: Millis) => `${(at - (startedAt ?? 0)) / 1000}s`;
  return waves.map(({ upTo, pods, openedAt, passedAt, approvedBy }) => {
    const passed = passedAt === null ? 'not passed' : `passed at ${since(passedAt)}`;
    return `  up to ${upTo}: ${pods} pods, opened at ${since(openedAt)}${approvedBy === null ? '' : ` by ${approvedBy}`}, ${passed}`;
  });
}

export function quarantineLines({ quarantined }: Progress): readonly string[] {
  return quarantined.map(
    ({ revision, rollout, message }) => `  ${revision} since rollout ${rollout}: ${message}`,
  );
}

function listPods(pods: readonly string[]): string {
  return pods.length === 0 ? 'nobody' : pods.join(', ');
}
