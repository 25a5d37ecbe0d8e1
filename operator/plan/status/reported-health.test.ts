/** Tests which pods a policy's status reports as failing. All times are in seconds. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import { judgeHealth } from './reported-health.ts';

const at = (second: number) => new Date(1_000_000_000 + second * 1000).toISOString();
const ended = (from: number, to: number) => ({
  terminated: { startedAt: at(from), finishedAt: at(to), exitCode: 1 },
});
const running = (from: number) => ({ running: { startedAt: at(from) } });
const BACK_OFF = { waiting: { reason: 'CrashLoopBackOff' } };

/** A status as the kubelet writes it. `since`: when the pod became Ready, or stopped being so. */
type Moment = readonly [
  isReady: boolean,
  since: number,
  state: object,
  lastState?: object,
  restartCount?: number,
];
const READY: Moment = [true, 2, running(1)];

/** The cached pod after these statuses. It was created at second 0. */
function aPod(moments: readonly Moment[], name = 'web-1') {
  const raws = moments.map(([ready, since, state, lastState, restartCount = 0]) => ({
    metadata: { name, uid: name, creationTimestamp: at(0) },
    status: {
      conditions: [
        { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: at(since) },
      ],
      initContainerStatuses: [{ name: 'sidecar', state: running(1) }],
      containerStatuses: [{ name: 'app', ready, state, lastState, restartCount }],
    },
  })) as unknown as RawPod[];
  return raws.slice(1).reduce((before, raw) => stripPod(raw, before), stripPod(raws[0] as RawPod));
}

const SUCCEEDED = {
  candidate: null,
  outcome: 'Succeeded',
  stableSince: Date.parse(at(180)),
} as const;
const RESTARTED: Moment = [true, 902, running(901), ended(1, 900), 1];
const LOOPING: Moment = [true, 921, running(920), ended(901, 905), 2];

// The pod goes through `moments`, and is judged at `second`. `changesAt` is when that verdict will
// change even without a new status, or null if it will not.
for (const [moments, second, isFailing, changesAt, why] of [
  [[READY], 1000, false, null, 'a Ready pod'],
  [[[false, 0, running(1)]], 1000, false, null, 'a standby that was never Ready'],
  [[READY, [false, 900, running(1)]], 910, false, 930, 'a pod that is unready for a moment'],
  [[READY, [false, 900, running(1)]], 930, true, null, 'a pod that stays unready'],
  [[[false, 900, running(1)]], 930, true, null, 'a pod that stays unready, to a new leader'],
  [[READY, [false, 900, ended(1, 900)]], 901, false, 930, 'a pod that crashes once'],
  [[READY, RESTARTED], 903, false, null, 'a pod that has crashed once'],
  [
    [READY, RESTARTED, [false, 905, ended(901, 905), ended(1, 900), 1]],
    906,
    true,
    null,
    'a pod that crashes again',
  ],
  [
    [READY, RESTARTED, [false, 905, BACK_OFF, ended(901, 905), 1]],
    910,
    true,
    null,
    'a pod that waits for its next start',
  ],
  [[READY, RESTARTED, LOOPING], 922, true, 935, 'a crash loop, in a Ready moment'],
  [[READY, RESTARTED, LOOPING], 935, false, null, 'a crash loop that has ended'],
  [
    [[false, 0, BACK_OFF, ended(12, 13), 2]],
    20,
    false,
    60,
    'a new pod that waits for its database',
  ],
  [[[false, 0, BACK_OFF, ended(12, 13), 2]], 60, true, null, 'a new pod that never starts'],
  [
    [[false, 0, { waiting: { reason: 'ImagePullBackOff' } }]],
    1000,
    false,
    null,
    'a pod without its image',
  ],
] as const satisfies readonly (readonly [
  readonly Moment[],
  number,
  boolean,
  number | null,
  string,
])[])
  test(`${why} ${isFailing ? 'is' : 'is not'} failing`, () => {
    const health = judgeHealth([aPod(moments)], Date.parse(at(second)), SUCCEEDED);
    assert.deepEqual(
      [health.failing.length, health.changesAt],
      [isFailing ? 1 : 0, changesAt && Date.parse(at(changesAt))],
    );
  });

test('an unready pod is a standby if another pod became Ready in its place, and is failing otherwise', () => {
  const stopped = aPod([READY, [false, 900, running(1)]]);
  const failing = (other: Moment) =>
    judgeHealth([stopped, aPod([other], 'web-2')], Date.parse(at(1000)), SUCCEEDED).failing.length;
  assert.deepEqual([failing([true, 905, running(1)]), failing(READY)], [0, 1]);
});

const crashedAt = (second: number): Moment => [
  true,
  second + 2,
  running(second),
  ended(1, second),
  1,
];
const UP = [READY];
const CRASHED = [READY, crashedAt(240)];
const UNREADY: Moment[] = [READY, [false, 240, running(1)]];
const SLOW_START: Moment[] = [[true, 212, running(210), ended(200, 201), 1]];
const twice = (...moments: Moment[]) => [moments, moments];

