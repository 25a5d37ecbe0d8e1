/**
 * Tests how the CA is created, rotated and published, and how serving certificates are renewed. The
 * bundle is the list of CAs that pods trust.
 */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { until } from '../../operator/link/testing/a-link.ts';
import { KubeError } from '../kube/errors.ts';
import { turnedClock } from '../process/testing/turned-clock.ts';
import { type CaClient, keepAuthority, OVERLAP_MS, publishCa } from './authority.ts';
import {
  certificatesIn,
  keepServing,
  makeAuthority,
  type Serving,
  type Trusted,
} from './certificates.ts';

const NOW = Date.parse('2026-11-24T12:00:00Z');
const SECRET = '/api/v1/namespaces/fleet-reload-system/secrets/fleet-reload-ca';
const metadata = { name: 'fleet-reload-ca', namespace: 'fleet-reload-system' };
const CONFIG_MAP = '/api/v1/namespaces/shop/configmaps/fleetreload-ca';

test('a missing CA is created once and then reused', async () => {
  const { kube, writes } = aFakeApi();
  const first = await keepAuthority(kube, 'fleet-reload-system', NOW);
  assert.deepEqual(await keepAuthority(kube, 'fleet-reload-system', NOW), first);
  assert.equal(first.bundle, first.authority.cert);
  assert.deepEqual(writes, [`create ${SECRET}`]);
});

test('two replicas that race to create a CA both use the first one', async () => {
  const { kube } = aFakeApi();
  const late: CaClient = { ...kube, get: missingOnce(kube) };
  const first = await keepAuthority(kube, 'fleet-reload-system', NOW);
  assert.deepEqual(await keepAuthority(late, 'fleet-reload-system', NOW), first);
});

test('during a rotation, the bundle has both the old and the next CA', async () => {
  const [old, next] = [await makeAuthority(NOW), await makeAuthority(NOW)];
  const { kube } = aFakeApi({
    [SECRET]: {
      metadata,
      data: base64({ 'tls.crt': old.cert, 'tls.key': old.key, 'ca.crt': old.cert + next.cert }),
    },
  });
  const { authority, bundle } = await keepAuthority(kube, 'fleet-reload-system', NOW);
  assert.deepEqual(authority, old);
  assert.equal(bundle, old.cert + next.cert);
});

test('the error for an unusable CA Secret gives the cause and the remedy, but not the key', async () => {
  const [one, two] = [await makeAuthority(NOW), await makeAuthority(NOW)];
  const { kube } = aFakeApi({
    [SECRET]: { metadata, data: base64({ 'tls.crt': one.cert, 'tls.key': two.key }) },
  });
  await assert.rejects(keepAuthority(kube, 'fleet-reload-system', NOW), {
    message:
      'Secret fleet-reload-system/fleet-reload-ca: tls.key does not belong to tls.crt. Put a CA there, or delete it: then a new one is created, and pods reconnect once they have it',
  });
});

test('the next CA is published first and signs after the overlap, and the old CA is trusted until it expires', async () => {
  const { now, sync, bundle, signer } = aRotation();
  await sync(null);
  const old = await signer();
  now.ms += 40 * MINUTE;
  await sync(now.ms);
  const [, next] = await bundle();
  assert.equal(await signer(), old, 'pods do not know the next one yet');
  assert.ok(next);
  now.ms += OVERLAP_MS - 1;
  await sync(now.ms - OVERLAP_MS + 1);
  assert.equal(await signer(), old);
  now.ms += 1;
  await sync(now.ms - OVERLAP_MS);
  assert.equal(await signer(), next);
  assert.deepEqual(await bundle(), [next, old], 'the old CA stays in the bundle');
  now.ms += 10 * MINUTE;
  assert.deepEqual(await bundle(), [next], 'the expired CA is dropped');
  await sync(now.ms);
  assert.deepEqual(await bundle(), [next]);
});

test('only the leader rotates the CA, and an externally managed CA is never rotated', async () => {
  const { now, sync, bundle, objects, writes } = aRotation();
  await sync(null);
  now.ms += 50 * MINUTE;
  await sync(null);
  objects[SECRET] = {
    ...objects[SECRET],
    metadata: { ...metadata, labels: { 'app.kubernetes.io/managed-by': 'cert-manager' } },
  };
  await sync(0);
  assert.equal((await bundle()).length, 1);
  assert.deepEqual(writes, [`create ${SECRET}`]);
});

