/**
 * Tests `policyView`, which builds the data that the dashboard shows for one policy. The fixture
 * `rolling` is rollout 7 in wave 2 of 3, and `aLog(revision, attempt, refusal)` is a sidecar's log.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { type ObservedPod, withReports } from '../cluster/pods.ts';
import { parseSidecarLog } from '../cluster/sidecar-log.ts';
import { aMember } from '../testing/fleet-members.ts';
import {
  aPolicy,
  aReload,
  CANDIDATE,
  healthy,
  remembering,
  rolling,
  STABLE,
} from '../testing/objects.ts';
import { aLog, aPod } from './testing/api.ts';
import { byUrgency, policyView } from './view.ts';

const aTargetPod = (name: string, report: ObservedPod['report']): ObservedPod => ({
  name,
  ready: true,
  managed: true,
  report,
});

test('the cause of a running rollout names its Helm revision, as the terminal does', () => {
  const reloads = [aReload(7, { changedBy: 'helm', helm: { release: 'shop', revision: 5 } })];
  const { begun } = policyView({ policy: aPolicy(rolling), reloads, pods: [] });
  assert.match(begun ?? '', / \(Helm revision 5 of shop\)$/);
});

test('each pod has its revision, and one that refused says why', () => {
  const targetPods = [
    aTargetPod('web-a', parseSidecarLog(aLog(CANDIDATE, '7.1'))),
    aTargetPod(
      'web-b',
      parseSidecarLog(aLog(STABLE, '6.1') + aLog(CANDIDATE, '7.1', 'unknown directive')),
    ),
    aTargetPod('web-c', null),
  ];
  const { pods } = policyView({
    policy: aPolicy({ ...rolling, failedPods: [] }),
    reloads: [],
    pods: targetPods,
  });
  assert.deepEqual(pods, [
    { name: 'web-a', revision: CANDIDATE, role: 'candidate', mark: '✓', state: 'Confirmed' },
    {
      name: 'web-b',
      revision: STABLE,
      role: 'stable',
      mark: '✗',
      state: 'refused',
      message: `refused ${CANDIDATE.slice(0, 8)}: unknown directive`,
    },
    { name: 'web-c', revision: '', role: 'unknown', mark: '?', state: 'not known' },
  ]);
});

test('a refusal is no longer shown when its edit is reverted', () => {
  const log = aLog(STABLE, '6.1') + aLog(CANDIDATE, '7.1', 'unknown directive');
  const markIn = (phase: 'Degraded' | 'Healthy') => {
    const policy = aPolicy({ ...healthy, phase, rollout: 7, outcome: 'RolledBack' });
    const { pods } = policyView({
      policy,
      reloads: [],
      pods: [aTargetPod('a', parseSidecarLog(log))],
    });
    return typeof pods === 'string' ? pods : pods[0]?.mark;
  };
  assert.deepEqual([markIn('Degraded'), markIn('Healthy')], ['✗', '✓']);
});

const release = { owner: 'Deployment web', template: 'web-new', from: 'web-old', rollout: 7 };
const releasing = {
  ...healthy,
  rollout: 7,
  revisions: [{ name: STABLE, sources: [] }],
  ...remembering({ releases: [{ ...release, revision: STABLE, noWaves: null, isPassed: false }] }),
};
const quarantined = [
  {
    revision: STABLE,
    rollout: 7,
    failureTime: '2026-11-02T10:44:00Z',
    reason: 'PodNotReady',
    message: '',
  },
];

for (const handle of [{ restart: {} }, { signal: { process: 'nginx' } }])
  for (const [role, status] of [
    ['candidate', { candidateRevision: STABLE }],
    ['failed', { quarantined }],
  ] as const)
    test(`with ${Object.keys(handle).join()}, only the pod of a new template is ${role}`, () => {
      const policy = aPolicy({ ...releasing, ...status }, 'web', { handle });
      const pods = ['new', 'old'].map((templateHash) => ({
        ...stripPod(aPod(`web-${templateHash}`) as RawPod),
        owner: workloadId('Deployment', 'web'),
        templateHash,
        slot: 'a',
      }));
      const observed = withReports(policy, pods, () => parseSidecarLog(aLog(STABLE, '6.1')));
      const shown = policyView({ policy, reloads: [], pods: observed }).pods;
      assert.deepEqual(typeof shown !== 'string' && shown.map((it) => it.role), [role, 'stable']);
    });

test('between rollouts, a pod with an unread log is shown on stable only if the operator counts all pods on stable', () => {
  const targetPods = [aTargetPod('web-a', null)];
  const revisionBy = (status: typeof healthy) => {
    const { pods } = policyView({ policy: aPolicy(status), reloads: [], pods: targetPods });
    return typeof pods === 'string' ? pods : pods[0]?.revision;
  };
  const { pods: counts } = healthy;
  assert.ok(counts);
  assert.equal(revisionBy(healthy), STABLE);
  assert.equal(revisionBy({ ...healthy, pods: { ...counts, applied: 3 } }), '');
  assert.equal(revisionBy({ ...healthy, phase: 'Degraded' }), '');
});

test('open waves show their times, and other waves show their requirements', () => {
  const status = { ...rolling, bakeStartTime: '2026-11-02T10:44:00Z' };
  const { waves } = policyView({ policy: aPolicy(status), reloads: [], pods: [] });
  assert.deepEqual(
    waves.map(({ upTo, state, pods, bake }) => [upTo, state, pods, bake.startTime, bake.ms]),
    [
      ['1', 'passed', 1, null, 2_000],
      ['50%', 'open', 2, '2026-11-02T10:44:00Z', 30_000],
      ['100%', 'next', null, null, 30_000],
    ],
  );
});

test('the history lists the newest rollout first, and omits other policies', () => {
  const reloads = [
    aReload(6, {}, { outcome: 'Succeeded' }),
    aReload(7),
    aReload(9, { policy: 'api' }),
  ];
  const { history } = policyView({ policy: aPolicy(rolling), reloads, pods: [] });
  assert.deepEqual(
    history.map(({ rollout, outcome }) => [rollout, outcome]),
    [
      [7, null],
      [6, 'Succeeded'],
    ],
  );
});

test('a running rollout without a status uses the creation time of its Reload as its start', () => {
  const { history } = policyView({ policy: aPolicy(rolling), reloads: [aReload(7)], pods: [] });
  assert.equal(history[0]?.startTime, '2026-11-02T10:42:00Z');
});

const failedFor = (reason: string) => ({
  ...healthy,
  rollout: 7,
  quarantined: [
    {
      revision: CANDIDATE,
      rollout: 7,
      failureTime: '2026-11-02T10:44:00Z',
      reason,
      message: 'web-a failed',
    },
  ],
});

for (const [status, verdict, message] of [
  [{ ...rolling, bakeStartTime: '2026-11-02T10:44:00Z' }, 'Pass', 'a wave is baking'],
  [rolling, null, 'the bake has not begun'],
  [failedFor('PodRestarted'), 'Fail', 'the canary crashed, and was rolled back'],
  [failedFor('PodNotReady'), 'Fail', 'the canary did not get Ready, and was rolled back'],
  [failedFor('Undecided'), 'Fail', 'pods on stable failed, too'],
  [
    {
      ...rolling,
      ...remembering({ failed: { reason: 'PodRestarted', message: 'web-a failed' } }),
    },
    'Fail',
    'a person has to decide',
  ],
  [failedFor('Aborted'), null, 'a person ended the rollout'],
  [{ ...failedFor('PodRestarted'), rollout: 8 }, null, 'an earlier rollout failed'],
] as const)
  test(`the gate readiness has the verdict ${verdict}: ${message}`, () => {
    const { gates } = policyView({ policy: aPolicy(status), reloads: [], pods: [] });
    assert.equal(gates.find(({ name }) => name === 'readiness')?.verdict, verdict);
  });

test('after a rollback, each failed gate has its own message, until the next rollout', () => {
  const gateFailures = [
    { gate: 'health', message: 'it answered 500' },
    { gate: 'orders', message: 'it timed out' },
  ];
  const http = ['health', 'orders', 'cart'].map((name) => ({ name, port: 8080, path: '/' }));
  const failedGatesAt = (rollout: number) => {
    const status = { ...failedFor('GateFailed'), ...remembering({ gateFailures }), rollout };
    const policy = aPolicy(status, 'web', { gates: { http } });
    return policyView({ policy, reloads: [], pods: [] })
      .gates.filter(({ verdict }) => verdict === 'Fail')
      .map(({ name, message }) => ({ gate: name, message }));
  };
  assert.deepEqual(failedGatesAt(7), gateFailures);
  assert.deepEqual(failedGatesAt(8), []);
});

test('the gate readiness names the probe that failed, and its answer', () => {
  const podFailures = [{ pod: 'web-a', message: 'web-a failed' }];
  const failedProbe = { pod: 'web-a', kind: 'startup', answer: 'GET / answered 503' };
  const policy = aPolicy({
    ...failedFor('PodRestarted'),
    memory: { ...remembering({ podFailures }).memory, failedProbe },
  });
  const { gates } = policyView({ policy, reloads: [], pods: [] });
  assert.equal(gates[0]?.message, 'web-a failed (its startup probe failed: GET / answered 503)');
});

for (const [outcome, state] of [
  ['Succeeded', 'promoted'],
  ['RolledBack', 'ended'],
] as const)
  test(`the last wave did not pass, and pods fail later: it is ${state} if the outcome is ${outcome}`, () => {
    const { candidateRevision: _, ...ended } = rolling;
    const { waves } = policyView({
      policy: aPolicy({ ...ended, phase: 'Degraded', outcome }),
      reloads: [],
      pods: [],
    });
    assert.equal(waves[1]?.state, state);
  });

const failure = {
  revision: CANDIDATE,
  failureTime: '2026-11-02T10:44:00Z',
  reason: 'Suspected',
  message: 'not Ready',
};
const waiting = (reason: string): ReloadPolicyStatus => ({
  phase: 'Progressing',
  reasons: [{ reason }],
});

test('a rollback comes before a rollout, and a rollout before a queue, though all are Progressing', () => {
  const views = [
    aMember('a', {}, waiting('AwaitingFleetTurn')),
    aMember('b', { state: 'Running' }, rolling),
    aMember('c', { state: 'Retrying' }, rolling),
    aMember('d', { state: 'Failed' }, { ...waiting('Suspected'), quarantined: [failure] }),
  ].map((policy) => policyView({ policy, reloads: [], pods: [] }));
  assert.deepEqual(
    views.toSorted(byUrgency).map(({ namespace, state, pending }) => [namespace, state, pending]),
    [
      ['d', 'RolledBack', null],
      ['c', 'Retrying', null],
      ['b', 'Progressing', null],
      ['a', 'Queued', CANDIDATE],
    ],
  );
});

test('a failed rollout that waits for a person has a failed wave, and no gate that has passed', () => {
  const status: ReloadPolicyStatus = {
    ...rolling,
    ...remembering({ failed: { reason: 'GateFailed', message: 'orders answered 500' } }),
    gates: [{ name: 'errors', verdict: 'Pass', message: 'web-a failed 8 of 8 requests' }],
  };
  const { waves, gates } = policyView({ policy: aPolicy(status), reloads: [], pods: [] });
  assert.deepEqual(
    waves.map(({ state }) => state),
    ['passed', 'failed', 'next'],
  );
  assert.equal(gates.find(({ name }) => name === 'errors')?.verdict, 'NotJudged');
});

test('a refused edit is shown by itself, unless the last rollout shows it', () => {
  const refusedAfter = (revision: string) => {
    const policy = aPolicy({ ...failedFor('Undone'), sourceRevision: CANDIDATE });
    return policyView({ policy, reloads: [aReload(7, { revision })], pods: [] }).refused;
  };
  assert.equal(refusedAfter(STABLE), CANDIDATE, 'the last rollout was the undo');
  assert.equal(refusedAfter(CANDIDATE), null);
});
