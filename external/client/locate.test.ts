/**
 * Tests which addresses an ExternalConfig may connect to, as a defense against server-side request
 * forgery. A private address must be a Service in the same namespace, or be on the allowlist that
 * `createLocate` is given.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { createLocate } from './locate.ts';
import { Problem } from '../../lib/text/problem.ts';

const SERVICES: Readonly<Record<string, object>> = {
  '/api/v1/namespaces/shop/services/consul': { spec: { clusterIP: '10.96.0.7' } },
  '/api/v1/namespaces/shop/services/headless': { spec: { clusterIP: 'None' } },
  '/api/v1/namespaces/shop/services/alias': {
    spec: { type: 'ExternalName', externalName: 'consul.infra.svc' },
  },
};
const endpoints = [
  { addresses: ['10.0.0.4'], conditions: { ready: false } },
  { addresses: ['10.0.0.5'] },
  { addresses: ['10.0.0.6'], hostname: 'kafka-1' },
];
const kube = {
  get: async (path: string) => SERVICES[path] ?? null,
  list: async () => ({ metadata: { resourceVersion: '1' }, items: [{ endpoints }] }),
} as unknown as Pick<Kube, 'get' | 'list'>;
const locate = createLocate(kube, ['consul.infra.svc', '10.20.0.0/16', '192.168.7.7']);

const services: readonly [address: string, origin: string][] = [
  ['http://consul:8500', 'http://10.96.0.7:8500'],
  ['https://consul.shop', 'https://10.96.0.7'],
  ['http://consul.shop.svc:8500', 'http://10.96.0.7:8500'],
  ['http://headless.shop.svc.cluster.local:8500', 'http://10.0.0.5:8500'],
  ['http://kafka-1.headless.shop.svc:9092', 'http://10.0.0.6:9092'],
];
for (const [address, origin] of services) {
  test(`a Service in the same namespace resolves to its own IP address: ${address}`, async () => {
    const url = new URL(address);
    const located = await locate(url, 'shop');
    assert.ok(!(located instanceof Problem));
    assert.deepEqual(
      [located.origin, located.headers.host, located.servername],
      [origin, url.host, url.hostname],
    );
  });
}

test('an ExternalName Service and a missing Service are refused', async () => {
  const alias =
    'Service alias of namespace shop is an ExternalName Service: write its externalName into address';
  assert.deepEqual(await locate(new URL('http://alias'), 'shop'), new Problem(alias));
  assert.deepEqual(
    await locate(new URL('http://nobody'), 'shop'),
    new Problem('there is no Service nobody of namespace shop'),
  );
});

const addresses: readonly [address: string, resolvedIp: string, isAllowed: boolean][] = [
  ['http://config.example.com', '93.184.216.34', true],
  // The rules apply to the resolved address.
  ['http://config.example.com', '10.96.0.7', false],
  ['http://consul.other.svc', '10.96.0.9', false],
  ['http://consul.infra.svc', '10.96.0.9', true],
  ['http://consul.infra.svc', '169.254.169.254', false],
  ['http://vault.corp', '10.20.3.4', true],
  ['http://vault.corp', '10.21.3.4', false],
  ['http://vault.corp', '::ffff:10.21.3.4', false],
  ['http://vault.corp', '64:ff9b::10.21.3.4', false],
  ['http://vault.corp', 'fd12::1', false],
  ['http://192.168.7.7', '192.168.7.7', true],
  ['http://192.168.7.8', '192.168.7.8', false],
  ['http://127.0.0.1', '127.0.0.1', false],
  ['http://[2a00::7]', '2a00::7', true],
  ['tcp://[fd12::1]:2181', 'fd12::1', false],
  ['http://vault.corp', '64:ff9b:1::a00:7', false],
  ['http://vault.corp', '240.1.2.3', false],
];
for (const [address, ip, isAllowed] of addresses) {
  test(`${address} at ${ip} ${isAllowed ? 'may' : 'may not'} be asked`, async () => {
    const located = await locate(new URL(address), 'shop');
    assert.ok(!(located instanceof Problem));
    assert.equal(located.mayAsk?.(ip), isAllowed);
  });
}
