/**
 * `make suite NAME=twin`: is a protected workload ever worse off than its plain twin? See
 * README.md.
 */

import { randomInt } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { mkdirSync } from 'node:fs';
import { TWIN } from '../../known-failures.ts';
import { type Check, pickChecks } from './checks.ts';
import { type ArmedTally, createTally } from './judge/armed.ts';
import type { Sample } from './judge/facts.ts';
import { findObstacle, type Options, parseOptions } from './options.ts';
import { type Context, type Outcome, UNPLAYED } from './play.ts';
import { formatDetails, formatReplay, formatTable, judgeCheck, type Result } from './results.ts';
import { type Job, playJobs } from './schedule.ts';
import { countRefusals } from './stage/refusals.ts';
import { createStage } from './stage/stage.ts';
import { FIRST_AUTO_SEED } from './story/draw-auto.ts';
import { FIRST_HARM_SEED } from './story/draw-harms.ts';
import { shrinkStory } from './story/shrink.ts';
import { formatStory, type Story } from './story/story.ts';

const PROGRESS_MS = 20_000;
const SEEDS_PER_HARM_SEED = 5;
/** Most stories with Auto need real pods, and take minutes. */
const SEEDS_PER_AUTO_SEED = 10;
/** In a shorter run, chance decides how often a check is armed. */
const MIN_STORIES_FOR_FLOORS = 120;
const MIN_SEEDS_FOR_FLOORS = 40;

try {
  const options = parseOptions(process.env);
  const checks = chooseChecks(options);
  if (options.printsOnly)
    for (const it of checks) console.log(`${it.name}\t${formatStory(it.story)}`);
  else process.exitCode = (await run(checks, options)) ? 0 : 1;
} catch (error) {
  console.error(String(error));
  process.exit(2);
}

function chooseChecks({ only, seedCount }: Options): readonly Check[] {
  const asked = [only, ...process.argv.slice(2)].flatMap(pickChecks);
  if (asked.length > 0) return asked;
  if (seedCount === 0) return pickChecks('regressions');
  const first = randomInt(1_000_000);
  const range = (from: number, count: number) => `${from}-${from + count - 1}`;
  const seeds = [
    range(first, seedCount),
    range(FIRST_HARM_SEED + first, Math.ceil(seedCount / SEEDS_PER_HARM_SEED)),
    range(FIRST_AUTO_SEED + first, Math.ceil(seedCount / SEEDS_PER_AUTO_SEED)),
  ].join(' ');
  console.log(
    `The regressions, and then new seeds. To repeat these: make suite NAME=twin ONLY='${seeds}'`,
  );
  return pickChecks(`regressions ${seeds}`);
}

/** True if no check failed. */
async function run(checks: readonly Check[], options: Options): Promise<boolean> {
  const playable = checks.filter(({ name, story }) => {
    const obstacle = findObstacle(story, options);
    if (obstacle !== null) console.log(`skipped ${name}: ${obstacle}`);
    return obstacle === null;
  });
  if (playable.length === 0) throw new Error('no story can be played');
  mkdirSync(options.traces, { recursive: true });
  console.log(`Playing ${playable.length} stories. Their traces go to ${options.traces}.`);

  const hasDaemonSets = playable.some(({ story }) => story.shape.kind === 'DaemonSet');
  const context = { options, signal: abortOnSignal(), stage: await createStage({ hasDaemonSets }) };
  try {
    const tallies = { all: createTally(), seeds: createTally() };
    const drawn = new Set(playable.filter((it) => !it.isRegression).map(({ story }) => story));
    const onSamples = (samples: readonly Sample[], story: Story) => {
      tallies.all.add(samples);
      if (drawn.has(story)) tallies.seeds.add(samples);
    };
    const results = await playChecks({ ...context, onSamples }, playable);
    const failed = results.filter(({ verdict }) => verdict.kind === 'failed');
    await shrinkFailures(context, failed);
    console.log(`\n${formatTable(results, checks.length - results.length)}`);
    const hasRegressions = playable.length > drawn.size;
    const belowFloor = [
      ...(hasRegressions ? await reportAll(context, tallies.all, results.length) : []),
      ...reportSeeds(tallies.seeds, drawn.size),
    ];
    for (const line of belowFloor) console.log(`failed  below its floor: ${line}`);
    return failed.length === 0 && belowFloor.length === 0 && !context.signal.aborted;
  } finally {
    await context.stage.close();
  }
}

