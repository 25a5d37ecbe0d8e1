/**
 * Tests the handle `model` against a fake server. `precheck` loads and tests a version, `fire`
 * switches clients to it, and `keep` is the upkeep that runs the given number of ms later.
 * `server.asked()` returns the requests since its last call.
 *
 * A precheck that passes returns `seen`. `modelServer` takes each version's prediction (null if it
 * fails to load), and the versions that are already loaded. `fraud` is the alias that clients use.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markQuote } from '../../../lib/text/quote.ts';
import { holdClock } from '../../../test/support/held-clock.ts';
import { until } from '../../../test/support/until.ts';
import { appAt } from '../../testing/model-app.ts';
import { modelServer } from '../../testing/model-server.ts';

test('a new version is loaded and tested next to the old one before it serves clients', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 2 }, ['fraud-1']);
  const app = appAt(server.port);
  await app.fire('1');
  assert.equal(server.answerOf('fraud'), 1);
  server.asked();

  assert.deepEqual(await app.precheck('2'), { kind: 'seen', before: null });
  assert.deepEqual(server.asked(), ['load fraud-2', 'infer fraud-2']);
  assert.equal(server.answerOf('fraud'), 1);

  assert.deepEqual(await app.fire('2'), { kind: 'fired', at: 7, proved: true });
  assert.equal(server.answerOf('fraud'), 2);
});

test('the old version stays loaded while it drains, and going back needs no load', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 2 }, ['fraud-1', 'fraud-2']);
  const app = appAt(server.port);
  await app.fire('2');
  assert.equal(await app.keep('2', 29_000), null);
  server.asked();

  await app.precheck('1');
  await app.fire('1');
  assert.deepEqual(server.asked(), ['infer fraud-1', 'load fraud']);
  assert.equal(await app.keep('1', 30_000), 'unloaded fraud-2');
  assert.equal(server.answerOf('fraud-2'), null);
});

test('a version that fails to load is refused, and the old one keeps serving', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': null }, ['fraud-1']);
  const app = appAt(server.port);
  await app.fire('1');
  const message = `fraud-1 is still serving: load fraud-2: POST 127.0.0.1:${server.port}/v2/repository/models/fraud-2/load answered 400: {"error":"no such model"}`;
  assert.deepEqual(await app.precheck('2'), { kind: 'failed', message, appReached: false });
  assert.equal(server.answerOf('fraud'), 1);
});

test("a load that hangs is refused within the operator's extra two seconds after the timeout", async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 'silent' }, ['fraud-1']);
  await appAt(server.port).fire('1');
  const clock = holdClock(t);
  const app = appAt(server.port, {}, { timeoutMs: 1_000, now: clock.now });
  let refusal = '';
  void Promise.resolve(app.precheck('2')).then((result) => (refusal = JSON.stringify(result)));
  await until('the load hangs', () => server.unanswered() === 1);
  clock.turn(1_000);
  await until('the unload hangs', () => server.unanswered() === 2);
  clock.turn(1_999);
  await until('the version is refused', () => refusal !== '');
  assert.match(refusal, /fraud-1 is still serving: load fraud-2: /);
});

test('a version whose answers differ from the serving version is refused, naming the difference', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 5, 'fraud-3': 1.05 }, ['fraud-1']);
  // The unload after a refusal has a short timeout of its own.
  const app = appAt(server.port, { tolerance: '0.1' }, { now: holdClock(t).now, quote: markQuote });
  await app.fire('1');
  const message =
    'fraud-1 is still serving: compare fraud-2: sample 1: ⟦the answer[0].data[0] is 5 in place of 1⟧, which fraud-1 answers';
  assert.deepEqual(await app.precheck('2'), { kind: 'failed', message, appReached: false });
  assert.equal(server.answerOf('fraud-2'), null, 'it is unloaded again');
  assert.deepEqual(await app.precheck('3'), { kind: 'seen', before: null });
});

test('a rollback skips the comparison with the bad version', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 5 }, ['fraud-2']);
  const app = appAt(server.port, { tolerance: '0' }, { isRollback: true });
  assert.deepEqual(await app.precheck('1'), { kind: 'seen', before: null });
});

test("a restarted server gets the version named in the pod's files", async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 2 });
  const app = appAt(server.port);
  assert.equal(await app.keep('2', 0), 'serves fraud-2');
  assert.equal(server.answerOf('fraud'), 2);
  server.asked();
  assert.equal(await app.keep('2', 60_000), null);
  assert.deepEqual(server.asked(), []);
});

test('with unloadFirst, the old version is unloaded before the new one is loaded', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 2 }, ['fraud-1']);
  const app = appAt(server.port, { unloadFirst: true });
  await app.precheck('2');
  assert.deepEqual(server.asked(), ['unload fraud-1', 'load fraud-2', 'infer fraud-2']);
});

test('a server without aliases needs no swap request, because clients read the version from the file', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-2': 2 }, ['fraud-1']);
  const app = appAt(server.port, { server: 'V2' });
  await app.precheck('2');
  await app.fire('2');
  assert.deepEqual(server.asked(), ['load fraud-2', 'infer fraud-2']);
  assert.equal(await app.keep('2', 30_000), 'unloaded fraud-1');
});

test('other models of the server are left alone', async (t) => {
  const server = await modelServer(t, { 'fraud-1': 1, 'fraud-eu': 5, 'fraud-eu-1': 6 }, [
    'fraud-1',
    'fraud-eu',
    'fraud-eu-1',
  ]);
  const app = appAt(server.port);
  await app.fire('1');
  assert.equal(await app.keep('1', 60_000), null);
});

const invalidModelFiles: readonly (readonly [text: string, message: string])[] = [
  [
    '{"name":"fraud","version":"2","memory":"much"}',
    'model.json: memory must be a quantity such as "4Gi"',
  ],
  [
    '{"name":"fraud","version":"2","files":[{"path":"../x"}]}',
    'model.json: path of a file must be a path below the version\'s folder, such as "1/model.onnx"',
  ],
  [
    '{"name":"fraud","version":"2","files":[{"path":"x","uri":"http://x/x"}]}',
    'model.json: uri of x must begin with https://',
  ],
  [
    '{"name":"fraud","version":"2","files":[{"path":"x","uri":"https://x/x"}]}',
    'model.json: sha256 of x must have 64 hex digits',
  ],
  [
    '\uFEFF\n{"name":"fraud", // new\n"version":"2"}',
    'model.json is not valid JSON: remove the comment, which JSON does not allow, at line 2, column 18',
  ],
  ['fraud 2', 'model.json must be a JSON object such as {"name": "fraud", "version": "2"}'],
  ['{"name":"../x","version":"2"}', 'model.json: name must be a model\'s name, such as "fraud"'],
  [
    '{"name":"fraud","version":"eu-2"}',
    'model.json: version must begin with a digit, and have only letters, digits, . and _, such as "2" or "v1.4"',
  ],
  [
    '{"name":"fraud","version":1.10}',
    'model.json: version must be an integer, or be in quotes, such as "1.10"',
  ],
  [
    '{"name":"fraud","version":2.0}',
    'model.json: version must be an integer, or be in quotes, such as "1.10"',
  ],
];
for (const [text, message] of invalidModelFiles)
  test(`a model.json that says ${text} is refused before the server is asked`, async () => {
    assert.deepEqual(await appAt(1).precheck('2', text), {
      kind: 'failed',
      message,
      appReached: false,
    });
  });

test('model.json may begin with a BOM', async (t) => {
  const server = await modelServer(t, { 'fraud-2': 2 }, []);
  const text = '\uFEFF{"name": "fraud", "version": "2"}\r\n';
  assert.deepEqual(await appAt(server.port).precheck('2', text), { kind: 'seen', before: null });
});
