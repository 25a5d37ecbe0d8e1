/** The rules of a login hold for each of its users: a handle, both gates and an ExternalConfig. */

import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { type TestContext, test } from 'node:test';
import { aConfig, aPoller } from '../external/testing/a-shop.ts';
import { aServer } from '../lib/gates/testing/a-bake.ts';
import { toDestination } from '../lib/http/egress.ts';
import { Problem } from '../lib/text/problem.ts';
import { testCa } from '../sidecar/testing/certificate.ts';
import { createLoginUsers, PROMETHEUS_ANSWER } from './support/login-users.ts';

const auth = { type: 'OAuth2', secret: { name: 'login' } } as const;
const issue =
  (token: string): RequestListener =>
  (_, response) =>
    response.end(JSON.stringify({ access_token: token }));

/** The app accepts only the token `good`, and repeats any other. */
async function anApp(t: TestContext, answerForToken: RequestListener) {
  const issuer = await aServer(t, answerForToken);
  const app = await aServer(t, ({ headers: { authorization } }, response) =>
    authorization === 'Bearer good'
      ? response.end(PROMETHEUS_ANSWER)
      : response.writeHead(401).end(authorization),
  );
  const [origin, issuerOrigin] = [
    `http://127.0.0.1:${app.port}`,
    `http://127.0.0.1:${issuer.port}`,
  ];
  const users = createLoginUsers(t, origin, 'OAuth2');
  const sendTo = (origins: string) =>
    users.writeSecret(
      'login',
      { clientId: 'hunter1', clientSecret: 'hunter2', tokenUrl: `${issuerOrigin}/hunter3` },
      origins,
    );
  sendTo(`${origin}, ${issuerOrigin}`);
  return { users, issuer, origin, issuerOrigin, sendTo };
}

test('each user logs in with OAuth2, and the handle keeps its token', async (t) => {
  const { users, issuer } = await anApp(t, issue('good'));
  assert.deepEqual([...(await users.tryAll()), await users.handle()], Array(5).fill('ok'));
  assert.equal(issuer.asked.length, 4);
});

const FAULTS: Readonly<Record<string, RequestListener>> = {
  'repeats the secret': (_, response) => response.writeHead(401).end('{"error":"hunter2"}'),
  redirects: (_, response) => response.writeHead(307, { location: '/hunter4' }).end(),
  'hangs up': ({ socket }) => socket.destroy(),
  'sends a huge token': issue('hunter'.repeat(20_000)),
  'sends a token with a line break': issue('hunter\r\nx: y'),
  'sends a token that the app rejects': issue('hunter5'),
};
for (const [fault, answer] of Object.entries(FAULTS))
  test(`a token server that ${fault} holds each user, and nothing leaks`, async (t) => {
    const { users, issuer } = await anApp(t, answer);
    for (const result of await users.tryAll()) {
      assert.match(result, /^held: /);
      assert.doesNotMatch(result, /hunter/);
    }
    assert.deepEqual(new Set(issuer.asked.map(({ url }) => url)), new Set(['/hunter3']));
  });

test('our pods need send-to for the token server, and for the server that gets the token', async (t) => {
  const { users, issuer, origin, issuerOrigin, sendTo } = await anApp(t, issue('good'));
  sendTo(origin);
  for (const use of [users.httpGate, users.metricsGate, users.externalConfig])
    assert.match(await use(), /^held: .*does not let its content be sent to a token server/);
  sendTo(issuerOrigin);
  for (const use of [users.metricsGate, users.externalConfig])
    assert.match(await use(), /^held: .*does not let its content be sent to http/);
  assert.equal(issuer.asked.length, 0);
});

test('the egress rules hold for the token server', async (t) => {
  const { users, issuer, origin } = await anApp(t, issue('good'));
  const poll = aPoller(users.kube, async (url) =>
    url.origin === origin ? toDestination(url, () => true) : new Problem('not listed'),
  );
  const result = await poll(aConfig({ http: { address: origin, file: 'app.json', auth } }));
  assert.match(JSON.stringify(result), /the token server of Secret login is not allowed/);
  assert.equal(issuer.asked.length, 0);
});

test("a key that is not the certificate's holds each user", async (t) => {
  const ca = await testCa();
  const [{ cert }, { key }] = [await ca.issue(['a']), await ca.issue(['b'])];
  const users = createLoginUsers(t, 'https://127.0.0.1:1', 'Certificate', ca.ca);
  users.writeSecret('login', { 'tls.crt': cert, 'tls.key': key });
  for (const result of await users.tryAll())
    assert.match(result, /^held: .*Secret login has no usable client certificate/);
});

test('a TLS alert about the certificate holds each user', async (t) => {
  const ca = await testCa();
  const { cert, key } = await ca.issue(['127.0.0.1']);
  // The server accepts only a curve that the client's key does not have.
  const serverPair = await ca.issue(['127.0.0.1'], 'P-384');
  const tls = { ...serverPair, requestCert: true, sigalgs: 'ECDSA+SHA384' };
  const { port } = await aServer(t, (_, response) => response.end(), { tls });
  const users = createLoginUsers(t, `https://127.0.0.1:${port}`, 'Certificate', ca.ca);
  users.writeSecret('login', { 'tls.crt': cert, 'tls.key': key });
  for (const result of await users.tryAll())
    assert.match(result, /^held: .*rejected the client certificate/);
});
