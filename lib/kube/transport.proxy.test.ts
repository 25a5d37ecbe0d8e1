/**
 * Only the proxy can reach the API server of these kubeconfigs, because its name does not resolve.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import http2 from 'node:http2';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Duplex, pipeline } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { issue, makeAuthority } from '../pki/certificates.ts';
import { NO_TIMEOUT_MS } from '../process/testing/no-timeout.ts';
import { loadKubeconfig } from './credentials.ts';
import { createCall, createTransport, openWatch } from './transport.ts';

const HOST = 'api.invalid';
const authority = await makeAuthority(Date.now());
const serving = await issue(authority, [HOST], Date.now());

for (const proxy of ['http://me:sesame@', 'socks5://']) {
  test(`calls and watches go through the proxy-url ${proxy}`, async (t) => {
    const { transport, call, targets } = await start(t, proxy);
    const watch = await openWatch(transport, '/pods', { signal: t.signal });
    const first = await watch[Symbol.asyncIterator]().next();
    assert.equal(Buffer.from(first.value).toString(), 'first event');
    assert.equal(await call('GET', '/version'), 'Bearer token');
    assert.deepEqual(targets, new Set([`${HOST}:443`]));
  });

  test(`the API server's certificate is checked behind ${proxy}`, async (t) => {
    const { call } = await start(t, proxy, (await makeAuthority(Date.now())).cert);
    await assert.rejects(call('GET', '/version'), /certificate/);
  });
}

test('a refusal by the proxy is reported without the password', async (t) => {
  const { call } = await start(t, 'http://me:wrong@');
  await assert.rejects(call('GET', '/version'), /^(?!.*wrong).*Proxy.*407/);
});

async function start(t: TestContext, proxyPrefix: string, ca = authority.cert) {
  const api = http2.createSecureServer({ ...serving, allowHTTP1: true }, (request, response) => {
    const { url, headers, httpVersion } = request;
    // The API server offers HTTP/2, with which all watches would share one connection.
    if (httpVersion !== '1.1') response.writeHead(505).end();
    else if (url.includes('watch=true')) response.write('first event');
    else response.end(JSON.stringify(headers.authorization));
  });
  const apiPort = await listen(t, api);
  const targets = new Set<string>();
  const tunnel: Tunnel = (target, client) => {
    targets.add(target);
    pipeline(client, net.connect(apiPort, '127.0.0.1'), client, () => {});
  };
  const proxy = proxyPrefix.startsWith('socks')
    ? createSocksProxy(tunnel)
    : createHttpProxy(tunnel);
  const proxyUrl = `${proxyPrefix}127.0.0.1:${await listen(t, proxy)}`;

  const folder = mkdtempSync(join(tmpdir(), 'proxy-url-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(
    join(folder, 'config'),
    `
current-context: here
clusters: [{ name: far, cluster: { server: "https://${HOST}", proxy-url: "${proxyUrl}", certificate-authority-data: ${btoa(ca)} } }]
users: [{ name: me, user: { token: token } }]
contexts: [{ name: here, context: { cluster: far, user: me } }]`,
  );
  const transport = createTransport(await loadKubeconfig(join(folder, 'config')), 'test');
  t.after(transport.close);
  return { transport, call: createCall(transport, NO_TIMEOUT_MS), targets };
}

type Tunnel = (target: string, client: Duplex) => void;

function createHttpProxy(tunnel: Tunnel): net.Server {
  return http.createServer().on('connect', ({ url = '', headers }, client) => {
    if (headers['proxy-authorization'] !== `Basic ${btoa('me:sesame')}`)
      return void client.on('error', () => {}).end('HTTP/1.1 407 Login\r\n\r\n');
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    tunnel(url, client);
  });
}

/** RFC 1928, without a login, and only for host names. */
function createSocksProxy(tunnel: Tunnel): net.Server {
  return net.createServer((client) =>
    client.once('data', () => {
      client.write(Buffer.from([5, 0]));
      client.once('data', (request: Buffer) => {
        client.write(Buffer.from([5, 0, 0, 1, 0, 0, 0, 0, 0, 0]));
        tunnel(
          `${request.subarray(5, -2).toString()}:${request.readUInt16BE(request.length - 2)}`,
          client,
        );
      });
    }),
  );
}

async function listen(t: TestContext, server: net.Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return (server.address() as net.AddressInfo).port;
}
