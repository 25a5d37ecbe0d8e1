/** A StatefulSet that the older operator has pinned, and that this version may not restart. */

import assert from 'node:assert/strict';
import { plugin } from '../../support/plugin.ts';
import {
  configOf,
  createShop,
  isPinned,
  protectionOf,
  RESTARTS,
  servingTemplate,
  workloadOf,
} from '../../support/shop.ts';
import type { Stage } from '../../support/story.ts';

const POLICY = 'statefulset-web';

/** Call this while the older operator runs. */
export async function createPinnedStatefulSet(stage: Stage) {
  const shop = await createShop(stage);
  const status = () => shop.status(POLICY);
  const more = { template: servingTemplate('blue') };
  const apply = (replicas: number) =>
    shop.apply(workloadOf('web', { kind: 'StatefulSet', replicas, annotations: RESTARTS, more }));
  await shop.protect();
  await shop.apply(configOf('web', '1'));
  // With the annotation, each older version pins the pods.
  await apply(0);
  await shop.wait('the policy has a status', () => status().stableRevision !== undefined);
  await apply(2);
  await shop.answers('blue 1', 'blue 1');
  assert.ok(shop.pods().every(isPinned));
  await shop.run('annotate', 'statefulset/web', 'fleetreload.dev/delivery-');
  await shop.wait(
    'the operator has chosen',
    () => status().deliveries?.[0]?.reason !== 'Annotated',
  );

  // The plugin says which pods will miss edits, if the older operator does not say so itself.
  const { stdout } = await plugin(['status', '-A']);
  const isRestarted = status().deliveries?.[0]?.delivery === 'Restart';
  if (isRestarted) assert.match(stdout, /the pinned pods web-0, web-1 miss edits/);

  return {
    checkAfterUpgrade: async (): Promise<void> => {
      await shop.wait('the pins are reported', () => protectionOf(status()) === 'ReadsLive');
      assert.match(JSON.stringify(status().conditions), /still pinned \(web-0, web-1\)/);
      await shop.apply(configOf('web', '2'));
      await shop.wait('the edit is seen', () => status().candidateRevision !== undefined);
      const waited = await plugin(['wait', POLICY, '-n', stage.namespace]);
      assert.equal(waited.status, 8, waited.stdout + waited.stderr);
      assert.equal(status().phase, 'Paused');
      await shop.answers('blue 1', 'blue 1');
      assert.equal(shop.seen.size, 2, 'no pod was replaced');

      await shop.run('rollout', 'restart', 'statefulset/web');
      await shop.answers('blue 2', 'blue 2');
      await shop.wait(
        'the restart has passed',
        () => status().phase === 'Healthy' && status().candidateRevision === undefined,
      );
      await shop.apply(configOf('web', '3'));
      await shop.answers('blue 3', 'blue 3');
      assert.equal(shop.seen.size, 4, 'one restart was enough');
    },
  };
}
