/** A pod template changes, its config, or both, by Helm: a test for each row of the table in docs/releases.md, for restarts and for hot reload. */

import assert from 'node:assert/strict';
import { suite } from 'node:test';
import { createReleasedFleet, type ReleasedFleet, type Shape, type Way } from '../support/released-fleet.ts';
import { story } from '../support/story.ts';
import { until } from '../support/until.ts';

const WAYS: readonly Way[] = ['restart', 'hot'];
/** The second wave waits for a person. */
const APPROVAL = {
  waves: [
    { upTo: 1, bake: '1s' },
    { upTo: '100%', bake: '1s', approval: 'Required' },
  ],
};
const both = (said: string) => [said, said];

function row(title: string, shape: Shape, act: (fleet: ReleasedFleet, way: Way) => Promise<void>): void {
  for (const way of WAYS)
    story(`${way}: ${title}`, async ({ namespace, cluster }) => {
      const fleet = await createReleasedFleet(way, namespace, shape, cluster);
      await act(fleet, way);
    });
}

/** Two at once keep a processor busy. More only starve each other. */
suite('releases', { concurrency: 2 }, () => {
  row('config alone goes out in waves', { values: { checksum: false }, policy: APPROVAL }, async (fleet) => {
    await fleet.upgrade({ config: '2' });
    await fleet.comesTo('v1 1', 'v1 2');
    await approve(fleet);
    await fleet.comesTo(...both('v1 2'));
  });

  row('where the spec alone changes, new pods start on stable', {}, async (fleet) => {
    await fleet.upgrade({ version: 'v2' });
    await fleet.comesTo(...both('v2 1'));
    assert.equal(fleet.status().rollout, 0, 'no rollout began');
  });

  row(
    'where spec and config change, new pods start with the new config, and old ones keep theirs, also when they are made again',
    { values: { minReadySeconds: 8 } },
    async (fleet) => {
      const [old] = fleet.pods();
      await fleet.upgrade({ version: 'v2', config: '2', limits: 'many' }, { wait: false });
      await until('a new pod serves', async () => (await fleet.says()).includes('v2 2 many'), 180_000);
      await fleet.kubectl('delete', 'pod', old?.metadata.name ?? '', '--wait=false');
      const said = new Set<string>();
      await until(
        'the release is out',
        async () => {
          for (const it of await fleet.says()) said.add(it);
          return (await fleet.says()).join() === both('v2 2 many').join();
        },
        180_000,
      );
      assert.deepEqual([...said].filter((it) => it.startsWith('v')).toSorted(), ['v1 1', 'v2 2 many']);
      await fleet.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
      const { status } = await fleet.reload();
      assert.deepEqual(
        status?.templates?.map(({ owner }) => owner),
        ['Deployment web'],
      );
    },
  );

  row('the config may come seconds after the template', { values: { checksum: false } }, async (fleet) => {
    // Argo CD and Flux have no order of their own between the two.
    await fleet.kubectl('patch', 'deployment', 'web', '--type=json', '-p', JSON.stringify(NEEDS_LIMITS));
    await until('a pod of the new template is there', () => fleet.pods().length === 3);
    await fleet.kubectl('patch', 'configmap', 'web-config', '--type=merge', '-p', '{"data":{"version":"2","limits":"many"}}');
    await fleet.kubectl('rollout', 'status', 'deployment/web', '--timeout=3m');
    await fleet.comesTo(...both('v2 2 many'));
  });

  row('where config and a checksum change, the wave bounds who starts with the new config', { policy: APPROVAL }, async (fleet) => {
    await fleet.upgrade({ config: '2' });
    await fleet.comesTo('v1 1', 'v1 2');
    await approve(fleet);
    await fleet.comesTo(...both('v1 2'));
  });

  row('kubectl rollout undo brings back the config that the old template ran on', { values: { checksum: false } }, async (fleet) => {
    await fleet.upgrade({ version: 'v2', config: '2' });
    await fleet.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
    await fleet.kubectl('rollout', 'undo', 'deployment/web');
    await fleet.comesTo(...both('v1 1'));
    await fleet.until('the newer config is held back', ({ message = '' }) => /is held back: Deployment web went back/.test(message));
    assert.equal(await fleet.kubectl('get', 'configmap', 'web-config', '-o', 'jsonpath={.data.version}'), '2');
  });

  row('kubectl rollout undo keeps config that was edited since the release', { values: { checksum: false } }, async (fleet) => {
    await fleet.upgrade({ version: 'v2', config: '2' });
    await fleet.until('the rollout has succeeded', ({ outcome }) => outcome === 'Succeeded');
    await fleet.upgrade({ config: '3' });
    await fleet.comesTo(...both('v2 3'));
    await fleet.until('the edit has succeeded', ({ outcome, rollout }) => outcome === 'Succeeded' && rollout === 2);
    await fleet.kubectl('rollout', 'undo', 'deployment/web');
    await fleet.comesTo(...both('v1 3'));
  });

  // A hot reload has to name its sources, and so another policy with each of them.
  story(
    'restart: where the template names another ConfigMap, old pods keep theirs, also when it is gone and they are made again',
    async ({ namespace, cluster }) => {
      const shape = { values: { hashed: true, minReadySeconds: 8 }, policy: { sources: [] } };
      const fleet = await createReleasedFleet('restart', namespace, shape, cluster);
      const names = () => fleet.kubectl('get', 'configmap', '-l', 'app.kubernetes.io/managed-by=Helm', '-o', 'name');
      const [old] = fleet.pods();
      const before = await names();
      await fleet.upgrade({ config: '2' }, { wait: false });
      await until('the old ConfigMap is gone', async () => (await names()) !== before);
      await until('a new pod serves', async () => (await fleet.says()).includes('v1 2'), 180_000);
      await fleet.kubectl('delete', 'pod', old?.metadata.name ?? '', '--wait=false');
      const said = new Set<string>();
      await until(
        'the release is out',
        async () => {
          for (const it of await fleet.says()) said.add(it);
          return (await fleet.says()).join() === both('v1 2').join();
        },
        180_000,
      );
      assert.deepEqual([...said].filter((it) => it.startsWith('v')).toSorted(), ['v1 1', 'v1 2']);
      await fleet.until('all is well', ({ phase }) => phase === 'Healthy');
    },
  );

  row('a release whose config fails leaves the old pods alone, and helm rollback takes both back', {}, async (fleet) => {
    await fleet.upgrade({ version: 'v2', config: 'bad' }, { wait: false });
    await fleet.until('it failed', ({ message = '' }) => /undo the release, or release a fix/.test(message));
    assert.deepEqual(
      (await fleet.says()).filter((it) => it.startsWith('v')),
      both('v1 1'),
    );
    await fleet.helm('rollback', 'web', '--wait', '--timeout=3m');
    await fleet.comesTo(...both('v1 1'));
    await fleet.until('all is well', ({ phase }) => phase === 'Healthy');
  });
});

async function approve(fleet: ReleasedFleet): Promise<void> {
  await fleet.until('the second wave waits for approval', ({ message = '' }) => /waits for approval/.test(message));
  const { metadata } = await fleet.reload();
  await fleet.kubectl('patch', 'reload', metadata.name, '--type=merge', '-p', '{"spec":{"approve":{"wave":2}}}');
}

/** The second version of the app mounts a file that the first one has not. */
const NEEDS_LIMITS = [
  { op: 'replace', path: '/spec/template/spec/containers/0/env/0/value', value: 'v2' },
  { op: 'add', path: '/spec/template/spec/volumes/0/configMap/items/-', value: { key: 'limits', path: 'limits' } },
];
