import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildConditions, type LeftOut } from './conditions.ts';
import { INITIAL_PROGRESS } from '../../operator/plan/progress.ts';
import type { TargetPod, Progress } from '../../operator/plan/situation.ts';

const cases: [pods: Record<string, 'managed' | 'plain'>, message: string, reason: string][] = [
  [{ a: 'managed' }, 'all is well', 'everybody has the sidecar'],
  [
    { b: 'plain', a: 'plain', c: 'managed' },
    'all is well. 2 pods take no part (a, b): kubectl reload doctor a says why',
    'by name, not by who came first',
  ],
  [
    { a: 'plain', b: 'plain', c: 'plain', d: 'plain' },
    'all is well. 4 pods take no part (a, b, c, …): kubectl reload doctor a says why',
    'three of many, so that a large fleet has a short message',
  ],
  [{}, 'all is well. The selector matches no pod', 'nobody is there'],
];

for (const [pods, message, reason] of cases)
  test(`pods that take no part are named: ${reason}`, () => assert.equal(messageOf('all is well', pods), message));

for (const [whys, says, why] of [
  [{ a: 'it mounts no source', b: 'it mounts no source' }, '2 pods take no part (a, b): it mounts no source', 'all have one reason'],
  [{ a: 'it mounts no source', b: 'it has hostPID' }, '2 pods take no part (a, b): kubectl reload doctor a says why', 'each has its own'],
] as const)
  test(`status says why pods take no part: ${why}`, () => {
    const whyOf = ({ name }: TargetPod) => whys[name as keyof typeof whys];
    assert.equal(messageOf('all is well', { a: 'plain', b: 'plain' }, { jobs: 0, whyOf }), `all is well. ${says}`);
  });

test('a source that changes all the time is named, and the policy is Ready', () => {
  const facts = { progress: healthy, pods: fleetOf({ a: 'managed' }), generation: 1, now: 0 };
  const [ready] = buildConditions({ ...facts, restless: ['ConfigMap cache', 'ConfigMap queue'] }, []);
  assert.equal(ready?.status, 'True');
  assert.match(ready.message, /\. ConfigMap cache and 1 more changed more than 20 times within an hour: let the policy name /);
});

test('pods of Jobs are counted, and the policy is Ready', () => {
  const leftOut = { jobs: 2, whyOf: () => null };
  const [ready] = buildConditions({ progress: healthy, pods: fleetOf({ a: 'managed' }), leftOut, generation: 1, now: 0 }, []);
  assert.equal(ready?.status, 'True');
  assert.match(ready.message, /\. 2 pods of Jobs take no part: Job pods are never reloaded$/);
  assert.doesNotMatch(messageOf('all is well', {}, leftOut), /matches no pod/);
});

test('pods that take no part are named also behind the longest reason', () => {
  const message = messageOf('x'.repeat(600), { a: 'plain' });
  assert.equal(message.length, 512);
  assert.match(message, /x…\. 1 pod takes no part \(a\): kubectl reload doctor a says why$/);
});

test('names that are too long for a message leave the reason room', () => {
  const message = messageOf('all is well', { ['a'.repeat(253)]: 'plain', ['b'.repeat(253)]: 'plain' });
  assert.match(message, /^all is well\. 2 pods take no part \(a+…$/);
});

test('while pods take no part the policy is not Ready, whatever the others run', () => {
  const stands = (pods: Record<string, 'managed' | 'plain'>) =>
    buildConditions({ progress: healthy, pods: fleetOf(pods), generation: 1, now: 0 }, []).map(({ status, reason }) => [status, reason]);
  assert.deepEqual(stands({ a: 'managed', b: 'plain' }), [
    ['False', 'Unmanaged'],
    ['True', 'Unmanaged'],
    ['False', 'Unmanaged'],
  ]);
  assert.deepEqual(stands({ a: 'managed' })[0], ['True', 'UpToDate']);
});

test('pods that may run older content are counted and named, and the policy is Ready', () => {
  const pod = (name: string, mayBeOlder: boolean) => ({ name, managed: true, pin: { isPinned: false, mayBeOlder } }) as TargetPod;
  const fleet = [pod('c', true), pod('a', true), pod('b', false)];
  const [ready] = buildConditions({ progress: healthy, pods: fleet, generation: 1, now: 0 }, []);
  assert.deepEqual([ready?.status, ready?.reason], ['True', 'PodsMayBeOlder']);
  assert.match(
    ready?.message ?? '',
    /\. 2 of 3 pods may run older content, since they started before the last edit \(a, c\): kubectl reload pin restarts them in waves\. These read the live objects until they restart: b$/,
  );
});

test('Secrets that the operator may not see are named', () => {
  const [ready] = buildConditions({ progress: healthy, pods: fleetOf({ a: 'managed' }), unseen: ['db', 'tls'], generation: 1, now: 0 }, []);
  assert.match(ready?.message ?? '', /secrets\.enabled is off, so these Secrets are not followed: db, tls$/);
});

const healthy: Progress = { ...INITIAL_PROGRESS, phase: 'Healthy', reasons: [{ reason: 'UpToDate', revision: 'r1' }] };
const fleetOf = (pods: Record<string, 'managed' | 'plain'>) =>
  Object.entries(pods).map(([name, kind]) => ({ name, managed: kind === 'managed' }) as TargetPod);

function messageOf(message: string, pods: Record<string, 'managed' | 'plain'>, leftOut: LeftOut = { jobs: 0, whyOf: () => null }): string {
  const progress: Progress = { ...healthy, reasons: [{ reason: 'Frozen', text: message }] };
  const [ready] = buildConditions({ progress, pods: fleetOf(pods), leftOut, generation: 1, now: 0 }, []);
  return ready?.message ?? '';
}
