/**
 * Tests a group of reflectors, each of which watches one resource in one namespace, or in all if
 * the scope is null. `known()` resolves when startup no longer waits for any of them.
 */

import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import type { CallOptions } from './client.ts';
import { KubeError } from './errors.ts';
import { createReflectors, type Scope } from './reflector-group.ts';

test('namespaces are watched separately and share one cache', async (t) => {
  const { requested, watch, known } = startReflectors(t, {
    'pods in shop': ['a'],
    'pods in blog': ['b'],
  });
  const pods = watch('pods', ['shop', 'blog']);
  await known();
  assert.deepEqual(requested, ['pods in shop', 'pods in blog']);
  assert.deepEqual(
    [pods.list(), pods.list('blog'), pods.get('shop/a'), pods.get('shop/b')],
    [['a', 'b'], ['b'], 'a', undefined],
  );
});

test('watchLast starts in a namespace only after its other watches have synced', async (t) => {
  const { requested, grant, watch, watchLast, known } = startReflectors(t, {}, ['pods in shop']);
  watch('pods', ['shop', 'blog']);
  const policies = watchLast('policies', ['shop', 'blog']);
  await known();
  assert.deepEqual(requested, ['pods in shop', 'pods in blog', 'policies in blog']);
  assert.equal(policies.isSynced(), false);
  grant('pods in shop');
  await until(policies.isSynced);
  assert.deepEqual(requested.slice(-2), ['pods in shop', 'policies in shop']);
});

test('a forbidden namespace is logged once and does not block others', async (t) => {
  const { requested, errors, watch, watchLast, known, seesSince } = startReflectors(t, {}, [
    'pods in shop',
    'policies in shop',
  ]);
  watch('pods', ['shop', 'blog']);
  watchLast('policies', ['shop', 'blog']);
  await known();
  assert.equal(seesSince('policies', 'shop'), null);
  assert.notEqual(seesSince('policies', 'blog'), null);
  await until(() => requested.filter((it) => it === 'pods in shop').length > 1);
  assert.deepEqual(errors, [
    'permission is missing to list pods in shop: its policies are left alone, until a Role there grants it',
  ]);
});

test('a namespace syncs even if its Secrets are forbidden', async (t) => {
  const { errors, watch, watchLast, known, seesSince } = startReflectors(t, {}, [
    'secrets in shop',
  ]);
  const sees = (name: string, namespace: string) => seesSince(name, namespace) !== null;
  watch('secrets', ['shop', 'blog'], 'do without');
  watchLast('policies', [null]);
  await known();
  assert.deepEqual(
    [
      sees('policies', 'shop'),
      sees('secrets', 'shop'),
      sees('secrets', 'blog'),
      sees('secrets', 'any'),
    ],
    [true, false, true, false],
  );
  assert.deepEqual(errors, [
    'permission is missing to list secrets in shop: policies that name them are paused, until a Role there grants it',
  ]);
});

for (const [what, scope, ifRefused] of [
  ['all namespaces at once', null, 'skip namespace'],
  ['a required resource', 'shop', 'wait'],
] as const)
  test(`a missing right to watch ${what} blocks readiness until it is granted`, async (t) => {
    const label = scope === null ? 'things' : `things in ${scope}`;
    const { grant, watch, known, missing, errors } = startReflectors(t, {}, [label]);
    const things = watch('things', [scope], ifRefused);
    let isKnown = false;
    void known().then(() => (isKnown = true));
    await until(() => things.health().failing !== null);
    assert.deepEqual([isKnown, missing(), errors], [false, [label], []]);
    grant(label);
    await known();
    assert.deepEqual(missing(), []);
  });

/**
 * Starts a group against a fake API server, whose paths read like "pods in shop". `objects` has the
 * names at each path. The paths in `refused` answer 403 until the test calls `grant`.
 */
function startReflectors(
  t: TestContext,
  objects: Readonly<Record<string, readonly string[]>>,
  refused: readonly string[] = [],
) {
  const controller = new AbortController();
  t.after(() => controller.abort());
  const requested: string[] = [];
  const errors: string[] = [];
  const refusing = new Set(refused);
  const noop = () => {};
  const kube = {
    list: () => assert.fail('nothing is listed by pages'),
    watch: async (path: string, { signal }: CallOptions & { readonly signal: AbortSignal }) => {
      requested.push(path);
      if (refusing.has(path))
        throw new KubeError(`${path} is forbidden`, { status: 403, reason: 'Forbidden' });
      const body = new PassThrough();
      signal.addEventListener('abort', () => body.destroy(signal.reason as Error), { once: true });
      const namespace = path.split(' in ')[1];
      for (const name of objects[path] ?? [])
        body.write(line('ADDED', { name, namespace, uid: name, resourceVersion: '1' }));
      body.write(
        line('BOOKMARK', {
          resourceVersion: '5',
          annotations: { 'k8s.io/initial-events-end': 'true' },
        }),
      );
      return body;
    },
  };
  const log = {
    debug: noop,
    info: noop,
    warn: noop,
    error: (_: object, message: string) => errors.push(message),
  };
  const { watch, watchLast, ...reflectors } = createReflectors({
    kube: kube as never,
    log: log as never,
    signal: controller.signal,
  });
  const watchOptions = (name: string, scopes: readonly Scope[]) => ({
    name,
    in: scopes,
    at: (scope: Scope) => ({ path: scope === null ? name : `${name} in ${scope}` }),
    strip: ({ metadata }: Raw) => metadata.name,
    onChange: noop,
  });
  return {
    ...reflectors,
    requested,
    errors,
    grant: (what: string) => void refusing.delete(what),
    watch: (
      name: string,
      scopes: readonly Scope[],
      ifRefused: 'wait' | 'skip namespace' | 'do without' = 'skip namespace',
    ) => watch<Raw, string>({ ...watchOptions(name, scopes), ifRefused }),
    watchLast: (name: string, scopes: readonly Scope[]) =>
      watchLast<Raw, string>(watchOptions(name, scopes)),
  };
}

type Raw = {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly resourceVersion: string;
  };
};

function line(type: string, metadata: object): string {
  return `${JSON.stringify({ type, object: { metadata } })}\n`;
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setImmediate(resolve));
}
