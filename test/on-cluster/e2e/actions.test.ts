/**
 * User actions on a rollout. The tests count reloads in nginx's own log.
 *
 * `counts(since(before, fleet.reloadCounts()))` lists the new reloads in ascending order, so
 * `[0, 2]` means that one of two apps reloaded twice.
 */

import assert from 'node:assert/strict';
import type { Reload } from '../../../crds/reload.ts';
import { readAnswer } from '../../../lib/policy/request-answer.ts';
import { counts, each, type Fleet, since } from '../../support/fleet.ts';
import { kubectl } from '../../support/kubectl.ts';
import { badPage, nginxFleet, page } from '../../support/nginx-fleet.ts';
import { createRequest, type RequestFields, untilAnswered } from '../../support/requests.ts';
import { stays } from '../../support/stays.ts';
import { storiesOf } from '../../support/story.ts';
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

const fleetOf = (replicas: number) => nginxFleet({ replicas, waves: QUICK, maxUnavailable: 2 });
const withOnePod = storiesOf(fleetOf(1));
const withTwoPods = storiesOf(fleetOf(2));
const withFourPods = storiesOf(fleetOf(4));

withFourPods(
  'an approval is refused with a false name or for the wrong wave, and a valid one opens the wave',
  async (fleet) => {
    await authorizeAlice(fleet);
    await fleet.patch({ waves: WITH_APPROVAL });
    const rollout = await startRollout(fleet, page('v2'), /is waiting for approval/);
    assert.deepEqual(counts(fleet.reloadCounts()), [0, 0, 0, 1]);
    await assert.rejects(
      request(fleet, { action: 'Approve', rollout, wave: 2, by: 'bob' }, AS_ALICE),
      /spec\.by must be your own username \(alice\)/,
    );
    await request(fleet, { action: 'Approve', rollout, wave: 3, by: 'alice' }, AS_ALICE);
    const refused = await acknowledged(fleet, rollout, 'Approve', (it) => it.refused !== undefined);
    assert.equal(refused.refused, 'wave 2 comes before wave 3');
    assert.deepEqual(counts(fleet.reloadCounts()), [0, 0, 0, 1]);

    await request(
      fleet,
      { action: 'Approve', rollout, wave: 2, by: 'alice', reason: 'the canary looks good' },
      AS_ALICE,
    );
    const { status } = await fleet.ended(rollout);
    assert.equal(status?.outcome, 'Succeeded');
    assert.deepEqual(
      status?.waves?.map(({ approvedBy }) => approvedBy),
      [undefined, 'alice', undefined],
    );
    assert.deepEqual(fleet.reloadCounts(), each(fleet.reloadCounts(), 1));
    const events = (await fleet.events()).map(({ reason, message }) => `${reason} ${message}`);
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
  async (fleet) => {
    await fleet.patch({ waves: [SLOW[0], QUICK[1]] });
    const rollout = await startRollout(fleet, page('v2'), /is baking/);
    const approval = { action: 'Approve', rollout, wave: 2 } as const;
    assert.deepEqual(await request(fleet, approval), { refused: 'wave 2 needs no approval' });
    const lastWave = { ...QUICK[1], approval: 'Required' };
    await fleet.patch({ waves: [SLOW[0], lastWave] });
    assert.deepEqual(await request(fleet, approval), { refused: null });
    assert.deepEqual(await request(fleet, { action: 'RevokeApproval', rollout }), {
      refused: null,
    });
    await fleet.patch({ waves: [QUICK[0], lastWave] });
    await fleet.until(
      'the wave needs a new approval',
      ({ reasons }) => reasons?.[0]?.reason === 'AwaitingApproval',
    );
  },
);

withTwoPods('an approval without a name is attributed to its field manager', async (fleet) => {
  await fleet.patch({ waves: [QUICK[0], { ...QUICK[1], approval: 'Required' }] });
  const before = fleet.reloadCounts();
  const rollout = await startRollout(fleet, page('v2'), /is waiting for approval/);
  await request(fleet, { action: 'Approve', rollout, wave: 2 });
  const { status } = await fleet.ended(rollout);
  assert.equal(status?.waves?.[1]?.approvedBy, 'field manager kubectl-create');
  assert.deepEqual(since(before, fleet.reloadCounts()), each(before, 1));
});

withTwoPods(
  'a pause survives the deletion of its request and its Reload, and lasts until a resume',
  async (fleet) => {
    const before = fleet.reloadCounts();
    await fleet.patch({ waves: SLOW });
    const rollout = await startRollout(fleet, page('v2'), /is baking/);
    await request(fleet, { action: 'Pause', rollout, reason: 'lunch' });
    await fleet.until(
      'it is paused',
      ({ phase, message }) =>
        phase === 'Paused' && /paused by field manager kubectl-create: lunch/.test(message ?? ''),
    );
    await kubectl(['delete', 'reloadrequests,reloads', '--all', '-n', fleet.namespace]);
    await until(
      'its Reload is made again',
      async () => (await fleet.reload(rollout))?.status?.actions?.[0]?.reason === 'lunch',
    );
    await fleet.patch({ waves: QUICK });
    // Wait three times as long as the new bake.
    await stays(
      'only the canary was told',
      () => counts(since(before, fleet.reloadCounts())).join() === '0,1',
      3000,
    );

    await request(fleet, { action: 'Resume', rollout });
    assert.equal((await fleet.ended(rollout)).status?.outcome, 'Succeeded');
    assert.deepEqual(since(before, fleet.reloadCounts()), each(before, 1));
  },
);

withFourPods(
  'promoting to wave 2 opens it at once, and a full promotion finishes the rollout',
  async (fleet) => {
    const before = fleet.reloadCounts();
    await fleet.patch({ waves: SLOW });
    const rollout = await startRollout(fleet, page('v2'), /is baking/);
    await request(fleet, { action: 'Promote', rollout, wave: 2 });
    await fleet.until(
      'wave 2 bakes',
      ({ wave, bakeStartTime }) => wave === 2 && bakeStartTime !== undefined,
    );
    assert.deepEqual(counts(since(before, fleet.reloadCounts())), [0, 0, 1, 1]);
    await request(fleet, { action: 'Promote', rollout, wave: 1 });
    assert.equal(
      (await acknowledged(fleet, rollout, 'Promote', ({ wave }) => wave === 1)).refused,
      'wave 1 is already open',
    );

    await request(fleet, { action: 'Promote', rollout, reason: 'now' });
    assert.equal((await fleet.ended(rollout)).status?.outcome, 'Succeeded');
    assert.deepEqual(since(before, fleet.reloadCounts()), each(before, 1));
  },
);

withTwoPods(
  'an abort rolls back the updated pods, and later actions are refused',
  async (fleet) => {
    await authorizeAlice(fleet);
    await fleet.patch({ waves: SLOW });
    const before = fleet.reloadCounts();
    const rollout = await startRollout(fleet, page('v2'), /is baking/);
    await request(fleet, { action: 'Abort', rollout, by: 'alice', reason: 'wrong day' }, AS_ALICE);
    const promoted = await request(fleet, { action: 'Promote', rollout }, AS_ALICE);
    const { status } = await fleet.ended(rollout);
    assert.deepEqual(
      [status?.outcome, status?.message],
      ['Aborted', 'aborted by alice: wrong day'],
    );
    assert.match(
      promoted.refused ?? '',
      /its pods are on their way back to stable already|is not in progress/,
    );
    assert.deepEqual(counts(since(before, fleet.reloadCounts())), [0, 2]);
    await fleet.serves('v1');
    assert.deepEqual(await request(fleet, { action: 'Pause', rollout }), {
      refused: `rollout ${rollout} is not in progress`,
    });
    for (const condition of ['Complete', 'Succeeded=False'])
      await kubectl([
        'wait',
        '-n',
        fleet.namespace,
        `rl/web-${rollout}`,
        `--for=condition=${condition}`,
      ]);
  },
);

withTwoPods('an aborted revision can be retried with a reason', async (fleet) => {
  await authorizeAlice(fleet);
  await fleet.patch({ waves: SLOW });
  const rollout = await startRollout(fleet, page('v2'), /is baking/);
  await request(fleet, { action: 'Abort', rollout, reason: 'wrong day' });
  await fleet.ended(rollout);
  const before = fleet.reloadCounts();
  await fleet.patch({ waves: QUICK });
  await assert.rejects(request(fleet, { action: 'Retry', rollout }), /reason/);
  const answer = await request(
    fleet,
    { action: 'Retry', rollout, by: 'alice', reason: 'it is the right day' },
    AS_ALICE,
  );
  const { spec, status } = await fleet.ended(rollout + 1);
  assert.deepEqual(
    [status?.outcome, spec.reason],
    ['Succeeded', 'retried by alice: it is the right day'],
  );
  assert.deepEqual(since(before, fleet.reloadCounts()), each(before, 1));
  assert.deepEqual(answer, { refused: null, rollout: rollout + 1 });
});

withTwoPods(
  'a retried bad revision fails at the canary again, and the older rollout cannot be retried twice',
  async (fleet) => {
    const before = fleet.reloadCounts();
    const first = (await fleet.rollOut(badPage('v2'))).spec.rollout;
    await request(fleet, { action: 'Retry', rollout: first, reason: 'a hope' });
    assert.equal((await fleet.ended(first + 1)).status?.outcome, 'RolledBack');
    assert.deepEqual(
      counts(since(before, fleet.reloadCounts())).reduce((sum, count) => sum + count),
      4,
    );

    const { refused } = await request(fleet, { action: 'Retry', rollout: first, reason: 'a hope' });
    const { rollout } = fleet.status();
    assert.equal(
      refused,
      `nothing that failed in rollout ${first} is still refused; the present one is ${rollout}`,
    );
    assert.equal(fleet.status().rollout, first + 1);
  },
);

withTwoPods(
  'an undo returns to an older revision, and ignores the sources until their content changes',
  async (fleet) => {
    await authorizeAlice(fleet);
    const older = fleet.status().stableRevision ?? '';
    await fleet.rollOut(page('v2'));
    const before = fleet.reloadCounts();
    const last = fleet.status().rollout ?? 0;
    const answer = await request(
      fleet,
      { action: 'Undo', revision: older, reason: 'v2 is slow', by: 'alice' },
      AS_ALICE,
    );
    const { spec, status } = await fleet.ended(last + 1);
    assert.deepEqual(
      [status?.outcome, spec.revision, spec.reason],
      ['Succeeded', older, 'undone by alice: v2 is slow'],
    );
    await fleet.serves('v1');
    assert.deepEqual(since(before, fleet.reloadCounts()), each(before, 1));
    assert.deepEqual(answer, { refused: null, rollout: last + 1 });

    const version = await fleet.edit(page('v2'), { 'example.com/commit': 'again' });
    await fleet.until(
      'the edit is seen',
      (it) => it.observedSources?.[0]?.resourceVersion === version,
    );
    assert.match(fleet.status().message ?? '', /undone by alice: v2 is slow/);
    await stays(
      'nobody is told',
      () => counts(since(before, fleet.reloadCounts())).every((count) => count === 1),
      1000,
    );

    assert.equal((await fleet.rollOut(page('v3'))).status?.outcome, 'Succeeded');
    await fleet.serves('v3');
  },
);

withOnePod(
  'a request for an unknown or already stable revision is refused in its own status',
  async (fleet) => {
    const before = fleet.reloadCounts();
    const { rollout, stableRevision = '' } = fleet.status();
    for (const [revision, message] of [
      [
        '0123456789abcdef',
        /^revision "0123456789abcdef" is not kept: the available revisions are "[0-9a-f]{16}"/,
      ],
      [stableRevision, /is already stable$/],
    ] as const) {
      const { refused } = await request(fleet, { action: 'Undo', revision, reason: 'just so' });
      assert.match(refused ?? '', message);
    }
    await fleet.assertNoReloadsSince(before);
    assert.equal(fleet.status().rollout, rollout);
  },
);

/**
 * Applies an edit, and waits until the canary has reloaded and the status matches `message`.
 * Returns the rollout's number.
 */
async function startRollout(fleet: Fleet, content: string, message: RegExp): Promise<number> {
  const next = (fleet.status().rollout ?? 0) + 1;
  const before = fleet.reloadCounts();
  await fleet.edit(content);
  await fleet.until(
    `rollout ${next} says ${message}`,
    (status) =>
      status.rollout === next &&
      message.test(status.message ?? '') &&
      counts(since(before, fleet.reloadCounts())).includes(1),
  );
  await until(`web-${next} is there`, async () => (await fleet.reload(next)) !== null);
  return next;
}

/** Creates a request, and returns the operator's answer. */
async function request(fleet: Fleet, fields: RequestFields, as: readonly string[] = []) {
  const answer = readAnswer(await untilAnswered(fleet, await createRequest(fleet, fields, ...as)));
  assert.ok(answer);
  return answer;
}

type Status = NonNullable<Reload['status']>;
type Acknowledged = NonNullable<Status['actions']>[number];

/** Waits until the rollout's Reload records a matching action, and returns that entry. */
async function acknowledged(
  fleet: Fleet,
  rollout: number,
  action: Acknowledged['action'],
  matches: (acknowledged: Acknowledged) => boolean,
): Promise<Acknowledged> {
  const find = async () =>
    (await fleet.reload(rollout))?.status?.actions?.find(
      (it) => it.action === action && matches(it),
    );
  await until(`${action} is recorded in web-${rollout}`, async () => (await find()) !== undefined);
  return (await find()) as Acknowledged;
}

async function authorizeAlice({ namespace }: Fleet): Promise<void> {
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