test('a leader that dies before or after any write of the change leaves a CA that every pod trusts', async () => {
  for (const dies of ['before', 'after'] as const)
    for (let write = 1; write <= 3; write++) {
      const { now, sync, bundle, signer, kill } = aRotation();
      await sync(null);
      /** The bundle that pods have, and the time at which the current leader published it. */
      let published = { bundle: await bundle(), since: now.ms };
      kill(write, dies);
      for (const end = now.ms + 65 * MINUTE; now.ms < end; now.ms += MINUTE) {
        const alive = await sync(published.since).then(
          () => true,
          () => false,
        );
        const current = await bundle();
        // A new leader publishes the bundle again.
        if (!alive || current.join('') !== published.bundle.join('')) {
          const known = published.bundle;
          published = { bundle: current, since: now.ms };
          assert.ok(
            known.includes(await signer()),
            `killed ${dies} write ${write}: pods did not trust the signer`,
          );
        }
      }
      assert.equal((await bundle()).length, 1);
    }
});

test('a corrupted next CA is regenerated instead of being used', async () => {
  const { now, sync, bundle, objects, signer } = aRotation();
  await sync(null);
  const old = await signer();
  now.ms += 40 * MINUTE;
  await sync(now.ms);
  const secret = objects[SECRET];
  objects[SECRET] = { ...secret, data: { ...secret?.data, ...base64({ 'next.key': 'no key' }) } };
  now.ms += OVERLAP_MS;
  await sync(now.ms - OVERLAP_MS);
  assert.equal(await signer(), old);
  assert.equal((await bundle()).length, 2);
});

test('the bundle is published once, and again only where it differs', async () => {
  const { kube, writes, objects } = aFakeApi();
  assert.equal(await publishCa(kube, 'shop', 'one'), null);
  assert.equal(await publishCa(kube, 'shop', 'one'), null);
  assert.equal(await publishCa(kube, 'shop', 'two'), null);
  assert.deepEqual(writes, [`create ${CONFIG_MAP}`, `replace ${CONFIG_MAP}`]);
  assert.deepEqual(objects[CONFIG_MAP]?.data, { 'ca.crt': 'two' });
});

test('publishing preserves the labels, annotations and resourceVersion of the ConfigMap', async () => {
  const metadata = {
    name: 'fleetreload-ca',
    namespace: 'shop',
    labels: { team: 'web' },
    annotations: { a: 'b' },
    resourceVersion: '7',
  };
  const { kube, objects } = aFakeApi({ [CONFIG_MAP]: { metadata, data: { 'ca.crt': 'old' } } });
  await publishCa(kube, 'shop', 'new');
  assert.deepEqual(objects[CONFIG_MAP]?.metadata, {
    ...metadata,
    labels: { team: 'web', 'app.kubernetes.io/managed-by': 'fleet-reload' },
  });
});

test('the loser of a race to publish rereads the ConfigMap', async () => {
  const { kube, writes } = aFakeApi();
  await publishCa(kube, 'shop', 'one');
  await publishCa({ ...kube, get: missingOnce(kube) }, 'shop', 'one');
  assert.deepEqual(writes, [`create ${CONFIG_MAP}`]);
});

for (const [verb, status, reason] of [
  ['create', 403, 'Forbidden'],
  ['replace', 422, 'Invalid'],
  ['get', 403, 'Forbidden'],
] as const) {
  test(`a refusal to ${verb} the ConfigMap is returned with the message from the API server`, async () => {
    const { kube } = aFakeApi();
    if (verb === 'replace') await publishCa(kube, 'shop', 'old');
    const refusing = { ...kube, [verb]: throws(status, reason) };
    assert.equal(
      await publishCa(refusing, 'shop', 'new'),
      `ConfigMap fleetreload-ca could not be written: ${status} ${reason}`,
    );
  });
}

test('an outage or a conflict throws, so that publishing is retried', async () => {
  const { kube } = aFakeApi();
  await assert.rejects(
    publishCa({ ...kube, create: throws(null, 'ECONNREFUSED') }, 'shop', 'one'),
    { reason: 'ECONNREFUSED' },
  );
  await publishCa(kube, 'shop', 'one');
  await assert.rejects(publishCa({ ...kube, replace: throws(409, 'Conflict') }, 'shop', 'two'), {
    reason: 'Conflict',
  });
});

const MINUTE = 60_000;

