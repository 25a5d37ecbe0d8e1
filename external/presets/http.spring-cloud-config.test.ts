/**
 * Tests copying from Spring Cloud Config, where an earlier property source overrides a later one.
 * `aShop` is a fake namespace, and `aSource` is a fake server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SERVERS } from '../../crds/external/servers.ts';
import { aConfig, aPoller, aShop, aSource } from '../testing/a-shop.ts';
import { springCloudConfig as preset } from './http.ts';

test('the properties of an application become one file, and the version is the Git commit', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  const propertySources = [
    { name: 'shop-eu.yml', source: { 'pay.limit': 9, greeting: ' hé = "x"\n' } },
    { name: 'application.yml', source: { 'pay.limit': 5, 'hosts[0]': 'a', 'a key': true } },
  ];
  server.answers((_, to) =>
    to.end(JSON.stringify({ name: 'shop', version: '4f1c', propertySources })),
  );
  const springCloudConfig = {
    address: `${server.address}/config/`,
    application: 'shop',
    profile: 'eu',
    label: 'release/1',
  };
  await aPoller(shop.kube)(aConfig({ springCloudConfig }));
  // Spring writes a slash in a label as `(_)`.
  assert.equal(server.asked[0]?.url, '/config/shop/eu/release(_)1');
  assert.deepEqual(shop.read('configmaps', 'app')?.data, {
    'application.properties':
      'a\\ key=true\ngreeting=\\ h\\u00e9 = "x"\\n\nhosts[0]=a\npay.limit=9\n',
  });
  assert.equal(
    shop.read('configmaps', 'app')?.metadata.annotations?.['fleetreload.dev/version'],
    '4f1c',
  );
});

test('an application that is unknown to the server leaves the content unchanged', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers((_, to) =>
    to.end(JSON.stringify({ name: 'shop', version: null, propertySources: [] })),
  );
  const result = await aPoller(shop.kube)(
    aConfig({ springCloudConfig: { address: server.address, application: 'shop' } }),
  );
  assert.equal(result.kind === 'refused' && result.reason, 'Empty');
  assert.deepEqual(shop.writes, []);
});

test('the last content is kept if the server cannot decrypt a property', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  // This is how the server reports that it could not decrypt `db.password`.
  const source = { 'pay.limit': 5, 'invalid.db.password': '<n/a>' };
  server.answers((_, to) =>
    to.end(JSON.stringify({ name: 'shop', propertySources: [{ name: 'shop.yml', source }] })),
  );
  const result = await aPoller(shop.kube)(
    aConfig({ springCloudConfig: { address: server.address, application: 'shop' } }),
  );
  assert.equal(result.kind === 'refused' && result.reason, 'Unreadable');
  assert.deepEqual(shop.writes, []);
});

test('properties that escaping would make too large are refused', () => {
  const server = preset(
    SERVERS.springCloudConfig.schema.parse({ address: 'http://config', application: 'shop' }),
  );
  const body = JSON.stringify({ propertySources: [{ source: { a: '\u007f'.repeat(200_000) } }] });
  assert.partialDeepStrictEqual('read' in server && server.read({ headers: {}, body }, null), {
    kind: 'refused',
    reason: 'TooLarge',
  });
});

const merges: readonly (readonly [title: string, sources: readonly string[], expected: string])[] =
  [
    [
      'a list replaces a longer one',
      ['{"hosts[0]":"prod"}', '{"hosts[0]":"dev1","hosts[1]":"dev2"}'],
      'hosts[0]=prod\n',
    ],
    [
      'a list of objects inherits no field',
      ['{"db[0].url":"a"}', '{"db[0].url":"b","db[0].user":"dev"}'],
      'db[0].url=a\n',
    ],
    ['an empty list replaces a list', ['{"hosts":""}', '{"hosts[0]":"dev"}'], 'hosts=\n'],
    [
      'a list replaces one with commas',
      ['{"hosts[0]":"prod"}', '{"hosts":"dev1,dev2"}'],
      'hosts[0]=prod\n',
    ],
    [
      'a map with numbers as keys is merged',
      ['{"page[404]":"a"}', '{"page[404]":"b","page[500]":"c"}'],
      'page[404]=a\npage[500]=c\n',
    ],
    [
      'numbers keep their digits',
      ['{"id":1234567890123456789,"ratio":1.0}'],
      'id=1234567890123456789\nratio=1.0\n',
    ],
  ];
for (const [title, sources, expected] of merges)
  test(`the file contains the properties that Spring would read: ${title}`, async (t) => {
    const shop = aShop();
    const server = await aSource(t);
    server.answers((_, to) =>
      to.end(`{"propertySources":[${sources.map((source) => `{"source":${source}}`).join()}]}`),
    );
    await aPoller(shop.kube)(
      aConfig({ springCloudConfig: { address: server.address, application: 'shop' } }),
    );
    assert.equal(shop.read('configmaps', 'app')?.data?.['application.properties'], expected);
  });
