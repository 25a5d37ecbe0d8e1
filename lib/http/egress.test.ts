/** Tests which servers a gate or an ExternalConfig of the namespace shop may connect to. */

import assert from 'node:assert/strict';
import dns from 'node:dns';
import { test } from 'node:test';
import type { Kube } from '../kube/client.ts';
import { turnedClock } from '../process/testing/turned-clock.ts';
import { Problem } from '../text/problem.ts';
import { createLocate, restrictAsk, ServiceDown } from './egress.ts';
import { createHttpClient } from './http-client.ts';
import { NOTHING_LISTED } from './testing/egress-lists.ts';

const aPod = (ip: string, phase = 'Running', spec = {}) => ({
  spec,
  status: { phase, podIPs: [{ ip }] },
});
const ports = [
  { name: 'http', port: 80 },
  { name: 'https', port: 443 },
];
const OBJECTS: Readonly<Record<string, object>> = {
  'services/consul': { spec: { clusterIP: '10.96.0.7', ports } },
  'services/headless': { spec: { clusterIP: 'None' } },
  'services/alias': { spec: { type: 'ExternalName', externalName: 'consul.infra.svc' } },
  'pods/a': aPod('10.0.0.5'),
  'pods/b': aPod('10.0.0.6'),
  'pods/ended': aPod('10.0.0.7', 'Succeeded'),
  'pods/on-node': aPod('192.168.0.2', 'Running', { hostNetwork: true }),
};
const anEndpoint = (ip: string, name?: string) => ({ addresses: [ip], targetRef: { name } });
const ENDPOINTS = [
  { addresses: ['10.0.0.4'], conditions: { ready: false } },
  anEndpoint('10.0.0.5', 'a'),
  { ...anEndpoint('10.0.0.6', 'b'), hostname: 'kafka-1' },
];

function aKube(endpoints: readonly object[] = ENDPOINTS) {
  const targetPorts = ports.map(({ name, port }) => ({ name, port: 8000 + port }));
  return {
    get: async (path: string) => OBJECTS[path.replace('/api/v1/namespaces/shop/', '')] ?? null,
    list: async () => ({ items: [{ addressType: 'IPv4', ports: targetPorts, endpoints }] }),
  } as unknown as Pick<Kube, 'get' | 'list'>;
}

function locate(address: string, lists = NOTHING_LISTED, kube = aKube()) {
  return createLocate(kube, lists)(new URL(address), 'shop');
}

for (const [address, origin] of [
  ['http://consul', 'http://10.0.0.5:8080'],
  ['https://consul.shop', 'https://10.0.0.5:8443'],
  ['http://consul.shop.svc:443', 'http://10.0.0.5:8443'],
  ['http://headless.shop.svc.cluster.local:8500', 'http://10.0.0.5:8500'],
  ['tcp://kafka-1.headless.shop.svc:9092', 'tcp://10.0.0.6:9092'],
] as const) {
  test(`a Service in the same namespace resolves to one of its pods: ${address}`, async () => {
    const { host, hostname } = new URL(address);
    const located = await locate(address);
    assert.ok(!(located instanceof Problem));
    assert.deepEqual(
      [located.origin, located.headers.host, located.servername],
      [origin, host, hostname],
    );
  });
}

for (const [address, message] of [
  ['http://ledger.bank:8080', /add ledger.bank to the Helm value egress.allow/],
  ['http://ledger.shop.bank.svc', /egress.allow/],
  ['https://example.com', /add example.com to/],
  ['https://192.168.0.2:10250', /add 192.168.0.2 to/],
  ['http://[2a00::7]', /add 2a00::7 to/],
  ['http://0x7f.1', /loopback/],
  ['http://alias', /ExternalName.*egress.allow/],
  ['http://nobody', /there is no Service nobody/],
  ['http://consul:22', /has no port 22/],
] as const) {
  test(`by default, ${address} is refused`, async () => {
    const located = await locate(address);
    assert.ok(located instanceof Problem);
    assert.match(located.message, message);
  });
}

for (const [what, ip, pod] of [
  ['names no pod', '10.9.9.9', undefined],
  ['names a pod of another namespace', '10.9.9.9', 'ledger'],
  ['names a pod that has another address', '10.9.9.9', 'a'],
  ['names a pod that has ended', '10.0.0.7', 'ended'],
  ["has the node's address", '192.168.0.2', 'on-node'],
] as const) {
  test(`an endpoint that ${what} is refused until its address is listed`, async () => {
    const kube = aKube([anEndpoint(ip, pod)]);
    const refused = await locate('http://consul', NOTHING_LISTED, kube);
    assert.ok(refused instanceof Problem);
    assert.ok(refused.message.includes(`add ${ip} to the Helm value egress.allow`));
    const listed = await locate('http://consul', { egressAllow: [ip], egressDeny: [] }, kube);
    assert.ok(!(listed instanceof Problem));
  });
}

