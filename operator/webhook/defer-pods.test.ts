/**
 * The first pods of a new workload may arrive before its policy is generated. The webhook *defers*
 * such a pod: it answers 429, and the pod's controller tries again.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { answerIn, aReview } from '../../lib/inject/testing/a-review.ts';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { Log } from '../../lib/process/process.ts';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { createDeferrals } from './defer-pods.ts';
import { createWebhook } from './webhook.ts';

const POD = {
  metadata: {
    name: 'web-0',
    labels: { app: 'web', 'controller-revision-hash': 'web-1' },
    ownerReferences: [
      { apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'u', controller: true },
    ],
  },
  spec: { containers: [{ name: 'app', envFrom: [{ configMapRef: { name: 'web' } }] }] },
};
const NEW: ReloadPolicy = { ...aPolicy({}), status: { observedGeneration: 0 } };
const RECONCILED: ReloadPolicy = { ...NEW, status: { observedGeneration: 1, phase: 'Healthy' } };

type Given = {
  readonly policies?: readonly ReloadPolicy[];
  /** The leader's answer: for how many milliseconds to defer pods. `away` if there is no leader. */
  readonly leader?: number | 'away' | Promise<never>;
  /** How long the lookup of policies takes. */
  readonly tookMs?: number;
  readonly isPinned?: boolean;
  readonly request?: object;
};

function aWebhook({ policies = [], leader = 20_000, tookMs = 0, isPinned, request }: Given = {}) {
  const clock = turnedClock();
  const leaderSays = { answer: leader, times: 0 };
  const answer = createWebhook({
    inject: () => [],
    policiesFor: async () => {
      clock.turn(tookMs);
      if (tookMs > 0) await setImmediate();
      return policies;
    },
    pin: async ({ pod }) => (isPinned ? { kind: 'pinned', pod } : { kind: 'none', message: '' }),
    beginDeferral: createDeferrals({
      known: () => policies,
      askDefer: async () => {
        leaderSays.times += 1;
        return await leaderSays.answer;
      },
      clock,
    }),
    onAnswer: () => {},
    log: { info: () => {} } as unknown as Log,
    now: clock.now,
  });
  const review = async () => answerIn((await answer(aReview({ object: POD, ...request }))).body);
  return { clock, review, leaderSays };
}

const CASES: readonly (readonly [Given, allowed: boolean, why: string])[] = [
  [{}, false, 'its policy does not exist yet'],
  [{ policies: [NEW] }, false, 'its policy is not reconciled yet'],
  [{ policies: [RECONCILED], tookMs: 2_400 }, false, 'the leader had no revision in time'],
  [{ policies: [RECONCILED] }, true, 'its policy has nothing to pin'],
  [{ policies: [NEW], tookMs: 2_400, isPinned: true }, true, 'it was pinned in time'],
  [{ leader: 0 }, true, 'no policy is coming'],
  [{ leader: 'away' }, true, 'there is no leader'],
  [{ request: { dryRun: true } }, true, 'it is a dry run'],
  [{ request: { object: { ...POD, spec: { containers: [] } } } }, true, 'it reads no config'],
  [{ request: { object: { ...POD, metadata: {} } } }, true, 'it has no workload'],
];
for (const [given, allowed, why] of CASES)
  test(`a first pod is ${allowed ? 'admitted' : 'deferred'}: ${why}`, async () => {
    assert.equal((await aWebhook(given).review()).allowed, allowed);
  });

test('a controller is told to retry until the deadline, and then its pod is admitted', async () => {
  const { clock, review } = aWebhook();
  assert.partialDeepStrictEqual(await review(), {
    status: { code: 429, details: { retryAfterSeconds: 2 } },
  });
  clock.turn(19_999);
  assert.equal((await review()).allowed, false);
  clock.turn(1);
  assert.equal((await review()).allowed, true);
});

test('a leader that gives up on the policy ends the wait, and one that is busy does not', async () => {
  for (const answer of [0, 'away'] as const) {
    const { review, leaderSays } = aWebhook();
    assert.equal((await review()).allowed, false);
    leaderSays.answer = answer;
    assert.equal((await review()).allowed, answer === 0);
  }
});

test('a slow review admits its pod if the leader has given up since the last try', async () => {
  const { review, leaderSays } = aWebhook({ tookMs: 2_000 });
  assert.equal((await review()).allowed, false);
  leaderSays.answer = 0;
  assert.equal((await review()).allowed, true);
});

test('each try costs the leader one question', async () => {
  const { review, leaderSays } = aWebhook({ tookMs: 2_000 });
  await review();
  await review();
  assert.equal(leaderSays.times, 2);
});

test('a leader that hangs does not make the review time out', async () => {
  const { clock, review } = aWebhook({ leader: new Promise(() => {}) });
  const answer = review();
  await setImmediate();
  clock.turn(2_800);
  assert.equal((await answer).allowed, true);
});
