import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ack, StepsMs } from '../../lib/protocol/protocol.ts';
import { createStopwatch } from './effects.ts';
import type { Effect } from '../state/work.ts';

const tried = { content: 'c', attempt: '7.1' };
const work = (kind: string, checked = true) =>
  ({ do: 'work', ticket: 1, work: { kind, assign: tried, checked } }) as unknown as Effect;
const ack = (changes: object = {}): Effect => ({
  do: 'ack',
  ack: { ...tried, outcome: { kind: 'applied' }, ...changes } as Ack,
});
const forward = ['stage', 'receive', 'precheck', 'swap', 'fire', 'verify'].map((kind) =>
  work(kind),
);
const back = [work('swap', false), work('precheck'), work('fire'), work('verify')];
const toOldLeader = ack({ outcome: { kind: 'refused', seen: [2, 1] } });

/** Each effect comes 10 ms after the one before. */
const cases: readonly [readonly Effect[], StepsMs | undefined, string][] = [
  [
    [...forward, ack()],
    { assign: 30, swap: 10, fire: 10, verify: 10 },
    'a try that ends well has four steps',
  ],
  [
    [...forward, ...back, ack()],
    { assign: 30, swap: 10, fire: 10, verify: 10, back: 40 },
    'the whole way back is one step',
  ],
  [
    [work('stage'), toOldLeader, ack()],
    { assign: 20 },
    'an answer to an earlier leader does not end the try',
  ],
  [[...forward, ack(), ack()], undefined, 'a repeated answer has no steps'],
  [[...forward, { do: 'abandon' }, ack()], undefined, 'a try that was left has no steps'],
  [[...forward, ack({ attempt: '8.1' })], undefined, 'the answer to another try has no steps'],
  [[work('verify'), ack()], undefined, 'a try that was taken up after a restart has no steps'],
];
for (const [effects, expected, title] of cases)
  test(title, () => {
    let now = 0;
    const timed = createStopwatch(() => now);
    const last = effects
      .map((effect) => {
        now += 10;
        return timed(effect);
      })
      .at(-1);
    assert.deepEqual(last?.do === 'ack' && last.ack.stepsMs, expected);
  });
