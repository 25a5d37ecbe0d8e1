/**
 * A pod's *answer* is the planner's verdict on it during a rollout: `applied`, `failed`, or
 * `awaited` until a deadline. `startedAt` lists the times at which its containers started.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Owner, TargetPod } from '../../../lib/model/situation.ts';
import {
  aCluster,
  aPolicy,
  aRestartingCluster,
  change,
} from '../../../test/node-only/fake-cluster/index.ts';
import { anOwner } from '../../../test/node-only/fake-cluster/scripted-pods.ts';
import type { PodAnswer } from '../state/index.ts';
import { viewOf } from '../steps/index.ts';
import { readAnswer } from './answer.ts';

const T = 1_000_000;

/**
 * The answer of a pod that has run r2 since T. The bake began 1 s later, and two restarts are
 * allowed. The pod has 25 s to answer: a timeout of 20 s, plus 5 s for transit.
 */
function answerAt(now: number, changes: Partial<TargetPod>, workloads: Owner[] = []): PodAnswer {
  const fake = aCluster(1, aPolicy({ timeoutMs: 20_000, restarts: 2 }));
  const { progress } = fake.reconcile();
  change(fake, 'pod-1', {
    running: { revision: 'r2', at: T, proof: 'Confirmed' },
    asked: null,
    ready: false,
    startedAt: [],
    ...changes,
  });
  const situation = { ...fake.situation(), now, workloads };
  const [pod] = situation.pods;
  assert.ok(pod);
  return readAnswer(
    viewOf(situation, { ...progress, candidate: 'r2', bakeStartedAt: T + 1_000 }),
    pod,
    'r2',
  );
}

test('the timeout counts from the latest allowed restart', () => {
  const answer = answerAt(T + 30_000, { startedAt: [T + 5_000, T + 29_000] });
  assert.deepEqual(
    [answer.kind, answer.kind === 'awaited' && answer.until],
    ['awaited', T + 54_000],
  );
});

test('a pod that disconnects after its assignment fails one timeout after the disconnect', () => {
  const lost = (now: number) =>
    answerAt(now, {
      link: { kind: 'away', since: T + 5_000 },
      running: { revision: 'r1', at: T, proof: 'Confirmed' },
    });
  const waiting = lost(T + 29_000);
  assert.deepEqual(
    [waiting.kind, waiting.kind === 'awaited' && waiting.until],
    ['awaited', T + 30_000],
  );
  assert.deepEqual(lost(T + 30_000), {
    kind: 'failed',
    failure: { reason: 'PodLost', message: 'pod-1 was asked and has been disconnected since' },
  });
});

for (const proof of ['Booted', 'Adopted'] as const) {
  test(`only restarts during the bake count for an app whose files were ${proof}`, () => {
    const answerAfter = (filesAt: number, startedAt: readonly number[]) =>
      answerAt(T + 9_000, {
        running: { revision: 'r2', at: filesAt, proof },
        ready: true,
        startedAt,
      }).kind;
    const beforeBake = [T + 100, T + 200, T + 300, T + 400];
    const inBake = [T + 3_000, T + 4_000, T + 5_000];
    assert.equal(answerAfter(T, beforeBake), 'applied');
    assert.equal(answerAfter(T, [...beforeBake, ...inBake]), 'failed');
    assert.equal(answerAfter(T, inBake), 'applied', 'the first start is no restart');
    assert.equal(
      answerAfter(T + 2_000, [...inBake, T + 6_000]),
      'applied',
      'it joined the bake late',
    );
  });
}

test('an unready pod that applied during the bake gets the full timeout', () => {
  const answer = answerAt(T + 10_000, {
    running: { revision: 'r2', at: T + 2_000, proof: 'Confirmed' },
  });
  assert.deepEqual(
    [answer.kind, answer.kind === 'awaited' && answer.until],
    ['awaited', T + 27_000],
  );
});

test('a replaced pod in a crash loop fails 30 s after its first crash', async () => {
  const fake = await aRestartingCluster(1);
  const situation = fake.situation();
  const [pod] = situation.pods;
  const revision = fake.progress?.stable ?? '';
  assert.ok(pod && fake.progress);
  const crashing = {
    ...pod,
    running: { revision, at: T, proof: 'Booted' },
    startedAt: [T + 10_000, T + 35_000],
  } as const;
  const snapshot = viewOf(situation, fake.progress);
  const kinds = [39_000, 40_000].map(
    (ms) => readAnswer({ ...snapshot, now: T + ms }, crashing, revision).kind,
  );
  assert.deepEqual(kinds, ['awaited', 'failed']);
});

