/** The pipeline of docs/guides/fleets.md, with Helm. */

import assert from 'node:assert/strict';
import { createTenants } from '../../support/helm-tenants.ts';
import { HANG_TIMEOUT } from '../../support/kubectl.ts';
import { plugin } from '../../support/plugin.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const WARNING = /Deployment web looks failed .* if the fleet's queue holds a release for 1s/;

story('a queued release warns, rolls back at once, and its wait ends at a stop', async (stage) => {
  const tenants = await createTenants(stage);
  const { shops, helm, upgradeAll } = tenants;
  const tenant = shops[1] ?? assert.fail();
  const wait = (timeout = HANG_TIMEOUT) =>
    plugin(['wait', '--release=shop', '-n', tenant.namespace, `--timeout=${timeout}`]);
  const protection = () => tenant.status().conditions?.find(({ type }) => type === 'Protected');

  assert.doesNotMatch(await upgradeAll('v1'), /looks failed/);
  await tenants.serve('v1');

  assert.match(await upgradeAll('late', '1'), WARNING);
  await tenants.othersSay('AwaitingStage');
  await until('the status warns', () => WARNING.test(protection()?.message ?? ''));
  await until('the deadline has passed', async () =>
    (await tenant.run('get', 'deployment/web', '-ojson')).includes('ProgressDeadlineExceeded'),
  );
  const queued = await wait('0s');
  assert.equal(queued.status, 6, queued.stderr);
  assert.match(queued.stderr, /stage 1 of the fleet goes first/);

  // Staging bakes for an hour, so this would time out if it waited for the fleet.
  await helm('rollback', 'shop', '-n', tenant.namespace, '--wait');
  assert.equal((await wait()).status, 0);

  await upgradeAll('late', '1');
  await tenants.breakStaging();
  const stopped = await wait();
  assert.equal(stopped.status, 1, stopped.stderr);
  assert.match(stopped.stderr, /failed or was aborted in 1 of the fleet's namespaces/);
  assert.deepEqual(tenants.countNewPods().slice(1), [0, 0]);

  await tenants.setLastBake('1s');
  // The next commit changes only staging's values. The others get just its name.
  const mend = ['upgrade', 'shop', './chart', '--reuse-values', '--set=commit=mended', '-n'];
  const [staging = '', ...others] = tenants.names;
  await helm(...mend, staging, '--set=config.token=new');
  for (const namespace of others) await helm(...mend, namespace);
  await tenants.serve('late');
  const fixed = await wait();
  assert.equal(fixed.status, 0, fixed.stderr);
});
