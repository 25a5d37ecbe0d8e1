import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aMember, aStoppedFleet } from '../testing/fleet-members.ts';
import { STABLE } from '../testing/objects.ts';
import { groupChanges, renderGroups, viewGroups } from './change-groups.ts';

function listGroups(policies: readonly ReloadPolicy[], address?: string): readonly string[] {
  return groupChanges(policies, address).map((group) => {
    const reached = group.members.filter(({ change }) => change !== undefined);
    return `${group.address} ${reached.map(({ policy }) => policy.metadata.namespace).join()}`;
  });
}

test('a change to 200 namespaces takes seven lines', () => {
  const lines = renderGroups(viewGroups(groupChanges(aStoppedFleet(200))), false)
    .trim()
    .split('\n');
  assert.deepEqual(
    lines.map((line) => line.replaceAll(/ +/g, ' ').replace(/ or was aborted.*/, '')),
    [
      'change/1a2b3c4d (ConfigMap/base, fleet shops): 1 of 200 namespaces done',
      'STAGE STATE NAMESPACES WHY',
      '1 Done staging -',
      '2 Failed shop-eu web-7d4b9-x2k8q restarted: container app ended with exit code 1',
      '2 Waiting shop-us this change failed',
      '3 Waiting tenant-1, tenant-2, tenant-3 and 193 more this change failed',
      '3 NotReceived warehouse -',
    ],
  );
});

test('of 200 different changes, five are shown', () => {
  const policies = Array.from({ length: 200 }, (_, i) => aMember(`n${i}`, { id: String(i) }));
  const text = renderGroups(viewGroups(groupChanges(policies)), false);
  assert.equal(text.match(/^change\//gm)?.length, 5);
  assert.match(text, /all 200 changes/);
});

test('equal content or an equal name makes one group, within one fleet', () => {
  const policies = [
    aMember('a', {}),
    aMember('b', { name: 'v7' }),
    aMember('c', { name: 'v7', id: 'cc' }),
    aMember('d', { id: 'dd' }),
    aMember('e', { name: 'v7' }, {}, { name: 'banks' }),
  ];
  assert.deepEqual(listGroups(policies), ['change/v7 a,b,c', 'change/v7 e', 'change/dd d']);
});

test('a change that an edit has followed is found only by its address', () => {
  const policies = [aMember('a', { state: 'Done' }, { sourceRevision: STABLE })];
  assert.deepEqual(listGroups(policies), []);
  assert.deepEqual(listGroups(policies, 'change/1a2b3c4d'), ['change/1a2b3c4d a']);
  assert.deepEqual(listGroups(policies, 'change/'), []);
});

test('a name that a shell would run is not shown as the address', () => {
  assert.deepEqual(listGroups([aMember('a', { name: '$(reboot)' })]), ['change/1a2b3c4d a']);
});
