/**
 * Tests the Kubernetes Events of a policy. `transitionsOf` derives them from the rollout's progress
 * before and after a reconcile. `emitLeftOut` reports pods that did not get the sidecar.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import type { Acknowledged, Progress } from '../../lib/model/situation.ts';
import { type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import { emitLeftOut, transitionsOf } from './events.ts';

const rolling: Progress = { ...INITIAL_PROGRESS, rollout: 1, stable: 'r1', candidate: 'r2' };
const failed: Progress = {
  ...rolling,
  candidate: null,
  quarantined: [{ revision: 'r2', at: 5, reason: 'PodRefused', message: 'no', rollout: 1 }],
  reasons: [{ reason: 'PodRefused', revision: 'r2', text: 'web-1 refused r2: no' }],
};

const acknowledged = (verb: Acknowledged['verb'], refused: string | null = null): Acknowledged => ({
  verb,
  by: 'alice',
  reason: 'late',
  wave: verb === 'approve' ? 2 : null,
  at: 9,
  refused,
});
const withAction = (
  progress: Progress,
  action: Acknowledged['verb'],
  refused: string | null = null,
): Progress => ({
  ...progress,
  actions: [acknowledged(action, refused)],
});
const opened = (waves: number): Progress => ({
  ...rolling,
  wave: waves - 1,
  waves: Array.from({ length: waves }, () => ({
    upTo: 1,
    openedAt: 1,
    passedAt: null,
    pods: 1,
    approvedBy: null,
  })),
});
const adopted = (reason: 'Adopted' | 'AdoptedAgain'): Progress => ({
  ...INITIAL_PROGRESS,
  stable: 'r1',
  reasons: [{ reason, revision: 'r1' }],
});
const held: Progress = {
  ...rolling,
  phase: 'Paused',
  reasons: [{ reason: 'RolloutPaused', by: 'alice', text: '' }],
};

const cases: [before: Progress | null, after: Progress, reason: string | null, why: string][] = [
  [null, adopted('Adopted'), null, 'a new policy finds nothing to change'],
  [
    null,
    { ...adopted('Adopted'), reasons: [...adopted('Adopted').reasons, { reason: 'Unmanaged' }] },
    null,
    'a new policy has only older pods',
  ],
  [null, adopted('AdoptedAgain'), 'Adopted', 'a new policy restores an earlier stable revision'],
  [
    { ...INITIAL_PROGRESS, phase: 'Paused' },
    adopted('Adopted'),
    'Resumed',
    'a missing source came',
  ],
  [{ ...INITIAL_PROGRESS, stable: 'r1' }, rolling, 'RolloutStarted', 'there is a new candidate'],
  [opened(1), opened(2), 'WaveOpened', 'the next wave opened'],
  [held, opened(1), 'WaveOpened', 'the first wave was waited for, and opened'],
  [
    rolling,
    { ...rolling, rollout: 2, candidate: 'r3' },
    'RolloutStarted',
    'another candidate superseded it',
  ],
  [rolling, failed, 'PodRefused', 'the candidate is in quarantine'],
  [
    rolling,
    { ...rolling, failed: { reason: 'GateFailed', message: 'no' }, phase: 'Degraded' },
    'GateFailed',
    'it failed, and waits for a person',
  ],
  [
    rolling,
    {
      ...rolling,
      phase: 'Degraded',
      reasons: [{ reason: 'PodNotReady', revision: 'r2', text: 'web-1 is not Ready' }],
    },
    'PodNotReady',
    'pods fail, and the rollout goes on',
  ],
  [failed, { ...failed, outcome: 'RolledBack' }, 'RolledBack', 'all pods have rolled back'],
  [rolling, { ...rolling, candidate: null }, 'CalledBack', 'the sources were reverted'],
  [
    rolling,
    { ...rolling, candidate: null, stable: 'r2', outcome: 'Succeeded' },
    'RolloutSucceeded',
    'the last gate was passed',
  ],
  [
    rolling,
    withAction(failed, 'abort'),
    'Aborted',
    'a user aborted the rollout, and the quarantine gets no separate event',
  ],
  [rolling, withAction(rolling, 'approve'), 'Approved', 'a person approved a wave'],
  [rolling, withAction(rolling, 'promote'), 'Promoted', 'a person promoted it'],
  [rolling, withAction(rolling, 'pause'), null, 'a pause has not taken effect yet'],
  [
    withAction(rolling, 'pause'),
    withAction(held, 'pause'),
    'RolloutPaused',
    'a pause takes effect',
  ],
  [held, withAction(held, 'pause'), 'Paused', 'a user pauses a rollout that is already held'],
  [withAction(held, 'pause'), rolling, 'Resumed', 'a pause was taken back'],
  [withAction(rolling, 'approve'), rolling, 'TakenBack', 'an approval was taken back in time'],
  [
    held,
    { ...held, reasons: [{ reason: 'Frozen', text: 'the cluster is frozen' }] },
    null,
    'only the reason for the hold changed',
  ],
  [
    rolling,
    withAction(rolling, 'approve', 'wave 2 is already open'),
    'ActionRefused',
    'an action is invalid',
  ],
  [
    withAction(rolling, 'approve'),
    withAction(rolling, 'approve'),
    null,
    'an action was already acknowledged',
  ],
  [
    rolling,
    { ...rolling, bakeStartedAt: 7 },
    null,
    'the start of a bake appears only in the status',
  ],
  [rolling, rolling, null, 'nothing changed'],
];

for (const [before, after, reason, why] of cases) {
  test(`${reason ?? 'no event'}: ${why}`, () =>
    assert.deepEqual(reasons(transitionsOf(before, after)), reason === null ? [] : [reason]));
}

test('an answered request emits an Event with its result or the reason for refusal', () => {
  const refused = { reload: 'web-undo-x', refused: 'r9 is not kept' };
  const [event] = transitionsOf(rolling, rolling, refused);
  assert.deepEqual(event, {
    type: 'Warning',
    reason: 'RequestRefused',
    message: 'ReloadRequest web-undo-x is refused: r9 is not kept',
  });
  const lifted = { ...failed, quarantined: [], lastAnswer: { reload: 'web-1', refused: null } };
  const [taken] = transitionsOf(failed, lifted, {
    reload: 'web-retry-x (0d9a8b7c)',
    refused: null,
  });
  assert.equal(
    taken?.message,
    'ReloadRequest web-retry-x was accepted: r2 may be rolled out again',
  );
  const again = {
    ...lifted,
    rollout: 2,
    candidate: 'r2',
    startedBy: { kind: 'Retry', by: 'bob', reason: 'fixed' },
  } as const;
  const [started] = transitionsOf(failed, again, { reload: 'web-1', refused: null });
  assert.equal(started?.message, 'rollout 2: retried by bob: fixed: it goes to r2 (stable is r1)');
  assert.deepEqual(
    transitionsOf(lifted, lifted, { reload: 'web-1', refused: null }),
    [],
    'an answer that is written late emits no second Event',
  );
});

test('the Event for an action includes its author and reason', () => {
  const [event] = transitionsOf(rolling, withAction(rolling, 'approve'));
  assert.equal(event?.message, 'rollout 1: wave 2 approved by alice: late');
  const [refused] = transitionsOf(
    rolling,
    withAction(rolling, 'approve', 'wave 2 is already open'),
  );
  assert.equal(
    refused?.message,
    'rollout 1: approve wave 2 by alice: late is refused: wave 2 is already open',
  );
});

test('the first Event of a rollout says who changed the source, and in which version', () => {
  const [started] = transitionsOf(
    { ...INITIAL_PROGRESS, stable: 'r1' },
    rolling,
    null,
    'alice (4f1c)',
  );
  assert.equal(started?.message, 'rollout 1: r2 is new (stable is r1); edited by alice (4f1c)');
});

function reasons(events: ReturnType<typeof transitionsOf>): readonly string[] {
  return events.map((event) => event.reason);
}

const policy = aPolicy({
  sources: [{ configMap: { name: 'web' } }],
  handle: { http: { port: 8080, path: '/' } },
});
const HOUR = 3_600_000;

/** A pod that the webhook admitted without the sidecar. */
const leftOutPod = (name: string, message: string) =>
  stripPod({
    metadata: {
      uid: name,
      name,
      namespace: 'shop',
      annotations: { 'fleetreload.dev/left-out': `other: no\n${policy.metadata.name}: ${message}` },
    },
    status: { phase: 'Running' },
  } as unknown as RawPod);

