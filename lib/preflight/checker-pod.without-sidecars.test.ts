/**
 * A checker pod validates an edit with the app's own image, and runs without our sidecars. These
 * tests check that `withoutSidecars` undoes a sidecar that was written into a manifest.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import {
  allContainers,
  type PodManifest,
  type Referring,
  referencesIn,
} from '../workloads/pod-spec.ts';
import { withoutSidecars } from './checker-pod.ts';

test('a hand-written sidecar is removed too, and its volume mounts the ConfigMap again', () => {
  const [deployment] = parseAllDocuments(readFileSync('examples/nginx/4-web.yaml', 'utf8'), {
    merge: true,
  });
  const pod = removeSidecars(deployment?.toJS().spec.template);
  assert.deepEqual(
    allContainers(pod).map(({ name }) => name),
    ['nginx'],
  );
  const [config] = pod.spec.containers[0]?.volumeMounts ?? [];
  assert.deepEqual(config, { name: 'web-config', mountPath: '/etc/nginx/conf.d', readOnly: true });
  assert.deepEqual(
    referencesIn({
      volumes: pod.spec.volumes?.filter(({ name }) => name === 'web-config'),
    } as Referring),
    ['ConfigMap/web-config'],
  );
});

test('withoutSidecars returns null if a sidecar does not declare its volumes', () => {
  const sidecar = {
    name: 'fleet-reload',
    volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
  };
  assert.equal(
    withoutSidecars({ spec: { initContainers: [sidecar], containers: [{ name: 'app' }] } }),
    null,
  );
});

function removeSidecars(pod: PodManifest): PodManifest {
  return withoutSidecars(pod) ?? assert.fail('a sidecar does not say what it fills');
}
