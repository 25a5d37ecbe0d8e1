/**
 * Tests single polls of an HTTP server. `aShop` is a fake namespace, and `aSource` is a fake config
 * server.
 */

import assert from 'node:assert/strict';
import type http from 'node:http';
import { test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { aServer } from '../../lib/gates/testing/a-bake.ts';
import { toDestination } from '../../lib/http/egress.ts';
import { issue, makeAuthority } from '../../lib/pki/certificates.ts';
import { machineClock } from '../../lib/process/process.ts';
import { aConfig, aPoller, aShop, aSource } from '../testing/a-shop.ts';

const serveFile =
  (body: string, headers: http.OutgoingHttpHeaders = {}): http.RequestListener =>
  (_, response) =>
    response.writeHead(200, headers).end(body);

test('a file becomes a ConfigMap that the ExternalConfig owns, with its version and author', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers(
    serveFile('{"limit": 5, "meta": {"by": "alice\\n\\u001b[2J"}}', { etag: 'W/"v1"' }),
  );
  const http = {
    address: `${server.address}/shop/app.json?raw=1`,
    file: 'app.json',
    changedBy: { jsonPath: '$.meta.by' },
  };
  const result = await aPoller(shop.kube)(aConfig({ http }));
  assert.equal(result.kind, 'copied');
  const configMap = shop.read('configmaps', 'app');
  assert.deepEqual(configMap?.data, {
    'app.json': '{"limit": 5, "meta": {"by": "alice\\n\\u001b[2J"}}',
  });
  assert.deepEqual(configMap?.metadata, {
    name: 'app',
    resourceVersion: '1',
    ownerReferences: [
      {
        apiVersion: 'fleetreload.dev/v1alpha1',
        kind: 'ExternalConfig',
        name: 'app',
        uid: 'uid-app',
        controller: true,
      },
    ],
    annotations: {
      'fleetreload.dev/copied-for': 'app',
      'fleetreload.dev/version': 'v1',
      'fleetreload.dev/changed-by': 'alice',
    },
  });
  assert.equal(server.asked[0]?.url, '/shop/app.json?raw=1');
});

for (const [title, body] of [
  ['a BOM', '\uFEFF{"version": "v1"}\r\n'],
  ['comments', '// the shop\n{"url": "http://a/*", /* by alice */ "version": "v1"}'],
  ['trailing commas', '{"hosts": ["a",], "version": "v1",}'],
] as const)
  test(`JSON with ${title} is copied as it is, and its version is found`, async (t) => {
    const shop = aShop();
    const server = await aSource(t);
    server.answers(serveFile(body));
    const http = { address: server.address, file: 'a.json', version: { jsonPath: '$.version' } };
    const result = await aPoller(shop.kube)(aConfig({ http }));
    assert.equal(result.kind === 'copied' && result.content?.version, 'v1');
    assert.deepEqual(shop.read('configmaps', 'app')?.data, { 'a.json': body });
  });

test('a version that is a number keeps its digits', async (t) => {
  const server = await aSource(t);
  server.answers(serveFile('{"version": 1.10}'));
  const result = await aPoller(aShop().kube)(
    aConfig({ http: { address: server.address, file: 'a', version: { jsonPath: '$.version' } } }),
  );
  assert.equal(result.kind === 'copied' && result.content?.version, '1.10');
});

test('the first value of a repeated header is used', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers((_, response) =>
    response.writeHead(200, ['etag', '"v1"', 'etag', '"v2"']).end('limit: 5'),
  );
  await aPoller(shop.kube)(aConfig({ http: { address: server.address, file: 'a' } }));
  assert.equal(
    shop.read('configmaps', 'app')?.metadata.annotations?.['fleetreload.dev/version'],
    'v1',
  );
});

test('a file that has not changed is neither sent nor written again', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers((request, response) => {
    if (request.headers['if-none-match'] === '"v1"') response.writeHead(304).end();
    else response.writeHead(200, { etag: '"v1"' }).end('limit: 5\n');
  });
  const poll = aPoller(shop.kube);
  const config = aConfig({ http: { address: `${server.address}/app.yaml`, file: 'app.yaml' } });
  await poll(config);
  await poll(config);
  assert.deepEqual(
    server.asked.map(({ headers }) => headers['if-none-match']),
    [undefined, '"v1"'],
  );
  assert.deepEqual(shop.writes, ['create app']);
});

