import { beginning, luckOf, nextLine } from './chance.ts';
import { happen } from './happenings.ts';
import { seeded } from './random.ts';
import { createContext, type Context } from './world.ts';

export type Story = {
  readonly lines: readonly string[];
  /** Happenings, those at rest included. */
  readonly steps: number;
  /** The lines, those at rest, and what followed from each. */
  readonly told: readonly string[];
  /** Null where every promise was kept. */
  readonly failure: unknown;
  /** It broke within the lines, and not in what is done at the end of every story. */
  readonly isBrokenBefore: boolean;
};

/** What happens by the luck of this seed, for so many steps; then all comes to rest, and calm must stay calm. */
export async function tell(seed: number, steps: number): Promise<Story> {
  const luck = luckOf(seeded(seed));
  const context = createContext();
  const lines: string[] = [];
  const next = async (line: string) => {
    lines.push(line);
    await happen(context, line);
  };
  for (const line of beginning(luck)) if (context.failure === null) await next(line);
  while (context.failure === null && context.steps < steps) await next(nextLine(context, luck));
  return { lines, ...(await end(context)) };
}

/** The same lines again, or some of them; without what is done at the end where that is not in question. */
export async function retell(lines: readonly string[], isEnded: boolean): Promise<Story> {
  const context = createContext();
  for (const line of lines) if (context.failure === null) await happen(context, line);
  return { lines, ...(isEnded ? await end(context) : storyOf(context, true)) };
}

/** Whatever a person holds is let go. */
const LET_GO = [
  'thaw shop',
  'thaw fleet-reload-system',
  'policy paused=no',
  'say present -pause',
  'rival gone',
];
/** Restarts, changes of leader, new lists, broken streams and annotations, with nothing else going on. */
const CALM = [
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

async function end(context: Context): Promise<Omit<Story, 'lines'>> {
  if (context.failure !== null) return storyOf(context, true);
  const names = [...context.pods.keys()];
  await happenAll(context, [
    'rest',
    ...names.map((pod) => `continue ${pod}`),
    'rest',
    ...LET_GO,
    'rest',
  ]);
  context.promises.isCalm(true);
  const pods = names.flatMap((pod) => [`kill ${pod} now`, `break ${pod}`]);
  await happenAll(
    context,
    [...CALM, ...pods].flatMap((line) => [line, 'rest']),
  );
  context.promises.isCalm(false);
  return storyOf(context, false);
}

function storyOf({ steps, told, failure }: Context, isBrokenBefore: boolean): Omit<Story, 'lines'> {
  return { steps, told, failure, isBrokenBefore };
}

async function happenAll(context: Context, lines: readonly string[]): Promise<void> {
  for (const line of lines) if (context.failure === null) await happen(context, line);
}
