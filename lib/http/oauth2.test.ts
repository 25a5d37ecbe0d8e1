import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Problem } from '../text/problem.ts';
import { createTokenCache, NO_TOKEN, type TokenPost } from './oauth2.ts';

const CLIENT = {
  namespace: 'shop',
  tokenUrl: 'https://login/token',
  clientId: 'id',
  clientSecret: 'hunter2',
  scopes: ['a', 'b'],
  endpointParams: { audience: 'web' },
  ca: undefined,
};

/** Tokens last 100 s, and are numbered by their request. */
function aCache() {
  const server = { nowMs: 0, isUp: true, hangs: false, wantsForm: false, posts: [] as TokenPost[] };
  const tokens = createTokenCache(() => server.nowMs);
  const post = async (request: TokenPost) => {
    const count = server.posts.push(request);
    if (server.hangs) await Promise.withResolvers().promise;
    if (server.wantsForm && 'authorization' in request.headers) return { status: 401, body: '' };
    return server.isUp
      ? { status: 200, body: `{"access_token":"t${count}","expires_in":100}` }
      : NO_TOKEN;
  };
  const tokenAt = async (second: number, changes = {}, isRejected = false) => {
    server.nowMs = second * 1000;
    const token = await tokens({ ...CLIENT, ...changes }, post);
    // A renewal in the background ends before the clock moves.
    await setImmediate();
    if (token instanceof Problem) return 'none';
    if (isRejected) token.onRejected();
    return token.value;
  };
  return { server, tokenAt };
}

test('callers share a token, which is renewed after half of its lifetime', async () => {
  const { tokenAt } = aCache();
  assert.deepEqual(await Promise.all([tokenAt(0), tokenAt(0)]), ['t1', 't1']);
  assert.deepEqual([await tokenAt(49), await tokenAt(50), await tokenAt(50)], ['t1', 't1', 't2']);
});

test('a rotated Secret and another namespace get their own tokens', async () => {
  const { tokenAt } = aCache();
  await tokenAt(0);
  assert.equal(await tokenAt(0, { clientSecret: 'new' }), 't2');
  assert.equal(await tokenAt(0, { namespace: 'blog' }), 't3');
});

test('in an outage a token is used until it expires, and the server is not flooded', async () => {
  const { server, tokenAt } = aCache();
  await tokenAt(0);
  server.isUp = false;
  assert.deepEqual(
    [await tokenAt(90), await tokenAt(100), await tokenAt(101)],
    ['t1', 'none', 'none'],
  );
  server.isUp = true;
  assert.equal(await tokenAt(105), 't4');
});

test('a rejected token is renewed, but not for each request', async () => {
  const { tokenAt } = aCache();
  await tokenAt(0, {}, true);
  assert.deepEqual([await tokenAt(1), await tokenAt(5)], ['t1', 't2']);
});

test('a server that refuses the header gets the secret in the form', async () => {
  const { server, tokenAt } = aCache();
  server.wantsForm = true;
  assert.equal(await tokenAt(0), 't2');
  const form = 'audience=web&scope=a+b&grant_type=client_credentials';
  assert.deepEqual(
    server.posts.map(({ body }) => body),
    [form, `${form}&client_id=id&client_secret=hunter2`],
  );
});

test('a token server that hangs does not delay a valid token', async () => {
  const { server, tokenAt } = aCache();
  await tokenAt(0);
  server.hangs = true;
  const waited = setImmediate().then(() => setImmediate('waited'));
  assert.equal(await Promise.race([tokenAt(50), waited]), 't1');
  assert.equal(server.posts.length, 2);
});

test('a token that could expire on its way is renewed first', async () => {
  const { tokenAt } = aCache();
  assert.deepEqual([await tokenAt(0), await tokenAt(99)], ['t1', 't2']);
});

test('a rejected token is not sent again while its server is down', async () => {
  const { server, tokenAt } = aCache();
  await tokenAt(0, {}, true);
  server.isUp = false;
  assert.deepEqual([await tokenAt(10), await tokenAt(11)], ['none', 'none']);
  server.isUp = true;
  assert.equal(await tokenAt(15), 't3');
});

for (const [takes, inHeader, inForm, expected] of [
  ['only the header', 'invalid_scope', 'invalid_client', 'invalid_scope'],
  ['only the form', 'invalid_client', 'invalid_scope', 'invalid_scope'],
  ['only the form, and misses its fields', 'invalid_request', 'invalid_client', 'invalid_client'],
] as const)
  test(`a server that takes ${takes} is quoted with ${expected}`, async () => {
    const post = async ({ headers }: TokenPost) => ({
      status: 400,
      body: JSON.stringify({ error: 'authorization' in headers ? inHeader : inForm }),
    });
    const result = await createTokenCache()(CLIENT, post);
    assert.ok(result instanceof Problem);
    assert.match(result.message, new RegExp(expected));
  });
