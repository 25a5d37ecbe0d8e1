import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import {
  aPolicy,
  aReload,
  CANDIDATE,
  healthy,
  pausedByUser,
  remembering,
  rolling,
  STABLE,
} from '../testing/objects.ts';
import { offeredActions, type Right } from './offered-actions.ts';

const ALL_RIGHTS: readonly Right[] = ['create reloadrequests', 'patch namespaces'];
const revisions = [STABLE, CANDIDATE].map((name) => ({
  name,
  sources: [{ kind: 'ConfigMap' as const, name: 'web-config', digest: name }],
}));
const atRest: ReloadPolicyStatus = { ...healthy, rollout: 7, outcome: 'Succeeded', revisions };
const waiting: ReloadPolicyStatus = {
  ...rolling,
  wave: 1,
  waves: rolling.waves?.slice(0, 1),
  reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }],
};

/** Returns the command line of each action that is available. */
function offered(
  status: ReloadPolicyStatus,
  { rights = ALL_RIGHTS, isFrozen = false, spec = {} } = {},
) {
  const reloads = [
    aReload(7, { revision: STABLE, from: CANDIDATE, ...spec }, { outcome: 'Succeeded' }),
  ];
  return offeredActions({
    policy: aPolicy(status),
    reloads,
    rights: new Set(rights),
    isFrozen,
  }).flatMap(({ args, whyUnavailable }) => (whyUnavailable === null ? [args.join(' ')] : []));
}

test('pause, promote and abort are offered during a rollout, and undo between rollouts', () => {
  assert.deepEqual(offered(rolling), ['pause web', 'promote web', 'abort web', 'freeze shop']);
  assert.deepEqual(offered(atRest), [`undo web --to ${CANDIDATE}`, 'freeze shop']);
});

test('a failed rollout that is rolling back cannot be paused, promoted or aborted', () => {
  const { candidateRevision: _, ...goingBack } = rolling;
  assert.deepEqual(offered(goingBack), ['freeze shop']);
});

test('an approval names the wave that the user saw', () => {
  assert.ok(offered(waiting).includes('approve web --wave 2'));
});

test('a paused or frozen rollout can be resumed', () => {
  assert.deepEqual(offered(pausedByUser, { isFrozen: true }), [
    'resume web',
    'promote web',
    'abort web',
    'unfreeze shop',
  ]);
});

test('a user is told if they lack permission for an action', () => {
  assert.deepEqual(offered(rolling, { rights: ['patch namespaces'] }), ['freeze shop']);
  const [approve] = offeredActions({
    policy: aPolicy(waiting),
    reloads: [],
    rights: new Set(),
    isFrozen: false,
  });
  assert.equal(approve?.whyUnavailable, 'You may not create reloadrequests in shop.');
});

test('a failed rollout that waits for a person can be retried, though its revision is not in quarantine', () => {
  assert.ok(
    offered({
      ...rolling,
      ...remembering({ failed: { reason: 'PodRefused', message: 'web-b refused it' } }),
    }).includes(`retry ${CANDIDATE} --policy web`),
  );
});

test('after a rollback, undo is not offered: it would take back the good edit', () => {
  assert.deepEqual(offered({ ...atRest, outcome: 'RolledBack' }), ['freeze shop']);
});

test("a refusal keeps the case of the policy's name, and says where --to can be used", () => {
  const undone = { revision: CANDIDATE, rollout: 7, reason: 'Undone', message: 'undone by alice' };
  const quarantined = [{ ...undone, failureTime: '2026-11-02T10:44:00Z' }];
  const actions = offeredActions({
    policy: aPolicy({ ...atRest, quarantined }),
    reloads: [aReload(7, { revision: STABLE, from: CANDIDATE }, { outcome: 'Succeeded' })],
    rights: new Set(ALL_RIGHTS),
    isFrozen: false,
  });
  const why = actions.find(({ name }) => name === 'undo')?.whyUnavailable ?? '';
  assert.match(why, /^web is already undone/);
  assert.match(why, /In a terminal, run kubectl reload undo web -n shop --to REVISION$/);
});
