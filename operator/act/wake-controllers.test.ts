import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import { passingTime } from '../../lib/kube/testing/passing-time.ts';
import { OUTAGE_AFTER_MS } from '../../lib/policy/stored-fences.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { createSlots } from '../webhook/slots/slots.ts';
import type { ActContext } from './act-context.ts';
import { wakeControllers } from './wake-controllers.ts';

const POLICY = aPolicy({ handle: { restart: {} } });
const { uid } = POLICY.metadata;
const REFUSED = ['db-1', 'db-2', 'web-2'];

test('an outage wakes each controller that was refused, once', async () => {
  const { wakeAt } = await refuseDeletes();
  assert.deepEqual(await wakeAt(OUTAGE_AFTER_MS - 1), []);
  assert.deepEqual(await wakeAt(OUTAGE_AFTER_MS), ['db-2', 'web-2']);
  assert.deepEqual(await wakeAt(OUTAGE_AFTER_MS), []);
});

test('a controller is not woken for pods that we have replaced since its refusal', async () => {
  const { slots, unfinishedSince, wakeAt } = await refuseDeletes();
  unfinishedSince.clear();
  slots.fence(uid, new Map());
  await wakeAt(0);
  unfinishedSince.set(uid, 0);
  assert.deepEqual(await wakeAt(OUTAGE_AFTER_MS), []);
});

test('a controller is woken once when a refused delete becomes allowed', async () => {
  const { slots, unfinishedSince, wakeAt } = await refuseDeletes();
  unfinishedSince.clear();
  assert.deepEqual(await wakeAt(0), []);
  slots.fence(uid, new Map(REFUSED.map((name) => [name, name === 'db-1' ? 'refused' : 'allowed'])));
  // The controller of web has tried again by itself.
  await slots.keeps(uid, 'web-2');
  assert.deepEqual(await wakeAt(0), ['db-2']);
  assert.deepEqual(await wakeAt(0), []);
});

test('a failed write does not keep other controllers from waking', async () => {
  const { wakeAt } = await refuseDeletes();
  assert.deepEqual(await wakeAt(OUTAGE_AFTER_MS, 'db-2'), ['web-2']);
});

/**
 * The policy's reconciles fail from time 0. `wakeAt` runs one round, and returns the annotated
 * pods.
 */
async function refuseDeletes() {
  let now = 0;
  const unfinishedSince = new Map([[uid, 0]]);
  const slots = createSlots({ now: () => now, unfinishedSince });
  slots.fence(uid, new Map(REFUSED.map((name) => [name, 'refused'])));
  for (const name of [...REFUSED, 'cache-0']) await slots.keeps(uid, name, true);
  const pods = [...REFUSED, 'cache-0'].map((name) => ({
    namespace: 'shop',
    name,
    owner: workloadId('StatefulSet', name.slice(0, -2)),
  }));
  const wakeAt = async (time: number, failingPod?: string) => {
    now = time;
    const annotated: string[] = [];
    const patch = async (path: string) => {
      const name = path.split('/').at(-1) ?? '';
      if (name === failingPod) throw new Error('forbidden');
      annotated.push(name);
    };
    const clock = passingTime();
    const { stop } = wakeControllers(
      {
        kube: { patch },
        slots,
        policies: { list: () => [{ kind: 'policy', policy: POLICY }] },
        pods: { list: () => pods },
        lead: { isLeading: () => true },
        log: { info: () => {}, warn: () => {} },
        now: () => now,
      } as unknown as ActContext,
      clock.time,
    );
    await clock.pass(0);
    await stop();
    return annotated;
  };
  return { slots, unfinishedSince, wakeAt };
}
