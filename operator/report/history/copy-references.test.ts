import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReportContext } from '../report-context.ts';
import { mountedIn } from './copy-references.ts';

test('mountedIn returns only the references that it was asked about', async () => {
  const envFrom = ['orphan', 'other'].map((name) => ({ configMapRef: { name } }));
  const kube = {
    list: async () => ({ metadata: {}, items: [{ spec: { containers: [{ envFrom }] } }] }),
  };
  const among = new Set(['ConfigMap/orphan', 'ConfigMap/unused']);
  assert.deepEqual(
    [...(await mountedIn('shop', among, { kube } as unknown as ReportContext))],
    ['ConfigMap/orphan'],
  );
});
