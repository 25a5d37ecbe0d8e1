/**
 * A story is one run of the simulation: a list of lines such as `crash leader` or `tick 5000`,
 * which happenings.ts executes. `tell` generates a story from a seed, and `retell` replays one.
 * Both can finish with the same epilogue, in which the workload must come to rest and stay there.
 */

import { beginning, nextLine, pickStoryOptions } from './chance.ts';
import { happen } from './happenings.ts';
import { drawLag, hasLag } from './lag.ts';
import { seeded } from './random.ts';
import { restartWithoutOperator } from './rest.ts';
import { drawHandlerDelayMs } from './starting-apps.ts';
import { type Context, createContext } from './world.ts';

export type Story = {
  readonly lines: readonly string[];
  /** How many lines were executed, including those that `rest` ran. */
  readonly steps: number;
  /** The log: each executed line, followed by its effects. */
  readonly log: readonly string[];
  /** Null where every promise was kept. */
  readonly failure: unknown;
  /** The epilogue did not run, so any failure comes from `lines` alone. */
  readonly isEpilogueSkipped: boolean;
};

/** Plays random lines for `steps` steps, and then the epilogue. Stops at the first failure. */
export async function tell(seed: number, steps: number, refusesWrites = false): Promise<Story> {
  const options = pickStoryOptions(
    seeded(seed),
    refusesWrites,
    hasLag(seed) ? drawLag(seed) : null,
  );
  const context = createContext();
  const lines: string[] = [];
  const play = async (line: string) => {
    lines.push(line);
    await happen(context, line);
  };
  const handlerDelayMs = drawHandlerDelayMs(seed);
  if (handlerDelayMs > 0) await play(`handler ${handlerDelayMs}`);
  for (const line of beginning(options)) if (context.failure === null) await play(line);
  while (context.failure === null && context.steps < steps) await play(nextLine(context, options));
  return { lines, ...(await playEpilogue(context)) };
}

/** Replays the lines of a story, or a part of them. */
export async function retell(lines: readonly string[], withEpilogue: boolean): Promise<Story> {
  const context = createContext();
  for (const line of lines) if (context.failure === null) await happen(context, line);
  return { lines, ...(withEpilogue ? await playEpilogue(context) : storyOf(context, true)) };
}

/** Ends each freeze and pause, and deletes the competing policy. */
const LIFT_HOLDS = [
  'thaw shop',
  'thaw fleet-reload-system',
  'policy paused=no',
  'say present -pause',
  'rival gone',
];
/** In a workload at rest, none of these may reload an app. */
const HARMLESS_LINES = [
  'crash leader',
  'elect',
  'elect stale',
  'show leader pods anew',
  'show leader policies again',
  'show leader reloads again',
  'show leader requests again',
  'touch source',
  'touch policy',
  'clock 60000',
  'clock -60000',
  'tick 3600000',
  'collect leader',
];

async function playEpilogue(context: Context): Promise<Omit<Story, 'lines'>> {
  if (context.failure !== null) return storyOf(context, true);
  const names = [...context.pods.keys()];
  await happenAll(context, [
    'rest',
    ...names.map((pod) => `continue ${pod}`),
    'rest',
    ...LIFT_HOLDS,
    'rest',
  ]);
  context.promises.onQuietPeriod(true);
  const pods = names.flatMap((pod) => [`kill ${pod} now`, `break ${pod}`]);
  await happenAll(
    context,
    [...HARMLESS_LINES, ...pods].flatMap((line) => [line, 'rest']),
  );
  context.promises.onQuietPeriod(false);
  if (context.failure === null) await restartWithoutOperator(context);
  return storyOf(context, false);
}

function storyOf(
  { steps, log, failure }: Context,
  isEpilogueSkipped: boolean,
): Omit<Story, 'lines'> {
  return { steps, log, failure, isEpilogueSkipped };
}

async function happenAll(context: Context, lines: readonly string[]): Promise<void> {
  for (const line of lines) if (context.failure === null) await happen(context, line);
}
