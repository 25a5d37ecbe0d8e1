/** A fake cluster whose policy watches files, with `restartOn.auto`. */

import assert from 'node:assert/strict';
import type { Policy } from '../../../lib/model/situation.ts';
import { loadedText, type Reader } from './app-reads.ts';
import type { FakeCluster } from './fake-cluster.ts';
import { createRestartingCluster } from './replaced-pods.ts';
import type { WorkloadKind } from './settings.ts';

export async function anAutoCluster(
  reader: Reader,
  { replicas = 10, kind = 'Deployment' as WorkloadKind, policy = {} as Partial<Policy> } = {},
): Promise<FakeCluster> {
  const fake = createRestartingCluster(replicas, 'good 1, port 80', kind, {
    auto: 'image 1',
    watchesFiles: true,
    ...policy,
  });
  fake.hasRestartOn = true;
  Object.assign(fake.app, { reader, hasVerify: false, startsInMs: 5_000 });
  fake.reconcile();
  assert.ok(await fake.runs(600, () => fake.serving.length === replicas), fake.message);
  await fake.runs(20);
  return fake;
}

/** Plays an edit to its end. `replaced` counts the pods that were there before it, and are gone. */
export async function playEdit(fake: FakeCluster, text: string) {
  const [before, startedAt] = [fake.pods.map(({ uid }) => uid), fake.now];
  const rollout = fake.progress?.rollout ?? 0;
  fake.text = text;
  let seconds: number | undefined;
  const isOver = () => {
    if (listLoaded(fake).join() === text) seconds ??= (fake.now - startedAt) / 1000;
    const { outcome, rollout: number = 0 } = fake.progress ?? {};
    const isAtRest = fake.pods.length === fake.workload.wanted;
    return (
      number > rollout && outcome != null && isAtRest && fake.ready.length === fake.pods.length
    );
  };
  assert.ok(await fake.runs(3_000, isOver), `${text}: ${fake.message}`);
  // A second try may follow.
  await fake.runs(90);
  assert.ok(await fake.runs(3_000, isOver), `${text}: ${fake.message}`);
  const replaced = before.filter((uid) => !fake.pods.some((pod) => pod.uid === uid)).length;
  return { outcome: fake.progress?.outcome, replaced, loaded: listLoaded(fake), seconds };
}

/** The different configs that the apps really run. */
export function listLoaded(fake: FakeCluster): readonly (string | undefined)[] {
  const pods = fake.pods.filter(({ terminating }) => !terminating);
  return [...new Set(pods.map((pod) => loadedText(fake, pod)))];
}
