import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import type { CallOptions } from '../../lib/kube/client.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import { COPY_LABEL } from '../../lib/sources/revisions.ts';
import type { Observed } from '../observe/observe.ts';
import { encryptFailedLog, keepFailedLog, withLogCommands } from './app-log.ts';
import { type Context, createLeaderCache } from './context.ts';

const ROLLING = { ...INITIAL_PROGRESS, rollout: 2, candidate: 'r2', startedAt: 10_000 };

/** A pod without any Secret has refused the candidate. */
function aRefusal(handle: object, container: object = {}, marks: object = {}): Observed {
  const containers = [{ name: 'nginx', ready: true, starts: [], ...container }];
  const pod = { uid: 'u', name: 'web-1', namespace: 'shop', containers };
  return {
    policy: { metadata: { uid: 'p', namespace: 'shop', name: 'web' }, spec: { handle } },
    pods: new Map([['u', pod]]),
    contents: [],
    situation: {
      pods: [
        {
          ...pod,
          startedAt: [],
          endedAt: [],
          refused: { revision: 'r2', message: 'no', ...marks },
        },
      ],
      progress: ROLLING,
      now: 0,
      measured: { measurements: new Map([['errors', [{ kind: 'compared', shape: 'wrong <_>' }]]]) },
    },
  } as unknown as Observed;
}

test('a refusal names the command for the log, unless the app has answered', () => {
  const message = (handle: object) =>
    withLogCommands(aRefusal(handle)).situation.pods[0]?.refused?.message;
  assert.equal(message({ fileWatch: {} }), 'no; kubectl logs -n shop web-1 -c nginx may say why');
  assert.equal(message({ http: { port: 80, path: '/' } }), 'no');
});

test('a refusal names the previous log if the app has gone down, and its exit code if known', () => {
  const message = (container: object, marks: object) =>
    withLogCommands(aRefusal({ http: { port: 80, path: '/' } }, container, marks)).situation.pods[0]
      ?.refused?.message;
  const command = 'kubectl logs -n shop web-1 -c nginx --previous may say why';
  assert.deepEqual(
    [
      message({}, { isAppDown: true }),
      message({ lastExit: { at: 11_000, code: 78 } }, {}),
      message({ lastExit: { at: 9_000, code: 78 } }, {}),
    ],
    [`no; ${command}`, `no; container nginx exited with code 78; ${command}`, 'no'],
  );
});

test('the log of a failed canary is encrypted, even if its pod uses no Secret', async () => {
  const observed = aRefusal({ fileWatch: {} });
  const context = {
    kube: {
      watch: async () => Readable.from(['wrong password hunter2']),
      create: async () => ({ metadata: { name: 'key', resourceVersion: '1' } }),
    },
    reloads: { get: () => ({ metadata: { namespace: 'shop', name: 'web-2', uid: 'r' } }) },
    cache: createLeaderCache(Date.now),
    now: Date.now,
  } as unknown as Context;

  await keepFailedLog(
    observed,
    { ...ROLLING, failed: { reason: 'PodRefused', message: '' } },
    context,
  );
  assert.equal(context.cache.failedLogs.size, 0);
  assert.match(context.cache.logsToEncrypt.get('p')?.log.lines[0] ?? '', /lines like: wrong <_>/);
  await encryptFailedLog(observed, context);
  const kept = context.cache.failedLogs.get('p');
  assert.equal(kept?.log.encrypted.keyName, 'key');
  assert.doesNotMatch(JSON.stringify(kept), /hunter2/);
});

const BORN = '2026-11-02T10:00:00Z';
const aSecret = (metadata: object) => ({
  metadata: { creationTimestamp: BORN, ...metadata },
  data: { token: btoa('live-token') },
});
const EDITED = { managedFields: [{ time: '2026-11-02T10:00:01Z' }] };
const STABLE = { refersTo: ['Secret/api-stable'] };
const getStable = (original: object) => async (path: string) =>
  aSecret(path.endsWith('-stable') ? { ...EDITED, labels: { [COPY_LABEL]: 'stable' } } : original);

