import assert from 'node:assert/strict';
import { addAbortSignal, PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { KubeError } from '../../../lib/kube/errors.ts';
import { createLog } from '../../../lib/process/process.ts';
import { SecretsUnknownError } from '../../observe/installation/rights.ts';
import { createSecretWatches } from './watch-secrets.ts';

test('Secrets are unknown from the label until their first list, also if the authorizer lags', async (t) => {
  const { secrets, set } = setUp(t, { refusals: 1 });
  assert.equal(secrets.sees('shop'), false);
  for (const change of [{ isLabelled: true }, { isBound: true }]) {
    set(change);
    assert.throws(() => secrets.sees('shop'), SecretsUnknownError);
  }
  await secrets.known();
  assert.deepEqual([secrets.sees('shop'), secrets.get('shop/db')], [true, '7']);
});

test('a deleted RoleBinding makes no Secret look deleted', async (t) => {
  const { secrets, set } = setUp(t);
  set({ isLabelled: true, isBound: true });
  await secrets.known();
  for (const isBound of [false, true]) {
    set({ isBound });
    assert.throws(() => secrets.sees('shop'), SecretsUnknownError);
    assert.equal(secrets.get('shop/db'), '7');
  }
  await secrets.known();
  assert.equal(secrets.sees('shop'), true);
});

test('the watch of Secrets outlives the label, and ends with the RoleBinding', async (t) => {
  const { secrets, set, streams } = setUp(t);
  set({ isLabelled: true, isBound: true });
  await secrets.known();
  set({ isLabelled: false });
  assert.equal(secrets.sees('shop'), true);
  set({ isBound: false });
  assert.deepEqual([secrets.sees('shop'), secrets.get('shop/db')], [false, undefined]);
  assert.deepEqual(
    streams.map(({ destroyed }) => destroyed),
    [true],
  );
});

test('a namespace whose Secrets stay forbidden does not keep a replica from starting', async (t) => {
  const { secrets, set } = setUp(t, { refusals: Infinity });
  set({ isLabelled: true, isBound: true });
  await secrets.known();
  assert.throws(() => secrets.sees('shop'), SecretsUnknownError);
});

/** The API server has the Secret `shop/db`, and refuses the first `refusals` watches. */
function setUp({ signal }: TestContext, { refusals = 0 } = {}) {
  const state = { isLabelled: false, isBound: false, requests: 0 };
  const streams: PassThrough[] = [];
  const annotations = { 'k8s.io/initial-events-end': 'true' };
  const metadata = { namespace: 'shop', name: 'db', uid: 'a', resourceVersion: '7', annotations };
  const secrets = createSecretWatches({
    kube: {
      list: () => assert.fail('the watch lists'),
      watch: async (_, options) => {
        state.requests += 1;
        if (state.requests <= refusals)
          throw new KubeError('no', { status: 403, reason: 'Forbidden' });
        const stream = addAbortSignal(options.signal, new PassThrough());
        for (const type of ['ADDED', 'BOOKMARK'])
          stream.write(`${JSON.stringify({ type, object: { metadata } })}\n`);
        streams.push(stream);
        return stream;
      },
    },
    log: createLog('silent', 'test'),
    signal,
    strip: (secret) => secret.metadata.resourceVersion,
    onChange: () => {},
    onSynced: () => {},
    isBound: () => state.isBound,
    shouldBeBound: () => state.isLabelled,
  });
  const set = (change: Partial<typeof state>) => {
    Object.assign(state, change);
    secrets.update('shop');
  };
  return { secrets, set, streams };
}
