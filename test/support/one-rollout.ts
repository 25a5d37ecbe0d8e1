/**
 * Steps and assertions for tests that disrupt a single rollout of a test app. A test calls
 * `atRest` first, and passes the result to the other steps.
 */

import assert from 'node:assert/strict';
import type { Reload } from '../../crds/reload.ts';
import { pidOf, restartsOf } from './containers.ts';
import { appConfig } from './node-kind.ts';
import { each, type ReloadCounts, since, type TestApp } from './test-app.ts';
import { until } from './until.ts';

/** Each app's reload count before a rollout, and the rollout's number. */
export type Start = { readonly old: ReloadCounts; readonly rollout: number };

/** Waits for two replicas of the operator, and until all pods are Ready and connected. */
export async function atRest(testApp: TestApp): Promise<Start> {
  await testApp.operator.settle();
  await testApp.waitForReadyPods(testApp.replicas);
  return { old: testApp.reloadCounts(), rollout: (testApp.status().rollout ?? 0) + 1 };
}

/** The canary keeps baking until the test changes the waves, so the test cannot miss the bake. */
export const ENDLESS_BAKE = {
  waves: [
    { upTo: 1, bake: '1h' },
    { upTo: '100%', bake: '1s' },
  ],
};
export const SHORT_BAKE = {
  waves: [
    { upTo: 1, bake: '1s' },
    { upTo: '100%', bake: '1s' },
  ],
};

/** The distinct start times of the canary's bake, from all statuses so far. */
export function canaryBakeStarts(testApp: TestApp): readonly string[] {
  return [
    ...new Set(
      testApp
        .statuses()
        .flatMap(({ wave, bakeStartTime }) => (wave === 1 && bakeStartTime ? [bakeStartTime] : [])),
    ),
  ];
}

/** Applies an edit, waits until the canary is baking, and returns the canary's name. */
export async function canaryBakes(
  testApp: TestApp,
  { old, rollout }: Start,
  version: string,
): Promise<string> {
  await testApp.edit(appConfig(version));
  await testApp.until(
    'the canary bakes',
    (it) => it.rollout === rollout && it.wave === 1 && it.bakeStartTime !== undefined,
  );
  return canaryOf(testApp, old);
}

/** Applies an edit, waits until one app starts to reload, and returns its pod's name. */
export async function canaryIsTold(
  testApp: TestApp,
  { old }: Start,
  version: string,
  more: object = {},
): Promise<string> {
  await testApp.edit(appConfig(version, more));
  await testApp.waitForReloads(old, 1);
  return canaryOf(testApp, old);
}

function canaryOf(testApp: TestApp, old: ReloadCounts): string {
  const [canary, ...more] = Object.entries(since(old, testApp.reloadCounts())).flatMap(
    ([name, count]) => (count > 0 ? [name] : []),
  );
  assert.ok(canary !== undefined && more.length === 0, 'there is one canary');
  return canary;
}

/** Asserts that the rollout succeeds and that every app reloads exactly once. */
export async function succeeds(
  testApp: TestApp,
  { old, rollout }: Start,
  version: string,
): Promise<void> {
  const reload = await testApp.ended(rollout);
  assert.equal(reload.status?.outcome, 'Succeeded', reload.status?.message);
  await testApp.serves(version);
  assert.deepEqual(await testApp.waitForReloads(old, Object.keys(old).length), each(old, 1));
  await testApp.assertNoReloadsSince(testApp.reloadCounts());
  assert.equal(testApp.status().rollout, rollout);
}

/** The reload counts of all other pods since the start. */
export function reloadCountsExcept(
  pod: string,
  testApp: TestApp,
  { old }: Start,
): readonly number[] {
  return Object.entries(since(old, testApp.reloadCounts())).flatMap(([name, count]) =>
    name === pod ? [] : [count],
  );
}

/** Freezes the sidecars of these pods while `act` runs. Their connections stay open. */
export async function whileSilent(
  testApp: TestApp,
  names: readonly string[],
  act: () => Promise<void>,
): Promise<void> {
  const pids = names.map((name) => pidOf(testApp.pod(name), 'fleet-reload'));
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  try {
    await act();
  } finally {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  }
}

/**
 * Asserts by the recorded times that the app got its whole timeout. The time in a refusal's message
 * cannot show this: it leaves out the steps before `verify`, which take longer on a busy machine.
 */
export function assertLastedAtLeast({ status }: Reload, ms: number): void {
  const lastedMs = Date.parse(status?.completionTime ?? '') - Date.parse(status?.startTime ?? '');
  assert.ok(lastedMs >= ms, `the rollout lasted only ${lastedMs} ms`);
}

const REFUSED =
  /GET 127\.0\.0\.1:8080\/version answered "v\d" for (6|[0-5](\.\d+)?)s, not "v\d"; back on [0-9a-f]{8}; kubectl logs \S/;

/**
 * Asserts a rollback to v1 in three pods that watch their files, after the canary
 * ignored the edit. The canary sees two file swaps: to the candidate, and back to stable.
 */
export async function goesBack(testApp: TestApp, start: Start, canary: string): Promise<void> {
  const reload = await testApp.ended(start.rollout);
  assert.equal(reload.status?.outcome, 'RolledBack', reload.status?.message);
  assert.match(reload.status?.message ?? '', REFUSED);
  assertLastedAtLeast(reload, 6_000);
  await testApp.waitForReadyPods(3);
  await testApp.serves('v1');
  assert.equal((await testApp.waitForReloads(start.old, 2))[canary], 2);
  assert.deepEqual(reloadCountsExcept(canary, testApp, start), [0, 0]);
}

export async function killSidecar(testApp: TestApp, name: string): Promise<void> {
  const restarts = restartsOf(testApp.pod(name), 'fleet-reload');
  process.kill(pidOf(testApp.pod(name), 'fleet-reload'), 'SIGKILL');
  await until(
    'its sidecar is started again',
    () => restartsOf(testApp.pod(name), 'fleet-reload') > restarts,
  );
}
