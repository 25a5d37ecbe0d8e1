import { test } from 'node:test';
import { inspect } from 'node:util';
import { Broken } from './promises/judge.ts';
import { BrokenPromise, chooseSeeds, playSeeds } from './seeds.ts';
import { shrink } from './shrink.ts';
import { tell } from './story.ts';

const STEPS_A_SEED = 2_500;
const SHRINK_MS = Number(process.env['SHRINK'] ?? 1) * 60_000;
/** Of what is printed: how it ended is what matters. */
const LAST = 60;

/** Half of the seeds: the other half is told by another process, at the same time. */
export function simulate(isOurs: (seed: number) => boolean): void {
  const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 40)).filter(isOurs);
  if (seeds.length === 0) return;
  test('pods that reload keep every promise', (t) =>
    playSeeds(t, { simulation: 'reloads', variant: 'by sidecars', seeds }, play));
}

/** A failure has the shortest story that was found, and how that story ended. */
async function play(seed: number): Promise<void> {
  const story = await tell(seed, STEPS_A_SEED);
  if (story.failure === null) return;
  const { failure, lines, told } = await shrink(story, SHRINK_MS);
  const shortStory = [
    `In short (${lines.length} of ${story.lines.length} lines):`,
    ...lines.map((line) => `  ${line}`),
  ];
  throw new BrokenPromise(failure instanceof Broken ? failure.promise : 'nothing throws', [
    failure instanceof Broken ? failure.message : inspect(failure),
    ...(SHRINK_MS > 0 ? shortStory : []),
    'How it ended:',
    ...told.slice(-LAST),
  ]);
}
