/**
 * The status of a StatefulSet does not say why it cannot create a pod, so the operator reads its
 * FailedCreate Events. `lacksPods` decides whether that is necessary.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRefusals, lacksPods } from './kube-events.ts';
import type { Pod } from './pods.ts';
import { workloadId } from './workload-id.ts';
import type { Workload } from './workloads.ts';

const NOW = Date.parse('2026-02-01T00:10:00Z');
const db = {
  namespace: 'shop',
  owner: workloadId('StatefulSet', 'db'),
  wanted: 2,
  stuck: null,
} as Workload;
const pod = (bornAt: number, readySince: number | undefined = bornAt) =>
  ({ bornAt, readySince }) as Pod;

for (const [workload, pods, expected, why] of [
  [db, [], true, 'it has none'],
  [db, [pod(NOW)], true, 'the first one is Ready'],
  [db, [{ bornAt: NOW } as Pod], false, 'a StatefulSet waits until the first one is Ready'],
  [db, [pod(NOW), pod(NOW)], false, 'all are there'],
  [
    { ...db, owner: workloadId('Deployment', 'db') },
    [],
    false,
    'the status of a Deployment says why',
  ],
] as const)
  test(`${workload.owner.key} with ${pods.length} of 2 pods is ${expected ? '' : 'not '}short of pods: ${why}`, () =>
    assert.equal(lacksPods(workload, pods), expected));

test('a StatefulSet is stuck for the reason in its newest Event, unless it has made a pod since', async () => {
  const asked: unknown[] = [];
  const event = (minute: number, message: string) => ({
    message,
    firstTimestamp: '2026-02-01T00:01:00Z',
    lastTimestamp: `2026-02-01T00:0${minute}:00Z`,
  });
  const kube = {
    list: async (path: string, options: unknown) => {
      asked.push([path, options]);
      return {
        items: [
          event(4, 'exceeded quota'),
          event(
            5,
            'create Pod db-0 in StatefulSet db failed error: pods "db-0" is forbidden: no such class',
          ),
        ],
      };
    },
  } as unknown as Parameters<typeof createRefusals>[0];
  let now = NOW;
  const refusals = createRefusals(kube, () => now);
  const stuck = async (pods: readonly Pod[]) => (await refusals.withStuckReason(db, pods)).stuck;
  assert.equal(await stuck([]), 'no such class');
  assert.equal(await stuck([pod(NOW - 60_000)]), null);
  const fieldSelector =
    'involvedObject.kind=StatefulSet,involvedObject.name=db,reason=FailedCreate';
  assert.deepEqual(
    asked,
    [['/api/v1/namespaces/shop/events', { query: { fieldSelector, limit: 50 }, maxSize: 1 << 20 }]],
    'Events are listed once in 10 s, with size limits',
  );
  now += 600_000;
  assert.equal(await stuck([]), null, 'the Event is old');
});
