/**
 * Sources with arbitrary bytes and at the size limits.
 *
 * `atRest` waits until all pods are Ready and connected, and notes their reload counts. `succeeds`
 * asserts that the next rollout succeeds with one reload per app.
 */

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { pidOf } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { atRest, succeeds } from '../../support/one-rollout.ts';
import { storiesOf } from '../../support/story.ts';
import type { TestApp } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';

const MIB = 1024 * 1024;

const kindWith = (replicas: number) =>
  nodeKind({
    replicas,
    waves: '[{ upTo: 1, bake: 1s }, { upTo: 100%, bake: 0s }]',
    maxUnavailable: 2,
    reloadMs: 0,
    source: 'ConfigMap',
  });
const withTwoPods = storiesOf(kindWith(2));
const withOnePod = storiesOf(kindWith(1));

withTwoPods(
  '1 MiB arrives unchanged, including a BOM, CRLF, NUL, invalid UTF-8 and an empty file',
  async (testApp) => {
    const start = await atRest(testApp);
    const oddBytes = Buffer.from([
      0xef, 0xbb, 0xbf, 0x61, 0x0d, 0x0a, 0x00, 0xff, 0xfe, 0xc3, 0x28, 0x0a,
    ]);
    const data = { ...version('v2'), crlf: '\uFEFFa\r\nb\r\n', empty: '' };
    const usedBytes =
      oddBytes.length +
      Object.values(data).reduce((sum, value) => sum + Buffer.byteLength(value), 0);
    const big = 'fleet'.repeat(MIB).slice(0, MIB - usedBytes);
    await replace(testApp, {
      data: { ...data, big },
      binaryData: { odd: oddBytes.toString('base64') },
    });
    await succeeds(testApp, start, 'v2');
    for (const [key, bytes] of Object.entries({ ...data, big, odd: oddBytes }))
      for (const file of filesOf(testApp, key))
        assert.ok(readFileSync(file).equals(Buffer.from(bytes)), file);
  },
);

withTwoPods('a key that is removed is really gone in every pod', async (testApp) => {
  const first = await atRest(testApp);
  await replace(testApp, {
    data: { ...version('v2'), crlf: 'a', empty: '', big: 'b' },
    binaryData: { odd: '/w==' },
  });
  await succeeds(testApp, first, 'v2');
  const start = await atRest(testApp);
  for (const file of filesOf(testApp, 'odd')) assert.ok(readFileSync(file).length > 0);
  await replace(testApp, { data: { ...version('v3'), crlf: 'x' } });
  await succeeds(testApp, start, 'v3');
  for (const folder of filesOf(testApp, ''))
    assert.deepEqual(
      readdirSync(folder).filter((name) => !name.startsWith('..')),
      ['app.json', 'crlf', 'version'],
    );
  for (const file of filesOf(testApp, 'crlf')) assert.equal(readFileSync(file, 'utf8'), 'x');
});

withOnePod('sources of more than 4 MiB together are refused with their size', async (testApp) => {
  const { old } = await atRest(testApp);
  const names = [1, 2, 3, 4, 5].map((n) => `big-${n}`);
  for (const name of names) {
    const source = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name },
      data: { big: 'x'.repeat(MIB) },
    };
    await kubectl(['create', '-n', testApp.namespace, '-f', '-'], JSON.stringify(source));
  }
  const spec = {
    sources: names.map((name) => ({ configMap: { name } })),
    targets: { selector: { matchLabels: { app: 'none' } } },
    handle: { http: { port: 8080, path: '/-/reload' } },
  };
  const policy = {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'big' },
    spec,
  };
  await kubectl(['create', '-n', testApp.namespace, '-f', '-'], JSON.stringify(policy));
  await until('it is Paused', () => testApp.status('big').phase === 'Paused');
  assert.match(
    testApp.status('big').message ?? '',
    /the sources have 5242880 bytes together, and a revision is at most 4194304/,
  );
  await testApp.assertNoReloadsSince(old);
});

function version(name: string): { readonly 'app.json': string; readonly version: string } {
  return { 'app.json': appConfig(name), version: name };
}

async function replace(testApp: TestApp, content: object): Promise<void> {
  const source = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'web-config' },
    ...content,
  };
  await kubectl(['replace', '-n', testApp.namespace, '-f', '-'], JSON.stringify(source));
}

/** The file of that key as each app sees it. */
function filesOf(testApp: TestApp, key: string): readonly string[] {
  return testApp.pods().map((pod) => `/proc/${pidOf(pod, 'app')}/root/config/${key}`);
}
