/**
 * Samples the protected workload and its unprotected twin while a `make suite NAME=twin` story
 * plays. The samples are judged afterwards, and each change is also written to the story's trace
 * file.
 */

import { appendFileSync } from 'node:fs';
import { beginFacts, type Moment, noteMoment, type Sample } from './judge/facts.ts';
import { describeView, type Twins } from './judge/view.ts';
import type { Clock } from './stage/clock.ts';
import type { History } from './story/commits.ts';

export const SAMPLE_MS = 250;

export type Recording = ReturnType<typeof startRecording>;

/**
 * Records one workload. The caller, play.ts, updates the returned `state` at each step of the
 * story.
 */
export function startRecording(
  clock: Clock,
  history: History,
  viewTwins: () => Twins,
  traceFile: string,
  prefix: string,
) {
  const startedAt = clock.seconds();
  const seconds = () => clock.seconds() - startedAt;
  const state = { history, facts: beginFacts(history[0]) };
  const samples: Sample[] = [];
  const lastLines = { ours: '', plain: '' };

  function trace(line: string): void {
    appendFileSync(traceFile, `${seconds().toFixed(1).padStart(6)} ${prefix}${line}\n`);
  }

  function now(): Sample {
    const moment: Moment = { ...viewTwins(), at: seconds(), git: state.history[0] };
    return { ...moment, ...state.facts };
  }

  function takeSample(): void {
    const moment = now();
    state.facts = noteMoment(state.facts, moment);
    samples.push({ ...moment, ...state.facts });
    for (const side of ['ours', 'plain'] as const) {
      const line = describeView(moment[side]);
      if (line !== lastLines[side]) trace(`${side.padEnd(5)} ${line}`);
      lastLines[side] = line;
    }
  }

  takeSample();
  const timer = setInterval(takeSample, SAMPLE_MS);
  return { state, samples, seconds, now, trace, takeSample, stop: () => clearInterval(timer) };
}
