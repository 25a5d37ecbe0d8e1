/**
 * Tests how the leader rotates the operator's CA, and publishes the trusted CAs in a ConfigMap for
 * sidecars. Here a CA is valid for 60 minutes, so its successor is due after 40. The successor is
 * published for OVERLAP_MS before it starts to sign.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../../lib/kube/errors.ts';
import { type CaClient, OVERLAP_MS } from '../../../lib/pki/authority.ts';
import { certificatesIn } from '../../../lib/pki/certificates.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { until } from '../../link/testing/a-link.ts';
import { createCa, createCaPublisher } from './ca.ts';

const MINUTE = 60_000;
const CONFIG_MAP = '/api/v1/namespaces/shop/configmaps/fleetreload-ca';

test('a new leader rereads the CA before publishing, so the trust bundle never reverts', async () => {
  const { kube, clock, published } = aCluster();
  const [one, other] = [await aReplica(kube, clock), await aReplica(kube, clock)];
  one.lead();
  await one.publish('shop');
  clock.turn(40 * MINUTE);
  one.lead();
  await one.publish('shop');
  assert.equal(published().length, 2);
  one.follow();
  other.lead();
  await other.publish('shop');
  assert.equal(published().length, 2);
});

test('a new leader counts the CA overlap from its own first publication', async () => {
  const { kube, clock, signer } = aCluster();
  const [one, other] = [await aReplica(kube, clock), await aReplica(kube, clock)];
  const first = signer();
  clock.turn(40 * MINUTE);
  one.lead();
  await one.publish('shop');
  one.follow();
  clock.turn(OVERLAP_MS);
  other.lead();
  await other.publish('shop');
  assert.equal(signer(), first);
  clock.turn(60 * MINUTE);
  await until(() => signer() !== first);
});

test('publish returns an error text if the CA is forbidden, and throws if the API server is unreachable', async () => {
  const { kube, clock, broken } = aCluster();
  const ca = await aReplica(kube, clock);
  ca.lead();
  broken.by = new KubeError('403 Forbidden', { status: 403, reason: 'Forbidden' });
  assert.equal(await ca.publish('shop'), '403 Forbidden');
  broken.by = new KubeError('nobody answers', { status: null, reason: 'ECONNREFUSED' });
  await assert.rejects(ca.publish('shop'), /nobody answers/);
  broken.by = null;
  assert.equal(await ca.publish('shop'), null);
});

function aReplica(kube: CaClient, clock: ReturnType<typeof turnedClock>) {
  const quiet = () => {};
  return createCa({
    kube,
    clock,
    namespace: 'fleet-reload-system',
    caLifeMs: 60 * MINUTE,
    dnsNames: ['link.test'],
    log: { debug: quiet, info: quiet, warn: quiet, error: quiet },
    onServing: quiet,
    onBundle: quiet,
  });
}

/** A fake API server that stores objects by path. */
function aCluster() {
  const objects: Record<string, { metadata?: object; data?: Record<string, string> }> = {};
  const broken: { by: Error | null } = { by: null };
  const kube: CaClient = {
    get: async <T>(path: string) => {
      if (broken.by) throw broken.by;
      return (objects[path] ?? null) as T | null;
    },
    create: async <T>(path: string, body: object) => {
      objects[`${path}/${(body as { metadata: { name: string } }).metadata.name}`] = body;
      return body as T;
    },
    replace: async <T>(path: string, body: object) => {
      objects[path] = body;
      return body as T;
    },
  };
  const secret = () =>
    objects['/api/v1/namespaces/fleet-reload-system/secrets/fleet-reload-ca']?.data?.['tls.crt'];
  return {
    kube,
    broken,
    clock: turnedClock(),
    signer: secret,
    published: () => certificatesIn(objects[CONFIG_MAP]?.data?.['ca.crt'] ?? ''),
  };
}

test('a refused CA write does not throw, is logged once, and is retried', async () => {
  const { publisher, context } = aPublisher({ message: 'quota' });
  await publisher.publish('shop');
  await publisher.publish('shop');
  assert.deepEqual(
    [context.writes, context.warned],
    [2, [{ namespace: 'shop', message: 'quota' }]],
  );
  context.message = 'an admission policy';
  await publisher.publish('shop');
  assert.equal(context.warned.length, 2, 'a different reason is logged');
  context.message = null;
  await publisher.publish('shop');
  context.message = 'an admission policy';
  await publisher.publish('shop');
  assert.equal(context.warned.length, 3, 'a reason that recurs after a success is logged again');
});

test('an existing ConfigMap does not count as published after a refused write', async () => {
  const { publisher, context } = aPublisher({ message: 'immutable', version: '7' });
  await publisher.publish('shop');
  context.message = null;
  await publisher.publish('shop');
  assert.equal(context.writes, 2);
});

test('the CA is published again when its ConfigMap changes or the CA is replaced', async () => {
  const { publisher, context } = aPublisher({ version: '7' });
  await publisher.publish('shop');
  await publisher.publish('shop');
  assert.equal(context.writes, 1);
  context.version = '8';
  await publisher.publish('shop');
  assert.equal(context.writes, 2);
  publisher.forget();
  await publisher.publish('shop');
  assert.equal(context.writes, 3);
});

/** `message` is the error of each write, or null. `version` is the ConfigMap's resourceVersion. */
function aPublisher(given: { message?: string | null; version?: string | null }) {
  const context = {
    message: null as string | null,
    version: null as string | null,
    writes: 0,
    warned: [] as object[],
    ...given,
  };
  const publisher = createCaPublisher({
    write: async () => (context.writes++, context.message),
    versionOf: () => context.version,
    log: { warn: (fields) => void context.warned.push(fields) },
  });
  return { publisher, context };
}
