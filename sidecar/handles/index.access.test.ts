/** Tests `scheme`, `ca`, `auth` and `expect` of an HTTP handle against a real server. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { Handle, handleToWire } from '../../crds/handles/handle.ts';
import { testCa } from '../testing/certificate.ts';
import { readHandle, runnerFor } from './index.ts';
import type { HandleContext } from './kind.ts';

const SECRETS = {
  'secrets/prometheus-login/username': 'demo\n',
  'secrets/prometheus-login/password': 'hunter2\n',
  'secrets/prometheus-token/token': 'hunter2',
};
const BASIC = { type: 'Basic', secret: { name: 'prometheus-login' } };

test('the credentials from the Secret are sent', async (t) => {
  const { port, authHeaders } = await anApp(t, (_, response) => response.end());
  assert.equal(await reload(t, { port, auth: BASIC }), 'fired');
  assert.equal(
    await reload(t, { port, auth: { type: 'Bearer', secret: { name: 'prometheus-token' } } }),
    'fired',
  );
  assert.equal(await reload(t, { port }), 'fired');
  assert.deepEqual(authHeaders(), [
    `Basic ${Buffer.from('demo:hunter2').toString('base64')}`,
    'Bearer hunter2',
    undefined,
  ]);
});

const refusals: readonly (readonly [
  title: string,
  spec: object,
  status: number,
  body: string,
  message: string,
])[] = [
  [
    'a login that the app does not accept',
    { auth: BASIC },
    401,
    'no hunter2',
    'answered 401 to the login in Secret prometheus-login: correct the Secret',
  ],
  [
    'a login that may not do it, or a token that the app does not know',
    { auth: BASIC },
    403,
    'no hunter2',
    'answered 403 to the login in Secret prometheus-login: correct the Secret, or give its user permission to do this',
  ],
  [
    'an app that wants a login',
    {},
    401,
    'Unauthorized',
    'answered 401, which asks for a login: name its Secret in auth',
  ],
  [
    'an app that repeats its login',
    { auth: BASIC },
    500,
    'demo:hunter2 is logged in, but',
    'answered 500',
  ],
  [
    'a 2xx that says no',
    { expect: { jsonPath: '$.status', matches: '^ok$' } },
    200,
    '{"status":"error"}',
    'answered "error", which does not match',
  ],
  [
    'a 2xx that says no, with a login',
    { auth: BASIC, expect: { matches: '^ok$' } },
    200,
    'hunter2',
    'answered with a body that does not match',
  ],
  [
    'a 2xx that says nothing',
    { expect: { jsonPath: '$.status' } },
    200,
    '{}',
    'answered 200, and there is nothing at $.status',
  ],
  [
    'a status that is not expected',
    { expect: { status: [204] } },
    200,
    'later',
    'answered 200: later',
  ],
];
for (const [title, spec, status, body, message] of refusals) {
  test(`${title} refuses the reload`, async (t) => {
    const { port } = await anApp(t, (_, response) => response.writeHead(status).end(body));
    assert.equal(await reload(t, { port, ...spec }), `POST 127.0.0.1:${port}/-/reload ${message}`);
  });
}

test('a response that matches `expect` succeeds even without a 2xx status', async (t) => {
  const { port } = await anApp(t, (_, response) =>
    response.writeHead(302).end('{"state":{"reload":"Done"}}'),
  );
  assert.equal(
    await reload(t, {
      port,
      expect: { status: [200, 302], jsonPath: '$.state.reload', matches: '(?i)^done$' },
    }),
    'fired',
  );
});

test('missing credentials are reported before any request is sent', async (t) => {
  const { port, authHeaders } = await anApp(t, (_, response) => response.end());
  const message = await reload(t, { port, auth: { type: 'Basic', secret: { name: 'other' } } });
  assert.equal(
    message,
    `POST 127.0.0.1:${port}/-/reload was not sent: Secret other gives this pod no username: create it with username and password. If it has them, the pod is older than this setting: run kubectl rollout restart on its workload`,
  );
  assert.deepEqual(authHeaders(), []);
});

test("with a CA, the certificate's signature is checked but not its name; without a CA, any certificate is accepted", async (t) => {
  const [own, other] = [await testCa(), await testCa()];
  const { port, authHeaders } = await anApp(
    t,
    (_, response) => response.end(),
    await own.issue(['web.shop.svc']),
  );
  const ca = { configMap: { name: 'own-ca' } };
  assert.equal(
    await reload(t, { port, scheme: 'HTTPS', ca }, { 'configmaps/own-ca/ca.crt': own.ca }),
    'fired',
  );
  assert.equal(await reload(t, { port, scheme: 'HTTPS' }), 'fired');
  const message = await reload(
    t,
    { port, scheme: 'HTTPS', ca, auth: BASIC },
    { 'configmaps/own-ca/ca.crt': other.ca },
  );
  assert.match(message, /could not connect: ca did not sign the certificate \(/);
  assert.equal(authHeaders().length, 2);
});

test('HTTPS to a plain HTTP port is reported clearly', async (t) => {
  const { port } = await anApp(t, (_, response) => response.end());
  const message = await reload(t, { port, scheme: 'HTTPS' });
  assert.equal(
    message,
    `POST 127.0.0.1:${port}/-/reload could not connect: the port does not use TLS, see scheme`,
  );
});

/** Returns `fired`, or the failure message. */
async function reload(
  t: TestContext,
  spec: object,
  extraFiles: Readonly<Record<string, string>> = {},
): Promise<string> {
  const logins = fs.mkdtempSync(path.join(os.tmpdir(), 'logins-'));
  t.after(() => fs.rmSync(logins, { recursive: true }));
  for (const [file, text] of Object.entries({ ...SECRETS, ...extraFiles })) {
    fs.mkdirSync(path.dirname(path.join(logins, file)), { recursive: true });
    fs.writeFileSync(path.join(logins, file), text);
  }
  const handle = readHandle(
    handleToWire(Handle.parse({ http: { path: '/-/reload', ...spec } })),
    null,
  );
  const context = {
    logins,
    quote: (text: string) => text,
    wallClock: () => 7,
    timeoutMs: 30_000,
    signal: new AbortController().signal,
  } as HandleContext;
  const fired = await runnerFor(handle).fire(handle, null, context);
  return fired.kind === 'fired' ? 'fired' : fired.message;
}

async function anApp(
  t: TestContext,
  answer: http.RequestListener,
  tls?: { readonly cert: string; readonly key: string },
) {
  const logins: (string | undefined)[] = [];
  const listener: http.RequestListener = (request, response) => {
    logins.push(request.headers.authorization);
    answer(request, response);
  };
  const server =
    tls === undefined ? http.createServer(listener) : https.createServer(tls, listener);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => (server.closeAllConnections(), server.close()));
  return { port: (server.address() as AddressInfo).port, authHeaders: () => logins };
}
