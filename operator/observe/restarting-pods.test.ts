import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../../lib/kube/pods.ts';
import { type PodInput, restartingPod } from './restarting-pods.ts';

const LOOKING: PodInput = {
  contents: [],
  stable: null,
  editedAt: new Map(),
  isLabelled: true,
  newestTemplateOf: () => undefined,
  workloadOf: () => undefined,
  topologyOf: () => ({}),
  unreplaced: new Map(),
  now: 0,
};

const COPY = 'ConfigMap/web-0123456789abcdef';

for (const [begunAt, reads, mayBeOlder, message] of [
  [2_000, 'ConfigMap/web', undefined, 'it started after the last edit'],
  [1_000, 'ConfigMap/web', true, 'it started before it'],
  [1_000, COPY, undefined, 'its pin says on what it started'],
] as const)
  test(`whether a pod runs the last edit is ${mayBeOlder ? 'not ' : ''}known: ${message}`, () => {
    const slot = reads === COPY ? { slot: 'shop/web' } : {};
    const pod = {
      labels: {},
      owner: null,
      containers: [],
      refersTo: [reads, 'ConfigMap/other'],
      begunAt,
      ...slot,
    };
    const editedAt = new Map([['ConfigMap/web', 2_000]]);
    assert.equal(
      restartingPod(pod as unknown as Pod, { ...LOOKING, editedAt }).pin?.mayBeOlder,
      mayBeOlder,
    );
  });

test('a pinned pod may run older content of what its policy named later', () => {
  const refersTo = [COPY, 'ConfigMap/named-later'];
  const pod = {
    labels: {},
    owner: null,
    containers: [],
    refersTo,
    begunAt: 1_000,
    slot: 'shop/web',
  } as unknown as Pod;
  const looking = { ...LOOKING, editedAt: new Map([['ConfigMap/named-later', 2_000]]) };
  assert.equal(restartingPod(pod, looking).pin?.mayBeOlder, true);
});

for (const [cause, refersTo, message, why] of [
  ['config', [], 'it ended: bad key', 'it has no Secret'],
  ['config', ['Secret/db'], 'it ended', 'it has a Secret, though no policy may name it'],
  [
    'outside',
    ['Secret/db'],
    'it ended: bad key',
    'these are words of the scheduler or the kubelet',
  ],
] as const)
  test(`of why a pod does not run, ${message === 'it ended' ? 'no word' : 'the words'} are repeated: ${why}`, () => {
    const pod = {
      labels: {},
      owner: null,
      containers: [],
      refersTo,
      trouble: { cause, message: 'it ended', words: 'bad key' },
    };
    assert.equal(restartingPod(pod as unknown as Pod, LOOKING).pin?.trouble?.message, message);
  });
