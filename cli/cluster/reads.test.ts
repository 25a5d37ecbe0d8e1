import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { type RawPod, stripPod } from '../../lib/workloads/pods.ts';
import { aPolicy, healthy, rolling } from '../testing/objects.ts';
import { withReports } from './pods.ts';
import { listArrivals, warnOfReads } from './reads.ts';
import { EMPTY_REPORT } from './sidecar-log.ts';

const FILE = { kind: 'ConfigMap', name: 'web-config', key: 'main.conf' } as const;
const UNREAD = { ...FILE, read: 0, unread: 3, unknown: 0 };

function warn(status: ReloadPolicyStatus, reads: object, restartOn?: object): string {
  const withReads = { ...status, reads: { changed: [], startOnly: [], unwatched: 0, ...reads } };
  const handle = { signal: { process: 'app' }, restartOn };
  return warnOfReads(aPolicy(withReads, 'web', { handle })).join();
}

test('doctor names a key that the app reads only at its start, until restartOn has it', () => {
  const named = /read main\.conf at its start, and not after a reload: .*restartOn/;
  assert.match(warn(healthy, { startOnly: [FILE] }), named);
  assert.match(warn(healthy, { changed: [UNREAD] }), named);
  assert.equal(warn(healthy, { startOnly: [FILE] }, { keys: ['main.*'] }), '');
});

test('no restart is advised for pods that hold state', () => {
  const advice = warn({ ...healthy, memory: { harm: 'HoldsState' } }, { changed: [UNREAD] });
  assert.match(advice, /its program holds state/);
  assert.doesNotMatch(advice, /restart the pods|restartOn|=Restart/);
});

test('during a rollout, an unread file may still be polled', () =>
  assert.equal(warn(rolling, { changed: [UNREAD] }), ''));

test('doctor says when sidecars have no inotify', () =>
  assert.match(warn(healthy, { unwatched: 2 }), /^2 of its sidecars cannot see .* inotify/));

test('a file that stays unread after a signal has two possible causes', () =>
  assert.match(
    warn(healthy, { changed: [UNREAD] }),
    /SIGHUP may be the wrong signal.* only at its start, set handle\.restartOn\.auto/,
  ));

test('doctor has nothing to say about an unread file of a policy with Auto', () =>
  assert.equal(warn(healthy, { startOnly: [FILE] }, { auto: true }), ''));

function sayArrivals(status: ReloadPolicyStatus, changed: object[], restartOn?: object) {
  const keys = [{ file: 'configmaps/web-config/main.conf', way: 'Unread' }];
  const memory = { progress: { arrivals: { setup: 'a', keys } } };
  const withReads = { ...status, memory, reads: { changed, startOnly: [], unwatched: 0 } };
  const handle = { signal: { process: 'app' }, restartOn };
  return listArrivals(aPolicy(withReads as never, 'web', { handle })).map(({ how }) => how);
}

test('without Auto, a changed file is shown with the pods that have read it', () =>
  assert.deepEqual(sayArrivals(healthy, [{ ...UNREAD, read: 1 }]), [
    'read by 1 pod, not read by 3 pods',
  ]));

test('with Auto, a key is shown with the last choice, unless the reads are newer', () => {
  const auto = { auto: true };
  const read = { ...UNREAD, read: 1, unread: 0 };
  assert.deepEqual(sayArrivals(healthy, [read], auto), [
    'pods replaced, because the app read it only at its start. SIGHUP may be the wrong signal',
  ]);
  assert.deepEqual(sayArrivals(rolling, [read], auto), ['read by 1 pod']);
  assert.deepEqual(sayArrivals(healthy, [UNREAD], auto), ['not read by 3 pods']);
});

test('the last choice is not shown once Auto has no say about the key', () => {
  assert.deepEqual(sayArrivals(healthy, []), []);
  assert.deepEqual(sayArrivals(healthy, [], { auto: true, keys: ['main.*'] }), []);
});

for (const [command, proof] of [
  ['kill -HUP 1', 'Delivered'],
  ['rndc reload', 'Confirmed'],
] as const)
  test(`a pod is shown as ${proof} after the command ${command} has passed`, () => {
    const handle = { exec: { container: 'app', command: command.split(' ') } };
    const pod = stripPod({ metadata: { name: 'web-1' } } as RawPod);
    const logged = { ...EMPTY_REPORT, running: { revision: 'r2', proof: 'Confirmed' } };
    const [shown] = withReports(aPolicy(healthy, 'web', { handle }), [pod], () => logged);
    assert.deepEqual(shown?.report, { ...logged, running: { revision: 'r2', proof } });
  });

test('the last choice of Auto does not seem to approve an edit that is not stable', () => {
  const [how = ''] = sayArrivals({ ...healthy, sourceRevision: 'f'.repeat(16) }, [], {
    auto: true,
  });
  assert.match(how, /^last good edit: pods replaced/);
});
