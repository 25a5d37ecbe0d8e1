import assert from 'node:assert/strict';
import { test } from 'node:test';
import jsonPatch from 'fast-json-patch';
import { entriesByPath, type WebhookConfiguration } from '../../../lib/access/webhook-entries.ts';
import { buildConfigurationPatch } from './webhook-configuration.ts';

const OURS = Buffer.from('ours').toString('base64');
const name = 'inject.webhook.fleetreload.dev';
const withoutPath = { namespace: 'fleet-reload-system', name: 'fleet-reload-webhook' };
const service = { ...withoutPath, path: '/secret' };

const cases: [
  webhooks: WebhookConfiguration['webhooks'],
  written: readonly string[],
  message: string,
][] = [
  [
    [{ name, clientConfig: { service } }],
    ['/webhooks/0/clientConfig/caBundle'],
    'a fresh install has no CA bundle',
  ],
  [
    [{ name, clientConfig: { service, caBundle: 'b3RoZXI=' } }],
    ['/webhooks/0/clientConfig/caBundle'],
    'the bundle was overwritten',
  ],
  [[{ name, clientConfig: { service, caBundle: OURS } }], [], 'the bundle is up to date'],
  [
    [
      { name, clientConfig: {} },
      { name, clientConfig: { service } },
    ],
    ['/webhooks/1/clientConfig/caBundle'],
    'a webhook that is addressed by URL is skipped',
  ],
  [[], [], 'there is nothing to write'],
];

for (const [webhooks, written, message] of cases) {
  test(`${JSON.stringify(webhooks)}: ${message}`, () => {
    const [precondition, ...steps] = buildConfigurationPatch(aConfiguration(webhooks), 'ours');
    assert.deepEqual(
      steps,
      written.map((path) => ({ op: 'add', path, value: OURS })),
    );
    assert.deepEqual(
      precondition,
      written.length > 0
        ? { op: 'test', path: '/metadata/resourceVersion', value: '7' }
        : undefined,
    );
  });
}

test('where there is no configuration, nothing is written', () =>
  assert.deepEqual(buildConfigurationPatch(undefined, 'ours'), []));

test('each entry gets a path of its own, and no entry is served without one', () => {
  const fresh = aConfiguration(
    [name, `re${name}`].map((it) => ({ name: it, clientConfig: { service: { ...withoutPath } } })),
  );
  assert.equal(entriesByPath(fresh).size, 0);
  const filled = jsonPatch.applyPatch(fresh, [...buildConfigurationPatch(fresh, null)]).newDocument;
  const entries = entriesByPath(filled);
  assert.deepEqual([...entries.values()], ['inject', 'reinject']);
  for (const path of entries.keys()) assert.match(path, /^\/[0-9a-f]{32}$/);
  assert.doesNotMatch(JSON.stringify(filled), /caBundle/);
  assert.deepEqual(buildConfigurationPatch(filled, null), []);
});

function aConfiguration(webhooks: WebhookConfiguration['webhooks']): WebhookConfiguration {
  return {
    metadata: { name: 'fleet-reload', uid: '1', resourceVersion: '7' },
    ...(webhooks && { webhooks }),
  };
}
