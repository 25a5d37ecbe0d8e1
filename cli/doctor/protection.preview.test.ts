import assert from 'node:assert/strict';
import { test } from 'node:test';
import { previewProtection } from './protection.ts';

const aProxy = (spec: object) => ({
  kind: 'Deployment',
  metadata: { name: 'proxy' },
  spec: { template: { spec } },
});

test("the manifests are enough to show each source's delivery, checks and protection gaps", () => {
  const proxy = aProxy({
    containers: [
      {
        name: 'app',
        image: 'traefik',
        volumeMounts: [
          { name: 'routes', mountPath: '/etc/traefik' },
          { name: 'tls', mountPath: '/tls' },
        ],
      },
    ],
    volumes: [
      { name: 'routes', configMap: { name: 'routes' } },
      { name: 'tls', secret: { secretName: 'tls' } },
    ],
  });
  const [row] = previewProtection([
    proxy,
    { kind: 'Certificate', metadata: { name: 'shop' }, spec: { secretName: 'tls' } },
  ]);
  assert.deepEqual(
    row?.deliveries.map(({ delivery }) => delivery),
    ['Watch', 'Live'],
  );
  assert.deepEqual(row.judgedBy, ['crashes', 'gross errors in logs', 'refusal gate']);
  assert.match(row.gap?.message ?? '', /Secret\/tls/);
});

test('a broken manifest is named, with its field', () => {
  assert.throws(
    () => previewProtection([aProxy({})]),
    /Deployment proxy is not valid: .*containers/,
  );
});
