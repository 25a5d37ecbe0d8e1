import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { aServer } from '../gates/testing/a-bake.ts';
import { issue, makeAuthority } from '../pki/certificates.ts';
import { turnedClock } from '../process/testing/turned-clock.ts';
import { Problem } from '../text/problem.ts';
import { createLocate } from './egress.ts';
import { readEgressProxy } from './egress-proxy.ts';
import { createHttpClient, type HttpRequest } from './http-client.ts';

const authority = await makeAuthority(Date.now());
const serving = await issue(authority, ['chat.test', '127.0.0.1'], Date.now());

/** A proxy whose tunnels all lead to one HTTPS server. With the status null, it never answers. */
async function aProxy(t: TestContext, status: number | null = 200) {
  const target = await aServer(t, (_, response) => response.end('hello'), { tls: serving });
  const tunnels: string[] = [];
  const server = createServer().on(
    'connect',
    ({ url, headers }: IncomingMessage, socket: Socket) => {
      tunnels.push(`${url} ${headers['proxy-authorization']}`);
      if (status !== null) socket.write(`HTTP/1.1 ${status} Any\r\n\r\n`);
      pipeline(socket, connect(target.port, '127.0.0.1'), socket, () => {});
    },
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  const proxy = readEgressProxy({
    EGRESS_PROXY_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    EGRESS_PROXY_HOSTS: 'chat.test,other.test',
    EGRESS_PROXY_LOGIN: 'me:sesame\n',
  });
  const controller = new AbortController();
  const ask = createHttpClient(turnedClock(), () => true);
  const get = async (origin: string, tls: HttpRequest['tls'] = { ca: authority.cert }) => {
    const limits = { timeoutMs: 60_000, maxBytes: 1024 };
    const answer = await ask(
      { origin, path: '/', method: 'GET', tls, proxy, ...limits },
      controller.signal,
    );
    return answer.kind === 'answer' ? answer.body : answer.message;
  };
  return { get, tunnels, target, server, controller, proxy };
}

test('only a listed host uses the proxy, and only the proxy sees the login', async (t) => {
  const { get, tunnels, target } = await aProxy(t);
  assert.equal(await get('https://chat.test'), 'hello');
  assert.equal(await get(`https://127.0.0.1:${target.port}`), 'hello');
  assert.deepEqual(tunnels, [`chat.test:443 Basic ${btoa('me:sesame')}`]);
  assert.ok(target.asked.every(({ headers }) => !('proxy-authorization' in headers)));
});

test("the server's certificate is checked inside the tunnel", async (t) => {
  const { get } = await aProxy(t);
  assert.match(await get('https://other.test'), /does not match/);
  assert.match(await get('https://chat.test', {}), /certificate/);
});

test('an invalid client certificate is an answer, and not a crash', async (t) => {
  const { get } = await aProxy(t);
  assert.match(await get('https://chat.test', { cert: 'no', key: 'no' }), /^does not answer/);
});

test("a refusal of the proxy is not taken for the server's answer", async (t) => {
  const { get } = await aProxy(t, 407);
  assert.match(await get('https://chat.test'), /^does not answer: through the proxy: .* 407$/);
});

test('a silent proxy does not keep a cancelled request', async (t) => {
  const { get, server, controller } = await aProxy(t, null);
  server.on('connect', () => controller.abort());
  await assert.rejects(get('https://chat.test'), { name: 'AbortError' });
});

test('a host that only a listed network could allow gets no proxy, because its address must be checked', async (t) => {
  const { proxy } = await aProxy(t);
  const kube = { get: () => assert.fail(), list: () => assert.fail() };
  const locate = createLocate(kube, {
    egressAllow: ['other.test', '0.0.0.0/0'],
    egressDeny: [],
    proxy,
  });
  const located = await Promise.all(
    ['other', 'chat'].map((it) => locate(new URL(`https://${it}.test`), 'shop')),
  );
  assert.deepEqual(
    located.map((it) => (it instanceof Problem ? it : it.proxy)),
    [proxy, undefined],
  );
});
