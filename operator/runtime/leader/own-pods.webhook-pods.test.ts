import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../../lib/kube/client.ts';
import { createWebhookPods } from './own-pods.ts';

test('the webhook counts as down when two polls in a row find no Ready pod', async () => {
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
  let changes = 0;
  let now = 0;
  const pods = createWebhookPods({
    kube,
    namespace: 'fleet-reload-system',
    onChange: () => (changes += 1),
    log: { info() {}, warn() {} },
    time: { now: () => now, after: (_, run) => (waiting.push(run), () => {}) },
  });
  // Polls pods with these Ready statuses. Returns `areDown()`, and how often it has changed.
  const poll = async (statuses: readonly string[]) => {
    ready = statuses;
    now += 10_000;
    for (const run of waiting.splice(0)) run();
    await new Promise(setImmediate);
    return [pods.areDown(), changes];
  };
  assert.deepEqual(await poll(['False']), [false, 0]);
  assert.deepEqual(await poll([]), [true, 1]);
  assert.deepEqual(await poll(['False', 'True']), [false, 2]);
  await pods.stop();
});
