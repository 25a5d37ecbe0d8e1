/**
 * Tests the reflector, which keeps a cache current by listing and watching. Each test plays the API
 * server: it takes the next watch request, sends events on it, and then closes it cleanly (`end`)
 * or resets it (`cut`).
 */

import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { type TestContext, test } from 'node:test';
import { until } from '../../test/support/until.ts';
import type { CallOptions, Kube, List } from './client.ts';
import { KubeError, refusalOf } from './errors.ts';
import { type Health, reflect, type Tuning } from './reflector.ts';
import { joinCaches, type WatchCache } from './reflector-group.ts';
import { MAX_LINE_BYTES } from './watch-events.ts';

test('a streaming list is synced only at its end bookmark', async (t) => {
  const { server, store, expectChanges } = start(t);
  const first = await server.nextWatch();
  assert.equal(first.query.sendInitialEvents, true);
  first.send(added('a', '1'), added('b', '2'));
  await expectChanges('added shop/a', 'added shop/b');
  assert.equal(store.isSynced(), false);
  first.send(endOfListAt('5'));
  await store.synced;
  assert.equal(store.resourceVersion(), '5');
});

test('a watch resumes from the version of the last event or bookmark', async (t) => {
  const { server, expectChanges } = start(t);
  const first = await server.streamList();
  first.send(added('a', '6'));
  await expectChanges('added shop/a');
  first.cut();
  const second = await server.nextWatch();
  assert.deepEqual(
    [
      second.query.resourceVersion,
      second.query.sendInitialEvents,
      second.query.allowWatchBookmarks,
    ],
    ['6', undefined, true],
  );
  second.send(bookmark('9'));
  second.end();
  assert.equal((await server.nextWatch()).query.resourceVersion, '9');
});

test('a garbled line is counted, and the watch resumes from the last good version', async (t) => {
  const { server, store, expectChanges } = start(t);
  const first = await server.streamList();
  first.send(added('a', '6'), '{"type":"ADDED","object":{"metada', added('b', '7'));
  const second = await server.nextWatch();
  assert.equal(second.query.resourceVersion, '6');
  second.send(added('b', '7'));
  await expectChanges('added shop/a', 'added shop/b');
  assert.equal(store.health().garbled, 1);
});

test('an object that is too large to read is counted, and the same watch goes on', async (t) => {
  const { server, store, expectChanges } = start(t);
  await server.streamList(
    { ...added('a', '1'), padding: 'x'.repeat(MAX_LINE_BYTES) },
    added('b', '2'),
  );
  await expectChanges('added shop/b');
  await store.synced;
  assert.deepEqual([store.health().garbled, store.health().reconnects], [1, 0]);
});

for (const [how, act] of [
  [
    'in the stream',
    (watch: OpenWatch) =>
      watch.send({ type: 'ERROR', object: { kind: 'Status', code: 410, reason: 'Expired' } }),
  ],
  [
    'as an answer',
    (watch: OpenWatch, server: Server) => (
      watch.cut(), server.refuseNext(refusalOf('WATCH', 410, null))
    ),
  ],
] as const) {
  test(`an expired version (410 ${how}) causes a relist that reports only the differences`, async (t) => {
    const { server, store, expectChanges } = start(t);
    const first = await server.streamList(
      added('same', '1'),
      added('old', '2'),
      added('gone', '3'),
      added('replaced', '4'),
    );
    await expectChanges(
      'added shop/same',
      'added shop/old',
      'added shop/gone',
      'added shop/replaced',
    );
    act(first, server);
    await server.streamList(
      added('same', '1'),
      added('old', '8'),
      added('replaced', '9', 'another'),
    );
    await expectChanges(
      'changed shop/old',
      'removed shop/replaced',
      'added shop/replaced',
      'removed shop/gone',
    );
    assert.deepEqual([store.health().relists, store.list().length], [1, 3]);
  });
}

test('a server without WatchList is listed in pages, of one consistent version', async (t) => {
  const { server, store, expectChanges } = start(t, { streaming: false });
  server.pages = [
    { metadata: { resourceVersion: '5', continue: 'more' }, items: [object('a', '1')] },
    { metadata: { resourceVersion: '5' }, items: [object('b', '2')] },
  ];
  await store.synced;
  await expectChanges('added shop/a', 'added shop/b');
  assert.deepEqual(server.listed, [
    { limit: 500, continue: undefined },
    { limit: 500, continue: 'more' },
  ]);
  assert.equal((await server.nextWatch()).query.resourceVersion, '5');
});