function aLeader() {
  const clock = { now: 0 };
  const emitted: string[] = [];
  let isUnreachable = false;
  const kube = {
    create: async (_path: string, { reason, message }: { reason: string; message: string }) => {
      if (isUnreachable) throw new Error('no answer');
      emitted.push(`${reason}: ${message}`);
    },
  };
  const context = {
    kube,
    now: () => clock.now,
    cache: { leftOutEvents: new Map() },
    lead: { transitions: () => 1 },
  };
  const reconcile = (...pods: readonly ReturnType<typeof leftOutPod>[]) =>
    emitLeftOut(policy, pods, context as unknown as Parameters<typeof emitLeftOut>[2]);
  return { clock, emitted, reconcile, setUnreachable: (yes: boolean) => (isUnreachable = yes) };
}

test('pods that are left out for the same reason cause one Event an hour', async () => {
  const { clock, emitted, reconcile } = aLeader();
  for (let i = 0; i < 50; i++) await reconcile(leftOutPod(`web-${i}`, 'no volume'));
  assert.deepEqual(emitted, ['InjectionRefused: pod web-0 runs without the sidecar: no volume']);
  clock.now = HOUR;
  await reconcile(leftOutPod('web-1', 'no volume'));
  assert.equal(emitted.length, 2);
});

