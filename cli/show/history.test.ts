/**
 * Tests the tables of `kubectl reload history`, and how the duration of a rollout is estimated from
 * earlier ones.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload } from '../../crds/reload.ts';
import { toPlannerPolicy } from '../../lib/policy/planned-policy.ts';
import { aPolicy, aReload, healthy, NOW, STABLE } from '../testing/objects.ts';
import { estimateRollout } from './estimate.ts';
import { noteHeldEdit, renderObservedEdits, renderRollouts } from './history.ts';

const RELOADS = [
  aReload(
    6,
    { revision: STABLE, from: undefined },
    {
      outcome: 'Succeeded',
      message: 'every wave passed',
      startTime: '2026-11-02T10:42:00Z',
      completionTime: '2026-11-02T10:43:30Z',
      podCounts: { assigned: 4, applied: 4, refused: 0 },
    },
  ),
  aReload(7, {}, { startTime: '2026-11-02T10:44:00Z', message: 'wave 1 of 3 is baking' }),
];

test('the history lists the newest rollout first, with its duration so far', () => {
  assert.equal(
    renderRollouts(RELOADS, { wide: false, now: NOW }),
    `
ROLLOUT   STARTED                REVISION           OUTCOME     TOOK   APPLIED   MANAGER                     WHY
7         2026-11-02T10:44:00Z   9c01d2e4b6a83f2a   under way   60s    -         kubectl-client-side-apply   the sources changed
6         2026-11-02T10:42:00Z   3f2a9c01d2e4b6a8   Succeeded   90s    4/4       kubectl-client-side-apply   the sources changed
`.slice(1),
  );
});

test('wide output shows the origin of each rollout and the reason for its outcome', () => {
  assert.match(
    renderRollouts(RELOADS, { wide: true, now: NOW }),
    /changed {3}3f2a9c01d2e4b6a8 {3}Rolling out\.\n.* {3}every wave passed\n/,
  );
});

test('the history names the Helm revision and the commit, and no person', () => {
  const spec = { changedBy: 'helm', helm: { release: 'shop', revision: 7 }, change: '3f2a9c1' };
  assert.match(
    renderRollouts([aReload(5, spec)], { wide: false, now: NOW }),
    /HELM +CHANGE +MANAGER +WHY\n5 .* shop 7 +3f2a9c1 +helm +the sources changed\n$/,
  );
});

for (const [outcome, pods, expected] of [
  ['RolledBack', { applied: ['web-1'], refused: [] }, '1 tried'],
  ['RollbackFailed', { applied: ['web-1'], refused: ['web-2'], others: 3 }, '5 tried'],
  ['Aborted', undefined, '1 tried'],
] as const)
  test(`the history says why a rollout was ${outcome}, and how many pods had the edit`, () => {
    const reload = aReload(
      5,
      { summary: 'ConfigMap web, app.conf' },
      {
        outcome,
        explanation: { what: 'Ended.', why: 'gate orders: 500' },
        podCounts: { assigned: 1, applied: 0, refused: 0 },
        ...(pods && { pods: { ...pods, applied: [...pods.applied], refused: [...pods.refused] } }),
      },
    );
    const [, row = ''] = renderRollouts([reload], { wide: false, now: NOW }).split('\n');
    const [applied, , why] = row.split(/ {3,}/).slice(-3);
    assert.deepEqual([applied, why], [expected, 'ConfigMap web, app.conf: gate orders: 500']);
  });

test('the history names an edit that preflight holds, because that edit has no rollout', () => {
  const held = aPolicy({
    ...healthy,
    phase: 'Degraded',
    reasons: [{ reason: 'PreflightFailed', text: 'the edit leaves app.conf empty' }],
  });
  assert.match(noteHeldEdit(held).join(), /^The latest edit is held.*leaves app\.conf empty/);
  assert.deepEqual(noteHeldEdit(aPolicy(healthy)), []);
});

const at = '2026-11-02T10:44:00Z';

test('the history shows the known effects of an observed edit', () => {
  const edits = [
    { revision: 'r1', at, isFirst: true, pods: 0, ready: 0 },
    { revision: 'r2', at, pods: 1, ready: 0 },
    { revision: 'r3', at, pods: 2, ready: 2 },
    { revision: 'r4', at, pods: 1, ready: 0, wave: 1, message: 'web-1 failed on r4' },
    { revision: 'r5', at, pods: 1, ready: 0 },
  ].map((edit) => ({ isFirst: false, wave: null, message: null, ...edit, at: Date.parse(at) }));
  const lines = renderObservedEdits(edits, Date.parse(at) + 60_000)
    .trim()
    .split('\n');
  assert.deepEqual(
    lines.slice(1).map((line) => line.split(/ {3,}/).at(-1)?.trim()),
    [
      'its pods are starting',
      'web-1 failed on r4',
      'pods that started on it became Ready',
      'not known: the next edit came before its pods became Ready',
      'no edit: observing began',
    ],
  );
});

/** Up to 1 pod with a 2s bake, then 50% (after an approval) and 100%, with 30s bakes. */
const { waves } = toPlannerPolicy(aPolicy(healthy).spec);
const wavesWithoutApproval = waves.map((wave) => ({ ...wave, approval: false }));

