/**
 * Each operator process writes its identity (here `a`) to its termination message. When that
 * message appears in the pod's status, the next leader need not wait for the Lease to expire.
 */

import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { endedIn, writeTerminationMessage } from './own-pods.ts';

const metadata = { name: 'fleet-reload-1', namespace: 'system', uid: 'u', resourceVersion: '1' };
const endedProcesses = (
  ...containerStatuses: NonNullable<
    NonNullable<Parameters<typeof endedIn>[0]['status']>['containerStatuses']
  >
) => endedIn({ metadata, status: { containerStatuses } });

test('an ended process is found by its termination message, even after the container restarted', () => {
  assert.deepEqual(
    endedProcesses({ name: 'operator', state: { terminated: { message: 'a' } }, lastState: {} }),
    ['a'],
  );
  assert.deepEqual(
    endedProcesses({ name: 'operator', state: {}, lastState: { terminated: { message: 'a' } } }),
    ['a'],
  );
  assert.deepEqual(endedProcesses({ name: 'operator', state: {} }), [], 'it runs');
  assert.deepEqual(
    endedProcesses({ name: 'operator', state: { terminated: {} } }),
    [],
    'no message identifies the process',
  );
  assert.deepEqual(endedIn({ metadata }), []);
});

test('a process writes its identity to the termination log only if that file exists', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'ended-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const [existing, missing] = [join(folder, 'there'), join(folder, 'away')];
  writeFileSync(existing, '');
  writeTerminationMessage('a', existing);
  writeTerminationMessage('a', missing);
  assert.deepEqual([readFileSync(existing, 'utf8'), existsSync(missing)], ['a', false]);
});
