import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../operator/report/history/testing/a-shop.ts';
import { stripPolicy } from './read-policy.ts';

test('stripPolicy drops managed fields, annotations and labels, and keeps the fields that the operator reads', () => {
  const policy = aPolicy({ rollout: 3 });
  const metadata = { ...policy.metadata, generation: 7, deletionTimestamp: '2026-02-01T00:00:00Z' };
  const written = {
    managedFields: [{ manager: 'kubectl', fieldsV1: { 'f:spec': {} } }],
    annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}', team: 'shop' },
    labels: { app: 'web' },
  };
  assert.deepEqual(stripPolicy({ ...policy, metadata: { ...metadata, ...written } }), {
    ...policy,
    metadata,
  });
});
