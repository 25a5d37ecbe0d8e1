/** User actions on a rollout. The tests count reloads in nginx's own log. */

import assert from 'node:assert/strict';
import type { Reload } from '../../../crds/reload.ts';
import { counts, each, type Fleet, since } from '../../support/fleet.ts';
import { kubectl } from '../../support/kubectl.ts';
import { badPage, nginxFleet, page } from '../../support/nginx-fleet.ts';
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
const APPROVED = [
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
    await admitAlice(fleet);
    await fleet.patch({ waves: APPROVED });
    const rollout = await startRollout(fleet, page('v2'), /is waiting for approval/);
    assert.deepEqual(counts(fleet.told()), [0, 0, 0, 1]);
    await assert.rejects(
      patchActions(fleet, rollout, { approve: { wave: 2, by: 'bob' } }, AS_ALICE),
      /spec\.approve\.by must be your own user name, alice, or be left out/,
    );
    await patchActions(fleet, rollout, { approve: { wave: 3, by: 'alice' } }, AS_ALICE);
    const refused = await acknowledged(fleet, rollout, 'approve', (it) => it.refused !== undefined);
    assert.equal(refused.refused, 'wave 2 comes before wave 3');
    assert.deepEqual(counts(fleet.told()), [0, 0, 0, 1]);

    await patchActions(
      fleet,
      rollout,
      { approve: { wave: 2, by: 'alice', reason: 'the canary looks good' } },
      AS_ALICE,
    );
    const { status } = await fleet.ended(rollout);
    assert.equal(status?.outcome, 'Succeeded');
    assert.deepEqual(
      status?.waves?.map(({ approvedBy }) => approvedBy),
      [undefined, 'alice', undefined],
    );
    assert.deepEqual(fleet.told(), each(fleet.told(), 1));
    const events = (await fleet.events()).map(({ reason, message }) => `${reason} ${message}`);
    for (const told of [
      /^VerbRefused .*wave 2 comes before wave 3/,
      /^Approved .*wave 2 approved by alice: the canary looks good/,
    ])
      assert.ok(
        events.some((event) => told.test(event)),
        `${told} in ${events.join('\n')}`,
      );
  },
);

withTwoPods('an approval without a name is attributed to its field manager', async (fleet) => {
  await fleet.patch({ waves: [QUICK[0], { ...QUICK[1], approval: 'Required' }] });
  const before = fleet.told();
  const rollout = await startRollout(fleet, page('v2'), /is waiting for approval/);
  await patchActions(fleet, rollout, { approve: { wave: 2 } });
  const { status } = await fleet.ended(rollout);
  assert.equal(status?.waves?.[1]?.approvedBy, 'field manager kubectl-patch');
  assert.deepEqual(since(before, fleet.told()), each(before, 1));
});

withTwoPods(
  'a pause survives the deletion of its Reload, and removing it resumes the rollout',
  async (fleet) => {
    const before = fleet.told();
    await fleet.patch({ waves: SLOW });
    const rollout = await startRollout(fleet, page('v2'), /is baking/);
    await patchActions(fleet, rollout, { pause: { reason: 'lunch' } });
    await fleet.until(
      'it is paused',
      ({ phase, message }) =>
        phase === 'Paused' && /paused by field manager kubectl-patch: lunch/.test(message ?? ''),
    );
    await kubectl(['delete', 'reload', `web-${rollout}`, '-n', fleet.namespace]);
    await until(
      'its Reload is made again',
      async () => (await fleet.reload(rollout))?.spec.pause?.reason === 'lunch',
    );
    await fleet.patch({ waves: QUICK });
    // Wait three times as long as the new bake.
    await stays(
      'only the canary was told',
      () => counts(since(before, fleet.told())).join() === '0,1',
      3000,
    );

    await kubectl([
      'patch',
      'reload',
      `web-${rollout}`,
      '-n',
      fleet.namespace,
      '--type=json',
      '-p',
      '[{"op":"remove","path":"/spec/pause"}]',
    ]);
    assert.equal((await fleet.ended(rollout)).status?.outcome, 'Succeeded');
    assert.deepEqual(since(before, fleet.told()), each(before, 1));
  },
);

