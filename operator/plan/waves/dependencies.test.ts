/** A release begins at 100 s, and its master is Ready at 160 s. All times are in seconds. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetPod } from '../../../lib/model/situation.ts';
import type { PodAnswer } from '../state/index.ts';
import { excuseByDependencies } from './dependencies.ts';
import { failedAnswer } from './reload-answer.ts';

type Story = {
  restarts: number[];
  /** The canary is Ready now, and was first Ready at this time. */
  readyAt?: number;
  cause?: 'ended' | 'config';
  masterReadyAt?: number;
  now?: number;
};

function judgeStrictly({ ready, startedAt }: TargetPod): PodAnswer {
  return ready && startedAt.length === 0 ? { kind: 'applied' } : failedAnswer('PodRestarted', '');
}

function answer({ restarts, readyAt, cause, masterReadyAt = 160, now = 250 }: Story) {
  const snapshot = {
    now: now * 1000,
    policy: { timeoutMs: 300_000 },
    rollout: { waves: [{ openedAt: 100_000 }] },
    dependencies: [{ name: 'master', readyAt: masterReadyAt * 1000, hasCrashed: false }],
  };
  const pod = {
    role: 'released',
    ready: readyAt !== undefined,
    unreadySince: readyAt === undefined ? 100_000 : null,
    startedAt: restarts.map((at) => at * 1000),
    pin: { firstReadyAt: readyAt && readyAt * 1000, trouble: cause && { cause } },
  };
  return excuseByDependencies(snapshot as never, pod as never, judgeStrictly).kind;
}

const cases: [Story, expected: PodAnswer['kind'], why: string][] = [
  [{ restarts: [110, 150], cause: 'ended' }, 'awaited', 'is still in its back-off'],
  [{ restarts: [150, 200] }, 'awaited', 'is in its first start since the master is back'],
  [{ restarts: [150, 200], cause: 'ended' }, 'failed', 'exits after that start, too'],
  [{ restarts: [150, 200, 240] }, 'failed', 'is restarted again by its probe'],
  [{ restarts: [], cause: 'config' }, 'failed', 'cannot start its container'],
  [{ restarts: [], now: 480 }, 'failed', 'is not Ready a whole timeout after the master'],
  [{ restarts: [150, 200], readyAt: 105 }, 'applied', 'has recovered after its back-off'],
  [
    { restarts: [150, 200], readyAt: 165 },
    'failed',
    'was Ready after the master, and then crashed',
  ],
  [{ restarts: [110], masterReadyAt: 0 }, 'failed', 'fails beside a master that never stopped'],
];

for (const [story, expected, why] of cases)
  test(`the answer is "${expected}" for a canary that ${why}`, () =>
    assert.equal(answer(story), expected));