test('a poll that finds no change reads only the metadata of the ConfigMap', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers((request, response) =>
    request.headers['if-none-match']
      ? response.writeHead(304).end()
      : response.writeHead(200, { etag: '"v1"' }).end('ours'),
  );
  const reads: unknown[] = [];
  const get: typeof shop.kube.get = (path, options?: { readonly metadataOnly?: boolean }) => {
    reads.push(options?.metadataOnly);
    return shop.kube.get(path);
  };
  const poll = aPoller({ ...shop.kube, get });
  const config = aConfig({ http: { address: server.address, file: 'a' } });
  await poll(config);
  reads.splice(0);
  await poll(config);
  assert.deepEqual(reads, [true]);
});

test("a manual edit of the ConfigMap is overwritten with the server's content", async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers((request, response) =>
    request.headers['if-none-match']
      ? response.writeHead(304).end()
      : response.writeHead(200, { etag: '"v1"' }).end('ours'),
  );
  const poll = aPoller(shop.kube);
  const config = aConfig({ http: { address: server.address, file: 'a' } });
  await poll(config);
  shop.put('configmaps', 'app', { ...shop.read('configmaps', 'app'), data: { a: 'theirs' } });
  await poll(config);
  assert.deepEqual(shop.read('configmaps', 'app')?.data, { a: 'ours' });
});

test('a write conflict causes another poll at once', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  const poll = aPoller(shop.kube);
  const config = aConfig({ http: { address: server.address, file: 'a' } });
  server.answers(serveFile('ours'));
  await poll(config);
  server.answers((_, response) => {
    shop.put('configmaps', 'app', { ...shop.read('configmaps', 'app'), data: { a: 'theirs' } });
    response.end('newer');
  });
  assert.equal((await poll(config)).kind, 'again');
  server.answers(serveFile('newer'));
  await poll(config);
  assert.deepEqual(shop.read('configmaps', 'app')?.data, { a: 'newer' });
});

test('the ETag is hidden if the target is a Secret, because it may be a digest of the content', async (t) => {
  const server = await aSource(t);
  server.answers(serveFile('hunter2', { etag: '"2ab96390c7dbe3439de74d0c9b0b1767"' }));
  const config = aConfig(
    { http: { address: server.address, file: 'a' } },
    { to: { secret: { name: 'app' } } },
  );
  const result = await aPoller(aShop().kube)(config);
  assert.equal(result.kind === 'copied' && result.content?.version, null);
});

test('the message for a 403 points out clock skew', async (t) => {
  const server = await aSource(t);
  server.answers((_, response) =>
    response.writeHead(403, { date: new Date(Date.now() - 20 * 60_000).toUTCString() }).end(),
  );
  const result = await aPoller(aShop().kube)(
    aConfig({ http: { address: server.address, file: 'a' } }),
  );
  assert.match(
    result.kind === 'refused' ? result.message : '',
    /answered 403: its clock and ours are 20 min apart, so correct that first$/,
  );
});

test('an existing ConfigMap is never taken over, and the server is not contacted', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers(serveFile('ours'));
  shop.put('configmaps', 'app', { data: { a: 'theirs' } });
  const result = await aPoller(shop.kube)(
    aConfig({ http: { address: server.address, file: 'a' } }),
  );
  assert.deepEqual(result, {
    kind: 'refused',
    reason: 'TargetTaken',
    message:
      'ConfigMap app already exists, and app did not create it: delete it, or name another one in spec.to',
  });
  assert.deepEqual(shop.read('configmaps', 'app')?.data, { a: 'theirs' });
  assert.equal(server.asked.length, 0);
});

