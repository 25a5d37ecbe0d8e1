import { test } from 'node:test';
import { inspect } from 'node:util';
import { hasLag } from './lag.ts';
import { armed } from './promises/floors.ts';
import { Broken } from './promises/judge.ts';
import { BrokenPromise, chooseSeeds, playSeeds, testFloors } from './seeds.ts';
import { shrink } from './shrink.ts';
import { tell } from './story.ts';

const STEPS_PER_SEED = 2_500;
/** With lag, more of the steps are reconciles, which cost the most. */
const STEPS_WITH_LAG = 2_000;
const SHRINK_MS = Number(process.env['SHRINK'] ?? 1) * 60_000;
/** A failure prints only the end of the log. */
const PRINTED_LOG_LINES = 60;

/** Registers the sidecar simulation as a test. `isOurs` splits the seeds between processes. */
export function simulate(isOurs: (seed: number) => boolean): void {
  const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 40)).filter(isOurs);
  if (seeds.length === 0) return;
  test('pods that reload keep every promise', (t) =>
    playSeeds(t, { simulation: 'reloads', variant: 'by sidecars', seeds }, (seed) => play(seed)));
  const fewSeeds = seeds.slice(0, Math.ceil(seeds.length / 8));
  test('pods that reload keep every promise while writes are refused', (t) =>
    playSeeds(
      t,
      { simulation: 'reloads', variant: 'with refused writes', seeds: fewSeeds },
      (seed) => play(seed, true),
    ));
  testFloors(armed, seeds);
}

/** A failure has the shortest story that was found, and how that story ended. */
async function play(seed: number, refusesWrites = false): Promise<void> {
  const story = await tell(seed, hasLag(seed) ? STEPS_WITH_LAG : STEPS_PER_SEED, refusesWrites);
  if (story.failure === null) return;
  const { failure, lines, log } = await shrink(story, SHRINK_MS);
  const shortStory = [
    `In short (${lines.length} of ${story.lines.length} lines):`,
    ...lines.map((line) => `  ${line}`),
  ];
  throw new BrokenPromise(failure instanceof Broken ? failure.promise : 'nothing throws', [
    failure instanceof Broken ? failure.message : inspect(failure),
    ...(SHRINK_MS > 0 ? shortStory : []),
    'How it ended:',
    ...log.slice(-PRINTED_LOG_LINES),
  ]);
}
