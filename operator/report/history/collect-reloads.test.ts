/**
 * Tests how old Reloads are deleted. `revisionHistoryLimit` applies separately to each outcome, and
 * to rollouts that keep the revision.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload, ReloadStatus } from '../../../crds/reload.ts';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { aPolicy, aReload, aShop, madeOf, NOW, nameOf } from './testing/a-shop.ts';

const idle = { ...INITIAL_PROGRESS, rollout: 99, stable: 'r1', outcome: 'Succeeded' } as const;
const createdOn = (day: number) => ({
  creationTimestamp: `2026-01-${String(day).padStart(2, '0')}T00:00:00Z`,
});
const ended = (name: string, day: number, outcome: ReloadStatus['outcome'] = 'Succeeded') =>
  aReload(name, {}, { outcome }, createdOn(day));
/** The Reloads `web-<from>` to `web-<to>`, created one day apart. */
const records = (outcome: ReloadStatus['outcome'], from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, i) => ended(`web-${from + i}`, from + i, outcome));

/** What is left of the Reloads after a reconcile. */
async function remainingReloads(
  existing: readonly Reload[],
  limit: number,
  status: ReloadPolicyStatus = {},
): Promise<readonly string[]> {
  const shop = aShop(existing);
  await shop.pass(aPolicy(status, limit), idle, { progress: idle });
  return [...shop.reloads.keys()];
}

test('the oldest finished Reloads over the limit are deleted, and an unfinished one is kept', async () => {
  const open = aReload('web-5', {}, {}, createdOn(1));
  assert.deepEqual(await remainingReloads([...records('Succeeded', 1, 4), open], 2), [
    'web-3',
    'web-4',
    'web-5',
  ]);
});

test('Reloads created in the same second are deleted in numeric order', async () =>
  assert.deepEqual(await remainingReloads([ended('web-9', 1), ended('web-10', 1)], 1), ['web-10']));

test('superseded and rolled-back rollouts do not displace successful ones', async () => {
  const good = records('Succeeded', 1, 2);
  const all = [...good, ...records('Superseded', 3, 9), ...records('RolledBack', 10, 15)];
  assert.deepEqual(await remainingReloads(all, 2), [
    'web-1',
    'web-2',
    'web-8',
    'web-9',
    'web-14',
    'web-15',
  ]);
});

test('renewals do not displace the records that undo needs', async () => {
  const renewals = records('Succeeded', 3, 6).map((it) => ({
    ...it,
    spec: { ...it.spec, from: it.spec.revision },
  }));
  assert.deepEqual(await remainingReloads([...records('Succeeded', 1, 2), ...renewals], 2), [
    'web-1',
    'web-2',
    'web-5',
    'web-6',
  ]);
});

test('a record is kept while its revision is in quarantine, because a retry needs it', async () => {
  const failed = {
    revision: 'r2',
    failureTime: '2026-01-01T00:00:00Z',
    reason: 'PodRefused',
    message: 'web-1 refused it',
  };
  const all = records('RolledBack', 1, 3);
  const quarantined = [failed, { ...failed, rollout: 1 }, { ...failed, rollout: 3 }];
  assert.deepEqual(await remainingReloads(all, 0, { quarantined }), ['web-1', 'web-3']);
});

test('a Reload that is already terminating is not deleted again', async () => {
  const held = aReload(
    'web-1',
    {},
    { outcome: 'Succeeded' },
    { ...createdOn(1), deletionTimestamp: new Date(NOW).toISOString() },
  );
  const shop = aShop([held, ended('web-2', 2)]);
  await shop.pass(aPolicy({}, 0), idle, { progress: idle });
  assert.deepEqual(shop.writes, ['remove web-2']);
});

test('the fallbacks of an edit keep their records, and so their copies, until a pod has started on it', async () => {
  const digests = ['a', 'b', 'c', 'd', 'e'].map((it) => it.repeat(64));
  const [a = '', , , d = '', e = ''] = digests.map(nameOf);
  const edits = digests.slice(1).map((digest, i) => {
    const from = digests[i] ?? '';
    const spec = { revision: nameOf(digest), sources: madeOf(digest) };
    const origin = { from: nameOf(from), fromSources: madeOf(from) };
    return aReload(
      `web-${i + 1}`,
      { ...spec, ...origin },
      { outcome: 'Succeeded' },
      createdOn(i + 1),
    );
  });
  const startedOn = (revision: string): ReloadPolicyStatus => ({
    rollout: 4,
    stableRevision: e,
    revisions: [{ name: e, sources: madeOf('e'.repeat(64)) }],
    memory: {
      progress: { started: { stable: { revision } }, earlier: [{ revision: d, leftAt: NOW }] },
    },
  });
  assert.deepEqual(await remainingReloads(edits, 0, startedOn(a)), ['web-1', 'web-4']);
  assert.deepEqual(await remainingReloads(edits, 0, startedOn(e)), []);
});
