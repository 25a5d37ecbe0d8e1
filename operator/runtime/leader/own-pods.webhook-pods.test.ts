import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../../lib/kube/client.ts';
import { createWebhookPods } from './own-pods.ts';

test('the webhook is away when no pod of it is Ready at two looks in a row', async () => {
  const waiting: (() => void)[] = [];
  let ready: readonly string[] = [];
  const kube: Pick<Kube, 'list'> = {
    list: async <T>() => ({
      metadata: { resourceVersion: '1' },
      items: ready.map((status) => ({
        status: { conditions: [{ type: 'Ready', status }] },
      })) as T[],
    }),
  };
  let turns = 0;
  let now = 0;
  const pods = createWebhookPods({
    kube,
    namespace: 'fleet-reload-system',
    onChange: () => (turns += 1),
    log: { info() {}, warn() {} },
    time: { now: () => now, after: (_, run) => (waiting.push(run), () => {}) },
  });
  const look = async (statuses: readonly string[]) => {
    ready = statuses;
    now += 10_000;
    for (const run of waiting.splice(0)) run();
    await new Promise(setImmediate);
    return [pods.areDown(), turns];
  };
  assert.deepEqual(await look(['False']), [false, 0]);
  assert.deepEqual(await look([]), [true, 1]);
  assert.deepEqual(await look(['False', 'True']), [false, 2]);
  await pods.stop();
});
