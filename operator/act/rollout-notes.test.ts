import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import type { Progress } from '../../lib/model/situation.ts';
import type { Observed } from '../observe/observe.ts';
import { collectNotes } from './rollout-notes.ts';

type Step = readonly [seconds: number, sources: string, changes?: Partial<Progress>];
const NEW_TEMPLATE: Partial<Progress> = { reasons: [{ reason: 'RevisionWaits', revision: 'r1' }] };

/** Each step is a reconcile while r1 is stable. Returns the second at which the objects left r1. */
function findLeftAt(steps: readonly Step[]): number {
  let status: ReloadPolicyStatus = { sourceRevision: 'r1' };
  let before: Progress = { ...INITIAL_PROGRESS, stable: 'r1' };
  for (const [seconds, lastRead, changes] of steps) {
    const now = seconds * 1000;
    const progress = { ...INITIAL_PROGRESS, stable: 'r1', ...changes };
    const reading = { kind: 'present', changedBy: 'helm', editedAt: new Map([['web', now]]) };
    const situation = { progress: before, lastRead, now };
    const observed = { policy: { status }, contents: [], reading, situation };
    const memory = collectNotes(observed as unknown as Observed, progress, undefined);
    [status, before] = [{ sourceRevision: lastRead, memory }, progress];
  }
  return (status.memory?.leftStable?.at ?? 0) / 1000;
}

test('a second bad edit keeps the time of the first', () => {
  assert.equal(
    findLeftAt([
      [10, 'r2'],
      [100, 'r3'],
    ]),
    10,
  );
});

test('an upgrade that reverts the edit and brings a new template keeps that time, too', () => {
  assert.equal(
    findLeftAt([
      [10, 'r2'],
      [100, 'r1'],
      [102, 'r1', NEW_TEMPLATE],
    ]),
    10,
  );
});

test('a change after a revert, or after a success, has its own time', () => {
  assert.equal(
    findLeftAt([
      [10, 'r2'],
      [100, 'r1'],
      [900, 'r3'],
    ]),
    900,
  );
  const onR2 = { stable: 'r2' };
  assert.equal(
    findLeftAt([
      [10, 'r2'],
      [100, 'r2', onR2],
      [101, 'r3', onR2],
    ]),
    101,
  );
});
