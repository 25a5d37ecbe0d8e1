import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube, KubeObject } from '../../lib/kube/client.ts';
import type { Log } from '../../lib/process/process.ts';
import { createClassRestorer } from './restore-class.ts';

const aClass = (name: string, spec: object) => {
  const annotations = { 'fleetreload.dev/chart-spec': '{}', 'helm.sh/hook': 'post-install' };
  return { metadata: { name, uid: name, resourceVersion: '1', annotations }, spec } as KubeObject;
};

test('only the class default comes back, with its last spec, also after a failed write', {
  timeout: 30_000,
}, async (t) => {
  const created = Promise.withResolvers<unknown>();
  const outages = [new Error('no answer')];
  const create = async (_: string, body: object) => {
    const outage = outages.pop();
    if (outage) throw outage;
    created.resolve(body);
  };
  const restorer = createClassRestorer({
    kube: { create } as unknown as Kube,
    log: { warn() {} } as unknown as Log,
    signal: t.signal,
  });
  restorer.remember(aClass('default', {}));
  restorer.remember(aClass('default', { mode: 'Observe' }));
  restorer.remember(aClass('careful', {}));
  restorer.onRemoved('default');
  assert.deepEqual(await created.promise, {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadClass',
    metadata: { name: 'default', annotations: { 'fleetreload.dev/chart-spec': '{}' } },
    spec: { mode: 'Observe' },
  });
});
