/**
 * The operator caches pods, so it limits how much it keeps of each. The `bound…` functions apply
 * those limits to a pod's labels, its references to ConfigMaps and Secrets, and its variables.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { boundLabels, boundReferences, boundVariables } from './pod-marks.ts';
import { stripPod } from './pods.ts';
import { aLargePod, many } from './testing/large-pod.ts';

test('the largest pod is stripped to under 30 KB', () => {
  const pod = stripPod(aLargePod(1, 'x'.repeat(250_000), 300));
  const kept = JSON.stringify(pod).length;
  assert.ok(kept < 30_000, `${kept} characters`);
  assert.equal(pod.labels['app'], 'web', 'selectors still match the pod');
  assert.equal(pod.owner, null);
});

test('an ordinary pod is kept as it is', () => {
  const labels = { 'app.kubernetes.io/name': 'web' };
  assert.equal(boundLabels(labels), labels);
  const references = ['ConfigMap/web', 'Secret/login'];
  assert.equal(boundReferences(references), references);
  assert.equal(boundVariables(references), references);
});

test('references to 64 pinned sources with long names are all kept', () => {
  const references = many(64, (i) => `ConfigMap/${'x'.repeat(95)}${i}-0123456789abcdef`);
  assert.equal(boundReferences(references), references);
});

// The operator does not quote the output of a pod that uses a Secret, because it could reveal it.
test('a truncated list of references keeps a Secret, so that the pod is still never quoted', () => {
  const references = [...many(1_000, (i) => `ConfigMap/config-${i}`), 'Secret/login'];
  assert.ok(boundReferences(references).includes('Secret/login'));
});

test('too many variables collapse into a wildcard for their object', () => {
  assert.deepEqual(boundVariables(many(1_000, (i) => `ConfigMap/web/KEY_${i}`)), [
    'ConfigMap/web/*',
  ]);
});
