/** Unasked, no serving pod that holds state is replaced (I29). Nor is a pod for an unread key. */

import assert from 'node:assert/strict';
import { plugin } from '../../support/plugin.ts';
import { configOf, createShop, servingTemplate, workloadOf } from '../../support/shop.ts';
import { story } from '../../support/story.ts';

story("a StatefulSet's pods get an edit of their files, and stay", async (stage) => {
  const shop = await createShop(stage);
  const more = { template: servingTemplate('blue') };
  const workload = (replicas: number) => workloadOf('web', { kind: 'StatefulSet', replicas, more });
  await shop.protect();
  await shop.apply(configOf('web', '1'), workload(0));
  await shop.wait('a status', () => shop.status('statefulset-web').stableRevision !== undefined);
  await shop.apply(workload(2));
  await shop.answers('blue 1', 'blue 1');

  await shop.apply(configOf('web', '2'));
  await shop.answers('blue 2', 'blue 2');
  assert.equal(shop.seen.size, 2);
});

story(
  'wait is not green while pods lack the edit of a variable that is read live',
  async (stage) => {
    const shop = await createShop(stage);
    const { metadata, spec } = servingTemplate('blue');
    const envFrom = [{ configMapRef: { name: 'env' } }];
    const containers = spec.containers.map((it) => ({ ...it, envFrom }));
    const more = { template: { metadata, spec: { ...spec, containers } } };
    const workload = (replicas: number) =>
      workloadOf('web', { kind: 'StatefulSet', replicas, more });
    const wait = () => plugin(['wait', 'statefulset-web', '-n', stage.namespace]);
    await shop.protect();
    await shop.apply(configOf('web', '1'), configOf('env', '1'), workload(0));
    await shop.wait('a status', () => shop.status('statefulset-web').stableRevision !== undefined);
    await shop.apply(workload(1));
    await shop.answers('blue 1');
    assert.equal((await wait()).status, 0);

    await shop.apply(configOf('env', '2'));
    const { status, stdout } = await wait();
    assert.equal(status, 8, stdout);
    assert.match(stdout, /started before the last edit of ConfigMap env/);
    await shop.apply(configOf('env', '1'));
    assert.equal((await wait()).status, 0);
  },
);

story('a key that no container reads replaces no pod', async (stage) => {
  const shop = await createShop(stage);
  const template = servingTemplate('blue');
  const items = [{ key: 'version', path: 'version' }];
  const spec = {
    ...template.spec,
    volumes: [{ name: 'files', configMap: { name: 'web', items } }],
  };
  const workload = (replicas: number) =>
    workloadOf('web', { replicas, more: { template: { ...template, spec } } });
  const edit = (version: string, other: string) =>
    shop.apply({ ...configOf('web', version), data: { version, other } });
  await shop.protect();
  await edit('1', 'a');
  await shop.apply(workload(0));
  await shop.wait('a status', () => shop.status().stableRevision !== undefined);
  await shop.apply(workload(2));
  await shop.answers('blue 1', 'blue 1');

  // At the second edit, the pods' copy is in no revision any more.
  for (const other of ['b', 'c']) {
    const before = shop.status().stableRevision;
    await edit('1', other);
    await shop.wait('the edit is stable', () => shop.status().stableRevision !== before);
  }
  assert.equal(shop.seen.size, 2);
  await edit('2', 'c');
  await shop.answers('blue 2', 'blue 2');
});
