/** A backup has an edit that was refused. After the restore, it must not spread. */

import assert from 'node:assert/strict';
import { backUpAndDelete } from '../../support/backup.ts';
import { isReady } from '../../support/containers.ts';
import { kubectl } from '../../support/kubectl.ts';
import { createStartingWorkload, type StartingWorkload } from '../../support/starting-workload.ts';
import { stays } from '../../support/stays.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const policy = { sources: [{ configMap: { name: 'web-config' } }, { secret: { name: 'db' } }] };

story(
  'restored pods on a refused Secret go back to stable, if the backup has its copy',
  async ({ namespace, cluster }) => {
    const shape = { replicas: 2, secret: secretWith('good'), policy };
    const testApp = await createStartingWorkload(namespace, shape, cluster);
    await testApp.apply(secretWith('bad'));
    await awaitRollback(testApp);
    const restore = await backUpAndDelete(testApp, true);
    await restore('Secret', 'ConfigMap', 'Pod', 'ReplicaSet', 'Deployment', 'ReloadPolicy');
    await awaitStable(testApp);
  },
);

story(
  'a refused edit stays out after a restore without pods and copies of Secrets',
  async (stage) => {
    const shape = { replicas: 2, secret: secretWith('good'), policy };
    const testApp = await createStartingWorkload(stage.namespace, shape, stage.cluster);
    await testApp.edit('bad');
    await awaitRollback(testApp);
    const restore = await backUpAndDelete(testApp);
    await restore('Secret', 'ConfigMap', 'ReloadPolicy');
    await testApp.until(
      'the policy has stable',
      ({ stableRevision }) => stableRevision !== undefined,
    );
    await restore('Deployment');
    await awaitStable(testApp);
  },
);

story('a restored StatefulSet keeps its failed template from its old pod', async (stage) => {
  const { namespace, cluster } = stage;
  const shape = { kind: 'StatefulSet', replicas: 2, secret: secretWith('good'), policy } as const;
  const testApp = await createStartingWorkload(namespace, shape, cluster);
  const oldPod = () => testApp.pods().find(({ metadata }) => metadata.name === 'web-0');
  await testApp.edit('bad');
  await kubectl(['set', 'env', 'statefulset/web', 'RELEASE=2', '-n', namespace]);
  await awaitRollback(testApp);
  await until('the old pod is shielded', () => JSON.stringify(oldPod()).includes('refused-gen'));

  const restore = await backUpAndDelete(testApp);
  await restore('Secret', 'ConfigMap', 'Pod', 'ControllerRevision');
  await until('both pods are Ready', () => testApp.pods().filter(isReady).length === 2);
  const uid = oldPod()?.metadata.uid;
  await restore('StatefulSet');
  const isKept = () => oldPod()?.metadata.uid === uid;
  await stays('the old pod waits for its policy', isKept, 3_000);
  await restore('ReloadPolicy');
  await testApp.until('the template is held', ({ message = '' }) => message.includes('held back'));
  await stays('the old pod serves', isKept, 10_000);
  assert.doesNotMatch(JSON.stringify(oldPod()), /RELEASE/);
});

function secretWith(value: string) {
  const metadata = { name: 'db' };
  return { apiVersion: 'v1', kind: 'Secret', metadata, stringData: { SERVED_SECRET: value } };
}

async function awaitRollback(testApp: StartingWorkload): Promise<void> {
  await testApp.until('it is rolled back', ({ outcome }) => outcome === 'RolledBack');
  await awaitStable(testApp);
}

function awaitStable({ responses }: StartingWorkload): Promise<void> {
  return until(
    'both pods serve stable',
    async () => (await responses()).join() === '1 1 1 good,1 1 1 good',
  );
}
