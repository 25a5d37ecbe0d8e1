/**
 * Tests how the plugin reads an operator's settings from its Deployment. For `namespaces`,
 * null means that there is no restriction.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { type Deployment, parseOperator } from './operators.ts';

test("the operator is found among the chart's objects, with all the details that doctor needs", () => {
  const documents = parseAllDocuments(
    readFileSync('test/on-cluster/integration/charts/default.yaml', 'utf8'),
  ).map((document) => document.toJS() as object);
  const deployments = documents.filter(
    (it): it is Deployment => 'kind' in it && it.kind === 'Deployment',
  );
  const [operator, ...more] = deployments.flatMap((it) => parseOperator(it, deployments) ?? []);
  assert.deepEqual(more, []);
  const { metadata } = deployments.find((it) => it.metadata.name === operator?.name) ?? {};
  assert.equal(metadata?.labels?.['app.kubernetes.io/name'], 'fleet-reload');
  assert.deepEqual([operator?.lease, operator?.webhook], [metadata?.name, metadata?.name]);
  assert.deepEqual(
    [operator?.version, operator?.replicas],
    [metadata?.labels?.['app.kubernetes.io/version'], 2],
  );
  assert.deepEqual([operator?.namespaces, operator?.usesSecrets], [null, true]);
  assert.match(operator?.sidecarImage ?? '', /^\S*sidecar/);
});

test("options that are not set have the operator's defaults", () => {
  const operator = parseOperator({
    metadata: { name: 'by-hand', namespace: 'system' },
    spec: { template: { spec: { containers: [{ name: 'operator' }] } } },
  });
  assert.deepEqual(operator, {
    namespace: 'system',
    name: 'by-hand',
    version: null,
    sidecarImage: null,
    sidecarPullSecrets: [],
    lease: 'fleet-reload',
    webhook: 'by-hand',
    webhookReady: 0,
    webhookPort: null,
    namespaces: null,
    excludedNamespaces: [],
    usesSecrets: true,
    ready: 0,
    replicas: 1,
  });
});

test("the operator's scope is read from its options", () => {
  const args = ['--namespaces=shop,blog', '--secrets=false', '--lease=my-lease'];
  const spec = {
    template: { spec: { containers: [{ name: 'proxy' }, { name: 'operator', args }] } },
  };
  const operator = parseOperator({ metadata: { name: 'my', namespace: 'system' }, spec });
  assert.deepEqual(
    [operator?.namespaces, operator?.usesSecrets, operator?.lease],
    [['shop', 'blog'], false, 'my-lease'],
  );
});
