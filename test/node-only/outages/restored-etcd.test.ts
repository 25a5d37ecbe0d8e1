/** Starts the webhook and external/ against a fake API server on the loopback. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createServer, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { serveApi } from '../../../lib/kube/testing/serve-api.ts';
import { until } from '../../support/until.ts';

for (const [program, portFlag, collections] of [
  [
    'operator/webhook-main.ts',
    '--port',
    [
      'horizontalpodautoscalers',
      'mutatingwebhookconfigurations',
      'reloadclasses',
      'reloadpolicies',
      'secrets',
    ],
  ],
  ['external/main.ts', '--hint-port', ['externalconfigs']],
] as const)
  test(`${program} lists each collection again after a restore of etcd`, async (t) => {
    const server = await startApiServer(t);
    const flags = [`${portFlag}=0`, '--http-port=0', '--probe-port=0', '--metrics-secret='];
    const main = join(import.meta.dirname, '../../..', program);
    const child = spawn(process.execPath, [main, `--kubeconfig=${server.kubeconfig}`, ...flags], {
      env: {},
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    t.after(() => void child.kill('SIGKILL'));
    const areAllListed = () => {
      assert.equal(child.exitCode, null, 'the program has ended');
      return collections.every((name) => server.listed.has(name));
    };
    await until('each collection is listed', areAllListed);
    server.restore();
    await until('each collection is listed again', areAllListed);
  });

/** An API server without objects. `listed` has the collections that were listed since `restore`. */
async function startApiServer(t: TestContext) {
  let resourceVersion = '5';
  const listed = new Set<string | undefined>();
  const watches: ServerResponse[] = [];
  const server = createServer(({ url = '' }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://127.0.0.1');
    response.writeHead(200, { 'content-type': 'application/json' });
    if (!searchParams.has('watch'))
      return void response.end(JSON.stringify({ metadata: { resourceVersion }, items: [] }));
    // A real server is as silent about a version that it has not reached, but for a minute.
    if (!searchParams.has('sendInitialEvents')) return void response.end();
    const metadata = { resourceVersion, annotations: { 'k8s.io/initial-events-end': 'true' } };
    response.write(`${JSON.stringify({ type: 'BOOKMARK', object: { metadata } })}\n`);
    listed.add(pathname.split('/').at(-1));
    watches.push(response);
  });
  const kubeconfig = await serveApi(t, server);
  const restore = () => {
    resourceVersion = '4';
    listed.clear();
    for (const watch of watches.splice(0)) watch.end();
  };
  return { kubeconfig, listed, restore };
}
