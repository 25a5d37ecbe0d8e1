/**
 * Lets the API server refuse the operator's writes at random, and checks that pods do not pile up.
 */

import { type FakeCluster, WRITES } from '../fake-cluster/index.ts';
import type { AssertPromise } from './promise-report.ts';
import { seeded } from './random.ts';
import type { Script } from './script.ts';

/** Refused deletes come most often, because only they can make pods pile up. */
const LASTING = [...WRITES, 'delete', 'delete'] as const;

/**
 * Most refusals last for about half a minute. One lasts until the returned function ends them
 * all. In 24 seeds in a row, each write has that turn with each of the three kinds of workload.
 */
export function playRefusedWrites(fake: FakeCluster, script: Script): () => void {
  const { seed } = script;
  // A separate generator, so that the other events of a seed stay the same.
  const random = seeded(seed + 3_000_000);
  const lasting = LASTING[Math.floor(seed / 3) % LASTING.length];
  let isOutage = false;
  const { check, cluster } = fake;
  let isOver = false;
  const drawRefused = () => {
    if (!random.chance(0.03)) return null;
    isOutage = !isOutage;
    return WRITES.filter((write) => write === lasting || (isOutage && random.chance(0.3)));
  };
  fake.check = () => {
    check();
    const refused = isOver ? null : script.thisSecond('refuse', drawRefused);
    if (refused === null) return;
    cluster.refused = refused;
    fake.log(`> refuse ${cluster.refused.join(' ') || 'nothing'}`);
  };
  return () => {
    isOver = true;
    cluster.refused = [];
  };
}

/** The ReplicaSets are scaled, a delete is refused, and the pod goes back: a second for each. */
const SECONDS_TO_ZERO = 3;

/** Returns a check to run after each second. */
export function checkDetachedPods(fake: FakeCluster, promise: AssertPromise): () => void {
  let before = new Set<string>();
  let servedBefore = new Set<string>();
  let inSetsBefore = 0;
  let secondsAtZero = 0;
  return () => {
    const { pods, serving, workload, cluster } = fake;
    const { wanted, surge, unavailable, minReadyMs } = workload;
    const detached = new Set(
      pods.flatMap((it) => (it.isDetached && !it.terminating ? it.uid : [])),
    );
    const successors = detached.difference(before).size;
    const stillServing = serving.filter(({ uid }) => servedBefore.has(uid)).length;
    before = detached;
    // A pod within its `minReadySeconds` may be replaced while its predecessor still serves.
    const available = serving.filter(
      ({ readySince = 0 }) => minReadyMs === 0 || readySince + minReadyMs <= fake.now,
    );
    servedBefore = new Set(available.map(({ uid }) => uid));
    // The canaries of a release have a surge of their own: see docs/reference/release-cases.md.
    const inSets = Math.max(wanted, inSetsBefore);
    inSetsBefore = fake.templates.reduce((sum, { size = 0 }) => sum + size, 0);
    if (successors > 0)
      promise(
        stillServing + successors <= inSets + surge + unavailable,
        'no pod is detached while too many serve',
      );

    const canEndPod = !cluster.refused.includes('delete') || !cluster.refused.includes('patch');
    secondsAtZero = wanted === 0 && canEndPod ? secondsAtZero + 1 : 0;
    if (secondsAtZero > SECONDS_TO_ZERO)
      promise(detached.size === 0, 'no detached pod outlives zero replicas (I21)');
  };
}
