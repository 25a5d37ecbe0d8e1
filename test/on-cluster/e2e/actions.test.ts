/**
 * User actions on a rollout. The tests count reloads in nginx's own log.
 *
 * `counts(since(before, testApp.reloadCounts()))` lists the new reloads in ascending order, so
 * `[0, 2]` means that one of two apps reloaded twice.
 */

import assert from 'node:assert/strict';
import type { Reload } from '../../../crds/reload.ts';
import { readAnswer } from '../../../lib/policy/request-answer.ts';
import { kubectl } from '../../support/kubectl.ts';
import { badPage, nginxKind, page } from '../../support/nginx-kind.ts';
import { createRequest, type RequestFields, untilAnswered } from '../../support/requests.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf } from '../../support/story.ts';
import { counts, each, since, type TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const QUICK = [
  { upTo: 1, bake: '1s' },
  { upTo: '100%', bake: '1s' },
];
const SLOW = [
  { upTo: 1, bake: '1h' },
  { upTo: '50%', bake: '1h' },
  { upTo: '100%', bake: '1h' },
];
const WITH_APPROVAL = [
  { upTo: 1, bake: '1s' },
  { upTo: '50%', bake: '1s', approval: 'Required' },
  { upTo: '100%', bake: '1s' },
];

const kindWith = (replicas: number) => nginxKind({ replicas, waves: QUICK, maxUnavailable: 2 });
const withOnePod = storiesOf(kindWith(1));
const withTwoPods = storiesOf(kindWith(2));
const withFourPods = storiesOf(kindWith(4));

withFourPods(
  'an approval is refused with a false name or for the wrong wave, and a valid one opens the wave',
  async (testApp) => {
    await authorizeAlice(testApp);
    await testApp.patch({ waves: WITH_APPROVAL });
    const rollout = await startRollout(testApp, page('v2'), /is waiting for approval/);
    assert.deepEqual(counts(testApp.reloadCounts()), [0, 0, 0, 1]);
    await assert.rejects(
      request(testApp, { action: 'Approve', rollout, wave: 2, by: 'bob' }, AS_ALICE),
      /spec\.by must be your own username \(alice\)/,
    );
    await request(testApp, { action: 'Approve', rollout, wave: 3, by: 'alice' }, AS_ALICE);
    const refused = await acknowledged(
      testApp,
      rollout,
      'Approve',
      (it) => it.refused !== undefined,
    );
    assert.equal(refused.refused, 'wave 2 comes before wave 3');
    assert.deepEqual(counts(testApp.reloadCounts()), [0, 0, 0, 1]);

    await request(
      testApp,
      { action: 'Approve', rollout, wave: 2, by: 'alice', reason: 'the canary looks good' },
      AS_ALICE,
    );
    const { status } = await testApp.ended(rollout);
    assert.equal(status?.outcome, 'Succeeded');
    assert.deepEqual(
      status?.waves?.map(({ approvedBy }) => approvedBy),
      [undefined, 'alice', undefined],
    );
    assert.deepEqual(testApp.reloadCounts(), each(testApp.reloadCounts(), 1));
    const events = (await testApp.events()).map(({ reason, message }) => `${reason} ${message}`);
    for (const expected of [
      /^ActionRefused .*wave 2 comes before wave 3/,
      /^Approved .*wave 2 approved by alice: the canary looks good/,
    ])
      assert.ok(
        events.some((event) => expected.test(event)),
        `${expected} in ${events.join('\n')}`,
      );
  },
);

withTwoPods(
  'a refused approval can be repeated unchanged, and can be revoked until its wave opens',
  async (testApp) => {
    await testApp.patch({ waves: [SLOW[0], QUICK[1]] });
    const rollout = await startRollout(testApp, page('v2'), /is baking/);
    const approval = { action: 'Approve', rollout, wave: 2 } as const;
    assert.deepEqual(await request(testApp, approval), { refused: 'wave 2 needs no approval' });
    const lastWave = { ...QUICK[1], approval: 'Required' };
    await testApp.patch({ waves: [SLOW[0], lastWave] });
    assert.deepEqual(await request(testApp, approval), { refused: null });
    assert.deepEqual(await request(testApp, { action: 'RevokeApproval', rollout }), {
      refused: null,
    });
    await testApp.patch({ waves: [QUICK[0], lastWave] });
    await testApp.until(
      'the wave needs a new approval',
      ({ reasons }) => reasons?.[0]?.reason === 'AwaitingApproval',
    );
  },
);

withTwoPods('an approval without a name is attributed to its field manager', async (testApp) => {
  await testApp.patch({ waves: [QUICK[0], { ...QUICK[1], approval: 'Required' }] });
  const before = testApp.reloadCounts();
  const rollout = await startRollout(testApp, page('v2'), /is waiting for approval/);
  await request(testApp, { action: 'Approve', rollout, wave: 2 });
  const { status } = await testApp.ended(rollout);
  assert.equal(status?.waves?.[1]?.approvedBy, 'field manager kubectl-create');
  assert.deepEqual(since(before, testApp.reloadCounts()), each(before, 1));
});

withTwoPods(
  'a pause survives the deletion of its request and its Reload, and lasts until a resume',
  async (testApp) => {
    const before = testApp.reloadCounts();
    await testApp.patch({ waves: SLOW });
    const rollout = await startRollout(testApp, page('v2'), /is baking/);
    await request(testApp, { action: 'Pause', rollout, reason: 'lunch' });
    await testApp.until(
      'it is paused',
      ({ phase, message }) =>
        phase === 'Paused' && /paused by field manager kubectl-create: lunch/.test(message ?? ''),
    );
    await kubectl(['delete', 'reloadrequests,reloads', '--all', '-n', testApp.namespace]);
    await until(
      'its Reload is made again',
      async () => (await testApp.reload(rollout))?.status?.actions?.[0]?.reason === 'lunch',
    );
    await testApp.patch({ waves: QUICK });
    // Wait three times as long as the new bake.
    await stays(
      'only the canary was told',
      () => counts(since(before, testApp.reloadCounts())).join() === '0,1',
      3000,
    );

    await request(testApp, { action: 'Resume', rollout });
    assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
    assert.deepEqual(since(before, testApp.reloadCounts()), each(before, 1));
  },
);

withFourPods(
  'promoting to wave 2 opens it at once, and a full promotion finishes the rollout',
  async (testApp) => {
    const before = testApp.reloadCounts();
    await testApp.patch({ waves: SLOW });
    const rollout = await startRollout(testApp, page('v2'), /is baking/);
    await request(testApp, { action: 'Promote', rollout, wave: 2 });
    await testApp.until(
      'wave 2 bakes',
      ({ wave, bakeStartTime }) => wave === 2 && bakeStartTime !== undefined,
    );
    assert.deepEqual(counts(since(before, testApp.reloadCounts())), [0, 0, 1, 1]);
    await request(testApp, { action: 'Promote', rollout, wave: 1 });
    assert.equal(
      (await acknowledged(testApp, rollout, 'Promote', ({ wave }) => wave === 1)).refused,
      'wave 1 is already open',
    );

    await request(testApp, { action: 'Promote', rollout, reason: 'now' });
    assert.equal((await testApp.ended(rollout)).status?.outcome, 'Succeeded');
    assert.deepEqual(since(before, testApp.reloadCounts()), each(before, 1));
  },
);

withTwoPods(
  'an abort rolls back the updated pods, and later actions are refused',
  async (testApp) => {
    await authorizeAlice(testApp);
    await testApp.patch({ waves: SLOW });
    const before = testApp.reloadCounts();
    const rollout = await startRollout(testApp, page('v2'), /is baking/);
    await request(
      testApp,
      { action: 'Abort', rollout, by: 'alice', reason: 'wrong day' },
      AS_ALICE,
    );
    const promoted = await request(testApp, { action: 'Promote', rollout }, AS_ALICE);
    const { status } = await testApp.ended(rollout);
    assert.deepEqual(
      [status?.outcome, status?.message],
      ['Aborted', 'aborted by alice: wrong day'],
    );
    assert.match(
      promoted.refused ?? '',
      /its pods are on their way back to stable already|is not in progress/,
    );
    assert.deepEqual(counts(since(before, testApp.reloadCounts())), [0, 2]);
    await testApp.serves('v1');
    assert.deepEqual(await request(testApp, { action: 'Pause', rollout }), {
      refused: `rollout ${rollout} is not in progress`,
    });
    for (const condition of ['Complete', 'Succeeded=False'])
      await kubectl([
        'wait',
        '-n',
        testApp.namespace,
        `rl/web-${rollout}`,
        `--for=condition=${condition}`,
      ]);
  },
);

withTwoPods('an aborted revision can be retried with a reason', async (testApp) => {
  await authorizeAlice(testApp);
  await testApp.patch({ waves: SLOW });
  const rollout = await startRollout(testApp, page('v2'), /is baking/);
  await request(testApp, { action: 'Abort', rollout, reason: 'wrong day' });
  await testApp.ended(rollout);
  const before = testApp.reloadCounts();
  await testApp.patch({ waves: QUICK });
  await assert.rejects(request(testApp, { action: 'Retry', rollout }), /reason/);
  const answer = await request(
    testApp,
    { action: 'Retry', rollout, by: 'alice', reason: 'it is the right day' },
    AS_ALICE,
  );
  const { spec, status } = await testApp.ended(rollout + 1);
  assert.deepEqual(
    [status?.outcome, spec.reason],
    ['Succeeded', 'retried by alice: it is the right day'],
  );
  assert.deepEqual(since(before, testApp.reloadCounts()), each(before, 1));
  assert.deepEqual(answer, { refused: null, rollout: rollout + 1 });
});

withTwoPods(
  'a retried bad revision fails at the canary again, and the older rollout cannot be retried twice',
  async (testApp) => {
    const before = testApp.reloadCounts();
    const first = (await testApp.rollOut(badPage('v2'))).spec.rollout;
    await request(testApp, { action: 'Retry', rollout: first, reason: 'a hope' });
    assert.equal((await testApp.ended(first + 1)).status?.outcome, 'RolledBack');
    assert.deepEqual(
      counts(since(before, testApp.reloadCounts())).reduce((sum, count) => sum + count),
      4,
    );

    const { refused } = await request(testApp, {
      action: 'Retry',
      rollout: first,
      reason: 'a hope',
    });
    const { rollout } = testApp.status();
    assert.equal(
      refused,
      `nothing that failed in rollout ${first} is still refused; the present one is ${rollout}`,
    );
    assert.equal(testApp.status().rollout, first + 1);
  },
);

withTwoPods(
  'an undo returns to an older revision, and ignores the sources until their content changes',
  async (testApp) => {
    await authorizeAlice(testApp);
    const older = testApp.status().stableRevision ?? '';
    await testApp.rollOut(page('v2'));
    const before = testApp.reloadCounts();
    const last = testApp.status().rollout ?? 0;
    const answer = await request(
      testApp,
      { action: 'Undo', revision: older, reason: 'v2 is slow', by: 'alice' },
      AS_ALICE,
    );
    const { spec, status } = await testApp.ended(last + 1);
    assert.deepEqual(
      [status?.outcome, spec.revision, spec.reason],
      ['Succeeded', older, 'undone by alice: v2 is slow'],
    );
    await testApp.serves('v1');
    assert.deepEqual(since(before, testApp.reloadCounts()), each(before, 1));
    assert.deepEqual(answer, { refused: null, rollout: last + 1 });

    const version = await testApp.edit(page('v2'), { 'example.com/commit': 'again' });
    await testApp.until(
      'the edit is seen',
      (it) => it.observedSources?.[0]?.resourceVersion === version,
    );
    assert.match(testApp.status().message ?? '', /undone by alice: v2 is slow/);
    await stays(
      'nobody is told',
      () => counts(since(before, testApp.reloadCounts())).every((count) => count === 1),
      1000,
    );

    assert.equal((await testApp.rollOut(page('v3'))).status?.outcome, 'Succeeded');
    await testApp.serves('v3');
  },
);

withOnePod(
  'a request for an unknown or already stable revision is refused in its own status',
  async (testApp) => {
    const before = testApp.reloadCounts();
    const { rollout, stableRevision = '' } = testApp.status();
    for (const [revision, message] of [
      [
        '0123456789abcdef',
        /^revision "0123456789abcdef" is not kept: the available revisions are "[0-9a-f]{16}"/,
      ],
      [stableRevision, /is already stable$/],
    ] as const) {
      const { refused } = await request(testApp, { action: 'Undo', revision, reason: 'just so' });
      assert.match(refused ?? '', message);
    }
    await testApp.assertNoReloadsSince(before);
    assert.equal(testApp.status().rollout, rollout);
  },
);

/**
 * Applies an edit, and waits until the canary has reloaded and the status matches `message`.
 * Returns the rollout's number.
 */
async function startRollout(testApp: TestApp, content: string, message: RegExp): Promise<number> {
  const next = (testApp.status().rollout ?? 0) + 1;
  const before = testApp.reloadCounts();
  await testApp.edit(content);
  await testApp.until(
    `rollout ${next} says ${message}`,
    (status) =>
      status.rollout === next &&
      message.test(status.message ?? '') &&
      counts(since(before, testApp.reloadCounts())).includes(1),
  );
  await until(`web-${next} is there`, async () => (await testApp.reload(next)) !== null);
  return next;
}

/** Creates a request, and returns the operator's answer. */
async function request(testApp: TestApp, fields: RequestFields, as: readonly string[] = []) {
  const answer = readAnswer(
    await untilAnswered(testApp, await createRequest(testApp, fields, ...as)),
  );
  assert.ok(answer);
  return answer;
}

type Status = NonNullable<Reload['status']>;
type Acknowledged = NonNullable<Status['actions']>[number];

/** Waits until the rollout's Reload records a matching action, and returns that entry. */
async function acknowledged(
  testApp: TestApp,
  rollout: number,
  action: Acknowledged['action'],
  matches: (acknowledged: Acknowledged) => boolean,
): Promise<Acknowledged> {
  const find = async () =>
    (await testApp.reload(rollout))?.status?.actions?.find(
      (it) => it.action === action && matches(it),
    );
  await until(`${action} is recorded in web-${rollout}`, async () => (await find()) !== undefined);
  return (await find()) as Acknowledged;
}

async function authorizeAlice({ namespace }: TestApp): Promise<void> {
  await kubectl(['apply', '-n', namespace, '-f', '-'], ALICE);
}

const AS_ALICE = ['--as=alice'];
const ALICE = `
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: reloader }
rules:
  - apiGroups: [fleetreload.dev]
    resources: [reloads]
    verbs: [approve, promote]
  - apiGroups: [fleetreload.dev]
    resources: [reloadrequests]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: alice }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: reloader }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: alice }]
`;
