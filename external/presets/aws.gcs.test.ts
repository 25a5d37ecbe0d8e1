/**
 * With `model`, an object in Google Cloud Storage is not copied. The ConfigMap gets a small
 * model.json instead, which tells the sidecar where to download the object. `aShop` is a fake
 * namespace, and `aSource` is a fake server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseModel } from '../../sidecar/handles/model/pointer.ts';
import { aConfig, aPoller, aShop, aSource } from '../testing/a-shop.ts';

const SHA256 = '9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08';
const HEADERS = {
  'x-goog-generation': '1766390000123456',
  'last-modified': 'Tue, 22 Dec 2026 08:00:00 GMT',
  'content-length': '5000000000',
};

for (const [title, digest] of [
  ['a large object becomes a model.json that the sidecar fetches by', SHA256],
  ['a large object that does not say its sha256 changes nothing', undefined],
] as const)
  test(title, async (t) => {
    const shop = aShop();
    const server = await aSource(t);
    server.answers((_, to) =>
      to
        .writeHead(200, {
          ...HEADERS,
          ...(digest !== undefined && { 'x-goog-meta-sha256': digest }),
        })
        .end(),
    );
    const data = {
      accessKeyId: Buffer.from('GOOG1').toString('base64'),
      secretAccessKey: Buffer.from('s3cret').toString('base64'),
    };
    shop.put('secrets', 'gcs', {
      metadata: { name: 'gcs', annotations: { 'fleetreload.dev/send-to': server.address } },
      data,
    });
    const object = {
      address: server.address,
      bucket: 'models',
      key: 'fraud/model.onnx',
      model: { name: 'fraud', path: '1/model.onnx' },
    };
    const config = aConfig({
      gcs: { ...object, file: 'model.json', credentials: { secret: { name: 'gcs' } } },
    });
    const result = await aPoller(shop.kube)(config);
    assert.equal(server.asked[0]?.method, 'HEAD');
    if (digest === undefined)
      return assert.ok(result.kind === 'refused' && /metadata sha256/.test(result.message));
    const configMap = shop.read('configmaps', 'app');
    const uri = `${server.address}/models/fraud/model.onnx?generation=1766390000123456`;
    const files = [{ path: '1/model.onnx', uri, sha256: SHA256, size: 5_000_000_000 }];
    const text = configMap?.data?.['model.json'] ?? '';
    // The version is the date in Last-Modified, followed by the start of the sha256.
    assert.deepEqual(JSON.parse(text), { name: 'fraud', version: '20261222.9f86d081', files });
    assert.equal(
      parseModel(text.replace('http:', 'https:'), 'model.json').version,
      '20261222.9f86d081',
    );
    assert.equal(configMap?.metadata.annotations?.['fleetreload.dev/version'], '1766390000123456');
  });
