/**
 * Promise I7 of docs/design/promises.md: a change of leader reloads no app. `make check` runs this
 * story last and alone, because it disrupts the operator that the other stories share.
 */

import assert from 'node:assert/strict';
import { HANG_TIMEOUT, kubectl } from '../../support/kubectl.ts';
import { nginxKind, page } from '../../support/nginx-kind.ts';
import { SYSTEM } from '../../support/operator.ts';
import { storiesOf } from '../../support/story.ts';
import { each } from '../../support/test-app.ts';

const story = storiesOf(
  nginxKind({
    replicas: 2,
    waves: [{ upTo: '100%', bake: '0s' }],
    maxUnavailable: '100%',
    timeout: HANG_TIMEOUT,
  }),
);

story('replacing both replicas of the operator reloads no app', async (testApp) => {
  assert.equal((await testApp.rollOut(page('v2'))).status?.outcome, 'Succeeded');
  await testApp.waitForReloads({}, 2);
  const { operator } = testApp;
  const leader = operator.identity();
  await kubectl([
    'delete',
    'pod',
    '-n',
    SYSTEM,
    ...operator.pods().map(({ metadata }) => metadata.name),
  ]);
  await operator.otherLeads(leader);
  await testApp.waitForReadyPods(2);
  // Each app's reload count must stay at 1, from the rollout of v2.
  await testApp.assertNoReloadsSince(each(testApp.reloadCounts(), 1));
  assert.equal(testApp.status().rollout, 1);
});