for (const [get, marks, isMasked, when] of [
  [async () => aSecret({}), {}, true, 'its Secret is unedited'],
  [
    async () => aSecret({ ...EDITED, labels: { [COPY_LABEL]: 'revision' } }),
    {},
    true,
    'it has an immutable copy',
  ],
  [getStable({}), STABLE, true, 'only we have rewritten its stable copy'],
  [getStable(EDITED), STABLE, false, 'its stable copy has had another value'],
  [async () => aSecret(EDITED), {}, false, 'its Secret has had another value'],
  [async () => aSecret({}), { hasOutsideSecret: true }, false, 'it has a CSI volume'],
  [async () => null, {}, false, 'its Secret is gone'],
  [() => Promise.reject(new Error('forbidden')), {}, false, 'its Secret cannot be read'],
] as const)
  test(`the log of a pod counts as ${isMasked ? 'masked' : 'unsafe'} if ${when}`, async () => {
    const refusal = aRefusal({ fileWatch: {} });
    const pod = { ...refusal.pods.get('u'), bornAt: Date.parse(BORN), refersTo: ['Secret/api'] };
    const contents = ['old-password', 'new-password'].map((value) => ({
      sources: [{ kind: 'Secret', files: [{ bytes: Buffer.from(value) }] }],
    }));
    const observed = { ...refusal, pods: new Map([['u', { ...pod, ...marks }]]), contents };
    const log = `was old-password\n${'.'.repeat(290)} new-password\nsent live-token`;
    const kube = { get, watch: async () => Readable.from([log]) };
    const context = { kube, cache: createLeaderCache(Date.now), now: Date.now };

    const failed = { reason: 'PodRefused', message: '' } as const;
    await keepFailedLog(observed as never, { ...ROLLING, failed }, context as never);
    const kept = context.cache.logsToEncrypt.get('p')?.log ?? assert.fail();
    assert.equal(kept.isMasked === true, isMasked);
    assert.doesNotMatch(kept.lines.join(), isMasked ? /old-|new-|live-/ : /old-|new-/);
  });

for (const [pin, expected, title] of [
  [undefined, 32, 'the log of a reloaded pod begins with this rollout'],
  [{ on: ['r2'] }, undefined, 'the log of a replaced pod is read from its start'],
] as const)
  test(title, async () => {
    const observed = aRefusal({ fileWatch: {} });
    const pods = observed.situation.pods.map((pod) => ({ ...pod, pin }));
    const asked: unknown[] = [];
    const watch = async (_: string, { query }: CallOptions) => {
      asked.push(query?.['sinceSeconds']);
      return Readable.from(['GET /orders 502']);
    };
    // The rollout began 30 s ago.
    const context = { kube: { watch }, cache: createLeaderCache(Date.now), now: () => 40_000 };

    await keepFailedLog(
      { ...observed, situation: { ...observed.situation, pods } } as unknown as Observed,
      { ...ROLLING, failed: { reason: 'GateFailed', message: '' } },
      context as unknown as Context,
    );
    assert.deepEqual(asked, [expected]);
  });

for (const running of [{ revision: 'r2' }, null])
  test(`a refused template keeps its own pod's log, ${running ? 'with' : 'without'} sources`, async () => {
    const pods = ['old', 'new'].map((name) => {
      const state = { template: name, ready: true, refused: null, running };
      return {
        uid: name,
        name,
        namespace: 'shop',
        containers: [{ name: 'app', starts: [] }],
        ...state,
      };
    });
    const progress = { ...ROLLING, stable: 'r2', releases: [{ template: 'new', rollout: 2 }] };
    const observed = {
      ...aRefusal({ restart: {} }),
      pods: new Map(pods.map((pod) => [pod.uid, pod])),
      situation: { pods, progress, measured: null },
    } as unknown as Observed;
    const context = {
      kube: { watch: async (path: string) => Readable.from([path]) },
      cache: createLeaderCache(Date.now),
      now: Date.now,
    } as unknown as Context;

    const failed = { reason: 'GateFailed', message: '' } as const;
    await keepFailedLog(observed, { ...ROLLING, failed }, context);
    assert.match(context.cache.logsToEncrypt.get('p')?.log.lines[0] ?? '', /pods\/new\/log/);
  });

for (const [container, marks, isKept, title] of [
  [{}, {}, false, 'no log is kept if a command has refused the files, and the app runs on'],
  [{}, { isAppDown: true }, true, 'the log is kept if the app has ended during the command'],
  [{ lastExit: { at: 11_000, code: 2 } }, {}, true, 'the log is kept if the app has restarted'],
] as const)
  test(title, async () => {
    const handle = { exec: { container: 'nginx', command: ['reload'] } };
    const observed = withLogCommands(aRefusal(handle, container, { isUnfired: true, ...marks }));
    // The kubelet has not noticed the exit yet, or has restarted the container already.
    const pods = observed.situation.pods.map((pod) => ({ ...pod, ready: true }));
    const context = {
      kube: { watch: async () => Readable.from(['fatal: no workers']) },
      cache: createLeaderCache(Date.now),
      now: Date.now,
    } as unknown as Context;

    await keepFailedLog(
      { ...observed, situation: { ...observed.situation, pods } },
      { ...ROLLING, failed: { reason: 'PodRefused', message: '' } },
      context,
    );
    const lines = context.cache.logsToEncrypt.get('p')?.log.lines ?? [];
    assert.equal(lines.includes('fatal: no workers'), isKept);
  });