/** CAs that live for an hour, so that the next one is made after forty minutes. */
function aRotation() {
  const now = { ms: NOW };
  const { kube, objects, writes } = aFakeApi();
  const crash = { at: 0, when: 'before' as 'before' | 'after' };
  let replaced = 0;
  const crashing: CaClient = {
    ...kube,
    replace: async <T>(path: string, body: object) => {
      replaced += 1;
      if (replaced === crash.at && crash.when === 'before') throw new Error('killed');
      const written = await kube.replace<T>(path, body);
      if (replaced === crash.at) throw new Error('killed');
      return written;
    },
  };
  const readAuthority = () => keepAuthority(kube, 'fleet-reload-system', now.ms);
  return {
    now,
    objects,
    writes,
    /** Runs as a leader that published the bundle at that time, or as a follower if it is null. */
    sync: (publishedSince: number | null) =>
      keepAuthority(crashing, 'fleet-reload-system', now.ms, {
        publishedSince,
        lifeMs: 60 * MINUTE,
      }),
    bundle: async () => certificatesIn((await readAuthority()).bundle),
    signer: async () => (await readAuthority()).authority.cert,
    /** Crashes the leader before or after the update with this number, counted from 1. */
    kill: (at: number, when: 'before' | 'after') => Object.assign(crash, { at, when }),
  };
}

type Stored = { metadata?: object; data?: Record<string, string> };

/** A fake API server that stores objects by path. */
function aFakeApi(objects: Record<string, Stored> = {}) {
  const writes: string[] = [];
  const kube: CaClient = {
    get: async <T>(path: string) => (objects[path] ?? null) as T | null,
    create: async <T>(path: string, body: object) => {
      const at = `${path}/${(body as { metadata: { name: string } }).metadata.name}`;
      if (objects[at])
        throw new KubeError(`POST ${path}: 409 AlreadyExists`, {
          status: 409,
          reason: 'AlreadyExists',
        });
      objects[at] = body;
      writes.push(`create ${at}`);
      return body as T;
    },
    replace: async <T>(path: string, body: object) => {
      objects[path] = body;
      writes.push(`replace ${path}`);
      return body as T;
    },
  };
  return { kube, writes, objects };
}

/** Makes the first read miss, as if it came just before the write of another replica. */
function missingOnce(kube: CaClient): CaClient['get'] {
  let reads = 0;
  return async (path) => (reads++ === 0 ? null : kube.get(path));
}

function throws(status: number | null, reason: string): () => Promise<never> {
  return () => Promise.reject(new KubeError(`${status} ${reason}`, { status, reason }));
}

function base64(texts: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString('base64')]),
  );
}

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

test('a serving certificate is renewed after twenty days, and not before', async () => {
  const { clock, served, checks } = await aRenewal();
  clock.turn(20 * DAY - HOUR);
  await until(() => checks() === 20 * 24 - 1);
  assert.equal(served.length, 0);
  clock.turn(HOUR);
  await until(() => served.length === 1);
});

test('a new CA is added to the bundle before it signs the serving certificate', async () => {
  const { clock, served, bundles, bundle, trusted, first } = await aRenewal();
  const next = await makeAuthority(clock.now());
  trusted.current = {
    authority: trusted.current.authority,
    bundle: trusted.current.bundle + next.cert,
  };
  clock.turn(HOUR);
  await until(() => bundles.length === 1);
  assert.equal(bundle(), trusted.current.bundle);
  assert.equal(served.length, 0);
  trusted.current = { authority: next, bundle: trusted.current.bundle };
  clock.turn(HOUR);
  await until(() => served.length === 1);
  assert.ok(new X509Certificate(served[0]?.cert ?? '').checkIssued(new X509Certificate(next.cert)));
  assert.notEqual(served[0]?.cert, first.cert);
});

test('a renewal that fails during an outage is retried after an hour', async () => {
  const { clock, served, trusted, logged } = await aRenewal();
  const beforeOutage = trusted.current;
  trusted.current = null as never;
  clock.turn(20 * DAY);
  await until(() => logged.includes('serving certificate could not be renewed yet'));
  assert.equal(served.length, 0);
  trusted.current = beforeOutage;
  clock.turn(HOUR);
  await until(() => served.length === 1);
});

/** Keeps a serving certificate renewed. Setting `trusted.current` to null simulates an outage. */
async function aRenewal() {
  const clock = turnedClock();
  const authority = await makeAuthority(clock.now());
  const trusted: { current: Trusted } = { current: { authority, bundle: authority.cert } };
  const served: Serving[] = [];
  const bundles: string[] = [];
  const logged: string[] = [];
  const recordLog = (_fields: object, message: string) => void logged.push(message);
  let reads = 0;
  const renewal = await keepServing({
    authority: async () => {
      reads += 1;
      if (!trusted.current) throw new Error('no answer');
      return trusted.current;
    },
    dnsNames: ['link.test'],
    clock,
    log: { debug: recordLog, info: recordLog, warn: recordLog, error: recordLog },
    onServing: (serving) => served.push(serving),
    onBundle: (bundle) => bundles.push(bundle),
  });
  return {
    clock,
    served,
    bundles,
    trusted,
    logged,
    first: renewal.serving,
    bundle: () => renewal.trusted.bundle,
    checks: () => reads - 1,
  };
}
