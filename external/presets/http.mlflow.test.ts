/**
 * Tests following an alias in MLflow's model registry. `aShop` is a fake namespace, and `aSource`
 * is a fake server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aConfig, aPoller, aShop, aSource } from '../testing/a-shop.ts';

test('the alias of a model becomes the model.json that handle.model reads', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  const version = {
    name: 'fraud',
    version: '3',
    user_id: 'alice',
    source: 's3://models/fraud/3',
    aliases: ['champion'],
  };
  server.answers((_, to) => to.end(JSON.stringify({ model_version: version })));
  await aPoller(shop.kube)(
    aConfig({ mlflow: { address: server.address, model: 'fraud', alias: 'champion' } }),
  );
  assert.equal(
    server.asked[0]?.url,
    '/api/2.0/mlflow/registered-models/alias?name=fraud&alias=champion',
  );
  const configMap = shop.read('configmaps', 'app');
  assert.deepEqual(JSON.parse(configMap?.data?.['model.json'] ?? ''), {
    name: 'fraud',
    version: '3',
    uri: 's3://models/fraud/3',
  });
  assert.deepEqual(configMap?.metadata.annotations, {
    'fleetreload.dev/version': '3',
    'fleetreload.dev/changed-by': 'alice',
  });
});