for (const [how, error] of [
  [
    '500, since its etcd is too old',
    { code: 500, message: 'the required storage feature RequestWatchProgress is disabled' },
  ],
  ['410', { code: 410 }],
] as const)
  test(`a server that ends a streaming list with ${how} is listed in pages, without a warning`, async (t) => {
    const { server, store, expectChanges, waits } = start(t);
    server.pages = [{ metadata: { resourceVersion: '5' }, items: [object('a', '1')] }];
    (await server.nextWatch()).send({ type: 'ERROR', object: { kind: 'Status', ...error } });
    await expectChanges('added shop/a');
    assert.equal((await server.nextWatch()).query.resourceVersion, '5');
    assert.deepEqual([store.isSynced(), waits], [true, []]);
  });

test('a page that is too large is asked for again with fewer objects', async (t) => {
  const { server, store } = start(t, { streaming: false });
  server.maxItems = 10;
  server.pages = [{ metadata: { resourceVersion: '5' }, items: [object('a', '1')] }];
  await store.synced;
  assert.deepEqual(
    server.listed,
    // Each retry asks for an eighth as many objects, rounded up.
    [500, 63, 8].map((limit) => ({ limit, continue: undefined })),
  );
});

test('a streaming list that stalls falls back to a paged list', async (t) => {
  const { server, store } = start(t, {}, { stallMs: 50 });
  server.pages = [{ metadata: { resourceVersion: '5' }, items: [] }];
  (await server.nextWatch()).send(added('a', '1'));
  await store.synced;
  assert.equal((await server.nextWatch()).query.resourceVersion, '5');
});

test('a list that breaks off removes nothing', async (t) => {
  const { server, store, expectChanges } = start(t);
  const first = await server.streamList(added('a', '1'), added('b', '2'));
  await expectChanges('added shop/a', 'added shop/b');
  first.send({ type: 'ERROR', object: { kind: 'Status', code: 410 } });
  const second = await server.nextWatch();
  second.send(added('a', '1'));
  second.cut();
  await server.nextWatch();
  assert.equal(store.list().length, 2);
});

test('a streaming list that closes before its end bookmark falls back to a paged list', async (t) => {
  const { server, store } = start(t);
  server.pages = [
    { metadata: { resourceVersion: '5' }, items: [object('a', '1'), object('b', '2')] },
  ];
  const first = await server.nextWatch();
  first.send(added('a', '1'));
  first.end();
  await store.synced;
  assert.equal(store.list().length, 2);
});

test('a stalled watch is aborted and reopened, and its copy is stale', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const { server, store } = start(t, {}, { stallMs: 60_000 });
  const first = await server.streamList();
  await store.synced;
  t.mock.timers.tick(60_000);
  const second = await server.nextWatch();
  assert.equal(second.query.resourceVersion, '5');
  assert.equal(store.isStale(), true);
  assert.equal(first.signal.aborted, true);
  assert.equal(store.health().stalls, 1);
});

for (const [statuses, serverVersion, expected, title] of [
  [[], '5', '5', 'a broken watch resumes if the server has reached our version'],
  [[], '4', undefined, 'a server that is behind our version was restored, and is listed again'],
  [
    [503, 503],
    '9',
    undefined,
    'a server that was down may have been restored, and is listed again',
  ],
  [[429, 429, 429], '9', '5', 'a busy server gets no new list'],
] as const)
  test(title, async (t) => {
    const { server, store, expectChanges } = start(t);
    const first = await server.streamList(added('a', '5'));
    await expectChanges('added shop/a');
    await store.synced;
    server.version = serverVersion;
    for (const status of statuses) server.refuseNext(refusalOf('WATCH', status, null));
    first.cut();
    // After an outage, the first watch that opens only shows that the server is back.
    if (statuses[0] === 503) {
      const short = await server.nextWatch();
      assert.equal(short.query['timeoutSeconds'], 1);
      short.end();
    }
    const next = await server.nextWatch();
    assert.equal(next.query.resourceVersion, expected);
    assert.equal(store.isStale(), expected === undefined);
    if (expected !== undefined) return;
    next.send(added('a', '2'), endOfListAt(serverVersion));
    await expectChanges('changed shop/a');
    await until('the copy is fresh', () => !store.isStale());
    assert.equal(store.get('shop/a'), '2');
  });

