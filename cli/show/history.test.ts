import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aReload, NOW, STABLE } from '../testing/objects.ts';
import { renderObservedEdits, renderRollouts } from './history.ts';

const RELOADS = [
  aReload(
    6,
    { revision: STABLE, from: undefined },
    {
      outcome: 'Succeeded',
      message: 'every wave passed',
      startedAt: '2026-11-02T10:42:00Z',
      finishedAt: '2026-11-02T10:43:30Z',
      podCounts: { asked: 4, applied: 4, refused: 0 },
    },
  ),
  aReload(7, {}, { startedAt: '2026-11-02T10:44:00Z', message: 'wave 1 of 3 bakes' }),
];

test('the history has the newest rollout first, with what it took so far', () => {
  assert.equal(
    renderRollouts(RELOADS, { wide: false, now: NOW }),
    `
ROLLOUT   REVISION           OUTCOME     TOOK   APPLIED   AGE   WHY
7         9c01d2e4b6a83f2a   under way   60s    -         3m    the sources changed (edited by kubectl-client-side-apply)
6         3f2a9c01d2e4b6a8   Succeeded   90s    4/4       3m    the sources changed (edited by kubectl-client-side-apply)
`.slice(1),
  );
});

test('wide, it says from where each came, and why it ended so', () => {
  assert.match(
    renderRollouts(RELOADS, { wide: true, now: NOW }),
    /by kubectl-client-side-apply\) {3}3f2a9c01d2e4b6a8 {3}wave 1 of 3 bakes\n/,
  );
});

const at = '2026-11-02T10:44:00Z';

test('of an observed edit is said what it did, as far as that is known', () => {
  const edits = [
    { revision: 'r1', at, first: true, pods: 0, ready: 0 },
    { revision: 'r2', at, pods: 1, ready: 0 },
    { revision: 'r3', at, pods: 2, ready: 2 },
    { revision: 'r4', at, pods: 1, ready: 0, wave: 1, message: 'web-1 failed on r4' },
    { revision: 'r5', at, pods: 1, ready: 0 },
  ];
  const lines = renderObservedEdits(edits, Date.parse(at) + 60_000)
    .trim()
    .split('\n');
  assert.deepEqual(
    lines.slice(1).map((line) => line.split(/ {3,}/).at(-1)?.trim()),
    [
      'its pods are starting',
      'web-1 failed on r4',
      'pods that started on it got Ready',
      'not known: the next edit came before its pods got Ready',
      'no edit: observing began',
    ],
  );
});
