/** An Argo Rollout goes from the template `blue`, on r1, to `green`, with the edit r2. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Owner, Plan, Situation, TargetPod } from '../../../lib/model/situation.ts';
import { aCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { plan } from './plan.ts';

const BASE = aCluster(1).situation();
const NOW = BASE.now + 60_000;
const OWNER = 'Rollout web';

function aPod(template: string, revision: string): TargetPod {
  const [pod] = BASE.pods;
  assert.ok(pod?.running);
  const running = { ...pod.running, revision };
  return { ...pod, uid: template, name: template, owner: OWNER, template, running };
}

/** `sizes` has the template that Argo is moving to first. */
function aRollout(sizes: Record<string, number>, stable = 'blue', aborted: string | null = null) {
  const owner: Owner = {
    name: OWNER,
    kind: 'Rollout',
    ownPace: 'Argo',
    promotion: { stable, aborted },
    templates: Object.entries(sizes).map(([name, size]) => ({
      name,
      size,
      spec: name,
      since: name === 'green' ? NOW : 0,
      hasPods: size > 0,
    })),
    wanted: 1,
    missing: 0,
    surge: 0,
    unavailable: 1,
    firstOrdinal: 0,
    detached: [],
    detachedReady: 0,
    stuck: null,
  };
  return { workloads: [owner] };
}

const anEdit = (revision: string, at: number) =>
  ({ source: { kind: 'present', revision }, edited: { first: at, last: at } }) as const;

const AT_REST = { ...BASE, ...aRollout({ blue: 1 }), pods: [aPod('blue', 'r1')] };
const RELEASE: Situation = {
  ...AT_REST,
  ...aRollout({ green: 1, blue: 1 }),
  ...anEdit('r2', NOW),
  now: NOW,
  kept: ['r1', 'r2', 'r3'],
  progress: { ...plan(AT_REST).progress, rollout: 1, outcome: 'Succeeded', startedAt: BASE.now },
};

/** Plans a minute into the release, when green serves r2. */
function planLater(changes: Partial<Situation>): Plan {
  const pods = [aPod('blue', 'r1'), aPod('green', 'r2')];
  const { progress } = plan(RELEASE);
  return plan({ ...RELEASE, progress, pods, now: NOW + 60_000, ...changes });
}

const withTrigger = (trigger: object) => ({
  policy: { ...BASE.policy, trigger: { ...BASE.policy.trigger, ...trigger } },
});
const INTERVAL = withTrigger({ minIntervalMs: 3_600_000 });

for (const [changes, candidate, hold] of [
  [INTERVAL, 'r2', 'minInterval'],
  [withTrigger({ quietMs: 60_000, maxWaitMs: 60_000 }), 'r2', 'further edits'],
  [{ turn: { kind: 'begun', policy: 'other' } }, 'r2', 'its turn'],
  [{ turn: { kind: 'refused', policy: 'other' } }, null, 'a policy that has refused it'],
  [{ freeze: 'sale' }, null, 'a freeze'],
  [{ policy: { ...BASE.policy, paused: true } }, null, 'a pause'],
  [{ window: { open: false, changesAt: NOW + 1_000 } }, null, 'a window'],
] as const)
  test(`the edit of an Argo release ${candidate ? 'does not wait' : 'waits'} for ${hold}`, () => {
    assert.equal(plan({ ...RELEASE, ...changes }).progress.candidate, candidate);
  });

test('an edit without a release waits for minInterval', () => {
  const situation = { ...RELEASE, ...INTERVAL, ...aRollout({ blue: 1 }), now: NOW + 10_000 };
  assert.equal(plan(situation).progress.reasons.at(-1)?.reason, 'AwaitingInterval');
});

test('the second source of one apply joins the release at once', () => {
  const { progress } = plan(RELEASE);
  const now = NOW + 500;
  assert.equal(plan({ ...RELEASE, ...anEdit('r3', now), progress, now }).progress.candidate, 'r3');
});

test('an edit waits once green serves', () => {
  const { candidate, reasons } = planLater(anEdit('r3', NOW + 30_000)).progress;
  assert.equal(candidate, 'r2');
  assert.ok(reasons.some(({ reason }) => reason === 'RevisionComesNext'));
});

const PROMOTED = aRollout({ green: 1, blue: 0 }, 'green');

for (const [changes, stable, refused, title] of [
  [{}, 'r1', [], 'the edit is not stable before the promotion'],
  [aRollout({ green: 1, blue: 1 }, 'green'), 'r1', [], 'blue keeps its content while it has pods'],
  [{ ...PROMOTED, pods: [aPod('green', 'r2')] }, 'r2', [], 'a promotion makes the edit stable'],
  [
    { ...PROMOTED, pods: [aPod('green', 'r1')] },
    'r1',
    [],
    'an edit that green missed is not promoted',
  ],
  [aRollout({ blue: 1, green: 1 }, 'blue', 'green'), 'r1', ['r2'], 'an abort refuses the edit'],
  [aRollout({ blue: 1, green: 1 }), 'r1', [], 'an undo does not refuse the edit'],
] as const)
  test(title, () => {
    const { progress } = planLater(changes);
    const quarantined = progress.quarantined.map(({ revision }) => revision);
    assert.deepEqual([progress.stable, quarantined], [stable, refused]);
  });
