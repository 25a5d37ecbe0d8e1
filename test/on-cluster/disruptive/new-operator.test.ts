/**
 * Promise I7 of docs/design/promises.md: a change of leader reloads no app. `make check` runs this
 * story last and alone, because it disrupts the operator that the other stories share.
 */

import assert from 'node:assert/strict';
import { each } from '../../support/fleet.ts';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { nginxFleet, page } from '../../support/nginx-fleet.ts';
import { SYSTEM } from '../../support/operator.ts';
import { storiesOf } from '../../support/story.ts';

const story = storiesOf(
  nginxFleet({
    replicas: 2,
    waves: [{ upTo: '100%', bake: '0s' }],
    maxUnavailable: '100%',
    timeout: HANG_TIMEOUT,
  }),
);

story('replacing both replicas of the operator reloads no app', async (fleet) => {
  assert.equal((await fleet.rollOut(page('v2'))).status?.outcome, 'Succeeded');
  await fleet.waitForReloads({}, 2);
  const { operator } = fleet;
  const leader = operator.identity();
  await kubectl([
    'delete',
    'pod',
    '-n',
    SYSTEM,
    ...operator.pods().map(({ metadata }) => metadata.name),
  ]);
  await operator.otherLeads(leader);
  await fleet.waitForReadyPods(2);
  // Each app's reload count must stay at 1, from the rollout of v2.
  await fleet.assertNoReloadsSince(each(fleet.reloadCounts(), 1));
  assert.equal(fleet.status().rollout, 1);
});
