/**
 * Tests how an audit finds changed and deleted Reloads. A finished Reload is sealed with a digest
 * and names the digest of its predecessor, so the records form a chain.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload, ReloadStatus } from '../../crds/reload.ts';
import { sealOf } from '../../lib/policy/policy-reloads.ts';
import { editorOf } from '../../lib/sources/source-kinds.ts';
import { aReload } from '../testing/objects.ts';
import { auditReloads, auditTable } from './history.ts';

/** Records of rollouts 1 to `last`, each with the digest of the one before. */
function chain(last: number, historyLimit = 10): readonly Reload[] {
  const records: Reload[] = [];
  for (let rollout = 1; rollout <= last; rollout++) {
    const previous = records.at(-1)?.status?.digest;
    const wave = { upTo: '100%', pods: 2, openTime: '2026-11-02T10:42:00Z', approvedBy: 'alice' };
    const status: ReloadStatus = {
      outcome: 'Succeeded',
      completionTime: '2026-11-02T10:43:00Z',
      waves: [wave],
      pods: { applied: ['web-a', 'web-b'], refused: [] },
      historyLimit,
      ...(previous !== undefined && { previous }),
    };
    const reload = aReload(rollout);
    records.push({ ...reload, status: { ...status, digest: sealOf(reload, status) } });
  }
  return records;
}

const changed = (reload: Reload, status: ReloadStatus): Reload => ({
  ...reload,
  status: { ...reload.status, ...status },
});
/** Recomputes the digest, as somebody who hides a change would. */
const resealed = (reload: Reload): Reload =>
  changed(reload, { digest: sealOf(reload, reload.status ?? {}) });
const without = (reload: Reload, ...fields: readonly (keyof ReloadStatus)[]): Reload =>
  changed(reload, Object.fromEntries(fields.map((field) => [field, undefined])));
const [first, second, third, fourth] = chain(4) as [Reload, Reload, Reload, Reload];

const cases: readonly [
  title: string,
  reloads: readonly Reload[],
  historyLimit: number,
  problems: readonly RegExp[],
][] = [
  ['whole records have no problem', [first, second, third, fourth], 10, []],
  ['nor have they where the oldest were collected', [third, fourth], 2, []],
  [
    'a changed record is detected',
    [first, changed(second, { outcome: 'Aborted' }), third, fourth],
    10,
    [/^rollout 2: its record was changed/],
  ],
  [
    'a changed record is detected even if its digest was recomputed',
    [first, resealed(changed(second, { outcome: 'Aborted' })), third, fourth],
    10,
    [/^rollout 2: its record is not the one that rollout 3 came after/],
  ],
  [
    'a deleted record is detected',
    [first, third, fourth],
    10,
    [/^rollout 2: its record is missing/],
  ],
  ['so does the newest one', [first, second, third], 10, [/^rollout 4: its record is missing/]],
  ['and where all were deleted, the last one', [], 10, [/^rollout 4: its record is missing/]],
  ['one that was collected is not missing', [first, third, fourth], 2, []],
  [
    'a changed record is detected even if its digest was removed',
    [first, without(changed(second, { outcome: 'Aborted' }), 'digest'), third, fourth],
    10,
    [
      /^rollout 2: its record was changed/,
      /^rollout 2: its record is not the one that rollout 3 came after/,
    ],
  ],
  [
    'a missing digest on the newest record is detected',
    [first, second, third, without(fourth, 'digest')],
    10,
    [/^rollout 4: its record was changed/],
  ],
  [
    'a record that is disguised as a running rollout is detected',
    [first, without(second, 'digest', 'outcome'), third, fourth],
    10,
    [/^rollout 2: its record is not the one that rollout 3 came after/],
  ],
  [
    'a changed name in status.actions is detected',
    [
      first,
      changed(second, {
        actions: [{ action: 'Promote', by: 'mallory', time: '2026-11-02T10:42:30Z' }],
      }),
      third,
      fourth,
    ],
    10,
    [/^rollout 2: its record was changed/],
  ],
  [
    'the oldest records are reported missing if the limit would have kept them',
    [third, fourth],
    10,
    [/^rollout 2: its record is missing/],
  ],
  [
    'records pruned under a lower limit are not reported missing after the limit is raised',
    chain(4, 2).slice(2),
    10,
    [],
  ],
  [
    'nothing is reported missing before a record that has no predecessor',
    [resealed(without(fourth, 'previous'))],
    10,
    [],
  ],
  [
    'a running rollout has no digest yet',
    [first, second, third, fourth, without(aReload(5), 'outcome')],
    10,
    [],
  ],
];
for (const [title, reloads, limit, expected] of cases)
  test(title, () => {
    // The last rollout that has ended is number 4.
    const { problems } = auditReloads(reloads, limit, 4);
    assert.equal(problems.length, expected.length, problems.join('\n'));
    for (const [index, pattern] of expected.entries()) assert.match(problems[index] ?? '', pattern);
  });

test('sending messages later does not invalidate a record', () => {
  assert.deepEqual(
    auditReloads([first, changed(second, { messages: { team: 'Ended' } }), third], 10, 3).problems,
    [],
  );
});

test('the version that an ExternalConfig copied is in the record, and is sealed', () => {
  const annotations = { 'fleetreload.dev/changed-by': 'alice', 'fleetreload.dev/version': '4f1c' };
  const by = (changedBy: string): Reload => ({ ...first, spec: { ...first.spec, changedBy } });
  const copied = resealed(by(editorOf('fleet-reload-external', { annotations })));
  const [record] = auditReloads([copied], 10, 1).records;
  assert.deepEqual([record?.changedBy, record?.seal], ['alice (4f1c)', 'Sealed']);
  assert.equal(
    auditReloads([changed(by('alice (0000)'), copied.status ?? {})], 10, 1).records[0]?.seal,
    'Changed',
  );
});

test('the table shows the editor, the approver, the pod count and the integrity of the record', () => {
  assert.equal(
    auditTable(auditReloads([second], 10, 2).records),
    `
ROLLOUT   REVISION           CHANGED BY                  APPROVED BY   PODS   ENDED                  OUTCOME     RECORD
2         9c01d2e4b6a83f2a   kubectl-client-side-apply   alice         2      2026-11-02T10:43:00Z   Succeeded   Sealed
`.slice(1),
  );
});
