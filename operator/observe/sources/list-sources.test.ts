/**
 * Tests `withSources`, which completes the list of sources of a policy that replaces pods. In its
 * result, `found` has the objects that the pods refer to, or are expected to refer to.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../../lib/inject/testing/shapes.ts';
import type { ObserveContext } from '../observe-context.ts';
import { withSources } from './list-sources.ts';

test('a live source is left to the app: it is in no revision, and no pod is replaced for it', async () => {
  const sources = [{ configMap: { name: 'web' } }, { secret: { name: 'tls', live: true } }];
  const context = {
    pods: { list: () => [] },
    policies: { list: () => [] },
    bindingClassIn: () => null,
  } as unknown as ObserveContext;
  const { policy } = await withSources(
    aPolicy({ sources, handle: { restart: {} } }),
    { templates: [], selected: [], deliveries: null },
    {},
    context,
  );
  assert.deepEqual(
    policy.spec.sources.map(({ configMap, secret }) => [configMap?.name, secret?.name]),
    [['web', undefined]],
  );
});

for (const [wanted, expected, why] of [
  [1, ['ConfigMap/web'], 'a pod is coming, and may not be able to wait for a second one'],
  [0, [], 'the workload is installed without replicas'],
] as const)
  test(`the first reconcile examines ${expected.join() || 'nothing'}: ${why}`, async () => {
    const context = {
      pods: { list: () => [] },
      policies: { list: () => [] },
      slots: { expected: () => [] },
      workloadOf: () => ({ wanted }),
      discovery: { sourcesFor: async () => [] },
    } as unknown as ObserveContext;
    const policy = aPolicy({ targets: { workload: { kind: 'Deployment', name: 'web' } } });
    const deliveries = { sources: [{ source: 'ConfigMap/web', delivery: 'Restart' }] } as never;
    const { found } = await withSources(
      policy,
      { templates: [], selected: [], deliveries },
      {},
      context,
    );
    assert.deepEqual(found, new Set(expected));
  });

test('a renamed source stays until the ReplicaSet with its new name is seen', async () => {
  const web = { kind: 'ConfigMap', name: 'web', keys: null, optional: false };
  const context = {
    pods: { list: () => [] },
    policies: { list: () => [] },
    slots: { expected: () => [] },
    discovery: { sourcesFor: async () => [web, { ...web, name: 'injected' }] },
  } as unknown as ObserveContext;
  // The names have a hash suffix, as from Kustomize. The only known ReplicaSet still uses `before`.
  const [before, after] = ['ConfigMap/web-7c8d9bk4t2', 'ConfigMap/web-g5h6f2m9t8'];
  const status = { stableRevision: 'r1', revisions: [{ name: 'r1', sources: [web] }] };
  const { policy } = await withSources(
    { ...aPolicy({ sources: [], handle: { restart: {} } }), status } as never,
    {
      templates: [{ number: 1, usages: { [before]: 'envFrom' } }],
      selected: [],
      deliveries: { harm: 'OnlyPodStops', sources: [{ source: after, delivery: 'NextStart' }] },
    } as never,
    { 'ConfigMap/web': [before] },
    context,
  );
  assert.deepEqual(
    policy.spec.sources.map(({ configMap }) => configMap?.name),
    ['web'],
  );
});
