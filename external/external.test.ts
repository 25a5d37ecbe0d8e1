import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readConfig } from './external.ts';
import { aConfig } from './testing/a-shop.ts';

test("only the names and versions in an ExternalConfig's metadata are kept", () => {
  const config = aConfig({ http: { address: 'http://config.example.com', file: 'a' } });
  const more = {
    labels: { a: 'large' },
    annotations: { a: 'large' },
    finalizers: ['large'],
    ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: 'large', uid: 'u' }],
  };
  const { metadata } = readConfig({ ...config, metadata: { ...config.metadata, ...more } });
  assert.equal(metadata.uid, config.metadata.uid);
  assert.doesNotMatch(JSON.stringify(metadata), /large/);
});
