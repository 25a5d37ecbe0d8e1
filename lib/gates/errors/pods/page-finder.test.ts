/** Tests the search for a metrics page, through the baselines and the reader that use it. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createHttpClient, type HttpClient } from '../../../http/http-client.ts';
import { turnedClock } from '../../../process/testing/turned-clock.ts';
import { workloadId } from '../../../workloads/workload-id.ts';
import type { GateContext } from '../../gate.ts';
import { aBake, aServer } from '../../testing/a-bake.ts';
import { createBaselines } from '../baselines.ts';
import { findOwnStart } from './own-page.ts';
import { createPageFinder } from './page-finder.ts';

const STARTED = 1_800_000_000;
const WEB = workloadId('Deployment', 'web');
const { signal } = new AbortController();

const pageOf = (start: number) =>
  `process_start_time_seconds ${start}\nhttp_requests_total{code="200"} 500\n`;
const port = (name: string, more = {}) => ({ ports: [{ name, containerPort: 80, ...more }] });
const probe = (httpGet: object) => ({ livenessProbe: { httpGet } });
const slice = (uid: string, appProtocol: string, number = 80) => ({
  endpoints: [{ targetRef: { uid } }],
  ports: [{ port: number, appProtocol }],
});

/** A test may change these between two steps. */
type Given = {
  container?: object;
  spec?: object;
  annotations?: object;
  errors?: object;
  slices?: readonly object[];
  page?: string;
  started?: number;
  isApiDown?: boolean;
  ask?: HttpClient;
};

/** A pod's uid is its name, and begins with the hash of its template. */
function aWorkload(given: Given = {}) {
  const asked: string[] = [];
  const clock = turnedClock();
  const list = async (path: string) => {
    if (given.isApiDown) throw new Error('down');
    if (path.endsWith('endpointslices')) return { items: given.slices ?? assert.fail('forbidden') };
    const { annotations, spec, container = port('http') } = given;
    const containers = [{ name: 'app', ...container }];
    return { items: [{ metadata: { annotations }, spec: { ...spec, containers } }] };
  };
  const ask: HttpClient = async (request) => {
    asked.push(request.origin.replace('//127.0.0.1:', '') + request.path);
    const answer = await given.ask?.(request, signal);
    return answer ?? { kind: 'answer', status: 200, body: given.page ?? pageOf(STARTED) };
  };
  const context = {
    kube: { list, watch: () => assert.fail('no logs') },
    ask,
    inTurn: (work: () => unknown) => work(),
    podOf: (name: string) => ({
      name,
      ip: '127.0.0.1',
      owner: WEB,
      templateHash: name.split('-')[0],
      readySince: 1,
      containers: [{ name: 'app', starts: [(given.started ?? STARTED) * 1000] }],
    }),
  } as unknown as GateContext;
  const pages = createPageFinder(() => context, clock);
  const { policy } = aBake({ gates: { errors: given.errors ?? {} } });
  const beginRollout = () =>
    createBaselines(policy.spec.gates.errors ?? assert.fail(), { ...context, pages }, clock.now);
  let baselines = beginRollout();
  return {
    asked,
    clock,
    search: () => pages.search(policy, ['old-1'], signal),
    /** Begins a rollout, and says whether its baseline has counters. */
    takeBaseline: async (uids = ['old-1', 'old-2']) => {
      baselines = beginRollout();
      await baselines.take(policy, uids, signal);
      return (baselines.get(WEB.key) ?? assert.fail()).sample.tallies.length > 0;
    },
    readsCounters: async (uid: string) => {
      const pod = { uid, name: uid, ip: '127.0.0.1', firstReadyAt: 1, readySince: 1 };
      await baselines.reader.select(policy, [pod]);
      const sample = await baselines.reader.readRecentPast(pod, { containers: [], signal });
      return sample.tallies.length > 0;
    },
  };
}

const HTTP = ['http:80/metrics'];
const HTTPS = ['https:80/metrics'];
const MANY = [1, 2, 3, 4, 5].map((it) => ({ name: `http-${it}`, containerPort: it }));
const TRIES: readonly (readonly [Given, readonly string[], string])[] = [
  [{ container: port('admin-http') }, HTTP, 'a name that says HTTP'],
  [{ container: port('https') }, HTTPS, 'a name that says HTTPS'],
  [{ container: probe({ port: 80, scheme: 'HTTPS' }) }, HTTPS, 'a probe by number'],
  [{ container: { ...port('api'), ...probe({ port: 'api' }) } }, HTTP, 'a probe by name'],
  [
    { container: { ...port('db'), ...probe({ port: 1 }) } },
    ['http:1/metrics'],
    'unreadable slices',
  ],
  [{ container: port('api'), slices: [slice('old-1', 'HTTP')] }, HTTP, 'an appProtocol'],
  [{ annotations: { 'prometheus.io/path': '/m' } }, ['http:80/m'], 'an annotated path'],
  [{ container: { ports: MANY } }, [1, 2, 3, 4].map((it) => `http:${it}/metrics`), 'five ports'],
  [{ container: port('db'), slices: [slice('old-1', 'redis')] }, [], 'a database'],
  [{ container: port('db'), slices: [slice('other', 'http')] }, [], "another pod's Service"],
  [{ container: port('db'), slices: [slice('old-1', 'http', 81)] }, [], 'an undeclared port'],
  [{ container: port('http2') }, [], 'HTTP/2'],
  [{ container: port('http', { protocol: 'UDP' }) }, [], 'UDP'],
  [{ container: probe({ port: 80, host: 'db' }) }, [], 'a probe of another host'],
  [{ container: { ...port('http'), name: 'istio-proxy' } }, [], "a mesh's proxy"],
  [{ spec: { hostNetwork: true } }, [], "the node's network"],
  [{ annotations: { 'prometheus.io/scrape': 'false' } }, [], 'a pod that opts out'],
  [{ annotations: { 'prometheus.io/port': '9090' } }, [], 'a page that is named'],
  [{ errors: { tryPorts: false } }, [], 'a gate that opts out'],
  [{ errors: { pattern: 'failed' } }, [], 'a gate that reads only logs'],
];
for (const [given, expected, what] of TRIES)
  test(`only ports that are known to speak HTTP are tried: ${what}`, async () => {
    const { search, asked } = aWorkload(given);
    await search();
    assert.deepEqual(asked, expected);
  });

