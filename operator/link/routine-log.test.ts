import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { createRoutineLog } from './routine-log.ts';

test('after 1,000 pods, the log says once that the others are at the level debug', () => {
  const { lines } = afterLargeWave();
  assert.deepEqual(lines.slice(999), [
    'info: pod applied',
    'info: many pods are reporting: some of their lines appear only with --log-level debug',
    'debug: pod applied',
    'debug: pod applied',
  ]);
});

test('a large wave hides no line of another namespace', () => {
  const { lines, logRoutine } = afterLargeWave();
  logRoutine({ namespace: 'bank' }, 'pod applied');
  assert.equal(lines.at(-1), 'info: pod applied');
});

test('the canary of the next rollout is logged', () => {
  const { lines, logRoutine, clock } = afterLargeWave();
  clock.turn(1_000);
  logRoutine({ namespace: 'shop' }, 'pod applied');
  assert.equal(lines.at(-1), 'info: pod applied');
});

function afterLargeWave() {
  const lines: string[] = [];
  const at = (level: string) => (_: object, message: string) => lines.push(`${level}: ${message}`);
  const clock = turnedClock();
  const logRoutine = createRoutineLog({ info: at('info'), debug: at('debug') }, clock);
  for (let pod = 0; pod < 1_002; pod++) logRoutine({ namespace: 'shop' }, 'pod applied');
  return { lines, logRoutine, clock };
}
