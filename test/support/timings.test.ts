import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeKind } from './node-kind.ts';
import { configOf, workloadOf } from './shop.ts';
import { withDefaultTimings } from './timings.ts';

test('a workload in a list loses its short timings, and starts and stops slowly', () => {
  const text = withDefaultTimings(JSON.stringify({ kind: 'List', items: [workloadOf('web')] }));
  assert.doesNotMatch(text, /periodSeconds|terminationGracePeriodSeconds/);
  assert.match(text, /sleep 12.*preStop/);
});

test('the app gets the default probe, and our sidecar keeps its own', () => {
  const shape = { replicas: 1, waves: '[]', maxUnavailable: 1, reloadMs: 0 };
  const text = withDefaultTimings(nodeKind({ ...shape, source: 'Secret' }).manifests.pods);
  assert.match(text, /"readinessProbe":\{"httpGet":\{[^}]*\}\}/);
  assert.match(text, /"startupProbe":\{"httpGet":\{[^}]*\},"periodSeconds":1/);
});

test('manifests without a workload stay as they are', () => {
  const text = JSON.stringify(configOf('web', '1'));
  assert.equal(withDefaultTimings(text), text);
});
