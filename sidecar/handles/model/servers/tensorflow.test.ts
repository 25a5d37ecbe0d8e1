/**
 * A stand-in for TensorFlow Serving's documented REST API, and for its gRPC call
 * HandleReloadConfigRequest.
 *
 * `precheck` prepares a version and returns `seen` if it passes. `fire` switches clients to it, and
 * `keep` is the upkeep that runs the given number of ms later. `pointer` adds fields to model.json.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import { holdClock } from '../../../../test/support/held-clock.ts';
import { listening } from '../../../testing/listening.ts';
import { appAt } from '../../../testing/model-app.ts';
import { reloadRequest } from './tensorflow.ts';

test("the request is the one that TensorFlow Serving's own Python classes make", () => {
  const config = { name: 'fraud', uri: '/models/fraud', versions: [1n, 300n], labelled: 300n };
  const expectedHex =
    '0a3d0a3b0a390a056672617564120d2f6d6f64656c732f6672617564220a74656e736f72666c6f773a08b206050a0301ac02420b0a06737461626c6510ac02';
  assert.equal(reloadRequest(config).toString('hex'), expectedHex);
});

/** A compression flag and a 32-bit length precede each gRPC message. */
const GRPC_PREFIX_BYTES = 5;
/** The protobuf tag of the field `model_version_policy`. */
const VERSION_POLICY_TAG = 0x3a;
/** From that tag to the first version, past the tags and lengths of three nested fields. */
const VERSIONS_OFFSET = 7;

/**
 * Decodes a config request. Assumes that versions are below 128 and that the labelled version comes
 * last.
 */
function decodeConfig(message: Buffer): {
  readonly versions: readonly number[];
  readonly stable: number | null;
} {
  const policy = message.indexOf(Buffer.from([VERSION_POLICY_TAG]), message.indexOf('tensorflow'));
  const start = policy + VERSIONS_OFFSET;
  const length = message[start - 1] ?? 0;
  const versions = [...message.subarray(start, start + length)];
  return { versions, stable: message.includes('stable') ? (message.at(-1) ?? null) : null };
}

/** A new version is LOADING until its status has been polled once. Version 9 fails to load. */
async function aServer(t: TestContext) {
  const loaded = new Map<number, 'LOADING' | 'AVAILABLE' | 'END'>();
  const configs: ReturnType<typeof decodeConfig>[] = [];
  let stable: number | null = null;
  const grpc = http2.createServer();
  grpc.on('stream', (stream, headers) => {
    void buffer(stream).then((body) => {
      assert.equal(headers[':path'], '/tensorflow.serving.ModelService/HandleReloadConfigRequest');
      const config = decodeConfig(body.subarray(GRPC_PREFIX_BYTES));
      configs.push(config);
      const isAvailable = config.stable === null || loaded.get(config.stable) === 'AVAILABLE';
      if (isAvailable) {
        for (const version of loaded.keys())
          if (!config.versions.includes(version)) loaded.delete(version);
        for (const version of config.versions)
          if (!loaded.has(version)) loaded.set(version, version === 9 ? 'END' : 'LOADING');
        stable = config.stable;
      }
      stream.respond(
        { ':status': 200, 'content-type': 'application/grpc' },
        { waitForTrailers: true },
      );
      stream.on('wantTrailers', () =>
        stream.sendTrailers(
          isAvailable
            ? { 'grpc-status': '0' }
            : { 'grpc-status': '9', 'grpc-message': 'not available' },
        ),
      );
      stream.end();
    });
  });
  grpc.listen(0, '127.0.0.1');
  await once(grpc, 'listening');
  t.after(() => void grpc.close());
  const statusOf = (version: number) => {
    const state = loaded.get(version);
    if (state === 'LOADING') loaded.set(version, 'AVAILABLE');
    const status =
      state === 'END'
        ? { error_code: 'NOT_FOUND', error_message: 'no saved_model.pb' }
        : { error_code: 'OK', error_message: '' };
    return { version: String(version), state, status };
  };
  const port = await listening(t, (method, path) => {
    const [, version, label] =
      /^\/v1\/models\/fraud(?:\/versions\/(\d+)|\/labels\/(stable))?(?::predict)?$/.exec(path) ??
      assert.fail(path);
    if (method === 'POST')
      return loaded.get(Number(version)) === 'AVAILABLE' ? [200, { predictions: [1] }] : [404];
    const byLabel = stable === null ? [] : [stable];
    const byNumber = version ? [Number(version)] : [...loaded.keys()];
    const versions = label ? byLabel : byNumber;
    return versions.length === 0
      ? [404, { error: 'not found' }]
      : [200, { model_version_status: versions.map(statusOf) }];
  });
  return { port, grpcPort: (grpc.address() as AddressInfo).port, configs };
}

test('a version is loaded beside the old one, and gets the label when it is available', async (t) => {
  const { port, grpcPort, configs } = await aServer(t);
  // The unload after a refusal has a short timeout of its own.
  const { now } = holdClock(t);
  const app = appAt(
    port,
    { server: 'TensorFlow', grpcPort, tolerance: '0' },
    { now, pointer: { uri: '/models/fraud' } },
  );
  for (const version of ['1', '2']) {
    assert.deepEqual(await app.precheck(version), { kind: 'seen', before: null });
    assert.deepEqual(await app.fire(version), { kind: 'fired', at: 7, proved: true });
  }
  assert.equal(await app.keep('2', 60_000), 'unloaded fraud-1');
  assert.deepEqual(configs, [
    { versions: [1], stable: null },
    { versions: [1], stable: 1 },
    { versions: [1, 2], stable: 1 },
    { versions: [1, 2], stable: 2 },
    { versions: [2], stable: 2 },
  ]);

  const refused = await app.precheck('9');
  const message =
    'fraud-2 is still serving: load fraud-9: TensorFlow Serving says NOT_FOUND: no saved_model.pb';
  assert.deepEqual(refused, { kind: 'failed', message, appReached: false });
  assert.deepEqual(configs.at(-1), { versions: [2], stable: 2 }, 'it is wanted no more');
});

test('an unreachable gRPC port is named in the error', async (t) => {
  const { port } = await aServer(t);
  const app = appAt(
    port,
    { server: 'TensorFlow', grpcPort: 1 },
    { pointer: { uri: '/models/fraud' } },
  );
  const refused = await app.precheck('1');
  assert.match(
    refused.kind === 'failed' ? refused.message : '',
    /^load fraud-1: HandleReloadConfigRequest at port 1 could not be called: /,
  );
});

for (const [step, message, appReached] of [
  ['precheck', 'load fraud-9: TensorFlow Serving says NOT_FOUND', false],
  ['fire', 'swap fraud-9: HandleReloadConfigRequest at port PORT answered status 9', true],
] as const)
  test(`the server's error in ${step} is left out if the app may not be quoted`, async (t) => {
    const { port, grpcPort } = await aServer(t);
    const app = appAt(
      port,
      { server: 'TensorFlow', grpcPort },
      { pointer: { uri: '/models/fraud' }, quote: () => null },
    );
    assert.deepEqual(await app[step]('9'), {
      kind: 'failed',
      message: message.replace('PORT', String(grpcPort)),
      appReached,
    });
  });
