/** From a commit to the ConfigMap, by way of a real Spring Cloud Config Server and a signed webhook. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { serveHints } from '../../external/endpoints/hints.ts';
import { aProgram } from '../../external/testing/a-program.ts';
import { aConfig } from '../../external/testing/a-shop.ts';
import { machineClock } from '../../lib/process/process.ts';
import { until } from '../support/until.ts';
import { startServer } from './servers.ts';

const address = 'http://127.0.0.1:18888';

test('a push with a webhook is in the ConfigMap within two seconds, with its commit as the version', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'fleet-config-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const git = (...args: readonly string[]) =>
    execFileSync('git', ['-C', folder, '-c', 'user.name=alice', '-c', 'user.email=alice@example.com', ...args], {
      encoding: 'utf8',
    }).trim();
  const commit = (limit: number) => {
    writeFileSync(join(folder, 'shop.yml'), `pay: { limit: ${limit} }\n`);
    git('add', '.');
    git('commit', '-qm', `limit ${limit}`);
    return git('rev-parse', 'HEAD');
  };
  git('init', '-q', '-b', 'main');
  commit(5);
  const options = { 'server.address': '127.0.0.1', 'server.port': '18888', 'spring.cloud.config.server.git.uri': `file://${folder}` };
  const args = () =>
    [...Object.entries(options), ['spring.cloud.config.server.git.default-label', 'main']].map(([name, value]) => `--${name}=${value}`);
  await startServer(t, { name: 'spring-config', args, ready: `${address}/shop/default` });

  const { apply, shop, configs, pollNow } = aProgram(t);
  shop.put('secrets', 'hook', { data: { webhookSecret: Buffer.from('s3cret').toString('base64') } });
  const hints = await serveHints({ port: 0, kube: shop.kube, configs, onHint: pollNow, clock: machineClock });
  t.after(hints.close);
  const refreshOn = [{ webhook: { secret: { name: 'hook' } } }];
  apply(aConfig({ springCloudConfig: { address, application: 'shop' } }, { refresh: '24h', refreshOn }));
  const made = () => shop.read('configmaps', 'app');
  const has = (limit: number) => until(`the limit is ${limit}`, () => made()?.data?.['application.properties'] === `pay.limit=${limit}\n`);
  await has(5);

  const hash = commit(6);
  const since = performance.now();
  const headers = { 'x-hub-signature-256': `sha256=${createHmac('sha256', 's3cret').update('{}').digest('hex')}` };
  assert.equal((await fetch(`http://127.0.0.1:${hints.port}/look/shop/app`, { method: 'POST', headers, body: '{}' })).status, 202);
  await has(6);
  const took = Math.round(performance.now() - since);
  t.diagnostic(`from a push to the ConfigMap: ${took} ms`);
  assert.ok(took < 2_000, String(took));
  assert.equal(made()?.metadata.annotations?.['fleetreload.dev/version'], hash);
});