for (const [page, isOwn, what] of [
  ['process_start_time_seconds 1.79999999912e+09\n', true, 'a rounded start'],
  ['process_start_time_seconds{app="a",} 1.800000001E9\n', true, 'labels'],
  ['haproxy_process_start_time_seconds 1800000000\n', true, 'a prefix'],
  [pageOf(STARTED - 6), false, 'an older process'],
  [pageOf(STARTED + 6), false, 'a younger process'],
  [pageOf(STARTED) + pageOf(1), false, 'the metrics of other processes'],
  ['http_requests_total 1\n', false, 'no start'],
] as const)
  test(`a page with ${what} is ${isOwn ? '' : 'not '}the pod's own`, () =>
    assert.equal(findOwnStart(page, STARTED * 1000) !== null, isOwn));

test('a forwarded page is asked for once for each template, on one pod, and is never counted', async () => {
  const { takeBaseline, readsCounters, asked } = aWorkload({ page: pageOf(1) });
  const counted = [await takeBaseline(), await readsCounters('new-1'), await takeBaseline()];
  assert.deepEqual([counted, asked.length], [[false, false, false], 1]);
  await takeBaseline(['new-1', 'new-2']);
  assert.equal(asked.length, 2);
});

test('a found page serves the baseline, and a new template that has the same port', async () => {
  const given: Given = {};
  const { takeBaseline, readsCounters } = aWorkload(given);
  assert.equal(await takeBaseline(), true);
  assert.equal(await readsCounters('new-1'), true);
  given.container = port('db');
  assert.equal(await readsCounters('new-2'), false);
  given.container = port('http');
  given.annotations = { 'prometheus.io/scrape': 'false' };
  assert.equal(await readsCounters('new-3'), false);
});

test("each read must come from the same process of the pod's container", async () => {
  const given: Given = {};
  const { takeBaseline, readsCounters } = aWorkload(given);
  await takeBaseline();
  given.page = pageOf(STARTED + 0.1);
  assert.equal(await readsCounters('old-1'), false, 'another worker');
  given.started = STARTED + 60;
  given.page = pageOf(given.started);
  assert.equal(await readsCounters('old-1'), true, 'a restart');
  given.page = pageOf(STARTED);
  assert.equal(await readsCounters('new-1'), false, 'a canary that forwards');
});

test('a slow port does not hold up the baseline, and its page serves the bake', async () => {
  const answer = Promise.withResolvers<Awaited<ReturnType<HttpClient>>>();
  const { takeBaseline, readsCounters, clock } = aWorkload({ ask: () => answer.promise });
  const taken = takeBaseline();
  await setImmediate();
  clock.turn(400);
  assert.equal(await taken, false);
  answer.resolve({ kind: 'answer', status: 200, body: pageOf(STARTED) });
  await setImmediate();
  assert.equal(await readsCounters('old-1'), true);
});

test('an outage of the API server does not use up the only try', async () => {
  const given = { isApiDown: true };
  const { search, takeBaseline } = aWorkload(given);
  await search();
  given.isApiDown = false;
  assert.equal(await takeBaseline(), true);
});

test('the search follows no redirect', async (t) => {
  const server = await aServer(t, (_request, response) =>
    response.writeHead(302, { location: '/other' }).end(pageOf(STARTED)),
  );
  const ask = createHttpClient(turnedClock(), () => true);
  const { takeBaseline } = aWorkload({ container: probe({ port: server.port }), ask });
  assert.deepEqual([await takeBaseline(), server.asked.length], [false, 1]);
});

const answerWith =
  (status: number): HttpClient =>
  async () => ({ kind: 'answer', status, body: '' });
for (const [ask, isRepeated, what] of [
  [async () => ({ kind: 'no answer', message: 'timeout', code: null }), true, 'a timeout'],
  [() => Promise.reject(new Error('aborted')), true, 'an abort'],
  [answerWith(503), true, 'a 503'],
  [answerWith(429), true, 'a 429'],
  [answerWith(404), false, 'a 404'],
] satisfies [HttpClient, boolean, string][])
  test(`the search is ${isRepeated ? '' : 'not '}repeated after ${what}`, async () => {
    const given: Given = { ask };
    const { search, takeBaseline } = aWorkload(given);
    await search();
    delete given.ask;
    assert.equal(await takeBaseline(), isRepeated);
  });