function printTally(title: string, tally: ArmedTally): void {
  console.log(`\n${title}: ${tally.describeBadCommits()}\n${tally.report().join('\n')}`);
}

/** Prints how often the drawn stories armed each check. Returns the lines below their floor. */
function reportSeeds(seeds: ArmedTally, count: number): readonly string[] {
  if (count > 0) printTally('The seeds alone', seeds);
  if (count < MIN_SEEDS_FOR_FLOORS) return [];
  return seeds.commonBelowFloor().map((line) => `in the seeds alone, ${line}`);
}

/** The same for a run with regressions, which also arm the rare checks. */
async function reportAll({ stage }: Context, all: ArmedTally, count: number) {
  printTally('All stories', all);
  const refusals = [...(await countRefusals(stage.run))];
  console.log(`Refused writes: ${refusals.map((it) => it.join(' ')).join(', ')}`);
  if (count < MIN_STORIES_FOR_FLOORS) return [];
  const unused = refusals.filter(([, times]) => times === 0);
  return [...all.belowFloor(), ...unused.map(([write]) => `refuse=${write} refused nothing`)];
}

/** After the first Ctrl-C, the stories stop and delete their namespaces. */
function abortOnSignal(): AbortSignal {
  const controller = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => controller.abort());
  setMaxListeners(0, controller.signal);
  return controller.signal;
}

async function playChecks(context: Context, checks: readonly Check[]): Promise<readonly Result[]> {
  const results = new Map<Check, Result>();
  const jobs = checks.flatMap((check) => {
    const outcomes: Outcome[] = [];
    const onDone = (outcome: Outcome) => {
      outcomes.push(outcome);
      if (outcomes.length < check.copies || context.signal.aborted) return;
      const result = judgeCheck(TWIN, check, outcomes);
      results.set(check, result);
      console.log(formatDetails(result));
    };
    return Array.from({ length: check.copies }, () => ({ story: check.story, onDone }));
  });
  await playWithProgress(context, jobs);
  return checks.flatMap((check) => results.get(check) ?? []);
}

/** All failures share the time. The round that is playing when the time ends is cut off. */
async function shrinkFailures(context: Context, failed: readonly Result[]): Promise<void> {
  const { options } = context;
  const timeout = AbortSignal.timeout(options.shrinkMinutes * 60_000);
  const signal = AbortSignal.any([context.signal, timeout]);
  setMaxListeners(0, signal);
  const hasTime = () => options.shrinkMinutes > 0 && !timeout.aborted && !signal.aborted;
  for (const { name, story, broken, isRegression } of failed) {
    const [rule = UNPLAYED] = broken;
    const findFailing = (stories: readonly Story[]) => {
      console.log(`Shrinking ${name}: which of ${stories.length} shorter stories break ${rule}?`);
      return findBreaking({ ...context, signal }, stories, rule);
    };
    const canShrink = !isRegression && rule !== UNPLAYED;
    const shortest = canShrink ? await shrinkStory(story, { findFailing, hasTime }) : story;
    console.log(`To replay ${name}: ${formatReplay(shortest, options)}`);
  }
}

async function findBreaking(context: Context, stories: readonly Story[], rule: string) {
  const breaking = new Set<Story>();
  const playable = stories.filter((story) => findObstacle(story, context.options) === null);
  const jobs = playable.map((story) => ({
    story,
    onDone: ({ faults }: Outcome) => {
      if (faults.some((fault) => fault.rule === rule)) breaking.add(story);
    },
  }));
  await playWithProgress(context, jobs);
  return stories.filter((story) => breaking.has(story));
}

async function playWithProgress(context: Context, jobs: readonly Job[]): Promise<void> {
  const startedAt = performance.now();
  let done = 0;
  const timer = setInterval(() => {
    const seconds = (performance.now() - startedAt) / 1000;
    const slowdown = context.stage.clock.slowdown();
    const lag = slowdown > 1 ? `. The cluster lags: a second takes ${slowdown.toFixed(1)} s` : '';
    console.log(`... ${done} of ${jobs.length} plays ended in ${seconds.toFixed()} s${lag}`);
  }, PROGRESS_MS);
  const counted = jobs.map(({ story, onDone }) => ({
    story,
    onDone: (outcome: Outcome) => {
      done++;
      onDone(outcome);
    },
  }));
  await playJobs(context, counted).finally(() => clearInterval(timer));
}
