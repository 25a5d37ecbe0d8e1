import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withNames } from '../../../lib/model/testing/records.ts';
import { SOURCE_ANNOTATION } from '../../../lib/sources/revisions.ts';
import type { ReportContext } from '../report-context.ts';
import type { StoredCopy } from './copy-references.ts';
import { findOutdatedLabels } from './relabel-copies.ts';

test('each policy is read once, and each copy gets the labels of its own object', () => {
  const sources = Array.from({ length: 50 }, (_, i) => `app-${i}`);
  let reads = 0;
  const entries = sources.map((name) => ({
    kind: 'policy',
    policy: {
      get status() {
        reads += 1;
        return { memory: withNames({ [`ConfigMap/${name}`]: [`ConfigMap/${name}-5f8g7h6k2m`] }) };
      },
    },
  }));
  const copies = sources.map((name) => ({
    metadata: { name: `${name}-stable`, annotations: { [SOURCE_ANNOTATION]: name } },
  })) as unknown as StoredCopy[];
  const excluded = { 'no-backup': 'true' };
  const context = {
    copyLabels: [],
    policies: { list: () => entries },
    backupLabelsOf: (_kind: string, _namespace: string, name: string) =>
      name === 'app-7-5f8g7h6k2m' ? excluded : null,
  } as unknown as ReportContext;

  assert.deepEqual(findOutdatedLabels('shop', 'ConfigMap', copies, context), [
    { name: 'app-7-stable', wanted: excluded },
  ]);
  assert.equal(reads, sources.length);
});
