/** Runs the script of the chart's Job after `helm uninstall`, with a fake `fetch`. */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';

const SCRIPT = new URL('../charts/fleet-reload/rollout/uninstalled.mjs', import.meta.url);
const POLICIES = 300;
const ANNOTATIONS = { notes: 'x'.repeat(190 << 10) };
const DETACHED = {
  namespace: 'shop',
  name: 'web-1-a',
  uid: 'a',
  generateName: 'web-1-',
  labels: { 'pod-template-hash': 'detached-1' },
};
const RESTORED = { ...DETACHED, name: 'web-1-b', generateName: undefined };

test("the Job reads a tenant's large policies in small pages, and gives a detached pod back", async (t) => {
  const patches = new Map<string, string>();
  let mostBytesRead = 0;
  const collections: Readonly<Record<string, readonly object[]>> = {
    '/apis/fleetreload.dev/v1alpha1/reloadpolicies': Array.from({ length: POLICIES }, (_, i) => ({
      metadata: { namespace: 'shop', name: `p${i}`, annotations: ANNOTATIONS },
    })),
    '/api/v1/pods': [{ metadata: DETACHED }, { metadata: RESTORED }],
    '/apis/apps/v1/namespaces/shop/replicasets': [
      { metadata: { name: 'web-1' }, spec: { replicas: 1 }, status: {} },
    ],
  };
  function* writePage({ pathname, searchParams }: URL) {
    const all = collections[pathname] ?? [];
    const from = Number(searchParams.get('continue'));
    const to = from + Number(searchParams.get('limit'));
    yield Buffer.from(`{"metadata":{"continue":"${to < all.length ? to : ''}"},"items":[`);
    let bytes = 0;
    for (const item of all.slice(from, to)) {
      const chunk = Buffer.from((bytes === 0 ? '' : ',') + JSON.stringify(item));
      bytes += chunk.length;
      mostBytesRead = Math.max(mostBytesRead, bytes);
      yield chunk;
    }
    yield Buffer.from(']}');
  }
  t.mock.method(globalThis, 'fetch', async (address: string, { body }: { body?: string }) => {
    const url = new URL(address);
    if (body === undefined) return new Response(ReadableStream.from(writePage(url)));
    patches.set(url.pathname, body);
    return Response.json({});
  });
  t.mock.method(console, 'log', () => {});
  const { readFileSync } = fs;
  t.mock.method(fs, 'readFileSync', (...given: Parameters<typeof readFileSync>) =>
    String(given[0]).endsWith('serviceaccount/token') ? 'token' : readFileSync(...given),
  );
  syncBuiltinESMExports();
  const server = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: '1' };
  t.mock.property(process, 'env', { ...process.env, ...server, NAMESPACES: '' });
  try {
    await import(SCRIPT.href);
  } finally {
    t.mock.restoreAll();
    syncBuiltinESMExports();
  }

  assert.ok(mostBytesRead <= 4 << 20, `a page had ${mostBytesRead} bytes`);
  assert.equal([...patches.keys()].filter((path) => path.endsWith('/status')).length, POLICIES);
  for (const { name } of [DETACHED, RESTORED])
    assert.deepEqual(JSON.parse(patches.get(`/api/v1/namespaces/shop/pods/${name}`) ?? ''), {
      metadata: { uid: 'a', labels: { 'pod-template-hash': '1' }, ownerReferences: [] },
    });
});
