import assert from 'node:assert/strict';
import { appFleet } from './app-fleet.ts';
import { counts, type Fleet, since } from './fleet.ts';

/** An app that accepts every config and stays Ready, so only a gate can detect a bad config. */
export const GATED_FLEET = appFleet({
  replicas: 2,
  waves: '[{ upTo: 1, bake: 4s }, { upTo: 100%, bake: 1s }]',
  maxUnavailable: 2,
  reloadMs: 0,
  source: 'ConfigMap',
});

/** Replaces the policy's HTTP, metrics and Job gates. */
export function gated(fleet: Fleet, gates: object): Promise<void> {
  return fleet.patch({ gates: { http: null, metrics: null, job: null, ...gates } });
}

/**
 * Applies an edit and asserts that it is rolled back: the canary reloads twice, and the other pod
 * never.
 */
export async function comesBack(
  fleet: Fleet,
  content: string,
): Promise<{ readonly message: string; readonly canary: string }> {
  const before = fleet.reloadCounts();
  const reload = await fleet.rollOut(content);
  assert.equal(reload.status?.outcome, 'RolledBack');
  const reloads = since(before, fleet.reloadCounts());
  assert.deepEqual(counts(reloads), [0, 2]);
  const [canary = ''] = Object.entries(reloads).flatMap(([name, count]) =>
    count > 0 ? [name] : [],
  );
  return { message: reload.status?.message ?? '', canary };
}
