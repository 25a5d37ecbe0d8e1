import assert from 'node:assert/strict';
import { plugin } from '../../support/plugin.ts';
import { createUser } from '../../support/plugin-user.ts';
import { configOf, createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

/** With `maxFailures`, the fleet's own stop cannot do the work of the abort. */
const CLASS = {
  waves: [
    { upTo: 1, bake: '1s' },
    { upTo: '50%', bake: '1s' },
    { upTo: '100%', bake: '1s', approval: 'Required' },
  ],
  fleet: { sources: ['ConfigMap/web'], maxFailures: 3 },
};

story('a shared change is aborted, retried, approved and undone as one', async (stage) => {
  const fleet = stage.namespace;
  const [eu, us] = [`${fleet}-eu`, `${fleet}-us`];
  const openShop = async (namespace: string) => {
    const shop = await createShop({ ...stage, namespace }, CLASS);
    const stageLabel = `fleetreload.dev/stage=${[fleet, eu, us].indexOf(namespace) + 1}`;
    await shop.run('label', 'namespace', namespace, `fleetreload.dev/fleet=${fleet}`, stageLabel);
    await shop.protect();
    await shop.apply(
      configOf('web', '1'),
      workloadOf('web', { more: { template: servingTemplate('web') } }),
    );
    await shop.answers('web 1', 'web 1');
    await shop.wait('the policy has joined', () => shop.status().memory?.fleet?.canProve === true);
    return shop;
  };
  const shops = await Promise.all([fleet, eu, us].map(openShop));
  const tenant = { kubeconfig: await createUser(eu, 'tenant', 'fleet-reload-approver') };
  const changes = () => shops.map((shop) => shop.status().memory?.fleet?.changes[0]);
  /** Each policy has that state of the change, or that reason. */
  const reach = (...expected: readonly string[]) =>
    until(expected.join(), () =>
      shops.every(
        (shop, i) =>
          changes()[i]?.state === expected[i] ||
          shop.status().reasons?.some(({ reason }) => reason === expected[i]),
      ),
    );
  const allServe = (answer: string) => Promise.all(shops.map((it) => it.answers(answer, answer)));
  const reload = async (command: string, user = {}) => {
    const { status, stdout, stderr } = await plugin(command.split(' '), user);
    stage.t.diagnostic(`$ kubectl reload ${command}\n${stderr}${stdout}`);
    assert.equal(status, 0, stderr);
    return stderr + stdout;
  };

  for (const shop of shops) await shop.apply(configOf('web', '2'));
  await reach('AwaitingApproval', 'StageHeld', 'StageHeld');
  const change = `change/id:${changes()[0]?.id.slice(0, 8)}`;
  assert.match(
    await reload('get -A'),
    new RegExp(`${change} .*\n.*\n1 +Paused .*approval\n2 +Waiting +${eu} .*\n3 +Waiting +${us} `),
  );

  const { stdout: status } = await plugin(['status', '-n', eu]);
  assert.match(status, new RegExp(`Waiting: stage 1 .*\n +See: kubectl reload get ${change}\n`));
  assert.match(status, new RegExp(`deployment/web .*${fleet} +2 `));

  assert.match(await reload(`abort ${change}`), /Nothing was changed/);
  for (const shop of shops) assert.equal(await shop.run('get', 'reloadrequests', '-oname'), '');
  await reload(`abort ${change} --yes`);
  await reach('Failed', 'Failed', 'Failed');
  await allServe('web 1');
  await until('the rollback has ended', () => shops[0]?.status().outcome !== undefined);

  await reload(`retry ${change} --reason=mistake --yes`);
  await reach('AwaitingApproval', 'StageHeld', 'StageHeld');
  assert.deepEqual(
    shops.map((it) => it.status().rollout),
    [2, 0, 0],
  );
  await reload(`approve ${change} --yes`);
  await reach('Done', 'AwaitingApproval', 'StageHeld');

  for (const command of ['get -A', `get ${change}`, `approve ${change} --yes`]) {
    const output = await reload(command, tenant);
    assert.ok(output.includes(`this covers only ${eu}\n`) && !output.includes(us), output);
  }
  await reach('Done', 'Done', 'AwaitingApproval');

  assert.match(await reload(`undo ${change} --yes`), /3 of 3 policies accepted/);
  await allServe('web 1');
  await reach('Failed', 'Failed', 'Failed');
});
