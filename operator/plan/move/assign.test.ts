import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  aCluster,
  aPolicy,
  apply,
  askedPods,
  refuse,
} from '../../../test/node-only/fake-cluster/index.ts';

test('a pod that is waiting to retry keeps the assignment that it refused', () => {
  const fake = aCluster(3, aPolicy({ retries: 1 }));
  fake.reconcile();
  for (const pod of askedPods(fake)) apply(fake, pod);
  fake.source = { kind: 'present', revision: 'r2' };
  // `news` lists the assignments that this reconcile has sent to sidecars.
  const [canary] = fake.reconcile().news;
  for (const pod of askedPods(fake)) refuse(fake, pod, 'the disk is full');
  fake.policy = { ...fake.policy, paused: true };
  const { news, assignments } = fake.reconcile();
  assert.deepEqual(news, []);
  assert.deepEqual(
    assignments.find(({ uid }) => uid === canary?.uid),
    canary,
  );
});

test('a canary is told that it is going back, and an edit is no way back', () => {
  const fake = aCluster(3, aPolicy());
  fake.reconcile();
  for (const pod of askedPods(fake)) apply(fake, pod);
  const sendNext = (revision: string) => {
    fake.source = { kind: 'present', revision };
    fake.now += 10_000;
    const news = [...fake.reconcile().news, ...fake.reconcile().news];
    for (const pod of askedPods(fake)) apply(fake, pod);
    return news.map((it) => [it.revision, it.isGoingBack]);
  };
  assert.deepEqual(sendNext('r2'), [['r2', undefined]]);
  assert.deepEqual(sendNext('r1'), [['r1', true]]);
});
