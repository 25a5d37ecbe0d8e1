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
    'fleetreload.dev/copied-for': 'app',
    'fleetreload.dev/version': '3',
    'fleetreload.dev/changed-by': 'alice',
  });
});

const API = '/api/2.0/mlflow';
const LISTING = `${API}/artifacts/list?run_id=r1&path=out%2Fmodel`;

const locations: readonly [title: string, source: string, download: string, expected: string][] = [
  ['a logged model', 'models:/m-1', 's3://models/m-1/artifacts', 's3://models/m-1/artifacts'],
  ['a copy of another version', 'models:/staging/7', 'gs://models/7', 'gs://models/7'],
  ['a folder of a run', 'runs:/r1/out/model', 'runs:/r1/out/model', 's3://runs/r1/out/model'],
  ['a path that the run does not list', 'runs:/r1/other', 'runs:/r1/other', 'runs:/r1/other'],
  ['a run that may not be read', 'runs:/r2/model', 'runs:/r2/model', 'runs:/r2/model'],
  [
    'a logged model that MLflow serves itself',
    'models:/m-1',
    'mlflow-artifacts:/1/models/m-1',
    'ADDRESS/api/2.0/mlflow-artifacts/artifacts/1/models/m-1',
  ],
  [
    'files that another MLflow serves',
    'mlflow-artifacts://files:5000/1/model',
    '',
    'http://files:5000/api/2.0/mlflow-artifacts/artifacts/1/model',
  ],
];
for (const [title, source, download, expected] of locations)
  test(`uri is the location of the files, as far as MLflow knows it: ${title}`, async (t) => {
    const shop = aShop();
    const server = await aSource(t);
    const answers: Readonly<Record<string, object>> = {
      [`${API}/registered-models/alias?name=fraud&alias=a`]: {
        model_version: { name: 'fraud', version: '3', source },
      },
      [`${API}/model-versions/get-download-uri?name=fraud&version=3`]: { artifact_uri: download },
      [LISTING]: { root_uri: 's3://runs/r1', files: [{ path: 'out/model/MLmodel' }] },
      [`${API}/artifacts/list?run_id=r1&path=other`]: { root_uri: 's3://runs/r1' },
    };
    server.answers(({ url = '' }, to) =>
      to.writeHead(url in answers ? 200 : 403).end(JSON.stringify(answers[url])),
    );
    await aPoller(shop.kube)(
      aConfig({ mlflow: { address: server.address, model: 'fraud', alias: 'a' } }),
    );
    assert.deepEqual(JSON.parse(shop.read('configmaps', 'app')?.data?.['model.json'] ?? ''), {
      name: 'fraud',
      version: '3',
      uri: expected.replace('ADDRESS', server.address),
    });
  });

test('nothing is written while MLflow cannot say where a logged model is', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  const version = { name: 'fraud', version: '3', source: 'models:/m-1' };
  server.answers(({ url }, to) =>
    url?.includes('alias')
      ? to.end(JSON.stringify({ model_version: version }))
      : to.writeHead(500).end(),
  );
  const result = await aPoller(shop.kube)(
    aConfig({ mlflow: { address: server.address, model: 'fraud', alias: 'a' } }),
  );
  assert.partialDeepStrictEqual(result, { kind: 'refused', reason: 'Unreachable' });
  assert.deepEqual(shop.writes, []);
});
