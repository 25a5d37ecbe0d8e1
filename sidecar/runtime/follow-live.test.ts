/**
 * A sidecar that has been cut off from the operator for CUT_OFF_MS copies new edits to the app
 * itself, as the kubelet would. It skips an edit if the operator showed a sign of life, such as a
 * ping, after that edit, because the operator may have refused it.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CUT_OFF_MS, createLiveFollower } from './follow-live.ts';

/** Starts on version `a` at time 0. Each step is one poll. Returns the copied versions. */
function follow(
  ...steps: readonly { at: number; version: string; isReachable?: true; signsOfLife?: number }[]
): readonly string[] {
  let step: (typeof steps)[number] = { at: 0, version: 'a' };
  const copied: string[] = [];
  const poll = createLiveFollower({
    isReachable: () => step.isReachable === true,
    countSignsOfLife: () => step.signsOfLife ?? 0,
    readVersion: () => step.version,
    copy: () => copied.push(step.version) > 0,
    now: () => step.at,
  });
  for (step of steps) poll();
  return copied;
}

test('a sidecar that is cut off copies an edit once', () => {
  assert.deepEqual(follow({ at: CUT_OFF_MS, version: 'b' }, { at: 2 * CUT_OFF_MS, version: 'b' }), [
    'b',
  ]);
});

test('an edit waits through a change of the leader', () => {
  assert.deepEqual(follow({ at: CUT_OFF_MS - 1, version: 'b' }), []);
});

test('an edit that the operator has seen is never copied', () => {
  assert.deepEqual(
    follow(
      { at: 1, version: 'b', isReachable: true },
      { at: 9 * CUT_OFF_MS, version: 'b', signsOfLife: 1 },
    ),
    [],
  );
});

test('an edit is copied if the stream only looked open, because a firewall dropped its packets', () => {
  assert.deepEqual(
    follow({ at: 1, version: 'b', isReachable: true }, { at: 9 * CUT_OFF_MS, version: 'b' }),
    ['b'],
  );
});
