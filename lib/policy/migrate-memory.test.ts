/** The statuses here have the fields that 0.1.0 and 0.2.0 stored. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasRefusedEdit, keepsLiveOut } from '../inject/claim.ts';
import { aPolicy } from '../inject/testing/shapes.ts';
import { listRevoked } from '../model/source-table.ts';
import { migrateIfOld, withCurrentMemory } from './migrate-memory.ts';
import { progressOf } from './policy-status.ts';
import { readPolicy } from './read-policy.ts';

const [R0, R1, R2] = ['0', '1', '2'].map((digit) => digit.repeat(16));
const SOURCES = [
  { kind: 'ConfigMap', name: 'web', digest: 'a'.repeat(16) },
  { kind: 'Secret', name: 'db', digest: 'b'.repeat(16) },
  { kind: 'Secret', name: 'tls', digest: 'c'.repeat(16) },
];
const REVOKED = { name: 'db', digest: 'b'.repeat(16), deleted: 'db' };

function stored(memory: object | undefined, fields: object = {}): ReloadPolicy {
  const revisions = [{ name: R1, sources: SOURCES }];
  const status = { stableRevision: R1, sourceRevision: R2, revisions, ...fields, memory };
  return { ...aPolicy({}), status } as ReloadPolicy;
}

test('each list of 0.2.0 becomes a column of the table, and the other fields stay', () => {
  const seen = { revision: R2, at: 5 };
  const live = { version: '7', writtenAt: 3, keys: 'all', values: [{ digest: 'd', since: 0 }] };
  const refused = { object: 'web-7c8d9bk4t2', keys: ['conf'], digest: 'e' };
  const entry = readPolicy(
    stored({
      version: 1,
      epoch: 4,
      templates: ['web-old'],
      refusedChecksums: ['f'],
      names: { 'ConfigMap/web': ['ConfigMap/web-7c8d9bk4t2'] },
      stableKeys: ['ConfigMap/web/conf', 'ConfigMap/web/notes'],
      restless: ['ConfigMap web'],
      renewed: ['Secret/tls'],
      uneditedSecrets: ['tls'],
      revoked: [REVOKED],
      refusedConfigMaps: [{ source: 'web', ...refused }],
      startupSources: [{ source: 'Secret/env', ...live }],
      lacksStartupEdit: true,
      progress: { stableSince: 1, live: 'refused', isBypassFree: true, seenEdit: seen },
    }),
  );
  assert.ok(entry.kind === 'policy');
  assert.equal(entry.stateFault, undefined);
  assert.deepEqual(entry.policy.status?.memory, {
    version: 1,
    epoch: 4,
    templates: ['web-old'],
    refusedChecksums: ['f'],
    progress: { stableSince: 1, edit: { verdict: 'refused', isBypassFree: true, seen } },
    sources: [
      {
        source: 'ConfigMap/web',
        objects: ['ConfigMap/web-7c8d9bk4t2'],
        stableKeys: ['conf', 'notes'],
        isRestless: true,
        refused,
      },
      {
        source: 'Secret/db',
        versions: [{ digest: REVOKED.digest, deleted: 'db', since: 0, verdict: 'revoked' }],
      },
      { source: 'Secret/env', live },
      {
        source: 'Secret/tls',
        isRenewed: true,
        versions: [{ digest: 'c'.repeat(16), since: 0, verdict: 'stable' }],
      },
    ],
  });
});

for (const [fields, isKeptOut, isRefused, what] of [
  [{ quarantined: [{ revision: R2 }] }, true, true, 'is in quarantine'],
  [{ reasons: [{ reason: 'PreflightFailed' }] }, true, true, 'has failed its preflight'],
  [{ reasons: [{ reason: 'RolloutPaused' }] }, true, false, 'is paused'],
  [{ quarantined: [{ revision: R0 }] }, false, false, 'follows a refused one'],
] as const)
  test(`0.1.0 stored no verdict, and an edit that ${what} gets one`, () => {
    const policy = migrateIfOld(stored({ version: 1, revoked: [REVOKED] }, fields));
    assert.deepEqual([keepsLiveOut(policy), hasRefusedEdit(policy)], [isKeptOut, isRefused]);
    assert.deepEqual(listRevoked(policy.status), [REVOKED]);
  });

test('a deleted Secret that was also listed as unedited stays revoked', () => {
  const policy = migrateIfOld(stored({ revoked: [REVOKED], uneditedSecrets: ['db'] }));
  assert.deepEqual(listRevoked(policy.status), [REVOKED]);
});

test('an invalid list is named, and the refused edit still stays out', () => {
  const memory = { revoked: 7, progress: { live: 'refused' } };
  const { policy, stateFault } = withCurrentMemory(stored(memory));
  assert.deepEqual([stateFault?.split(':')[0], hasRefusedEdit(policy)], ['revoked', true]);
});

test('the fields that are derived now do not stop a stored status', () => {
  const progress = { phase: 'Paused', reasons: [{ reason: 'PolicyPaused' }] };
  const memory = { version: 1, readsLive: true, progress };
  const { policy, stateFault } = withCurrentMemory(
    stored(memory, { rollout: 1, phase: 'Degraded' }),
  );
  assert.deepEqual([stateFault, progressOf(policy.status)?.phase], [undefined, 'Paused']);
});

test('a status without a memory gets none, and a current memory is left as it is', () => {
  const current = migrateIfOld(stored({ revoked: [REVOKED] }));
  for (const policy of [stored(undefined), current])
    assert.equal(withCurrentMemory(policy).policy, policy);
});

test('the texts of an old status get their clauses, and stay as they are', () => {
  const text = 'web-1 refused r2: a; b; back on r1';
  const gates = 'gate a: 3 requests; no errors; gate b: not judged: no data';
  const { status } = migrateIfOld(
    stored(
      { progress: { failed: { reason: 'PodRefused', message: text } } },
      {
        reasons: [{ reason: 'PodRefused', text }],
        quarantined: [{ revision: R2, reason: 'PodRefused', message: text }],
        waves: [{ gates }],
      },
    ),
  );
  const clauses = [{ kind: 'Plain', semicolons: 1 }, { kind: 'Back' }];
  assert.deepEqual(status?.reasons, [{ reason: 'PodRefused', text, clauses }]);
  assert.deepEqual(status.quarantined?.[0]?.clauses, clauses);
  assert.deepEqual(status.memory?.progress?.failed?.clauses, clauses);
  assert.deepEqual(status.waves?.[0]?.clauses, [
    { kind: 'Gate', gate: 'a', semicolons: 1 },
    { kind: 'Unjudged', gate: 'b' },
  ]);
});
