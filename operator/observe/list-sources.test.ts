import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { ObserveContext } from './observe-context.ts';
import { withSources } from './list-sources.ts';

test('a live source is left to the app: it is in no revision, and no pod is replaced for it', async () => {
  const sources = [{ configMap: { name: 'web' } }, { secret: { name: 'tls', live: true } }];
  const context = {
    pods: { list: () => [] },
    policies: { list: () => [] },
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
