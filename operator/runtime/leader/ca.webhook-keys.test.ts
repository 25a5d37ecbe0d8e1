import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { type Secret, decodeSecret } from '../../../lib/kube/secret-keys.ts';
import { makeAuthority } from '../../../lib/pki/certificates.ts';
import { until } from '../../link/testing/a-link.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { bundlePatch, keepWebhookKeys, type WebhookConfiguration } from './ca.ts';

const DAY = 24 * 3_600_000;
const MINUTE = 60_000;
const [first, second] = [await makeAuthority(Date.now()), await makeAuthority(Date.now())];

/** Of a leader, whose certificates live for three days. */
function aLeader(isLeading = true) {
  const clock = turnedClock(Date.now());
  const state = {
    trusted: { authority: first, bundle: first.cert },
    secret: null as Secret | null,
    looks: 0,
  };
  const write = async <T>(_path: string, body: object) => (state.secret = body as Secret) as T;
  const end = new AbortController();
  const keys = keepWebhookKeys({
    kube: {
      get: async <T>() => {
        state.looks += 1;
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
  /** The leader looks each minute. Its second look begins when the first one has ended, with all that it wrote. */
  const look = async () => {
    for (let i = 0; i < 2; i++) {
      const before = state.looks;
      clock.turn(MINUTE);
      await until(() => state.looks > before);
    }
  };
  return { clock, state, keys, written, look };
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

test('the certificate is signed again when a third of its life is left, when the CA is another one, and when the Secret was deleted', async () => {
  const { clock, written, state, keys, look } = aLeader();
  await until(() => written() !== null);
  const certificates = [written()?.['tls.crt']];
  const isNews = () => written() !== null && written()?.['tls.crt'] !== certificates.at(-1);
  await look();
  assert.equal(isNews(), false);

  clock.turn(2 * DAY);
  await until(isNews);
  certificates.push(written()?.['tls.crt']);

  state.trusted = { authority: second, bundle: `${second.cert}${first.cert}` };
  keys.sync();
  await until(isNews);
  certificates.push(written()?.['tls.crt']);

  state.secret = null;
  clock.turn(MINUTE);
  await until(isNews);
});

test('who leads no more writes nothing', async () => {
  const { written, look } = aLeader(false);
  await look();
  assert.equal(written(), null);
});

const OURS = Buffer.from('ours').toString('base64');
const service = { namespace: 'fleet-reload-system', name: 'fleet-reload-webhook' };

const cases: [
  webhooks: WebhookConfiguration['webhooks'],
  written: readonly string[],
  message: string,
][] = [
  [
    [{ clientConfig: { service } }],
    ['/webhooks/0/clientConfig/caBundle'],
    'as it is installed, it trusts nobody',
  ],
  [
    [{ clientConfig: { service, caBundle: 'b3RoZXI=' } }],
    ['/webhooks/0/clientConfig/caBundle'],
    'somebody wrote over it',
  ],
  [[{ clientConfig: { service, caBundle: OURS } }], [], 'all is well'],
  [
    [{ clientConfig: {} }, { clientConfig: { service } }],
    ['/webhooks/1/clientConfig/caBundle'],
    'one that is asked by its URL is not ours',
  ],
  [[], [], 'there is nothing to write'],
];

for (const [webhooks, written, message] of cases) {
  test(`${JSON.stringify(webhooks)}: ${message}`, () => {
    const [test, ...steps] = bundlePatch(aConfiguration(webhooks), 'ours');
    assert.deepEqual(
      steps,
      written.map((path) => ({ op: 'add', path, value: OURS })),
    );
    assert.deepEqual(
      test,
      written.length > 0
        ? { op: 'test', path: '/metadata/resourceVersion', value: '7' }
        : undefined,
    );
  });
}

test('where there is no configuration, nothing is written', () =>
  assert.deepEqual(bundlePatch(undefined, 'ours'), []));

function aConfiguration(webhooks: WebhookConfiguration['webhooks']): WebhookConfiguration {
  return {
    metadata: { name: 'fleet-reload', uid: '1', resourceVersion: '7' },
    ...(webhooks && { webhooks }),
  };
}
