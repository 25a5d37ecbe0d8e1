import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSpecReader } from './read-spec.ts';

function aPod(revision: string) {
  const owner = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    name: 'web',
    uid: 'u',
    controller: true,
  };
  const labels = { 'controller-revision-hash': revision };
  return { metadata: { labels, ownerReferences: [owner] }, spec: { containers: [] } };
}

test('if a read fails, a pod gets the spec that was read for its template before', async () => {
  const answers = [{ spec: { template: { spec: { containers: [] } } } }];
  const get = async () => answers.pop() ?? (await Promise.reject(new Error('timed out')));
  const readSpec = createSpecReader({ get } as never);
  const digest = await readSpec('shop', aPod('web-1'));
  assert.notEqual(digest, null);
  assert.equal(await readSpec('shop', aPod('web-1')), digest);
  assert.equal(await readSpec('shop', aPod('web-2')), null);
});