withFourPods(
  'promoting to wave 2 opens it at once, and a full promotion finishes the rollout',
  async (fleet) => {
    const before = fleet.told();
    await fleet.patch({ waves: SLOW });
    const rollout = await startRollout(fleet, page('v2'), /is baking/);
    await patchActions(fleet, rollout, { promote: { wave: 2 } });
    await fleet.until(
      'wave 2 bakes',
      ({ wave, bakeStartTime }) => wave === 2 && bakeStartTime !== undefined,
    );
    assert.deepEqual(counts(since(before, fleet.told())), [0, 0, 1, 1]);
    await patchActions(fleet, rollout, { promote: { wave: 1 } });
    assert.equal(
      (await acknowledged(fleet, rollout, 'promote', ({ wave }) => wave === 1)).refused,
      'wave 1 is already open',
    );

    await patchActions(fleet, rollout, { promote: { wave: null, reason: 'now' } });
    assert.equal((await fleet.ended(rollout)).status?.outcome, 'Succeeded');
    assert.deepEqual(since(before, fleet.told()), each(before, 1));
  },
);

withTwoPods(
  'an abort rolls back the updated pods, and wins over a simultaneous promotion',
  async (fleet) => {
    await admitAlice(fleet);
    await fleet.patch({ waves: SLOW });
    const before = fleet.told();
    const rollout = await startRollout(fleet, page('v2'), /is baking/);
    await patchActions(
      fleet,
      rollout,
      { promote: {}, abort: { by: 'alice', reason: 'wrong day' } },
      AS_ALICE,
    );
    const { status } = await fleet.ended(rollout);
    assert.deepEqual(
      [status?.outcome, status?.message],
      ['Aborted', 'aborted by alice: wrong day'],
    );
    const promoted = await acknowledged(fleet, rollout, 'promote', () => true);
    assert.match(
      promoted.refused ?? '',
      /its pods are on their way back to stable already|the rollout has ended: Aborted/,
    );
    assert.deepEqual(counts(since(before, fleet.told())), [0, 2]);
    await fleet.serves('v1');
    await assert.rejects(
      patchActions(fleet, rollout, { pause: {} }),
      /the rollout has ended: of it only retry can still be said/,
    );
  },
);

withTwoPods('an aborted revision can be retried with a reason', async (fleet) => {
  await admitAlice(fleet);
  await fleet.patch({ waves: SLOW });
  const rollout = await startRollout(fleet, page('v2'), /is baking/);
  await patchActions(fleet, rollout, { abort: { reason: 'wrong day' } });
  await fleet.ended(rollout);
  const before = fleet.told();
  await fleet.patch({ waves: QUICK });
  await assert.rejects(patchActions(fleet, rollout, { retry: {} }), /reason/);
  await patchActions(
    fleet,
    rollout,
    { retry: { by: 'alice', reason: 'it is the right day' } },
    AS_ALICE,
  );
  const { spec, status } = await fleet.ended(rollout + 1);
  assert.deepEqual(
    [status?.outcome, spec.reason],
    ['Succeeded', 'retried by alice: it is the right day'],
  );
  assert.deepEqual(since(before, fleet.told()), each(before, 1));
  const { answer } = (await fleet.reload(rollout))?.status ?? {};
  assert.deepEqual([answer?.rollout, answer?.reason], [rollout + 1, 'it is the right day']);
});

withTwoPods(
  'a retried bad revision fails at the canary again, and the older rollout cannot be retried twice',
  async (fleet) => {
    const before = fleet.told();
    const first = (await fleet.rollOut(badPage('v2'))).spec.rollout ?? 0;
    await patchActions(fleet, first, { retry: { reason: 'a hope' } });
    assert.equal((await fleet.ended(first + 1)).status?.outcome, 'RolledBack');
    assert.deepEqual(
      counts(since(before, fleet.told())).reduce((sum, count) => sum + count),
      4,
    );

    await patchActions(fleet, first, { retry: { reason: 'another hope' } });
    await until(
      'the second retry is answered',
      async () => (await fleet.reload(first))?.status?.answer?.reason === 'another hope',
    );
    const { rollout } = fleet.status();
    assert.equal(
      (await fleet.reload(first))?.status?.answer?.refused,
      `nothing that failed in rollout ${first} is in quarantine; the present one is ${rollout}`,
    );
    assert.equal(fleet.status().rollout, first + 1);
  },
);

withTwoPods(
  'an undo returns to an older revision, and ignores the sources until their content changes',
  async (fleet) => {
    await admitAlice(fleet);
    const older = fleet.status().stableRevision ?? '';
    await fleet.rollOut(page('v2'));
    const before = fleet.told();
    const last = fleet.status().rollout ?? 0;
    const request = await requestFor(fleet, older, 'v2 is slow', AS_ALICE, 'alice');
    const { spec, status } = await fleet.ended(last + 1);
    assert.deepEqual(
      [status?.outcome, spec.revision, spec.reason],
      ['Succeeded', older, 'undone by alice: v2 is slow'],
    );
    await fleet.serves('v1');
    assert.deepEqual(since(before, fleet.told()), each(before, 1));
    const closed = await answered(fleet, request, (it) => it.outcome !== undefined);
    assert.deepEqual([closed.outcome, closed.answer?.rollout], ['Succeeded', last + 1]);

    const version = await fleet.edit(page('v2'), { 'example.com/commit': 'again' });
    await fleet.until(
      'the edit is seen',
      (it) => it.observedSources?.[0]?.resourceVersion === version,
    );
    assert.match(fleet.status().message ?? '', /undone by alice: v2 is slow/);
    await stays(
      'nobody is told',
      () => counts(since(before, fleet.told())).every((count) => count === 1),
      1000,
    );

    assert.equal((await fleet.rollOut(page('v3'))).status?.outcome, 'Succeeded');
    await fleet.serves('v3');
  },
);

