import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { serveApi } from '../lib/kube/testing/serve-api.ts';

test('the operator ends cleanly if SIGTERM comes before its first lists', async (t) => {
  const { kubeconfig, watched } = await startSlowApiServer(t);
  const ports = ['link', 'slot', 'http', 'probe'].map((name) => `--${name}-port=0`);
  const args = [join(import.meta.dirname, 'main.ts'), `--kubeconfig=${kubeconfig}`, ...ports];
  const child = spawn(process.execPath, args, { env: {} });
  t.after(() => void child.kill('SIGKILL'));
  void watched.then(() => child.kill('SIGTERM'));
  const [log, errors] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ]);
  assert.deepEqual({ exitCode: child.exitCode, errors }, { exitCode: 0, errors: '' });
  assert.match(log, /fleet-reload ended/);
});

/** An API server that has no objects, accepts each new one, and never answers a watch. */
async function startSlowApiServer(t: TestContext) {
  const watched = Promise.withResolvers<void>();
  const server = createServer((request, response) => {
    if (request.url?.includes('watch=true')) return watched.resolve();
    if (request.method === 'POST') return void request.pipe(response);
    const details = { name: request.url?.split('/').at(-1) };
    response.writeHead(404).end(JSON.stringify({ kind: 'Status', reason: 'NotFound', details }));
  });
  const kubeconfig = await serveApi(t, server);
  return { kubeconfig, watched: watched.promise };
}
