import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { formatStory } from './regressions.ts';
import { Script } from './script.ts';

function play(script: Script, count: number, draw: () => string): readonly unknown[] {
  const clock = { now: 0 };
  const played: unknown[] = [script.value('kind', draw)];
  for (const event of script.events(clock, count, draw)) {
    played.push(
      event,
      script.thisSecond('action', () => null),
    );
    clock.now += 1_000;
    played.push(script.thisSecond('action', draw));
  }
  script.assertNamesAreKnown();
  return played;
}

test('a stored story plays as its seed did, whatever the generator does now', () => {
  const script = new Script(1);
  let draws = 0;
  const played = play(script, 3, () => `draw ${++draws}`);
  const { variant } = parse(formatStory('variant', script.story));
  assert.deepEqual(play(new Script(variant), 9, assert.fail), played);
});

test('a stored story fails if a value is missing or unknown', () => {
  const playWith = (settings: Record<string, unknown>) =>
    play(new Script({ settings, events: [] }), 0, assert.fail);
  assert.throws(() => playWith({}), /lacks "kind"/);
  assert.throws(() => playWith({ kind: 'Deployment', replica: 1 }), /does not read/);
});
