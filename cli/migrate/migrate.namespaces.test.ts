import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indexToolSetups } from './migrate.ts';

const WORKLOAD = {
  kind: 'Deployment',
  metadata: {
    name: 'web',
    namespace: 'shop',
    annotations: { 'reloader.stakater.com/auto': 'true' },
  },
  spec: { template: { spec: { volumes: [{ name: 'config', configMap: { name: 'web' } }] } } },
};

test("a source's annotations count unless the source is in another namespace", () => {
  const annotations = { 'reloader.stakater.com/ignore': 'true' };
  const sources = ['shop', undefined, 'blog'].map((namespace) => {
    const ignored = { kind: 'ConfigMap', metadata: { name: 'web', namespace, annotations } };
    return indexToolSetups([ignored as never])(WORKLOAD as never)[0]?.sources;
  });
  assert.deepEqual(sources, [[], [], ['ConfigMap/web']]);
});
