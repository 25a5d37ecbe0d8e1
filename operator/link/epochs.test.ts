/**
 * An epoch is the pair [Lease transitions, sequence number]. Sidecars refuse an epoch below the
 * highest that they have seen, so a leader whose Lease was recreated must raise its transitions.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import type { Epoch } from '../../lib/protocol/protocol.ts';
import { createEpoch } from './epochs.ts';

const settled = () => new Promise(setImmediate);

test('the Lease is immediately raised above a higher epoch that pods report', async () => {
  const { epoch, context, raised } = anEpoch();
  context.seen = [37, 4];
  for (let i = 0; i < 3; i++) epoch.checkPods();
  await settled();
  assert.deepEqual(raised, [38]);
  assert.equal(epoch.value(), 38);
});

test('a pod that forges ever higher epochs raises the Lease ten times, then once a minute', async () => {
  const { epoch, context, raised, clock } = anEpoch();
  context.forge = (ours) => [ours + 100, 0];
  epoch.checkPods();
  for (let i = 0; i < 50; i++) {
    await settled();
    epoch.checkPods();
  }
  assert.equal(raised.length, 10);
  for (let minute = 1; minute <= 60; minute++) {
    clock.turn(60_000);
    await settled();
  }
  // The burst of 10, plus one for each of the 60 minutes.
  assert.equal(raised.length, 70);
  assert.ok(epoch.value() < 10_000);
});

test('an epoch from a policy status is not subject to the rate limit for pods', async () => {
  const { epoch, context, raised } = anEpoch();
  context.forge = (ours) => [ours + 100, 0];
  for (let i = 0; i < 20; i++) {
    epoch.checkPods();
    await settled();
  }
  context.forge = null;
  await epoch.raiseAbove(5_000);
  assert.equal(raised.at(-1), 5_001);
  await assert.rejects(
    epoch.raiseAbove(2_000_000_000),
    /is too high for a Lease: somebody edited the status of a policy by hand/,
  );
});

test('a former leader does not raise the Lease, and logs a warning', async () => {
  const { epoch, context, raised, warned } = anEpoch();
  context.isLeading = false;
  context.seen = [37, 4];
  epoch.checkPods();
  await settled();
  assert.deepEqual([raised, epoch.value()], [[], 1]);
  assert.deepEqual(warned, ['the Lease could not be raised yet']);
});

test('a postponed raise is cancelled when the leadership ends', async () => {
  const { epoch, context, raised, clock } = anEpoch();
  context.forge = (ours) => [ours + 100, 0];
  for (let i = 0; i < 11; i++) {
    epoch.checkPods();
    await settled();
  }
  epoch.stop();
  clock.turn(60_000);
  epoch.checkPods();
  await settled();
  assert.equal(raised.length, 10);
});

function anEpoch() {
  const clock = turnedClock();
  const raised: number[] = [];
  const warned: string[] = [];
  const context = {
    /** The highest epoch that a pod has reported. */
    seen: null as Epoch | null,
    /** Overrides `seen` with a lying pod's report, derived from our current transitions. */
    forge: null as ((ours: number) => Epoch) | null,
    isLeading: true,
  };
  const epoch = createEpoch({
    transitions: 1,
    election: {
      raise: async (to) => {
        if (!context.isLeading)
          throw new Error('only the leader may raise the transitions of the Lease');
        raised.push(to);
        return to;
      },
    },
    link: {
      lead: () => {},
      outrankedBy: () => {
        const seen = context.forge ? context.forge(epoch.value()) : context.seen;
        return seen !== null && seen[0] >= epoch.value() ? seen : null;
      },
    },
    log: { warn: (_fields: object, message: string) => void warned.push(message) },
    clock,
  });
  return { epoch, context, raised, warned, clock };
}