// The last rollout succeeded at second 180, unless `rollout` says otherwise.
for (const [pods, second, rollout, failing, why] of [
  [[CRASHED, CRASHED, CRASHED], 245, {}, 3, 'all have crashed once'],
  [[CRASHED, UNREADY, UP], 245, {}, 2, 'one has crashed, and one is unready'],
  [[UNREADY, UNREADY, UNREADY, UNREADY], 241, {}, 4, 'all have just become unready'],
  [twice(crashedAt(240)), 245, {}, 2, 'a new leader finds the crashes'],
  [[CRASHED, CRASHED], 539, {}, 2, 'the next crashes may be yet to come'],
  [[CRASHED, CRASHED], 540, {}, 0, 'they have run for five minutes since'],
  [[CRASHED, UP], 245, {}, 0, 'only one has crashed'],
  [[CRASHED, UNREADY, UP, UP, UP], 245, {}, 0, 'most are healthy'],
  [[SLOW_START, SLOW_START], 215, {}, 0, 'they needed two starts'],
  [twice(READY, crashedAt(170)), 185, {}, 0, 'the rollout has cured their crashes'],
  [twice(READY, crashedAt(4000)), 4005, {}, 0, 'they crash once, an hour after the rollout'],
  [[CRASHED, CRASHED], 245, { outcome: 'RolledBack' }, 0, 'a rollback has cured their crashes'],
  [[UNREADY, UNREADY], 245, { candidate: 'r2', outcome: null }, 0, 'they may be reloading'],
] as const)
  test(`${failing} of ${pods.length} pods are failing if ${why}`, () => {
    const vitals = pods.map((moments, i) => aPod(moments, `web-${i}`));
    const health = judgeHealth(vitals, Date.parse(at(second)), { ...SUCCEEDED, ...rollout });
    assert.equal(health.failing.length, failing);
  });

test('first crashes stop counting without an event', () => {
  const { changesAt } = judgeHealth([aPod(CRASHED), aPod(CRASHED)], Date.parse(at(245)), SUCCEEDED);
  assert.equal(changesAt, Date.parse(at(540)));
});

const THIRD_EXIT: Moment = [false, 930, BACK_OFF, ended(920, 930), 2];
const TYPO_TWICE: Moment[] = [READY, RESTARTED, [true, 1012, running(1010), ended(901, 1000), 2]];
const IN_BACK_OFF: Moment[] = [READY, RESTARTED, LOOPING, THIRD_EXIT];
const RESTARTS_ON_FIX: Moment = [false, 930, running(1050), ended(920, 930), 3];

// The pod got its present revision at second 1001. A new leader has seen only the last status.
for (const [moments, second, verdict, why] of [
  [TYPO_TWICE, 1020, 'healthy', 'has crashed on two typos'],
  [[...TYPO_TWICE, [false, 1030, BACK_OFF, ended(1010, 1030), 2]], 1061, 'blamed', 'crashes again'],
  [IN_BACK_OFF, 1040, 'restarting', 'is in back-off after a typo'],
  [IN_BACK_OFF, 1290, 'failing', 'is never restarted'],
  [[...IN_BACK_OFF, RESTARTS_ON_FIX], 1100, 'restarting', 'is starting on the fix'],
  [[...IN_BACK_OFF, RESTARTS_ON_FIX], 1110, 'failing', 'does not become Ready on the fix'],
  [[...IN_BACK_OFF, [true, 1052, running(1050), ended(920, 930), 3]], 1053, 'healthy', 'is cured'],
  [[...IN_BACK_OFF, [false, 930, BACK_OFF, ended(1050, 1051), 3]], 1052, 'failing', 'is not cured'],
  [[[false, 0, BACK_OFF, ended(900, 901), 7]], 1040, 'restarting', 'has never started on a typo'],
  [
    [READY, RESTARTED, [false, 905, BACK_OFF, ended(995, 1003), 2]],
    1040,
    'restarting',
    'was failing to start on the typo as the fix came',
  ],
  [
    [READY, [false, 1002, BACK_OFF, ended(1010, 1011), 1]],
    1040,
    'blamed',
    'crashes on each start since the revision',
  ],
] as const satisfies readonly (readonly [readonly Moment[], number, string, string])[])
  for (const seen of [moments, moments.slice(-1)])
    test(`a pod that ${why} is ${verdict}, to ${seen === moments ? 'the old' : 'a new'} leader`, () => {
      const pod = aPod(seen);
      const since = () => Date.parse(at(1001));
      const { failing, restarting } = judgeHealth([pod], Date.parse(at(second)), SUCCEEDED, since);
      const verdicts = [
        ...failing.map(({ predatesRevision }) => (predatesRevision ? 'failing' : 'blamed')),
        ...restarting.map(() => 'restarting'),
      ];
      assert.deepEqual(verdicts, verdict === 'healthy' ? [] : [verdict]);
    });

test('a restart on a typo in the second of its rollback does not count against stable', () => {
  const crashed: Moment[] = [
    READY,
    [false, 1000, running(1001), ended(1, 1000), 1],
    [false, 1000, BACK_OFF, ended(1001, 1001), 1],
  ];
  const countFailing = (moments: readonly Moment[], second: number) =>
    judgeHealth(
      [aPod(moments)],
      Date.parse(at(second)),
      SUCCEEDED,
      () => Date.parse(at(1001)) + 500,
    ).failing.length;
  const cured: Moment = [true, 1016, running(1015), ended(1001, 1001), 2];
  assert.deepEqual([countFailing(crashed, 1005), countFailing([...crashed, cured], 1017)], [0, 0]);
});

test('pods that restart after a success share no fault if they crashed before the revision', () => {
  const pod = aPod([READY, [true, 202, running(200), ended(1, 170), 1]]);
  const countFailing = (since: number) =>
    judgeHealth([pod, pod], Date.parse(at(205)), SUCCEEDED, () => Date.parse(at(since))).failing
      .length;
  assert.deepEqual([countFailing(175), countFailing(165)], [0, 2]);
});