test('pods that are left out for different reasons cause at most ten Events an hour', async () => {
  const { clock, emitted, reconcile } = aLeader();
  const pods = Array.from({ length: 50 }, (_, i) => leftOutPod(`web-${i}`, `reason ${i}`));
  await reconcile(...pods);
  assert.equal(emitted.length, 10);
  clock.now = HOUR;
  await reconcile(...pods);
  assert.equal(emitted.length, 20);
});

test('an Event that could not be written is tried again', async () => {
  const { emitted, reconcile, setUnreachable } = aLeader();
  setUnreachable(true);
  await assert.rejects(reconcile(leftOutPod('web-1', 'no volume')));
  setUnreachable(false);
  await reconcile(leftOutPod('web-1', 'no volume'));
  assert.equal(emitted.length, 1);
});

test('a rollout that keeps the revision names no editor, and does not say that stable failed', () => {
  const release: Progress = { ...rolling, candidate: 'r1', startedBy: { kind: 'Release' } };
  const [started] = transitionsOf({ ...INITIAL_PROGRESS, stable: 'r1' }, release, null, 'helm');
  assert.equal(started?.message, 'rollout 1: a workload has a new template: the revision stays r1');
  const [refused] = transitionsOf(release, {
    ...failed,
    quarantined: failed.quarantined.map((it) => ({ ...it, revision: 'r1' })),
  });
  assert.match(
    refused?.message ?? '',
    /^rollout 1: the new pod template will not reach any more pods: /,
  );
});

test('an Event says what its rollout changes', () => {
  const approved = withAction(rolling, 'approve');
  const [event] = transitionsOf(rolling, approved, null, null, 'ConfigMap web');
  assert.match(event?.message ?? '', /^rollout \d+ \(ConfigMap web\): /);
});
