/** Runs whole reconciles, in which a ConfigMap of pods with a sidecar grows to many keys. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { volumeSizeMib } from '../../lib/inject/sidecar-resources.ts';
import { revisionOf } from '../../lib/sources/content.ts';
import { sourceOf } from '../../lib/sources/testing/a-store.ts';
import { SIDECAR_CONTAINER } from '../../lib/workloads/pod-marks.ts';
import { findLargeEdit, sayNoRoom } from '../observe/pods/small-volumes.ts';
import { REVERTED, r1 } from './testing/a-leader.ts';
import { createSidecarApp } from './testing/a-sidecar-app.ts';

const withKeys = (count: number) =>
  revisionOf([
    {
      ...sourceOf(`${count} keys`),
      files: Array.from({ length: count }, (_, i) => ({
        key: `k${i}`,
        bytes: Buffer.from(`${i}`),
      })),
    },
  ]);

test('pods are replaced one by one for 5,000 keys, and then reload the edit', async () => {
  const app = createSidecarApp('DaemonSet', withKeys(5_000));
  await app.run(300);
  assert.deepEqual([...app.phases], ['Progressing', 'Healthy']);
  assert.deepEqual(app.seen, { created: 6, mostMissing: 1, overflows: 0, reloads: 3 });
});

test('1,000 small keys fit into the pods as they are', async () => {
  const app = createSidecarApp('DaemonSet', withKeys(1_000));
  await app.run(300);
  assert.deepEqual(app.seen, { created: 3, mostMissing: 0, overflows: 0, reloads: 3 });
});

test('pods that hold state stay, and the edit follows when a person has restarted them', async () => {
  const app = createSidecarApp('StatefulSet', withKeys(5_000));
  await app.run(300);
  assert.deepEqual([...app.phases], ['Paused']);
  assert.match(
    app.status()?.message ?? '',
    /5000 keys.*web-1 stays.*StatefulSet.*kubectl delete pod/,
  );
  assert.equal(app.seen.created, 3);

  app.deletePods();
  await app.run(300);
  assert.equal(app.status()?.phase, 'Healthy');
  assert.deepEqual([app.seen.overflows, app.seen.reloads], [0, 3]);
});

test('an edit that preflight refuses replaces no pod', async () => {
  const app = createSidecarApp('DaemonSet', withKeys(5_000));
  Object.assign(app.context.checks, { verdictOn: () => ({ kind: 'failed', message: 'a typo' }) });
  await app.run(300);
  assert.deepEqual([app.seen.created, app.status()?.reasons?.[0]?.reason], [3, 'PreflightFailed']);
});

test('an undo to more keys than the pods have room for says what works instead', () => {
  const pods = [{ managed: true, volumeMib: { [SIDECAR_CONTAINER]: volumeSizeMib(0) } }] as never;
  assert.match(sayNoRoom(withKeys(5_000), REVERTED, pods) ?? '', /5000 keys.*into the sources/);
  assert.equal(sayNoRoom(withKeys(1_000), REVERTED, pods), null);
});

for (const [hasPods, isLarge, why] of [
  [true, true, 'waits for room while Kubernetes rolls a template out'],
  [false, false, 'goes with a new template, whose pods have room'],
] as const)
  test(`an edit with 5,000 keys ${why}`, () => {
    const owners = [{ templates: [{ hasPods }, { hasPods: true }] }];
    const reading = { kind: 'present', revision: withKeys(5_000) };
    const readings = {
      listed: { policy: REVERTED, workloads: { owners } },
      stored: { reading, progress: { stable: r1.name, candidate: null, quarantined: [] } },
    };
    assert.equal(findLargeEdit(readings as never) !== null, isLarge);
  });