test('a Service without a ready pod is down, and not refused', async () => {
  assert.ok((await locate('http://consul', NOTHING_LISTED, aKube([]))) instanceof ServiceDown);
});

const LISTS = {
  egressAllow: ['consul.infra.svc', '10.20.0.0/16', '192.168.7.7', '2000::/3', '127.0.0.1'],
  egressDeny: ['10.20.9.0/24', '2a00:1::/32'],
};
for (const [address, ip, isAllowed] of [
  ['http://config.example.com', '93.184.216.34', false],
  ['http://consul.other.svc', '10.96.0.9', false],
  ['http://consul.infra.svc', '10.96.0.9', true],
  ['http://consul.infra.svc', '10.20.9.1', true],
  ['http://consul.infra.svc', '169.254.169.254', false],
  ['http://vault.corp', '10.20.3.4', true],
  ['http://vault.corp', '10.21.3.4', false],
  ['http://vault.corp', '10.20.9.1', false],
  ['http://vault.corp', '::ffff:10.20.9.1', false],
  ['http://vault.corp', '64:ff9b::10.20.9.1', false],
  ['http://192.168.7.7', '192.168.7.7', true],
  ['http://192.168.7.8', '192.168.7.8', false],
  ['http://127.0.0.1', '127.0.0.1', false],
  ['http://[2a00::7]', '2a00::7', true],
  ['http://[2a00:1::7]', '2a00:1::7', false],
  ['tcp://[fd12::1]:2181', 'fd12::1', false],
] as const) {
  test(`with both lists, ${address} at ${ip} ${isAllowed ? 'may' : 'may not'} be asked`, async () => {
    const located = await locate(address, LISTS);
    assert.equal(!(located instanceof Problem) && located.mayAsk?.(ip), isAllowed);
  });
}

test('a name is resolved only by its connection, which checks every address', async (t) => {
  const found = ['10.20.3.4', '10.0.0.9'].map((address) => ({ address, family: 4 }));
  const lookup = t.mock.method(
    dns,
    'lookup',
    (_name: string, _options: object, done: (error: null, addresses: object) => void) =>
      done(null, found),
  );
  const ask = restrictAsk(createHttpClient(turnedClock()), createLocate(aKube(), LISTS), 'shop');
  const answer = await ask(
    { origin: 'http://a.example', path: '/', method: 'GET', tls: {}, timeoutMs: 1000, maxBytes: 1 },
    t.signal,
  );
  assert.deepEqual(answer, {
    kind: 'never asked',
    message: 'is not allowed: an admin must add a.example to the Helm value egress.allow',
  });
  assert.equal(lookup.mock.callCount(), 1);
});

const LIMITED = {
  egressAllow: [
    'mimir.monitoring?port=8080&namespace=shop&namespace=blog',
    'vault.infra?namespace=bank',
    'api.example.com?port=443',
    'typo.infra?namespaces=bank',
    '10.20.0.0/16?port=80&namespace=shop',
  ],
  egressDeny: [],
};
for (const [namespace, address, ip, isAllowed] of [
  ['blog', 'http://mimir.monitoring:8080', '10.96.0.9', true],
  ['bank', 'http://mimir.monitoring:8080', '10.96.0.9', false],
  ['shop', 'http://mimir.monitoring:9095', '10.96.0.9', false],
  ['shop', 'http://mimir.monitoring', '10.96.0.9', false],
  ['bank', 'http://vault.infra:8200', '10.96.0.9', true],
  ['bank', 'https://api.example.com', '93.184.216.34', true],
  ['shop', 'http://typo.infra', '10.96.0.9', false],
  ['shop', 'http://10.20.3.4', '10.20.3.4', true],
  ['shop', 'http://alias.example.com:81', '10.20.3.4', false],
  ['bank', 'http://alias.example.com', '10.20.3.4', false],
] as const) {
  test(`with ports and namespaces in the list, ${namespace} ${isAllowed ? 'may' : 'may not'} ask ${address}`, async () => {
    const located = await createLocate(aKube(), LIMITED)(new URL(address), namespace);
    assert.equal(!(located instanceof Problem) && located.mayAsk?.(ip), isAllowed);
  });
}

test('a Service cannot map a listed port to another port of a listed address', async () => {
  const kube = aKube([anEndpoint('10.20.3.4')]);
  assert.ok((await locate('http://consul:80', LIMITED, kube)) instanceof Problem);
});
