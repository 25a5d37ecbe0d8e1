import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listKeysRead } from './keys-read.ts';

const WEB = { configMap: { name: 'web' } };
const ITEMS = [
  { key: 'a', path: 'conf.d/a.conf' },
  { key: 'b', path: 'b.conf' },
];
const WITH_ITEMS = { configMap: { name: 'web', items: ITEMS } };
const PROJECTED = { projected: { sources: [WITH_ITEMS, { secret: { name: 'db' } }] } };
const mounting = (fields: object = {}) => ({
  volumeMounts: [{ name: 'config', mountPath: '/etc/app', ...fields }],
});
const variable = (valueFrom: object) => ({ env: [{ name: 'A', valueFrom }] });
const KEY_A = variable({ configMapKeyRef: { name: 'web', key: 'a', optional: true } });
const BY_VARIABLE = mounting({ subPathExpr: '$(A).conf' });

for (const [volume, container, expected, why] of [
  [null, KEY_A, ['web/a'], 'a variable reads its key'],
  [null, variable({ secretKeyRef: { name: 'db', key: 'pw' } }), ['db/pw'], 'so does a password'],
  [
    null,
    { ...KEY_A, envFrom: [{ configMapRef: { name: 'web' } }] },
    undefined,
    'envFrom reads all',
  ],
  [WEB, { ...KEY_A, ...mounting() }, undefined, 'a directory has all keys'],
  [WEB, {}, [], 'a volume without a mount is not read'],
  [WITH_ITEMS, mounting(), ['web/a', 'web/b'], 'items limit a volume'],
  [{ secret: { secretName: 'db', items: ITEMS } }, mounting(), ['db/a', 'db/b'], "and a Secret's"],
  [WEB, mounting({ subPath: './a' }), ['web/a'], 'a subPath is a key'],
  [WEB, mounting({ subPath: '..data/a' }), undefined, "the kubelet's own links count as all keys"],
  [WITH_ITEMS, mounting({ subPath: 'b.conf' }), ['web/b'], "a subPath is an item's path"],
  [WITH_ITEMS, mounting({ subPath: 'conf.d/' }), ['web/a'], 'a subPath may be a directory'],
  [PROJECTED, mounting(), ['web/a', 'web/b', 'db/*'], 'each projection has its own items'],
  [WEB, { ...BY_VARIABLE, env: [{ name: 'A', value: 'x' }] }, ['web/x.conf'], 'a literal expands'],
  [
    WEB,
    { ...BY_VARIABLE, ...variable({ fieldRef: { fieldPath: 'metadata.name' } }) },
    ['web/web-0.conf'],
    "the pod's name expands",
  ],
  [WEB, { ...BY_VARIABLE, ...KEY_A }, undefined, 'an unknown path may be any key'],
] as const)
  for (const list of ['containers', 'initContainers'])
    test(`in ${list}, ${why}`, () => {
      const volumes = volume === null ? [] : [{ name: 'config', ...volume }];
      const keys = listKeysRead({ volumes, [list]: [{ name: 'app', ...container }] }, 'web-0');
      assert.deepEqual(
        keys?.map((key) => key.replace(/^\w+\//, '')),
        expected,
      );
    });

test('every key counts if the list is too long to cache', () => {
  const env = Array.from({ length: 1000 }, (_, i) => ({
    name: `V${i}`,
    valueFrom: { configMapKeyRef: { name: 'web', key: `k${i}` } },
  }));
  assert.equal(listKeysRead({ containers: [{ name: 'app', env }] }, 'web-0'), undefined);
});