for (const [copiedFor, ownerReferences, text, expected, what] of [
  ['app', [], 'new', 'copied', 'its restored copy'],
  ['app', [], 'old', 'copied', 'its restored copy, although the content is the same'],
  ['other', [], 'new', 'refused', 'no restored copy of another ExternalConfig'],
  ['app', [{ uid: 'x', controller: true }], 'new', 'refused', 'no copy with another controller'],
] as const)
  test(`an ExternalConfig takes back ${what}`, async (t) => {
    const shop = aShop();
    const server = await aSource(t);
    server.answers(serveFile(text));
    const annotations = { 'fleetreload.dev/copied-for': copiedFor };
    const metadata = { name: 'app', annotations, ownerReferences };
    shop.put('configmaps', 'app', { metadata, data: { a: 'old' } });
    const config = aConfig({ http: { address: server.address, file: 'a' } });
    const { kind } = await aPoller(shop.kube)(config);
    const target = shop.read('configmaps', 'app');
    const isOwned = JSON.stringify(target?.metadata).includes('uid-app');
    const isTaken = expected === 'copied';
    assert.deepEqual(
      [kind, isOwned, target?.data],
      [expected, isTaken, { a: isTaken ? text : 'old' }],
    );
  });

type Trouble = (
  request: http.IncomingMessage,
  response: http.ServerResponse,
  timeOut: () => void,
) => void;

