import assert from 'node:assert/strict';
import { nodeKind } from './node-kind.ts';
import { counts, since, type TestApp } from './test-app.ts';

/** An app that accepts every config and stays Ready, so only a gate can detect a bad config. */
export const GATED_KIND = nodeKind({
  replicas: 2,
  waves: '[{ upTo: 1, bake: 4s }, { upTo: 100%, bake: 1s }]',
  maxUnavailable: 2,
  reloadMs: 0,
  source: 'ConfigMap',
});

/** Replaces the policy's HTTP, metrics and Job gates. */
export function gated(testApp: TestApp, gates: object): Promise<void> {
  return testApp.patch({ gates: { http: null, metrics: null, job: null, ...gates } });
}

/**
 * Applies an edit and asserts that it is rolled back: the canary reloads twice, and the other pod
 * never.
 */
export async function comesBack(
  testApp: TestApp,
  content: string,
): Promise<{ readonly message: string; readonly canary: string }> {
  const before = testApp.reloadCounts();
  const reload = await testApp.rollOut(content);
  assert.equal(reload.status?.outcome, 'RolledBack');
  const reloads = since(before, testApp.reloadCounts());
  assert.deepEqual(counts(reloads), [0, 2]);
  const [canary = ''] = Object.entries(reloads).flatMap(([name, count]) =>
    count > 0 ? [name] : [],
  );
  return { message: reload.status?.message ?? '', canary };
}
