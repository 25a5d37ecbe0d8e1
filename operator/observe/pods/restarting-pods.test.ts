/**
 * Tests how a pod that gets config by being replaced is converted for the planner. `mayBeOlder`
 * marks a pod that reads a live source, and started before the last edit of that source.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Pod, stripPod } from '../../../lib/workloads/pods.ts';
import { type PodInput, restartingPod } from './restarting-pods.ts';

const INPUT: PodInput = {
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
  [1_000, 'ConfigMap/web', true, 'it started before the last edit'],
  [1_000, COPY, undefined, 'its pin identifies the content'],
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
      restartingPod(pod as unknown as Pod, { ...INPUT, editedAt }).pin?.mayBeOlder,
      mayBeOlder,
    );
  });

test('a pinned pod may run older content of a source that was added to its policy later', () => {
  const refersTo = [COPY, 'ConfigMap/named-later'];
  const pod = {
    labels: {},
    owner: null,
    containers: [],
    refersTo,
    begunAt: 1_000,
    slot: 'shop/web',
  } as unknown as Pod;
  const input = { ...INPUT, editedAt: new Map([['ConfigMap/named-later', 2_000]]) };
  assert.equal(restartingPod(pod, input).pin?.mayBeOlder, true);
});

// `words` is the original error text. If it comes from the app, it may quote a Secret.
for (const [cause, refersTo, message, why] of [
  ['config', [], 'it ended: bad key', 'the pod uses no Secret'],
  ['config', ['Secret/db'], 'it ended', 'the pod uses a Secret, even one that is not a source'],
  [
    'outside',
    ['Secret/db'],
    'it ended: bad key',
    'the text comes from the scheduler or the kubelet',
  ],
] as const)
  test(`the failure details of a pod are ${message === 'it ended' ? 'omitted' : 'shown'}: ${why}`, () => {
    const pod = {
      labels: {},
      owner: null,
      containers: [],
      refersTo,
      trouble: { cause, message: 'it ended', words: 'bad key' },
    };
    assert.equal(restartingPod(pod as unknown as Pod, INPUT).pin?.trouble?.message, message);
  });

for (const [what, phase, restartPolicy] of [
  ['an init container', 'Pending', undefined],
  ['a native sidecar before the app starts', 'Pending', 'Always'],
  ['a native sidecar beside the app', 'Running', 'Always'],
] as const)
  test(`each failed start counts once: ${what}`, () => {
    const afterCrash = (before: Pod | undefined, at: number) => {
      const state = { terminated: { exitCode: 1, startedAt: new Date(at).toISOString() } };
      const raw = {
        metadata: { name: 'web-1', uid: 'u', resourceVersion: '1' },
        spec: { initContainers: [{ name: 'setup', restartPolicy }] },
        status: { phase, initContainerStatuses: [{ name: 'setup', state }] },
      };
      return stripPod(raw, before);
    };
    const restarts = [2_000, 12_000, 32_000];
    const pod = restarts.reduce(afterCrash, afterCrash(undefined, 1_000));
    assert.deepEqual(restartingPod(pod, INPUT).startedAt, restarts);
    assert.equal(restartingPod(pod, INPUT).pin?.exits, undefined, 'no app container has exited');
    assert.deepEqual(restartingPod({ ...pod, firstReadyAt: 1_500 }, INPUT).startedAt, []);
  });

for (const [restartCounts, exits, why] of [
  [[0, 0, 0], 1, 'the exits of several containers do not add up'],
  [[2], 3, 'starts within one second all count'],
] as const)
  test(`a pod has ${exits} exits: ${why}`, () => {
    const at = new Date(1_000).toISOString();
    const state = { terminated: { exitCode: 1, startedAt: at, finishedAt: at } };
    const containerStatuses = restartCounts.map((restartCount, i) => ({
      name: `app-${i}`,
      restartCount,
      state,
      lastState: state,
    }));
    const pod = stripPod({
      metadata: { name: 'web-1', uid: 'u', resourceVersion: '1' },
      spec: { containers: containerStatuses.map(({ name }) => ({ name })) },
      status: { phase: 'Running', containerStatuses },
    });
    assert.equal(restartingPod(pod, INPUT).pin?.exits, exits);
  });