const troubles: readonly [title: string, trouble: Trouble, reason: string, message: RegExp][] = [
  [
    'the server is slow',
    (_request, _response, timeOut) => timeOut(),
    'Unreachable',
    /does not answer within 10s$/,
  ],
  [
    'the server stops in the middle',
    (_, response, timeOut) => response.write('{"limit": 6}', timeOut),
    'Unreachable',
    /does not answer within 10s$/,
  ],
  [
    'the server is away',
    (request) => request.socket.destroy(),
    'Unreachable',
    /^127.0.0.1:\d+ does not answer: /,
  ],
  [
    'the server has trouble',
    (_, response) => response.writeHead(503).end('secret'),
    'Unreachable',
    /answered 503$/,
  ],
  [
    'the file does not exist',
    (_, response) => response.writeHead(404).end(),
    'NotFound',
    /answered 404: /,
  ],
  [
    'the token has expired',
    (_, response) => response.writeHead(401).end(),
    'LoginRefused',
    /answered 401: correct the login/,
  ],
  ['it answers nothing', serveFile('\n'), 'Empty', /empty file/],
  [
    'a proxy answers with a page',
    serveFile('<html>Sign in', { 'content-type': 'text/html' }),
    'Unreadable',
    /a web page/,
  ],
  ['it is cut off', serveFile('{"limit": '), 'Unreadable', /invalid JSON/],
  [
    'it has a Markdown fence',
    serveFile('\n// a\n```json\n{}\n```'),
    'Unreadable',
    /invalid JSON for \S+: remove the Markdown fence \(```\) at line 3, column 1/,
  ],
  [
    'there is far more than before',
    serveFile(`"${'x'.repeat(950_000)}"`),
    'TooLarge',
    /928 KiB, and at most 900 fit/,
  ],
  [
    'the response exceeds the read limit',
    serveFile('x'.repeat(3_000_000)),
    'TooLarge',
    /more than 2048 KiB/,
  ],
  [
    'the response is compressed',
    (_, response) => response.end(gzipSync('{"limit": 6}')),
    'Unreadable',
    /not UTF-8 text, or is compressed$/,
  ],
  [
    'it answers in Latin-1',
    (_, response) => response.end(Buffer.from('"caf\u00e9"', 'latin1')),
    'Unreadable',
    /not UTF-8 text/,
  ],
  [
    'an unconditional request gets a 304',
    (_, response) => response.writeHead(304).end(),
    'Unreadable',
    /request was not conditional/,
  ],
];
for (const [title, trouble, reason, message] of troubles) {
  test(`the last content stays: ${title}`, async (t) => {
    const shop = aShop();
    const server = await aSource(t);
    server.answers(serveFile('{"limit": 5}'));
    let timeOut = () => {};
    const after = (_ms: number, run: () => void) => {
      timeOut = run;
      return () => {};
    };
    const poll = aPoller(shop.kube, undefined, { ...machineClock, after });
    const config = aConfig({ http: { address: server.address, file: 'app.json' } });
    await poll(config);
    server.answers((request, response) => trouble(request, response, timeOut));
    const result = await poll(config);
    assert.ok(result.kind === 'refused');
    assert.equal(result.reason, reason);
    assert.match(result.message, message);
    assert.equal(
      result.isFailing === true,
      /answered 503|within/.test(result.message),
      'only these count for the circuit breaker',
    );
    assert.doesNotMatch(result.message, /secret|Sign in|limit/);
    assert.deepEqual(shop.read('configmaps', 'app')?.data, { 'app.json': '{"limit": 5}' });
  });
}

test('a redirect is not followed, wherever it leads', async (t) => {
  const elsewhere = await aSource(t);
  const server = await aSource(t);
  server.answers((_, response) => response.writeHead(302, { location: elsewhere.address }).end());
  const result = await aPoller(aShop().kube)(
    aConfig({ http: { address: server.address, file: 'a' } }),
  );
  assert.equal(result.kind === 'refused' && result.reason, 'Redirected');
  assert.equal(elsewhere.asked.length, 0);
});

test('a Secret is sent only to the origin that its own annotation names', async (t) => {
  const shop = aShop();
  const server = await aSource(t);
  server.answers(serveFile('limit: 5'));
  const auth = { type: 'Basic', secret: { name: 'login' } };
  const config = aConfig(
    { http: { address: `${server.address}/a`, file: 'a', auth } },
    { to: { secret: { name: 'app' } } },
  );
  const data = {
    username: Buffer.from('alice').toString('base64'),
    password: Buffer.from('s3cret').toString('base64'),
  };
  shop.put('secrets', 'login', {
    metadata: { name: 'login', annotations: { 'fleetreload.dev/send-to': 'http://other' } },
    data,
  });
  assert.deepEqual(await aPoller(shop.kube)(config), {
    kind: 'refused',
    reason: 'LoginMissing',
    message: `Secret login does not let its content be sent to ${server.address}: annotate it with fleetreload.dev/send-to=${server.address}`,
  });
  assert.equal(server.asked.length, 0);

  shop.put('secrets', 'login', {
    metadata: { name: 'login', annotations: { 'fleetreload.dev/send-to': server.address } },
    data,
  });
  assert.equal((await aPoller(shop.kube)(config)).kind, 'copied');
  assert.equal(
    server.asked[0]?.headers.authorization,
    `Basic ${Buffer.from('alice:s3cret').toString('base64')}`,
  );
  assert.deepEqual(shop.read('secrets', 'app')?.data, {
    a: Buffer.from('limit: 5').toString('base64'),
  });
});

test('a Service is contacted by IP address, and its certificate must match its name', async (t) => {
  const authority = await makeAuthority(Date.now());
  for (const [name, nameMatches] of [
    ['config.shop.svc', true],
    ['other.shop.svc', false],
  ] as const) {
    const shop = aShop();
    const names: unknown[] = [];
    const tls = await issue(authority, [name], Date.now());
    const { port } = await aServer(
      t,
      (request, response) => {
        names.push(
          request.headers.host,
          (request.socket as TLSSocket & { readonly servername: string }).servername,
        );
        response.end('limit: 5');
      },
      { tls },
    );
    shop.put('configmaps', 'ca', { data: { 'ca.crt': authority.cert } });
    const locate = async (url: URL) =>
      toDestination(url, () => true, { ip: '127.0.0.1', port, pod: 'config' });
    const http = {
      address: `https://config.shop.svc:${port}/a`,
      file: 'a',
      ca: { configMap: { name: 'ca' } },
    };
    const result = await aPoller(shop.kube, locate)(aConfig({ http }));
    assert.equal(result.kind, nameMatches ? 'copied' : 'refused');
    assert.deepEqual(names, nameMatches ? [`config.shop.svc:${port}`, 'config.shop.svc'] : []);
  }
});

test('a file that is too large is refused before it is parsed', async (t) => {
  const server = await aSource(t);
  server.answers(serveFile('['.repeat(2_000_000)));
  const config = aConfig({ http: { address: server.address, file: 'app.json' } });
  assert.match(JSON.stringify(await aPoller(aShop().kube)(config)), /TooLarge/);
});
