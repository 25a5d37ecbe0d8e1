/**
 * `kubectl reload leave` returns pods to the live ConfigMap in waves, and refuses while that
 * contains a bad edit.
 */

import assert from 'node:assert/strict';
import { hasSidecar } from '../../support/injected-pods.ts';
import { kubectl } from '../../support/kubectl.ts';
import { badPage, nginxKind, page } from '../../support/nginx-kind.ts';
import { plainKind } from '../../support/plain-kind.ts';
import { plugin } from '../../support/plugin.ts';
import { storiesOf } from '../../support/story.ts';

const waves = [
  { upTo: 1, bake: '3s' },
  { upTo: '100%', bake: '0s' },
];
const story = storiesOf(plainKind(nginxKind({ replicas: 3, waves, maxUnavailable: 2 })));

story('leave is refused with a reason while a bad edit is in quarantine', async (testApp) => {
  assert.equal((await testApp.rollOut(badPage('v2'))).status?.outcome, 'RolledBack');
  const { status, stderr } = await plugin(['leave', 'web', '-n', testApp.namespace]);
  assert.equal(status, 1);
  assert.match(
    stderr,
    /^web stays: pods that leave would start on the live content, which failed before.*nginx master \d+ kept its workers/,
  );
  assert.equal(
    await kubectl(['get', 'rp', 'web', '-n', testApp.namespace, '-o', 'jsonpath={.spec.mode}']),
    '',
  );
});

story(
  'one pod leaves first, then all, and nothing of ours is left in the namespace',
  async (testApp) => {
    assert.equal((await testApp.rollOut(badPage('v2'))).status?.outcome, 'RolledBack');
    assert.equal((await testApp.rollOut(page('v3'))).status?.outcome, 'Succeeded');
    const ended = await plugin(['leave', 'web', '-n', testApp.namespace, '--timeout=3m'], {
      maxMs: 200_000,
    });
    assert.deepEqual(
      [ended.status, ended.stdout],
      [0, 'web has left: its pods read the live objects\n'],
      ended.stderr,
    );
    assert.match(ended.stderr, /^(waiting for web to leave \(for \d+s\)\n?)*$/);
    const [first = 0, second = 0] = testApp
      .pods()
      .map(bornAt)
      .toSorted((a, b) => a - b);
    assert.ok(second - first >= 3_000, `the first pod bakes alone: ${second - first} ms`);
    assert.deepEqual(testApp.pods().map(hasSidecar), [false, false, false]);
    await testApp.serves('v3');
    const kept = await kubectl([
      'get',
      'configmaps,reloadpolicies,reloads',
      '-n',
      testApp.namespace,
      '-o',
      'name',
    ]);
    assert.deepEqual(kept.trim().split('\n').toSorted(), [
      'configmap/kube-root-ca.crt',
      'configmap/web-config',
    ]);
  },
);

function bornAt(pod: object): number {
  return Date.parse(
    (pod as { readonly metadata: { readonly creationTimestamp: string } }).metadata
      .creationTimestamp,
  );
}
