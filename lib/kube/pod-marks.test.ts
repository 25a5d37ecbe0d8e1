import assert from 'node:assert/strict';
import { test } from 'node:test';
import { boundLabels, boundReferences, boundVariables } from './pod-marks.ts';
import { stripPod } from './pods.ts';
import { aLargePod, many } from './testing/large-pod.ts';

test('of the largest pod 30 KB are kept', () => {
  const pod = stripPod(aLargePod(1, 'x'.repeat(250_000), 300));
  const kept = JSON.stringify(pod).length;
  assert.ok(kept < 30_000, `${kept} characters`);
  assert.equal(pod.labels['app'], 'web', 'selectors find it all the same');
  assert.equal(pod.owner, null);
});

test('an ordinary pod is kept as it is', () => {
  const labels = { 'app.kubernetes.io/name': 'web' };
  assert.equal(boundLabels(labels), labels);
  const references = ['ConfigMap/web', 'Secret/login'];
  assert.equal(boundReferences(references), references);
  assert.equal(boundVariables(references), references);
});

test('a pod that is pinned to 64 sources with long names is known by all of them', () => {
  const references = many(64, (i) => `ConfigMap/${'x'.repeat(95)}${i}-0123456789abcdef`);
  assert.equal(boundReferences(references), references);
});

test('a pod with more references than are kept still has a Secret, so that nobody quotes it', () => {
  const references = [...many(1_000, (i) => `ConfigMap/config-${i}`), 'Secret/login'];
  assert.ok(boundReferences(references).includes('Secret/login'));
});

test('a pod with more variables than are kept takes all keys of their objects', () => {
  assert.deepEqual(boundVariables(many(1_000, (i) => `ConfigMap/web/KEY_${i}`)), [
    'ConfigMap/web/*',
  ]);
});