test('the first starts of three containers are no crash loop, so a slow start is awaited', async () => {
  const fake = await aRestartingCluster(1, 'good 1', 'Deployment');
  const [replaced] = fake.situation().pods;
  assert.ok(replaced && fake.progress);
  const { pin: _, ...pod } = replaced;
  const view = viewOf({ ...fake.situation(), now: T + 200_000 }, fake.progress);
  const booting = {
    ...pod,
    ready: false,
    running: { revision: 'r2', at: T, proof: 'Booted' },
    startedAt: [T, T + 1_000, T + 2_000],
  } as const;
  assert.equal(readAnswer(view, { ...booting, firstStarts: 3 }, 'r2').kind, 'awaited');
  assert.equal(readAnswer(view, booting, 'r2').kind, 'failed');
});

// A bake does not wait for a pod that is still booting, as after a scale-up from zero.
for (const [unreadySince, kind, title] of [
  [T - 3_000, 'awaited', 'may finish its start'],
  [T + 2_000, 'failed', 'fails if it has been Ready'],
] as const)
  test(`an unready pod that got its first files before the bake ${title}`, () => {
    const running = { revision: 'r2', at: T, proof: 'Booted' } as const;
    const answer = answerAt(T + 15_000, { running, startedAt: [T], unreadySince });
    assert.equal(answer.kind, kind);
  });

test('a pod in back-off has time to start on the revision, whatever it restarted on before', () => {
  const inBackOff = {
    running: { revision: 'r2', at: T + 2_000, proof: 'Booted' },
    startedAt: [1_000, 2_000, 3_000, 4_000],
    endedAt: [T - 5_000],
    unreadySince: T - 5_000,
  } as const;
  const crashesAgain = { startedAt: [1_000, 2_000, T + 30_000], endedAt: [T + 31_000] };
  for (const workloads of [[anOwner(1)], []]) {
    const kindAfter = (changes: Partial<TargetPod>) =>
      answerAt(T + 100_000, { ...inBackOff, ...changes }, workloads).kind;
    assert.deepEqual([kindAfter({}), kindAfter(crashesAgain)], ['awaited', 'failed']);
  }
});

test('a pod that exits on the revision fails with that exit', () => {
  const messageAfter = (at: number) => {
    const exit = { at, message: 'container app exited with code 1' };
    const answer = answerAt(T + 60_000, { startedAt: [1_000, T + 2_000], exit });
    return answer.kind === 'failed' && answer.failure.message;
  };
  const symptom = 'pod-1 restarted after it applied r2, and has not been Ready since';
  assert.deepEqual(
    [messageAfter(T + 1_000), messageAfter(T - 5_000)],
    [`${symptom}; container app exited with code 1`, symptom],
  );
});

test('without a way back, a recent restart counts although the first start is forgotten', () => {
  const fake = aCluster(1, aPolicy({ restarts: 0 }));
  const { progress } = fake.reconcile();
  const running = { revision: 'r2', at: T, proof: 'Confirmed' } as const;
  change(fake, 'pod-1', { running, asked: null, ready: true, startedAt: [1_000, T + 5_000] });
  const kindAt = (now: number) => {
    // The certificate of stable has expired.
    const situation = { ...fake.situation(), now, expiries: new Map([['r1', T]]) };
    const [pod] = situation.pods;
    assert.ok(pod);
    const view = viewOf(situation, { ...progress, stable: 'r1', candidate: 'r2' });
    return readAnswer(view, pod, 'r2').kind;
  };
  assert.deepEqual([kindAt(T + 10_000), kindAt(T + 400_000)], ['failed', 'applied']);
});

for (const [seconds, openSeconds, ready, kind, why] of [
  [120, 115, true, 'awaited', 'it is Ready, and its reload request is open'],
  [120, 115, false, 'failed', 'its reload request is open, but it is not Ready'],
  [140, 115, true, 'failed', 'its sidecar has fallen silent'],
] as const)
  test(`a pod without an ack after ${seconds} s is ${kind} if ${why}`, () => {
    const asked = { revision: 'r2', attempt: '1.1', at: T, openAt: T + 1000 * openSeconds };
    assert.equal(answerAt(T + 1000 * seconds, { asked, ready }).kind, kind);
  });
