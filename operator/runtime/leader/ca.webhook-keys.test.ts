/** Tests how the leader keeps the webhook's certificate in a Secret. */

import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { decodeSecret, type Secret } from '../../../lib/access/secret-keys.ts';
import { makeAuthority } from '../../../lib/pki/certificates.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { until } from '../../link/testing/a-link.ts';
import { keepWebhookKeys } from './ca.ts';

const DAY = 24 * 3_600_000;
const MINUTE = 60_000;
const [first, second] = [await makeAuthority(Date.now()), await makeAuthority(Date.now())];

/** A leader whose certificates are valid for three days. */
function aLeader(isLeading = true) {
  const clock = turnedClock(Date.now());
  const state = {
    trusted: { authority: first, bundle: first.cert },
    secret: null as Secret | null,
    reads: 0,
  };
  const write = async <T>(_path: string, body: object) => (state.secret = body as Secret) as T;
  const end = new AbortController();
  const keys = keepWebhookKeys({
    kube: {
      get: async <T>() => {
        state.reads += 1;
        return state.secret as T | null;
      },
      create: write,
      replace: write,
    },
    namespace: 'system',
    name: 'keys',
    dnsNames: ['webhook.system.svc'],
    trusted: async () => state.trusted,
    token: 'ours',
    lifeMs: 3 * DAY,
    isLeading: () => isLeading,
    clock,
    log: { info: () => {}, warn: () => {} },
    signal: end.signal,
  });
  const written = () => (state.secret === null ? null : decodeSecret(state.secret));
  /**
   * Waits for one complete sync. Syncs run every minute, and the second starts only after the first
   * has finished.
   */
  const waitForSync = async () => {
    for (let i = 0; i < 2; i++) {
      const before = state.reads;
      clock.turn(MINUTE);
      await until(() => state.reads > before);
    }
  };
  return { clock, state, keys, written, waitForSync };
}

test('the webhook gets a certificate of its own, the CA of the leader, and a token; not the key of that CA', async () => {
  const { written, state } = aLeader();
  await until(() => written() !== null);
  const { 'tls.crt': cert = '', 'ca.crt': ca, token } = written() ?? {};
  assert.deepEqual([ca, token], [first.cert, 'ours']);
  const certificate = new X509Certificate(cert);
  assert.ok(certificate.verify(new X509Certificate(first.cert).publicKey));
  assert.equal(certificate.checkHost('webhook.system.svc'), 'webhook.system.svc');
  assert.ok(
    !JSON.stringify(Object.values(decodeSecret(state.secret as Secret))).includes(
      first.key.split('\n')[1] ?? '',
    ),
  );
});

test('the certificate is reissued when a third of its lifetime is left, the CA changes, or the Secret is deleted', async () => {
  const { clock, written, state, keys, waitForSync } = aLeader();
  await until(() => written() !== null);
  const certificates = [written()?.['tls.crt']];
  const isReissued = () => written() !== null && written()?.['tls.crt'] !== certificates.at(-1);
  await waitForSync();
  assert.equal(isReissued(), false);

  clock.turn(2 * DAY);
  await until(isReissued);
  certificates.push(written()?.['tls.crt']);

  state.trusted = { authority: second, bundle: `${second.cert}${first.cert}` };
  keys.sync();
  await until(isReissued);
  certificates.push(written()?.['tls.crt']);

  state.secret = null;
  clock.turn(MINUTE);
  await until(isReissued);
});

test('a former leader writes no keys', async () => {
  const { written, waitForSync } = aLeader(false);
  await waitForSync();
  assert.equal(written(), null);
});
