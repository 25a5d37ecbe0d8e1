/**
 * The watch may lag behind the leader's own status writes. The leader therefore records each write
 * with `cache.wrote`, and passes the policy from the watch through `cache.newest`.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { createLeaderCache } from './context.ts';

const policy = (resourceVersion: string) =>
  ({ metadata: { uid: 'u', resourceVersion } }) as ReloadPolicy;

test('the cache returns the last written policy until the watch catches up', () => {
  const cache = createLeaderCache(Date.now);
  cache.wrote(policy('1000'), 0);
  assert.equal(cache.newest(policy('999')).metadata.resourceVersion, '1000');
  assert.equal(cache.newest(policy('1000')).metadata.resourceVersion, '1000');
  assert.equal(cache.newest(policy('1001')).metadata.resourceVersion, '1001');
});

test('an old spec from the watch keeps its generation, so that a write based on it fails', () => {
  const at = (resourceVersion: string, generation: number) =>
    ({ metadata: { uid: 'u', resourceVersion, generation } }) as ReloadPolicy;
  const cache = createLeaderCache(Date.now);
  cache.wrote(at('1000', 2), 0);
  assert.deepEqual(cache.newest(at('990', 1)).metadata, at('1000', 1).metadata);
});

test('discovered sources are not cached as part of the spec', () => {
  const cache = createLeaderCache(Date.now);
  const withSources = (resourceVersion: string, sources: readonly object[]) =>
    ({ ...policy(resourceVersion), spec: { sources } }) as unknown as ReloadPolicy;
  cache.wrote(withSources('1000', [{ configMap: { name: 'web' } }]), 0);
  assert.deepEqual(cache.newest(withSources('999', [])).spec.sources, []);
});
