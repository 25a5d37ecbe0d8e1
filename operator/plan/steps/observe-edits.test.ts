/**
 * A policy with `mode: Observe` changes no pod. It records how the pods that start on an edit
 * behave, and which wave would have stopped the edit. Times are in minutes, and `lostAt` is when a
 * pod stopped being Ready.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS, type Progress } from '../../../lib/model/progress.ts';
import type { Pin, Situation, TargetPod } from '../../../lib/model/situation.ts';
import { aPolicy } from '../../../test/node-only/fake-cluster/index.ts';

import { observeEdits } from './observe-edits.ts';

const MINUTE = 60_000;
const EDITED = 10 * MINUTE;
/** Three waves: one pod bakes for 2 minutes, then 50% and 100% bake for 1 minute each. */
const POLICY = aPolicy({
  waves: ([1, '50%', '100%'] as const).map((upTo, i) => ({
    upTo,
    bakeMs: i === 0 ? 2 * MINUTE : MINUTE,
    approval: false,
    spread: null,
  })),
});

/** A pod that started at `minute`. It is healthy unless the options say otherwise. */
function pod(
  name: string,
  minute: number,
  {
    ready = true,
    ...pin
  }: Partial<Pin> & { readonly ready?: boolean; readonly lostAt?: number } = {},
): TargetPod {
  const at = minute * MINUTE;
  const { lostAt, ...rest } = pin;
  const readyAt = ready ? at : null;
  const known = {
    owner: 'Deployment web',
    ordinal: null,
    isPinned: false,
    unpinnable: null,
    on: null,
    startupMs: 0,
    blocked: null,
    unreplaced: null,
  };
  return {
    uid: name,
    name,
    bornAt: at,
    managed: true,
    phase: 'running',
    ready,
    unreadySince: ready ? null : (lostAt ?? minute) * MINUTE,
    startedAt: [],
    endedAt: [],
    topology: {},
    owner: 'Deployment web',
    link: { kind: 'connected' },
    running: null,
    asked: null,
    refused: null,
    pin: {
      ...known,
      begunAt: at,
      firstReadyAt: ready || lostAt !== undefined ? at : null,
      readyAt,
      trouble: null,
      ...rest,
    },
  };
}

function observeAt(
  before: Progress,
  revision: string,
  minute: number,
  fake: readonly TargetPod[] = [],
): Progress {
  const owner = {
    name: 'Deployment web',
    wanted: fake.length,
    missing: 0,
    surge: 1,
    unavailable: 0,
    kind: 'Deployment',
    templates: [],
    firstOrdinal: 0,
    detached: [],
    detachedReady: 0,
    stuck: null,
  };
  const situation = {
    policy: POLICY,
    source: { kind: 'present', revision },
    pods: fake,
    driver: 'replace',
    workloads: [owner],
    now: minute * MINUTE,
    requests: [],
    newest: [],
    leaderSince: 0,
  };
  const plan = observeEdits(situation as unknown as Situation, before);
  assert.deepEqual(
    [plan.assignments, plan.restarts, plan.measure],
    [[], null, null],
    'no pod is assigned or replaced',
  );
  return plan.progress;
}

/** The record of an edit made at minute 10, as [pods, ready, wave, message]. */
function recordedEdit(fake: readonly TargetPod[], minute: number) {
  const edited = observeAt(observeAt(INITIAL_PROGRESS, 'r1', 0), 'r2', EDITED / MINUTE);
  const edit = observeAt(edited, 'r2', minute, fake).edits.at(-1);
  return [edit?.pods, edit?.ready, edit?.wave, edit?.message];
}

const old = [pod('old-1', 1), pod('old-2', 1), pod('old-3', 1)];
const configError = { cause: 'config', message: 'no such key' } as const;

test('an edit has no verdict until a pod starts on it', () => {
  assert.deepEqual(recordedEdit(old, 20), [0, 0, null, null]);
});

test('Ready pods that started on an edit are counted for it', () => {
  assert.deepEqual(recordedEdit([...old, pod('new', 11)], 20), [1, 1, null, null]);
});

test('if the first pod on an edit fails while others are healthy, wave 1 would have stopped the edit', () => {
  const message = 'new failed on r2: no such key; 3 of 3 pods on stable are healthy';
  assert.deepEqual(
    recordedEdit([...old, pod('new', 11, { ready: false, trouble: configError })], 12),
    [1, 0, 1, message],
  );
});

test('a pod that stayed healthy beyond the first bake would have failed in wave 2', () => {
  const [, , wave] = recordedEdit([...old, pod('new', 11, { ready: false, lostAt: 13.5 })], 20);
  assert.equal(wave, 2);
});

test('no wave would have caught a failure that comes after all bakes', () => {
  const [, , wave, message] = recordedEdit(
    [...old, pod('new', 11, { ready: false, lostAt: 30 })],
    40,
  );
  assert.equal(wave, null);
  assert.match(String(message), /it failed after 19m, when all waves had passed$/);
});

test('an edit is not blamed if pods on the previous content are also unhealthy', () => {
  const unhealthy = [1, 2, 3].map((n) => pod(`old-${n}`, 1, { ready: false, lostAt: 11 }));
  assert.deepEqual(recordedEdit([...unhealthy, pod('new', 11, { ready: false, lostAt: 12 })], 20), [
    1,
    0,
    null,
    null,
  ]);
});

test('records expire after 30 days, except for the current content', () => {
  const days = (n: number) => n * 24 * 60;
  const two = observeAt(observeAt(INITIAL_PROGRESS, 'r1', 0), 'r2', days(1));
  assert.deepEqual(
    observeAt(two, 'r3', days(30.5)).edits.map(({ revision }) => revision),
    ['r2', 'r3'],
  );
  assert.deepEqual(
    observeAt(two, 'r2', days(40)).edits.map(({ revision }) => revision),
    ['r2'],
  );
});

test('the bakes before the wave of a pod do not count for its failure', () => {
  const second = pod('new-2', 12, { ready: false, lostAt: 14.5 });
  const [, , wave, message] = recordedEdit([...old, pod('new-1', 11), second], 30);
  assert.equal(wave, null);
  assert.match(String(message), /when all waves had passed/);
});