type Wave = NonNullable<NonNullable<Reload['status']>['waves']>[number];

/** `seconds` is the duration of each wave, by its `upTo`. `approved` lists the approved waves. */
function aRolloutTaking(
  seconds: Readonly<Record<string, number>>,
  approved: readonly string[] = [],
  outcome = 'Succeeded' as const,
): Reload {
  const openTime = new Date(NOW).toISOString();
  const records = Object.entries(seconds).map(([upTo, s]): Wave => {
    const approvedBy = approved.includes(upTo) ? { approvedBy: 'alice' } : {};
    return {
      upTo,
      pods: 1,
      openTime,
      passTime: new Date(NOW + s * 1000).toISOString(),
      ...approvedBy,
    };
  });
  return aReload(1, {}, { outcome, waves: records });
}

const slow = aRolloutTaking({ 1: 9000, '50%': 9000, '100%': 9000 });
const quick = aRolloutTaking({ 1: 12, '50%': 50, '100%': 60 });

for (const [reloads, seconds, expected, why] of [
  [
    [],
    62,
    'It takes 62s of bakes at least: there is no successful rollout yet to estimate the rest from.',
    'nothing was rolled out yet',
  ],
  [
    [aRolloutTaking({ 1: 12 }, [], 'RolledBack' as 'Succeeded')],
    62,
    'It takes 62s of bakes at least: there is no successful rollout yet to estimate the rest from.',
    'failed rollouts are ignored',
  ],
  [
    [quick],
    122,
    'It takes about 2m: 62s of bakes, and the rest as in the last rollout that succeeded.',
    "the last rollout's waves took 10, 20 and 30 seconds plus their bakes",
  ],
  [
    [quick, slow, quick],
    122,
    'It takes about 2m: 62s of bakes, and the rest as in the last 3 rollouts that succeeded.',
    'a rollout that was held for hours does not raise the estimate',
  ],
  [
    [aRolloutTaking({ 1: 4000, '50%': 40, '100%': 40 }, ['50%'])],
    92,
    'It takes about 92s: 62s of bakes, and the rest as in the last rollout that succeeded.',
    'a wave that waited for an approval is estimated from the other waves',
  ],
] as const)
  test(`a rollout takes ${seconds}s: ${why}`, () =>
    assert.deepEqual(estimateRollout(wavesWithoutApproval, reloads), {
      ms: seconds * 1000,
      message: expected,
    }));

test('the estimate states that it excludes approvals', () => {
  assert.match(
    estimateRollout(waves, [quick]).message,
    /^It takes about 2m, not counting approvals: /,
  );
});

test('the history says what each rollout changed', () => {
  const reload = aReload(7, { summary: 'ConfigMap web, a.conf' }, {});
  const table = renderRollouts([reload], { wide: false, now: NOW });
  assert.match(table, / ConfigMap web, a\.conf: the sources changed$/m);
});