withOnePod(
  'a request for an unknown or already stable revision is refused in its own status',
  async (fleet) => {
    const before = fleet.told();
    const { rollout, stableRevision = '' } = fleet.status();
    for (const [revision, message] of [
      ['0123456789abcdef', /^revision 0123456789abcdef is not kept: the available revisions are /],
      [stableRevision, /is already stable$/],
    ] as const) {
      const { answer, outcome } = await answered(
        fleet,
        await requestFor(fleet, revision, 'just so'),
        (it) => it.answer !== undefined,
      );
      assert.match(answer?.refused ?? '', message);
      assert.equal(outcome, 'Aborted');
    }
    await assert.rejects(
      kubectl(
        ['create', '-n', fleet.namespace, '-f', '-'],
        reloadOf(stableRevision, { name: 'web-99' }),
      ),
      /use generateName/,
    );
    await fleet.quiet(before);
    assert.equal(fleet.status().rollout, rollout);
  },
);

/**
 * Applies an edit, and waits until the canary has reloaded and the status matches `message`.
 * Returns the rollout's number.
 */
async function startRollout(fleet: Fleet, content: string, message: RegExp): Promise<number> {
  const next = (fleet.status().rollout ?? 0) + 1;
  const before = fleet.told();
  await fleet.edit(content);
  await fleet.until(
    `rollout ${next} says ${message}`,
    (status) =>
      status.rollout === next &&
      message.test(status.message ?? '') &&
      counts(since(before, fleet.told())).includes(1),
  );
  await until(`web-${next} is there`, async () => (await fleet.reload(next)) !== null);
  return next;
}

/** `kubectl patch reload web-<n>`, as a person would. */
async function patchActions(
  { namespace }: Fleet,
  rollout: number,
  actions: object,
  as: readonly string[] = [],
): Promise<void> {
  const patch = JSON.stringify({ spec: actions });
  await kubectl([
    'patch',
    'reload',
    `web-${rollout}`,
    '-n',
    namespace,
    '--type=merge',
    '-p',
    patch,
    ...as,
  ]);
}

type Status = NonNullable<Reload['status']>;
type Acknowledged = NonNullable<Status['actions']>[number];

async function acknowledged(
  fleet: Fleet,
  rollout: number,
  action: Acknowledged['action'],
  is: (acknowledged: Acknowledged) => boolean,
): Promise<Acknowledged> {
  const find = async () =>
    (await fleet.reload(rollout))?.status?.actions?.find((it) => it.action === action && is(it));
  await until(`${action} was heard on web-${rollout}`, async () => (await find()) !== undefined);
  return (await find()) as Acknowledged;
}

/** Creates a Reload that requests this revision, and returns its name. */
async function requestFor(
  { namespace }: Fleet,
  revision: string,
  reason: string,
  as: readonly string[] = [],
  by?: string,
): Promise<string> {
  const made = await kubectl(
    ['create', '-n', namespace, '-f', '-', '-o', 'jsonpath={.metadata.name}', ...as],
    reloadOf(revision, { generateName: 'web-undo-' }, { reason, ...(by && { by }) }),
  );
  return made.trim();
}

async function answered(
  { cluster, namespace }: Fleet,
  request: string,
  is: (status: Status) => boolean,
): Promise<Status> {
  const path = `/apis/fleetreload.dev/v1alpha1/namespaces/${namespace}/reloads/${request}`;
  const status = async () => (await cluster.kube.get<Reload>(path))?.status ?? {};
  await until(`${request} is answered`, async () => is(await status()));
  return await status();
}

function reloadOf(
  revision: string,
  metadata: object,
  spec: object = { reason: 'just so' },
): string {
  return JSON.stringify({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata,
    spec: { policy: 'web', revision, ...spec },
  });
}

async function admitAlice({ namespace }: Fleet): Promise<void> {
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
    verbs: [get, create, patch, approve, promote]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: alice }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: reloader }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: alice }]
`;
