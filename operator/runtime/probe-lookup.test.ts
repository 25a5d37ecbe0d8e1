import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import type { Progress } from '../../lib/model/situation.ts';
import { until } from '../../test/support/until.ts';
import type { Observed } from '../observe/observe.ts';
import { type Context, createLeaderCache } from './context.ts';
import { lookUpFailedProbe } from './probe-lookup.ts';

const ROLLING: Progress = { ...INITIAL_PROGRESS, rollout: 2, candidate: 'r2' };
const FAILED: Progress = {
  ...ROLLING,
  failed: { reason: 'PodNotReady', message: 'web-1 is not Ready' },
  podFailures: [{ pod: 'web-1', message: 'web-1 is not Ready' }],
};
const PROBE = { httpGet: {} };
const POD = {
  uid: 'u',
  name: 'web-1',
  namespace: 'shop',
  spec: { containers: [{ name: 'nginx', readinessProbe: PROBE, livenessProbe: PROBE }] },
};
const EVENT = {
  message: 'Readiness probe failed: HTTP probe failed with statuscode: 503',
  involvedObject: { fieldPath: 'spec.containers{nginx}' },
  lastTimestamp: '1970-01-01T00:00:05Z',
};

/** `lookUp` stands for a reconcile that plans a rollback. `progress` is what the status says. */
function aFailedCanary(listEvents: () => Promise<object[]>, trouble?: object) {
  const list = async (path: string) => ({
    items: path.endsWith('events') ? await listEvents() : [POD],
  });
  const cache = createLeaderCache(Date.now);
  const lookUp = (progress = ROLLING, now = 0) => {
    const observed = {
      policy: { metadata: { uid: 'p' } },
      pods: new Map([['u', { ...POD, trouble }]]),
      situation: { pods: [POD], progress, now },
    } as unknown as Observed;
    return lookUpFailedProbe(observed, FAILED, { kube: { list }, cache } as unknown as Context);
  };
  return { cache, lookUp, found: () => cache.probeLookups.get('p')?.probe };
}

test('a rollback does not wait for the lookup of a probe, and survives its error', async () => {
  const { lookUp, found } = aFailedCanary(() => Promise.reject(new Error('forbidden')));
  assert.equal(lookUp(), 3_000);
  await new Promise(setImmediate);
  assert.equal(found(), null);
});

test('a late Event of the kubelet is found, and a reconcile is still due', async () => {
  const events: object[] = [];
  const { lookUp, found } = aFailedCanary(async () => [...events]);
  lookUp();
  events.push(EVENT);
  await until('the probe is found', () => found() !== null);
  assert.equal(found()?.answer, 'GET / answered 503');
  assert.deepEqual([lookUp(FAILED, 100), lookUp(FAILED, 3_000)], [3_000, null]);
});

test('readiness is not blamed for a container that its liveness probe has stopped cleanly', async () => {
  const liveness = { ...EVENT, message: EVENT.message.replace('Readiness', 'Liveness') };
  const { lookUp, found } = aFailedCanary(async () => [liveness, EVENT], { cause: 'config' });
  lookUp();
  await until('the probe is found', () => found() !== null);
  assert.equal(found()?.kind, 'liveness');
});

test('while the status cannot be written, retries begin no further lookup', () => {
  const listEvents = mock.fn(async () => [EVENT]);
  const { lookUp } = aFailedCanary(listEvents);
  for (const now of [0, 100, 60_000]) lookUp(ROLLING, now);
  assert.equal(listEvents.mock.callCount(), 1);
});

test('an answer for a deleted policy leaves nothing in the cache', async () => {
  const { lookUp, cache } = aFailedCanary(async () => [EVENT]);
  lookUp();
  cache.forget('p');
  await new Promise(setImmediate);
  assert.equal(cache.probeLookups.size, 0);
});
