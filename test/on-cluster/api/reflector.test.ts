/** Tests the reflector, our list-and-watch cache, on a real API server behind a fault proxy. */

import assert from 'node:assert/strict';
import { isUtf8 } from 'node:buffer';
import { after, before, type TestContext, test } from 'node:test';
import type { Change } from '../../../lib/kube/cache.ts';
import { connect, type Kube, pathOf } from '../../../lib/kube/client.ts';
import { isKube } from '../../../lib/kube/errors.ts';
import { reflect, type Store, type Tuning } from '../../../lib/kube/reflector.ts';
import { createFaultProxy, type FaultProxy } from '../../support/fault-proxy.ts';
import { createPodWithRawByte } from '../../support/raw-bytes.ts';
import { HANG_MS, until } from '../../support/until.ts';

const NAMESPACE = `reflector-${process.pid}`;
const at = (name?: string) =>
  pathOf(
    { apiVersion: 'v1', plural: 'configmaps' },
    { namespace: NAMESPACE, ...(name && { name }) },
  );
type ConfigMap = {
  metadata: { name: string; namespace: string; uid: string; resourceVersion: string };
  data?: { n?: string };
};

let kube: Kube;
let proxiedKube: Kube;
let proxy: FaultProxy;
before(async () => {
  kube = await connect({ version: 'test', timeoutMs: HANG_MS });
  const { hostname, port } = new URL(kube.server);
  proxy = await createFaultProxy({ host: hostname, port: Number(port) });
  proxiedKube = await connect({
    version: 'test',
    server: `https://127.0.0.1:${proxy.port}`,
    timeoutMs: HANG_MS,
  });
  await kube.create('/api/v1/namespaces', { metadata: { name: NAMESPACE } });
});
after(async () => {
  await kube.remove(`/api/v1/namespaces/${NAMESPACE}`);
  await Promise.all([kube.close(), proxiedKube.close()]);
  await proxy.close();
});

test('no event is lost or repeated while connections are reset and cut at any byte', async (t) => {
  const { store, changes } = follow(t, 'resets', {
    paceMs: 0,
    baseBackoffMs: 20,
    maxBackoffMs: 100,
  });
  await store.synced;
  let connections = 0;
  for (let n = 1; n <= 60; n++) {
    if (n % 7 === 0) {
      // On a fast machine, all writes could otherwise finish before the watch reconnects.
      await until('it is connected again', () => proxy.made() > connections);
      connections = proxy.made();
      proxy.reset();
    }
    if (n % 5 === 0) proxy.cutAfter(37 * n);
    await write('resets', 'counter', n);
    if (n % 10 === 0)
      await kube
        .create(at(), labelled('resets', `brief-${n}`, n))
        .then(() => kube.remove(at(`brief-${n}`)));
  }
  await until('the last write arrives', () => store.get(`${NAMESPACE}/counter`) === '60');
  // It was removed after that write.
  await until('the last removal arrives', () =>
    changes.some(({ kind, key }) => kind === 'removed' && key === `${NAMESPACE}/brief-60`),
  );
  const changesOf = (name: string) =>
    changes
      .filter(({ key }) => key === `${NAMESPACE}/${name}`)
      .map(({ kind, object }) => `${kind} ${object}`);
  assert.deepEqual(changesOf('counter'), [
    'added 1',
    ...Array.from({ length: 59 }, (_, i) => `changed ${i + 2}`),
  ]);
  for (let n = 10; n <= 60; n += 10)
    assert.deepEqual(changesOf(`brief-${n}`), [`added ${n}`, `removed ${n}`]);
  assert.ok(store.health().reconnects > 5, 'it was interrupted');
  assert.equal(store.health().relists, 0);
});

test('a pod with invalid UTF-8 stops neither the first list nor the watch', async (t) => {
  await kube
    .create(`/api/v1/namespaces/${NAMESPACE}/serviceaccounts`, { metadata: { name: 'default' } })
    .catch((error: unknown) => {
      if (!isKube(error, 'AlreadyExists')) throw error;
    });
  const answer = await createPodWithRawByte(NAMESPACE, 'before');
  t.diagnostic(`this API server ${isUtf8(answer) ? 'cleans' : 'repeats'} the byte`);
  const stopping = new AbortController();
  t.after(() => stopping.abort());
  const path = `/api/v1/namespaces/${NAMESPACE}/pods`;
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  const store = reflect({
    kube,
    path,
    strip: ({ metadata }) => metadata.name,
    onChange() {},
    signal: stopping.signal,
    log,
  });
  await until('the list is whole', store.isSynced);
  await createPodWithRawByte(NAMESPACE, 'after');
  await until('the watch has both pods', () => store.list().length === 2);
});

test('a quiet watch neither stalls nor falls behind: the server ends it after a bookmark', async (t) => {
  const askedSeconds: number[] = [];
  // The server sends the bookmark only in the last 2 s of a watch, and a busy server can miss them.
  // So the watches are short, and the test waits for one with a bookmark. 1.30 sends none in 3 s.
  const { store } = follow(t, 'quiet', {}, false, {
    list: proxiedKube.list,
    watch: (path, options) => {
      askedSeconds.push(Number(options.query?.['timeoutSeconds']));
      return proxiedKube.watch(path, {
        ...options,
        query: { ...options.query, timeoutSeconds: 6 },
      });
    },
  });
  await store.synced;
  const first = Number(store.resourceVersion());
  await write('another', 'busy', 1);
  await until('it is further on', () => Number(store.resourceVersion()) > first);
  assert.deepEqual([store.health().stalls, store.health().relists], [0, 0]);
  assert.ok(
    askedSeconds.every((seconds) => seconds * 1000 < HANG_MS),
    `each watch must end before it counts as stalled: ${askedSeconds.join()}`,
  );
});

