/** A hint is a signed webhook request that makes an ExternalConfig poll its server at once. */

import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import { aConfig, aShop } from '../testing/a-shop.ts';
import { inBatches, serveHints } from './hints.ts';

const BODY = '{"ref": "refs/heads/main"}';
const signedBy = (secret: string, body = BODY) =>
  `sha256=${createHmac('sha256', secret).update(body).digest('hex')}`;

const requests: readonly [
  title: string,
  method: string,
  path: string,
  signature: string,
  status: number,
][] = [
  ['signed by the Secret', 'POST', '/refresh/shop/app', signedBy('s3cret'), 202],
  ['signed by another secret', 'POST', '/refresh/shop/app', signedBy('guess'), 401],
  [
    'with the signature of another body',
    'POST',
    '/refresh/shop/app',
    signedBy('s3cret', '{}'),
    401,
  ],
  ['without a signature', 'POST', '/refresh/shop/app', '', 401],
  [
    'for an ExternalConfig that is not there',
    'POST',
    '/refresh/shop/other',
    signedBy('s3cret'),
    401,
  ],
];
for (const [title, method, path, signature, status] of requests) {
  test(`a request ${title} is answered ${status}`, async (t) => {
    const { port, hints } = await aHintServer(t);
    const headers = { 'x-hub-signature-256': signature };
    assert.equal(
      (await fetch(`http://127.0.0.1:${port}${path}`, { method, headers, body: BODY })).status,
      status,
    );
    assert.deepEqual(hints, status === 202 ? ['shop/app'] : []);
  });
}

test('MLflow signs its delivery id and the time, too', async (t) => {
  const { port, hints } = await aHintServer(t);
  const mac = createHmac('sha256', 's3cret').update(`d1.1766390000.${BODY}`).digest('base64');
  const headers = {
    'x-mlflow-signature': `v1,${mac}`,
    'x-mlflow-delivery-id': 'd1',
    'x-mlflow-timestamp': '1766390000',
  };
  assert.equal(
    (
      await fetch(`http://127.0.0.1:${port}/refresh/shop/app`, {
        method: 'POST',
        headers,
        body: BODY,
      })
    ).status,
    202,
  );
  assert.deepEqual(hints, ['shop/app']);
});

test('with contains, only a body with that text counts, also if it comes byte by byte', async (t) => {
  const { port, hints } = await aHintServer(t, { contains: 'refs/heads/main' });
  const push = async (text: string) => {
    const body = ReadableStream.from([...Buffer.from(text)].map((byte) => Buffer.of(byte)));
    const headers = { 'x-hub-signature-256': signedBy('s3cret', text) };
    return (
      await fetch(`http://127.0.0.1:${port}/refresh/shop/app`, {
        method: 'POST',
        headers,
        body,
        duplex: 'half',
      })
    ).status;
  };
  assert.equal(await push('{"ref": "refs/heads/draft"}'), 200);
  assert.deepEqual(hints, []);
  assert.equal(await push(BODY), 202);
  assert.deepEqual(hints, ['shop/app']);
});

test('contains is also found in a form, which GitHub sends by default', async (t) => {
  const { port } = await aHintServer(t, { contains: 'refs/heads/café au lait' });
  const push = async (ref: string) => {
    const body = new URLSearchParams({ payload: JSON.stringify({ ref }) });
    const headers = { 'x-hub-signature-256': signedBy('s3cret', body.toString()) };
    return (
      await fetch(`http://127.0.0.1:${port}/refresh/shop/app`, { method: 'POST', headers, body })
    ).status;
  };
  assert.equal(await push('refs/heads/draft'), 200);
  assert.equal(await push('refs/heads/café au lait'), 202);
});

test('the Secret is read only once for several requests', async (t) => {
  const { port, reads } = await aHintServer(t);
  for (const secret of ['a', 'b', 's3cret'])
    await fetch(`http://127.0.0.1:${port}/refresh/shop/app`, {
      method: 'POST',
      headers: { 'x-hub-signature-256': signedBy(secret) },
      body: BODY,
    });
  assert.equal(reads(), 1);
});

test('a body that comes byte by byte is searched in a few batches', async () => {
  const batches = await Readable.from(
    inBatches(Readable.from(Array(10_000).fill(Buffer.from('a')))),
  ).toArray();
  assert.deepEqual(
    batches.map(({ length }: Buffer) => length),
    // A batch is complete when it reaches OVERLAP_BYTES in hints.ts.
    [3_072, 3_072, 3_072, 784],
  );
});

// HMAC hashes a key that is longer than one SHA-256 block, which is 64 bytes.
for (const length of [64, 65, 100_000])
  test(`a signature made with a secret of ${length} bytes is accepted`, async (t) => {
    const secret = 'k'.repeat(length);
    const { port } = await aHintServer(t, {}, secret);
    const headers = { 'x-hub-signature-256': signedBy(secret) };
    assert.equal(
      (
        await fetch(`http://127.0.0.1:${port}/refresh/shop/app`, {
          method: 'POST',
          headers,
          body: BODY,
        })
      ).status,
      202,
    );
  });

/** Starts a server that accepts hints for the ExternalConfig shop/app. */
async function aHintServer(
  t: { readonly after: (end: () => unknown) => void },
  filter = {},
  secret = 's3cret',
) {
  const shop = aShop();
  shop.put('secrets', 'hook', { data: { webhookSecret: Buffer.from(secret).toString('base64') } });
  const http = { address: 'http://config.example.com', file: 'a' };
  const config = aConfig(
    { http },
    { refreshOn: [{ webhook: { secret: { name: 'hook' }, ...filter } }] },
  );
  const hints: string[] = [];
  let reads = 0;
  const server = await serveHints({
    port: 0,
    kube: { get: (path) => ((reads += 1), shop.kube.get(path)) },
    configs: (key) => (key === 'shop/app' ? config : undefined),
    onHint: (key) => hints.push(key),
    clock: turnedClock(),
  });
  t.after(server.close);
  return { port: server.port, hints, reads: () => reads };
}
