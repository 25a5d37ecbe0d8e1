import assert from 'node:assert/strict';
import { plugin } from '../../support/plugin.ts';
import { configOf, createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

/**
 * Both rollouts stop at the approval, each with one canary. The second wave ends the first one's
 * turn.
 */
const WAVES = [
  { upTo: 1, bake: '1s' },
  { upTo: '50%', bake: '1s' },
  { upTo: '100%', bake: '1s', approval: 'Required' },
];

story("an abort pauses a neighbour's rollout, and a retry releases it", async (stage) => {
  const shop = await createShop(stage, { waves: WAVES });
  const reload = async (command: string) => {
    const { status, stderr } = await plugin([...command.split(' '), '-n', stage.namespace]);
    assert.equal(status, 0, stderr);
  };
  const waitFor = (name: string, reason: string) =>
    shop.wait(`${name} says ${reason}`, () =>
      (shop.status(`deployment-${name}`).reasons ?? []).some((it) => it.reason === reason),
    );
  const workloads = ['api', 'web'].map((name) =>
    workloadOf(name, { more: { template: servingTemplate(name) } }),
  );
  await shop.protect();
  await shop.apply(configOf('web', '1'), ...workloads);
  await shop.answers('api 1', 'api 1', 'web 1', 'web 1');
  await shop.apply(configOf('web', '2'));
  await Promise.all(['api', 'web'].map((name) => waitFor(name, 'AwaitingApproval')));

  await reload('abort deployment/web');
  await waitFor('api', 'RefusedElsewhere');
  await reload('approve deployment/api');
  await shop.answers('api 1', 'api 2', 'web 1', 'web 1');

  assert.match(shop.status('deployment-api').message ?? '', /kubectl reload get deployment-web /);
  await reload('retry deployment/api --reason=differs');
  await waitFor('api', 'AwaitingApproval');
  await reload('approve deployment/api');
  await shop.answers('api 2', 'api 2', 'web 1', 'web 1');
});
