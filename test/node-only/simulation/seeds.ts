/**
 * Which seeds a simulation plays, and how their results are judged.
 *
 * `make unit` plays fixed seeds, so that only a change of the code can fail it.
 * `make suite NAME=simulate` sets FROM to a new number each time. SEED replays one seed, or one
 * stored story.
 */

import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { inspect } from 'node:util';
import { SIMULATIONS } from '../../known-failures.ts';
import type { ArmedChecks } from '../../support/armed-checks.ts';
import { compareWithKnown } from '../../support/expected-failures.ts';
import { formatStory, isRegression, readRegressions } from './regressions.ts';
import { Script } from './script.ts';

const { SEED, FROM, FAILED_SEEDS } = process.env;
const PROGRESS_MS = 5_000;

export const areSeedsFixed = SEED === undefined && FROM === undefined;

/** `count` seeds in a row. */
export function chooseSeeds(count: number): readonly number[] {
  if (SEED !== undefined && isRegression(SEED)) return [];
  const first = Number(SEED ?? FROM ?? 1);
  assert.ok(
    Number.isInteger(first),
    'SEED and FROM must be whole numbers. SEED can also name a stored story',
  );
  assert.ok(count >= 1, 'a simulation needs at least one story');
  if (SEED !== undefined) return [first];
  return Array.from({ length: count }, (_, i) => first + i);
}

/** Ends a story. */
export class BrokenPromise extends Error {
  readonly rule: string;

  constructor(rule: string, report: readonly string[]) {
    super(report.filter((line) => line !== '').join('\n'));
    this.rule = rule;
  }
}

type Stories = {
  /** The start of the test file's name, which is what ONLY takes. */
  readonly simulation: string;
  /** A story is named like `restarts with actions, seed 7`. This is `with actions`. */
  readonly variant: string;
  readonly seeds: readonly number[];
};

/** Plays all seeds and stored stories, also after a failure. Each one that fails is a subtest. */
export async function playSeeds(
  t: TestContext,
  { simulation, variant, seeds }: Stories,
  play: (seed: number, script: Script) => Promise<void>,
): Promise<void> {
  const regressions = FROM === undefined ? readRegressions(simulation, variant, SEED) : [];
  const stories = [
    ...seeds.map((seed) => ({ id: seed, title: `seed ${seed}`, source: seed })),
    ...regressions.map(({ name, story }) => ({ id: name, title: name, source: story })),
  ];
  let reportedAt = performance.now();
  for (const [index, { id, title, source }] of stories.entries()) {
    const name = `${simulation} ${variant}, ${title}`;
    if (!areSeedsFixed && performance.now() > reportedAt + PROGRESS_MS) {
      console.log(`${name} (${index + 1} of ${seeds.length})`);
      reportedAt = performance.now();
    }
    // A story never yields to the event loop, which has to write the output.
    await setImmediate();
    const script = new Script(source);
    const broken = await play(script.seed, script)
      .then(() => script.assertNamesAreKnown())
      .then(() => null, asBrokenPromise);
    const hasWholeStory = broken === null && script.story.events.length > 0;
    if (SEED !== undefined && hasWholeStory) console.log(formatStory(variant, script.story));
    const verdict = compareWithKnown(SIMULATIONS, name, broken === null ? [] : [broken.rule]);
    if (verdict.kind === 'known') {
      t.diagnostic(`known failure: ${name}: ${verdict.message}`);
      if (SEED !== undefined) console.log(broken?.message);
    }
    if (verdict.kind === 'failed') {
      const replay = `Replay: ONLY=${simulation} SEED=${id} make suite NAME=simulate`;
      // `make suite NAME=simulate` prints this file last.
      if (FAILED_SEEDS) appendFileSync(FAILED_SEEDS, `${verdict.message}. ${replay}\n`);
      await t.test(name, () => assert.fail([verdict.message, broken?.message, replay].join('\n')));
    }
  }
  if (regressions.length > 0) t.diagnostic(`stored stories: ${regressions.length}`);
  if (FROM !== undefined) t.diagnostic(`${seeds.length} seeds from ${seeds[0]} to ${seeds.at(-1)}`);
}

/** In fewer stories, a check may miss its floor by chance. */
const MIN_SEEDS_FOR_FLOORS = 20;

/** Registers a test that prints how often each check was armed. Call this after the other tests. */
export function testFloors(armed: ArmedChecks<never>, seeds: readonly number[]): void {
  test('each check was armed often enough', (t) => {
    for (const line of armed.report()) t.diagnostic(line);
    if (seeds.length >= MIN_SEEDS_FOR_FLOORS) assert.deepEqual(armed.belowFloor(), []);
  });
}

function asBrokenPromise(error: unknown): BrokenPromise {
  if (error instanceof BrokenPromise) return error;
  return new BrokenPromise('nothing throws', [inspect(error)]);
}
