import type { Millis, Plan, Progress } from '../../../lib/model/situation.ts';
import { sayVerdict } from '../../../lib/model/words.ts';

/** What is to be measured now, and of whom. */
export function measureLine({ measure }: Pick<Plan, 'measure'>): string {
  if (measure === null) return '  nothing is measured';
  const { rollout, wave, candidate, canary, control, fresh, warm, resting } = measure;
  const secondTry = `${fresh?.length ? `; new on stable: ${some(fresh)}` : ''}${warm?.length ? `; warm: ${some(warm)}` : ''}`;
  const rest = resting?.length ? `; resting: ${some(resting)}` : '';
  return `  rollout ${rollout}, wave ${wave + 1}: ${candidate} in ${some(canary)}, against ${some(control)}${secondTry}${rest}`;
}

/** How each gate stands. */
export function gateLines({ gates }: Pick<Plan, 'gates'>): readonly string[] {
  return gates.map((verdict) => `  ${verdict.kind}: ${sayVerdict(verdict)}`);
}

/** What was recorded of each wave, by the time since the rollout began. */
export function waveLines({ waves, startedAt }: Progress): readonly string[] {
  const since = (at: Millis) => `${(at - (startedAt ?? 0)) / 1000}s`;
  return waves.map(({ upTo, pods, openedAt, passedAt, approvedBy }) => {
    const passed = passedAt === null ? 'not passed' : `passed at ${since(passedAt)}`;
    return `  up to ${upTo}: ${pods} pods, opened at ${since(openedAt)}${approvedBy === null ? '' : ` by ${approvedBy}`}, ${passed}`;
  });
}

/** What may not be assigned, and since which rollout. */
export function quarantineLines({ quarantined }: Progress): readonly string[] {
  return quarantined.map(
    ({ revision, rollout, message }) => `  ${revision} since rollout ${rollout}: ${message}`,
  );
}

function some(pods: readonly string[]): string {
  return pods.length === 0 ? 'nobody' : pods.join(', ');
}