// A server that shuts down in good order ends its watches, and the next server may answer at once.
for (const [how, close] of [
  ['breaks', 'cut'],
  ['ends without an error', 'end'],
] as const)
  test(`a restore is noticed within two minutes if the watch ${how}`, async (t) => {
    const { server, store } = start(t, {}, { random: () => 0.999 });
    const first = await server.streamList();
    await store.synced;
    server.version = '4';
    first[close]();
    // A watch from a version that the server has not reached is silent until its timeout.
    let seconds = 0;
    let next = await server.nextWatch();
    while (!next.query['sendInitialEvents']) {
      seconds += Number(next.query['timeoutSeconds']);
      assert.ok(seconds <= 120, `no list after ${seconds} s`);
      next.end();
      next = await server.nextWatch();
    }
    assert.equal(store.isStale(), true);
  });

for (const [hasBookmark, serverVersion, title] of [
  [true, '4', 'the server is not asked for its version after a watch with a bookmark'],
  [false, '5', 'a silent watch resumes if the server has our version'],
] as const)
  test(title, async (t) => {
    const { server } = start(t);
    (await server.streamList()).end();
    const second = await server.nextWatch();
    server.version = serverVersion;
    if (hasBookmark) second.send(bookmark('5'));
    second.end();
    assert.equal((await server.nextWatch()).query['resourceVersion'], '5');
  });

test('a list that is forbidden after an outage does not keep its readers waiting', async (t) => {
  const { server, store } = start(t);
  const first = await server.streamList();
  await store.synced;
  for (const status of [503, 503]) server.refuseNext(refusalOf('WATCH', status, null));
  server.refuseNext(refusalOf('WATCH', 403, { kind: 'Status', reason: 'Forbidden' }));
  first.cut();
  assert.equal((await server.nextWatch()).query.sendInitialEvents, true);
  assert.deepEqual([store.isStale(), store.isCurrent()], [false, false]);
});

test('the watch timeout is shorter than the stall timeout', async (t) => {
  for (const random of [() => 0, () => 0.999]) {
    const { server } = start(t, {}, { stallMs: 60_000, random });
    const { timeoutSeconds } = (await server.nextWatch()).query;
    assert.ok(Number(timeoutSeconds) >= 45 && Number(timeoutSeconds) <= 55, String(timeoutSeconds));
  }
});

test('consecutive failures back off up to the maximum, and an event resets the backoff', async (t) => {
  const refusals = [1, 2, 3, 4].map(() => refusalOf('WATCH', 503, null));
  const { server, waits, expectChanges } = start(
    t,
    { refusals },
    { baseBackoffMs: 1, maxBackoffMs: 4, random: () => 1 },
  );
  const watch = await server.streamList();
  watch.send(added('a', '6'));
  await expectChanges('added shop/a');
  watch.cut();
  await server.nextWatch();
  assert.deepEqual(waits, [1, 2, 4, 4, 1]);
});

test('a version that expired in an outage resets the backoff, but one that keeps expiring does not', async (t) => {
  const tuning = { baseBackoffMs: 1, maxBackoffMs: 64, random: () => 1 };
  const { server, store, waits } = start(t, {}, tuning);
  const expired = { type: 'ERROR', object: { kind: 'Status', code: 410 } };
  const first = await server.streamList();
  await store.synced;
  for (const status of [503, 503, 410]) server.refuseNext(refusalOf('WATCH', status, null));
  first.cut();
  (await server.streamList()).send(expired);
  (await server.streamList()).send(expired);
  await server.nextWatch();
  assert.deepEqual(waits, [1, 2, 4, 1, 2, 4]);
});

test('the copy is current once a watch is open again, or once a due list is complete', async (t) => {
  const { server, store } = start(t);
  const first = await server.streamList();
  await store.synced;
  assert.equal(store.isCurrent(), true);
  first.cut();
  const second = await server.nextWatch();
  await until('a quiet watch is enough', store.isCurrent);
  second.send({ type: 'ERROR', object: { kind: 'Status', code: 410 } });
  const third = await server.nextWatch();
  assert.equal(store.isCurrent(), false);
  third.send(endOfListAt('9'));
  await until('the list is complete', store.isCurrent);
  server.refuseNext(refusalOf('WATCH', 429, null, '600'));
  third.end();
  await until('the refusal is noticed', () => !store.isCurrent());
});

