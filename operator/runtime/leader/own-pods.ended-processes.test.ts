import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { endedIn, writeTerminationMessage } from './own-pods.ts';

const metadata = { name: 'fleet-reload-1', namespace: 'system', uid: 'u', resourceVersion: '1' };
const podWith = (
  ...containerStatuses: NonNullable<
    NonNullable<Parameters<typeof endedIn>[0]['status']>['containerStatuses']
  >
) => endedIn({ metadata, status: { containerStatuses } });

test('a process has ended when the kubelet says so of its container, started again or not', () => {
  assert.deepEqual(
    podWith({ name: 'operator', state: { terminated: { message: 'a' } }, lastState: {} }),
    ['a'],
  );
  assert.deepEqual(
    podWith({ name: 'operator', state: {}, lastState: { terminated: { message: 'a' } } }),
    ['a'],
  );
  assert.deepEqual(podWith({ name: 'operator', state: {} }), [], 'it runs');
  assert.deepEqual(
    podWith({ name: 'operator', state: { terminated: {} } }),
    [],
    'nobody knows which process it was',
  );
  assert.deepEqual(endedIn({ metadata }), []);
});

test('a process leaves its identity to the kubelet, and makes no file outside a pod', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'ended-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [there, away] = [join(folder, 'there'), join(folder, 'away')];
  writeFileSync(there, '');
  writeTerminationMessage('a', there);
  writeTerminationMessage('a', away);
  assert.deepEqual([readFileSync(there, 'utf8'), existsSync(away)], ['a', false]);
});
