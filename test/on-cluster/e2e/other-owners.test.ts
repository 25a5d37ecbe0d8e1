/**
 * A ReplicationController stands for any owner that we do not know: the operator cannot read one.
 */

import assert from 'node:assert/strict';
import type { Pod } from '../../support/containers.ts';
import {
  configOf,
  createShop,
  protectionOf,
  servingTemplate,
  workloadOf,
} from '../../support/shop.ts';
import { type Stage, story } from '../../support/story.ts';

const POLICY = 'pods-of-replicationcontroller-web';

const ownerOf = (name: string, replicas: number, template: object) => ({
  apiVersion: 'v1',
  kind: 'ReplicationController',
  metadata: { name },
  spec: { replicas, template },
});

const hasSidecar = (pod: Pod) => JSON.stringify(pod.status).includes('"name":"fleet-reload"');

async function openShop(stage: Stage) {
  const waves = [
    { upTo: 1, bake: '1s' },
    { upTo: '100%', bake: '1s', approval: 'Required' },
  ];
  const shop = await createShop(stage, { waves });
  await shop.protect();
  await shop.apply(configOf('web', '1'), ownerOf('web', 2, servingTemplate('a')));
  await shop.answers('a 1', 'a 1');
  await shop.wait('the gap', () => protectionOf(shop.status(POLICY)) !== undefined);
  return shop;
}

story('pods of another owner get waves by the sidecar, and are never replaced', async (stage) => {
  const shop = await openShop(stage);
  await shop.run('delete', 'pods', '--all');
  await shop.answers('a 1', 'a 1');
  // Now only pods with the sidecar show how the owner reads its config.
  await shop.run('delete', 'pods', '--all');
  await shop.answers('a 1', 'a 1');
  assert.ok(shop.pods().every(hasSidecar));
  assert.equal(shop.status(POLICY).deliveries?.[0]?.delivery, 'Watch');

  await shop.apply(configOf('web', '2'));
  await shop.wait('the first wave passes', () => shop.status(POLICY).phase === 'Paused');
  await shop.answers('a 1', 'a 2');
  await shop.setClass({
    waves: [
      { upTo: 1, bake: '1s' },
      { upTo: '100%', bake: '1s' },
    ],
  });
  await shop.wait('the success', () => shop.status(POLICY).outcome === 'Succeeded');
  await shop.answers('a 2', 'a 2');

  await shop.protect('-');
  await shop.hasPolicies('');
  await shop.answers('a 2', 'a 2');
  assert.equal(shop.seen.size, 6);
});

story(
  'another owner gets no policy for variables, and no sidecar that a quota refuses',
  async (stage) => {
    const shop = await openShop(stage);
    await shop.apply(ownerOf('variables', 1, workloadOf('web').spec.template));
    await shop.isWhole(3);
    await shop.hasPolicies(POLICY);

    // The quota has room for the app's own requests, and no more.
    await shop.run('create', 'quota', 'cpu', '--hard=requests.cpu=100');
    const readUsed = () =>
      shop.run('get', 'quota/cpu', '-o', String.raw`jsonpath={.status.used.requests\.cpu}`);
    await shop.wait('the quota counts', async () => (await readUsed()) !== '');
    const spec = { hard: { 'requests.cpu': await readUsed() } };
    await shop.run('patch', 'quota/cpu', '-p', JSON.stringify({ spec }));
    // The policy is made for the first pod. The second pod may come late enough to get a sidecar.
    const pod = shop.pods().find((it) => it.metadata.name.startsWith('web') && !hasSidecar(it));
    const namesBefore = shop.pods().map(({ metadata }) => metadata.name);
    await shop.run('delete', 'pod', pod?.metadata.name ?? '');
    await shop.wait('a successor', () => shop.seen.size === 4);
    await shop.isWhole(3);
    const successors = shop.pods().filter(({ metadata }) => !namesBefore.includes(metadata.name));
    assert.deepEqual(successors.map(hasSidecar), [false]);
  },
);

story(
  'a pod of another owner that cannot start with the sidecar comes without it',
  async (stage) => {
    const shop = await createShop(stage);
    await shop.protect();
    // The kubelet's files belong to root, and the sidecar's files do not.
    const script = '[ $(stat -Lc %u /files/version) = 0 ] && exec httpd -f -p 8080 -h /files';
    const { metadata, spec } = servingTemplate('a');
    const containers = spec.containers.map((it) => ({ ...it, command: ['sh', '-c', script] }));
    const template = { metadata, spec: { ...spec, containers } };
    await shop.apply(configOf('web', '1'), ownerOf('web', 2, template));
    await shop.answers('a 1', 'a 1');
    await shop.wait('a stable revision', () => shop.status(POLICY).stableRevision !== undefined);

    const [first, second] = shop.pods().map((pod) => pod.metadata.name);
    await shop.run('delete', 'pod', first ?? '');
    await shop.wait('a pod with the sidecar', () => [...shop.seen.values()].some(hasSidecar));
    await shop.answers('a 1', 'a 1');
    assert.ok(!shop.pods().some(hasSidecar));
    assert.ok(shop.pods().some((pod) => pod.metadata.name === second));
    await shop.wait('the advice', () =>
      JSON.stringify(shop.status(POLICY).conditions).includes('delete this pod'),
    );
  },
);
