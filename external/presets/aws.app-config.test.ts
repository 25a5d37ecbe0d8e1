/**
 * Tests copying from AWS AppConfig. The first poll only starts a session, so its result is `again`:
 * poll again at once. An empty response means that the config has not changed. `aShop` is a fake
 * namespace, and `aSource` is a fake server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aConfig, aPoller, aShop, aSource } from '../testing/a-shop.ts';

test('each request in a session uses the token from the previous response', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  const answers = ['limit: 5', '', 'limit: 6'];
  server.answers((request, response) => {
    if (request.url === '/configurationsessions')
      return response.writeHead(201).end('{"InitialConfigurationToken": "t0+"}');
    const headers = {
      'next-poll-configuration-token': `t${server.asked.length}`,
      'next-poll-interval-in-seconds': '60',
      'version-label': 'v3',
    };
    return response.writeHead(200, headers).end(answers.shift());
  });
  const config = aProfile(shop, server.address);
  const poll = aPoller(shop.kube);
  const results = [await poll(config), await poll(config), await poll(config), await poll(config)];
  assert.deepEqual(
    results.map(({ kind }) => kind),
    ['again', 'copied', 'copied', 'copied'],
  );
  assert.deepEqual(
    server.asked.map(({ url }) => url),
    [
      '/configurationsessions',
      ...['t0%2B', 't2', 't3'].map((token) => `/configuration?configuration_token=${token}`),
    ],
  );
  assert.equal(results[1]?.kind === 'copied' && results[1].restMs, 60_000);
  assert.deepEqual(shop.writes, ['create app', 'replace app']);
  assert.deepEqual(shop.read('configmaps', 'app')?.data, { 'app.yaml': 'limit: 6' });
  assert.equal(
    shop.read('configmaps', 'app')?.metadata.annotations?.['fleetreload.dev/version'],
    'v3',
  );
});

test('a token is good for 24 hours: after a day, a new session begins', async (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.UTC(2026, 11, 22) });
  const shop = aShop();
  const server = await aSource(t);
  server.answers((request, response) => {
    if (request.url === '/configurationsessions')
      return response.writeHead(201).end('{"InitialConfigurationToken": "t0"}');
    return response.writeHead(200, { 'next-poll-configuration-token': 't1' }).end('limit: 5');
  });
  const poll = aPoller(shop.kube);
  const config = aProfile(shop, server.address);
  await poll(config);
  await poll(config);
  t.mock.timers.setTime(Date.UTC(2026, 11, 23));
  assert.equal((await poll(config)).kind, 'again');
  assert.equal(server.asked[2]?.url, '/configurationsessions');
});

/** Builds an ExternalConfig for AppConfig, and creates the Secret that signs its requests. */
function aProfile(shop: ReturnType<typeof aShop>, address: string) {
  const data = {
    accessKeyId: Buffer.from('AKID').toString('base64'),
    secretAccessKey: Buffer.from('s3cret').toString('base64'),
  };
  shop.put('secrets', 'aws', {
    metadata: { name: 'aws', annotations: { 'fleetreload.dev/send-to': address } },
    data,
  });
  const profile = {
    region: 'eu-central-1',
    application: 'shop',
    environment: 'prod',
    profile: 'main',
    file: 'app.yaml',
  };
  return aConfig({ appConfig: { ...profile, address, credentials: { secret: { name: 'aws' } } } });
}
