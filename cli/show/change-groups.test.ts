import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aMember, aStoppedFleet } from '../testing/fleet-members.ts';
import { NOW, STABLE } from '../testing/objects.ts';
import { groupChanges, viewGroups } from './change-groups.ts';
import { renderGroups } from './change-table.ts';

function listGroups(policies: readonly ReloadPolicy[], address?: string): readonly string[] {
  return groupChanges(policies, address).map((group) => {
    return `${group.addresses.join('+')} ${group.changes.map(({ policy }) => policy.metadata.namespace).join()}`;
  });
}

test('a change to 200 namespaces takes seven lines', () => {
  const lines = renderGroups(viewGroups(groupChanges(aStoppedFleet(200))), false, NOW + 90_000)
    .trim()
    .split('\n');
  assert.deepEqual(
    lines.map((line) => line.replaceAll(/ +/g, ' ').replace(/ or was aborted.*/, '')),
    [
      'change/id:1a2b3c4d (ConfigMap/base, fleet shops): Failed, began 90s ago. 200 namespaces: 1 rolled back, 197 stopped, 1 done, 1 without it',
      'STAGE STATE NAMESPACES FOR WHY',
      '1 Done staging 90s -',
      '2 RolledBack shop-eu 90s web-7d4b9-x2k8q restarted: container app ended with exit code 1',
      '2 Stopped shop-us 90s this change failed',
      '3 Stopped tenant-1, tenant-2, tenant-3 and 193 more 90s this change failed',
      '3 NotReceived warehouse - -',
    ],
  );
});

test('of 200 different changes, five are shown', () => {
  const policies = Array.from({ length: 200 }, (_, i) =>
    aMember(`n${i}`, { id: String(i), name: `v${i}` }),
  );
  const text = renderGroups(viewGroups(groupChanges(policies)), false, NOW + 90_000);
  assert.equal(text.match(/^change\//gm)?.length, 5);
  assert.match(text, /all 200 changes/);
});

test('equal content or an equal name makes one group, within one fleet', () => {
  const policies = [
    aMember('a', {}),
    aMember('b', { name: 'v7' }),
    aMember('c', { name: 'v7', id: 'cc' }),
    aMember('d', { id: 'dd', name: 'v8' }),
    aMember('e', { name: 'v7' }, {}, { name: 'banks' }),
  ];
  assert.deepEqual(listGroups(policies), [
    'change/id:1a2b3c4d@shops/ConfigMap/base+change/v7@shops/ConfigMap/base a,b,c',
    'change/v8 d',
    'change/v7@banks/ConfigMap/base e',
  ]);
});

test('a change that an edit has followed is found only by its address', () => {
  const policies = [aMember('a', { state: 'Done' }, { sourceRevision: STABLE })];
  assert.deepEqual(listGroups(policies), []);
  assert.deepEqual(listGroups(policies, 'change/id:1a2b3c4d'), ['change/id:1a2b3c4d a']);
  assert.deepEqual(listGroups(policies, 'change/'), []);
});

test('a name that a shell would run is not shown as the address', () => {
  assert.deepEqual(listGroups([aMember('a', { name: '$(reboot)' })]), ['change/id:1a2b3c4d a']);
});