test('a stalled watch is restarted, and delivers the events that it missed', async (t) => {
  await write('silent', 'a', 0);
  const signals: AbortSignal[] = [];
  let stalledWatch: AbortSignal | undefined;
  const { store } = follow(t, 'silent', { stallMs: 2_000, maxBackoffMs: 1_000 }, false, {
    list: proxiedKube.list,
    // Stalls the first watch that resumes from a version. The server does not end that watch.
    watch: async (path, options) => {
      const isResuming = options.query?.['resourceVersion'] !== undefined;
      signals.push(options.signal);
      if (stalledWatch || !isResuming) return proxiedKube.watch(path, options);
      const query = { ...options.query, timeoutSeconds: HANG_MS / 1000 };
      const body = await proxiedKube.watch(path, { ...options, query });
      proxy.stallPresent();
      stalledWatch = options.signal;
      return body;
    },
  });
  await until('a watch is stalled', () => stalledWatch !== undefined);
  assert.equal(store.get(`${NAMESPACE}/a`), '0');
  await write('silent', 'a', 1);
  await until('it is told', () => store.get(`${NAMESPACE}/a`) === '1');
  const hasStalled = (signal?: AbortSignal) => isKube(signal?.reason, 'Stalled');
  assert.ok(hasStalled(stalledWatch));
  // A busy server can stall other watches, too. None of them may count twice.
  const { stalls } = store.health();
  assert.ok(stalls >= 1 && stalls <= signals.filter(hasStalled).length, `${stalls} stalls`);
});

test('a stalled network is reported as failing, and no event is lost when it recovers', async (t) => {
  const { store, failingAtChanges } = follow(t, 'gone', { stallMs: 1_000, maxBackoffMs: 200 });
  await store.synced;
  proxy.stall();
  const { stalls } = store.health();
  await write('gone', 'b', 1);
  await until('it failed again and again', () => store.health().stalls >= stalls + 2);
  assert.match(store.health().failing ?? '', /silent for 1000 ms/);
  proxy.resume();
  await until('it is told', () => store.get(`${NAMESPACE}/b`) === '1');
  assert.deepEqual(failingAtChanges, [null]);
});

test('a metadata-only watch delivers objects without their data', async (t) => {
  await write('meta', 'm', 1);
  const { store } = follow(t, 'meta', {}, true);
  await store.synced;
  assert.deepEqual(store.list(), ['no data']);
  await write('meta', 'm2', 2);
  await until('it is told', () => store.list().length === 2);
});

test('a paged list gives the same objects as a streaming list', async (t) => {
  await Promise.all(Array.from({ length: 30 }, (_, i) => write('pages', `p-${i}`, i)));
  const whole = follow(t, 'pages');
  // Make the server reject the streaming list, so that the reflector falls back to pages.
  const paged = follow(t, 'pages', {}, false, {
    list: (path, options) =>
      proxiedKube.list(path, { ...options, query: { ...options?.query, limit: 7 } }),
    watch: async (path, options) =>
      proxiedKube.watch(path, {
        ...options,
        query: {
          ...options.query,
          ...(options.query?.['sendInitialEvents'] && { resourceVersionMatch: 'Nonsense' }),
        },
      }),
  });
  await Promise.all([whole.store.synced, paged.store.synced]);
  assert.equal(paged.store.list().length, 30);
  assert.deepEqual(paged.store.list().toSorted(), whole.store.list().toSorted());
  await write('pages', 'p-0', 99);
  await until('both are told', () =>
    [whole, paged].every(({ store }) => store.get(`${NAMESPACE}/p-0`) === '99'),
  );
});

const labelled = (set: string, name: string, n: number) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, labels: { set } },
  data: { n: String(n) },
});

async function write(set: string, name: string, n: number): Promise<void> {
  await kube.patch(at(name), labelled(set, name, n), 'apply');
}

/** Follows the ConfigMaps of one label through the proxy. */
function follow(
  t: TestContext,
  set: string,
  tuning: Partial<Tuning> = {},
  metadataOnly = false,
  through: Pick<Kube, 'list' | 'watch'> = proxiedKube,
) {
  const stopping = new AbortController();
  const changes: Change<string>[] = [];
  /** The value of `health().failing` at each change. */
  const failingAtChanges: (string | null)[] = [];
  const silent = () => {};
  const store: Store<string> = reflect({
    kube: through,
    path: at(),
    query: { labelSelector: `set=${set}` },
    metadataOnly,
    strip: ({ data }: ConfigMap) => data?.n ?? 'no data',
    onChange: (change) => {
      changes.push(change);
      failingAtChanges.push(store.health().failing);
    },
    signal: stopping.signal,
    log: { debug: silent, info: silent, warn: silent, error: silent },
    tuning: { stallMs: HANG_MS, ...tuning },
  });
  t.after(async () => {
    stopping.abort();
    await store.ended;
    proxy.resume();
  });
  return { store, changes, failingAtChanges };
}
