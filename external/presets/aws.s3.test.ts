/**
 * Tests copying an S3 object into a ConfigMap. `aShop` is a fake namespace, and `aSource` is a fake
 * server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aConfig, aPoller, aShop, aSource } from '../testing/a-shop.ts';

test('an object of a bucket becomes a file, and its version is that of the object', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers((request, response) => {
    if (request.headers['if-none-match'] === '"e1"') response.writeHead(304).end();
    else response.writeHead(200, { etag: '"e1"', 'x-amz-version-id': 'v7' }).end('limit: 5');
  });
  const data = {
    accessKeyId: Buffer.from('AKID').toString('base64'),
    secretAccessKey: Buffer.from('s3cret').toString('base64'),
  };
  shop.put('secrets', 'aws', {
    metadata: { name: 'aws', annotations: { 'fleetreload.dev/send-to': server.address } },
    data,
  });
  const object = {
    address: server.address,
    region: 'eu-central-1',
    bucket: 'config',
    key: 'shop/app (1).yaml',
    file: 'app.yaml',
  };
  const poll = aPoller(shop.kube);
  const config = aConfig({ s3: { ...object, credentials: { secret: { name: 'aws' } } } });
  await poll(config);
  await poll(config);
  assert.equal(server.asked[0]?.url, '/config/shop/app%20%281%29.yaml');
  assert.match(
    server.asked[0]?.headers.authorization ?? '',
    /^AWS4-HMAC-SHA256 Credential=AKID\/\d{8}\/eu-central-1\/s3\/aws4_request, /,
  );
  assert.equal(server.asked[1]?.headers['if-none-match'], '"e1"');
  assert.deepEqual(shop.read('configmaps', 'app')?.data, { 'app.yaml': 'limit: 5' });
  assert.equal(
    shop.read('configmaps', 'app')?.metadata.annotations?.['fleetreload.dev/version'],
    'v7',
  );
  assert.deepEqual(shop.writes, ['create app']);
});

test('a corrected sha256 of a model is copied, although the ETag stays', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  let sha256 = 'a'.repeat(64);
  server.answers((request, response) => {
    const headers = {
      etag: '"e1"',
      'last-modified': 'Tue, 22 Dec 2026 08:00:00 GMT',
      'content-length': 5,
      'x-amz-meta-sha256': sha256,
    };
    response.writeHead(request.headers['if-none-match'] === '"e1"' ? 304 : 200, headers).end();
  });
  const data = {
    accessKeyId: Buffer.from('AKID').toString('base64'),
    secretAccessKey: Buffer.from('s3cret').toString('base64'),
  };
  shop.put('secrets', 'aws', {
    metadata: { name: 'aws', annotations: { 'fleetreload.dev/send-to': server.address } },
    data,
  });
  const object = {
    address: server.address,
    region: 'eu-central-1',
    bucket: 'models',
    key: 'fraud',
    model: { name: 'fraud', path: 'a' },
  };
  const config = aConfig({
    s3: { ...object, file: 'model.json', credentials: { secret: { name: 'aws' } } },
  });
  const poll = aPoller(shop.kube);
  await poll(config);
  await poll(config);
  sha256 = 'b'.repeat(64);
  await poll(config);
  assert.match(shop.read('configmaps', 'app')?.data?.['model.json'] ?? '', /"sha256":"b{64}"/);
  assert.deepEqual(shop.writes, ['create app', 'replace app']);
});