test('Retry-After is honoured', async (t) => {
  const { waits } = start(
    t,
    { refusals: [refusalOf('WATCH', 429, null, '7')] },
    { random: () => 0 },
  );
  await until('the reflector waits', () => waits.length > 0);
  assert.deepEqual(waits, [7_000]);
});

test('a short 429 is no warning, and the log says that the watch has recovered', async (t) => {
  const refusals = [refusalOf('WATCH', 429, null, '1')];
  const { server, store, waits, notes } = start(t, { refusals });
  await server.streamList();
  await store.synced;
  assert.deepEqual(waits, []);
  assert.match(notes.join('\n'), /^watch delayed: .*429.*\nwatch recovered$/);
});

test('a 429 that keeps coming is a warning', async (t) => {
  const refusals = [1, 2, 3, 4].map(() => refusalOf('WATCH', 429, null, '1'));
  const { waits, notes } = start(t, { refusals });
  await until('the reflector warns', () => waits.length > 0);
  assert.equal(notes.length, 3);
});

test('a watch that closes immediately counts as a failure', async (t) => {
  const { server, store, waits } = start(t, {}, { paceMs: 60_000, maxBackoffMs: 1 });
  const first = await server.streamList();
  first.end();
  await until('the reflector waits', () => waits.length > 0);
  assert.match(store.health().failing ?? '', /closed at once/);
});

test('a handler that throws does not block the next change', async (t) => {
  const { server, store, expectChanges, throwOnChangeOf } = start(t);
  throwOnChangeOf('shop/a');
  await server.streamList(added('a', '1'), added('b', '2'));
  await expectChanges('added shop/b');
  assert.equal(store.list().length, 2);
});

test('an object that cannot be stripped keeps its last state', async (t) => {
  const { server, store, expectChanges } = start(t);
  const watch = await server.streamList(added('a', '1'));
  watch.send({ type: 'MODIFIED', object: { ...object('a', '6'), poison: true } }, added('b', '7'));
  await expectChanges('added shop/a', 'added shop/b');
  assert.equal(store.get('shop/a'), '1');
});

test('aborting stops the watch and rejects the pending sync', async (t) => {
  const { server, store, stop } = start(t);
  const watch = await server.nextWatch();
  stop();
  await store.ended;
  await assert.rejects(store.synced, { name: 'AbortError' });
  assert.deepEqual([watch.signal.aborted, server.waiting()], [true, 0]);
});

const object = (name: string, version: string, uid = `uid-of-${name}`) => ({
  metadata: { name, namespace: 'shop', uid, resourceVersion: version },
});
const added = (name: string, version: string, uid?: string) => ({
  type: 'ADDED',
  object: object(name, version, uid),
});
const bookmark = (version: string, annotations = {}) => ({
  type: 'BOOKMARK',
  object: { metadata: { resourceVersion: version, annotations } },
});
const endOfListAt = (version: string) => bookmark(version, { 'k8s.io/initial-events-end': 'true' });

type Raw = ReturnType<typeof object> & { readonly poison?: boolean };
type Server = ReturnType<typeof scriptedServer>;
type OpenWatch = {
  readonly query: Readonly<Record<string, unknown>>;
  readonly signal: AbortSignal;
  readonly send: (...lines: (object | string)[]) => void;
  readonly end: () => void;
  readonly cut: () => void;
};

function start(
  t: TestContext,
  given: { streaming?: boolean; refusals?: KubeError[] } = {},
  tuning: Partial<Tuning> = {},
) {
  const server = scriptedServer(given.streaming ?? true, given.refusals ?? []);
  const controller = new AbortController();
  const received: string[] = [];
  const waits: number[] = [];
  const notes: string[] = [];
  let broken = '';
  const silent = () => {};
  const store = reflect({
    kube: server.kube,
    path: '/api/v1/namespaces/shop/configmaps',
    strip: (raw: Raw) => {
      if (raw.poison) throw new Error('poison');
      return raw.metadata.resourceVersion;
    },
    onChange: ({ kind, key }) => {
      if (key === broken) throw new Error('broken');
      received.push(`${kind} ${key}`);
    },
    signal: controller.signal,
    log: {
      debug: silent,
      info: (_, message) => notes.push(message),
      error: silent,
      warn: (fields) => waits.push((fields as { awayMs: number }).awayMs),
    },
    tuning: { paceMs: 0, baseBackoffMs: 1, maxBackoffMs: 1, ...tuning },
  });
  // Its timers are gone before the next test mocks the clock.
  t.after(() => (controller.abort(), store.ended));
  const expectChanges = async (...changes: string[]) => {
    await until(
      `the changes are told: ${changes.join(', ')}`,
      () => received.length >= changes.length,
    );
    assert.deepEqual(received.splice(0), changes);
  };
  return {
    server,
    store,
    expectChanges,
    waits,
    notes,
    stop: () => controller.abort(),
    throwOnChangeOf: (key: string) => void (broken = key),
  };
}

/** A fake API server. Without `streaming`, it refuses streaming lists as an old server does. */
function scriptedServer(streaming: boolean, refusals: KubeError[]) {
  const watches: OpenWatch[] = [];
  const listed: object[] = [];
  const watch = async (
    _: string,
    { query = {}, signal }: CallOptions & { signal: AbortSignal },
  ) => {
    const refusal =
      refusals.shift() ??
      (query['sendInitialEvents'] && !streaming ? refusalOf('WATCH', 422, null) : null);
    if (refusal) throw refusal;
    const body = new PassThrough();
    signal.addEventListener('abort', () => body.destroy(signal.reason as Error), { once: true });
    watches.push({
      query,
      signal,
      send: (...lines) =>
        lines.forEach((line) =>
          body.write(`${typeof line === 'string' ? line : JSON.stringify(line)}\n`),
        ),
      end: () => body.end(),
      cut: () => body.destroy(new KubeError('reset', { status: null, reason: 'ECONNRESET' })),
    });
    return body;
  };
  const nextWatch = async (): Promise<OpenWatch> => {
    await until('a watch is asked for', () => watches.length > 0);
    return watches.shift() ?? assert.fail('no watch is left');
  };
  const server = {
    maxItems: 500,
    /** The answer to a list of one object, which only asks for the version. */
    version: '1000',
    pages: [] as List<unknown>[],
    listed,
    nextWatch,
    /** Answers the next watch with these events, and ends the list at version 5. */
    streamList: async (...lines: object[]) => {
      const next = await nextWatch();
      next.send(...lines, endOfListAt('5'));
      return next;
    },
    waiting: () => watches.length,
    refuseNext: (error: KubeError) => void refusals.push(error),
    kube: {
      watch,
      list: async (_: string, { query }: CallOptions = {}): Promise<List<unknown>> => {
        if (query?.['limit'] === 1)
          return { metadata: { resourceVersion: server.version }, items: [] };
        listed.push(query ?? {});
        if (Number(query?.['limit']) > server.maxItems)
          throw new KubeError('too large', { status: null, reason: 'AnswerTooLarge' });
        return server.pages.shift() ?? assert.fail('no page is left');
      },
    } as Pick<Kube, 'list' | 'watch'>,
  };
  return server;
}

const HEALTHY: Health = {
  lastResponseAt: 9,
  failing: null,
  relists: 0,
  reconnects: 0,
  stalls: 0,
  garbled: 0,
};

test('joining no caches gives an empty, synced cache', () => {
  const none = joinCaches([]);
  assert.deepEqual(
    [none.isSynced(), none.list(), none.get('shop/a'), none.health().lastResponseAt],
    [true, [], undefined, null],
  );
});

test('a joined cache is synced when all its parts are', () => {
  assert.equal(joinCaches([aStore({}), aStore({}, HEALTHY, false)]).isSynced(), false);
  assert.equal(joinCaches([aStore({}), aStore({})]).isSynced(), true);
});

test('a joined cache returns null values, such as that of an unfrozen Namespace', () => {
  assert.equal(joinCaches<string | null>([aStore({}), aStore({ shop: null })]).get('shop'), null);
});

test('joined health has the oldest contact time, the first failure, and the sum of the counters', () => {
  const unreachable = { ...HEALTHY, lastResponseAt: 5, failing: 'no answer', stalls: 2 };
  const neverConnected = { ...HEALTHY, lastResponseAt: null, reconnects: 1, stalls: 1 };
  assert.deepEqual(
    joinCaches([aStore({}, HEALTHY), aStore({}, unreachable), aStore({}, neverConnected)]).health(),
    {
      ...HEALTHY,
      lastResponseAt: 5,
      failing: 'no answer',
      reconnects: 1,
      stalls: 3,
    },
  );
});

function aStore<T>(
  objects: Readonly<Record<string, T>>,
  health = HEALTHY,
  isSynced = true,
): WatchCache<T> {
  return {
    get: (key) => objects[key],
    list: () => Object.values(objects),
    isSynced: () => isSynced,
    health: () => health,
  };
}
