/** The operator's patches take a pod out of a real ReplicaSet, and give it back as it was. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect, type KubeObject } from '../../../lib/kube/client.ts';
import { SAFE_TO_EVICT } from '../../../lib/workloads/pod-marks.ts';
import { type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import { adopt } from '../../../operator/act/detached-queue.ts';
import { asController, detachPod, returnToReplicaSet } from '../../../operator/act/restart.ts';
import { createCluster } from '../../support/cluster.ts';
import { kubectl } from '../../support/kubectl.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';
import { until } from '../../support/until.ts';

const NAMESPACE = 'detached-pods';
const CORE = `/api/v1/namespaces/${NAMESPACE}`;

const { kube, follow, close } = await createCluster();
// This client has the operator's field manager.
const operator = await connect({ version: 'test', kubeconfig: process.env['KUBECONFIG'] ?? '' });
await kubectl(['delete', 'namespace', NAMESPACE, '--ignore-not-found']);
await kubectl(['create', 'namespace', NAMESPACE]);
await podsAreLetIn(NAMESPACE);
const pods = await follow<RawPod>(`${CORE}/pods`);
after(async () => {
  await kubectl(['delete', 'namespace', NAMESPACE, '--wait=false']);
  await operator.close();
  await close();
});

for (const adoption of ['at-once', 'later', 'never'] as const)
  for (const isMarked of [true, false])
    test(`a pod ${isMarked ? 'with' : 'without'} another owner and safe-to-evict returns unchanged (adopted: ${adoption})`, async () => {
      const name = `web-${adoption}-${isMarked}`;
      const { uid } = await createDeployment(name, isMarked ? { [SAFE_TO_EVICT]: 'true' } : {});
      const find = () => pods.list().find(({ metadata }) => metadata.labels?.['app'] === name);
      await until('the pod is there', () => find() !== undefined, 60_000);
      const path = `${CORE}/pods/${find()?.metadata.name}`;
      const others = isMarked ? [await addOwner(path, name)] : [];
      // Each step reads the pod without a cached state, as an operator does after a restart.
      const read = async () => stripPod((await kube.get<RawPod>(path)) ?? assert.fail());

      const pod = await read();
      await detachPod(pod, operator, adoption === 'at-once' ? asController(pod.owner, uid) : null);
      const isOrphan = () =>
        pods.list().some((it) => it.metadata.uid === pod.uid && stripPod(it).isOrphan);
      if (adoption !== 'at-once') await until('the ReplicaSet has let go', isOrphan, 60_000);
      if (adoption === 'later') await adopt(await read(), uid, operator);
      assert.equal((await read()).controllerUid, adoption === 'never' ? undefined : uid);

      // The ReplicaSet may delete the pod at once, so the test reads the answer to the patch.
      let returned: RawPod | undefined;
      const patch = async (...args: Parameters<typeof kube.patch>) =>
        (returned = await kube.patch<RawPod>(...args));
      await returnToReplicaSet(await read(), {
        kube: { ...kube, patch } as typeof kube,
        workloadOf: () => ({ uid }) as Workload,
      });
      const { ownerReferences = [], annotations = {} } = returned?.metadata ?? assert.fail();
      assert.deepEqual(ownerReferences, others);
      assert.equal(annotations[SAFE_TO_EVICT], isMarked ? 'true' : undefined);
    });

test('a pod that a restore has left without generateName keeps its Deployment', async () => {
  // The API server cuts such a name in the name of a pod.
  const name = `web-${'long'.repeat(14)}`;
  const { uid } = await createDeployment(name, {});
  const find = () => pods.list().find(({ metadata }) => metadata.labels?.['app'] === name);
  await until('the pod is there', () => find() !== undefined, 60_000);
  const path = `${CORE}/pods/${find()?.metadata.name}`;
  const read = async () => stripPod((await kube.get<RawPod>(path)) ?? assert.fail());
  await kube.patch(path, { metadata: { generateName: null } }, 'merge');

  await detachPod(await read(), operator);
  await until('the ReplicaSet has let go', async () => !(await read()).controllerUid, 60_000);
  await adopt(await read(), uid, operator);
  const { owner, isDetached, controllerUid } = await read();
  assert.deepEqual([owner?.name, isDetached, controllerUid], [name, true, uid]);
});

/** Its pod is never scheduled. */
async function createDeployment(name: string, annotations: object) {
  const labels = { app: name };
  const template = {
    metadata: { labels, annotations },
    spec: { schedulerName: 'nobody', containers: [{ name: 'app', image: 'app' }] },
  };
  const { metadata } = await kube.create<KubeObject>(
    `/apis/apps/v1/namespaces/${NAMESPACE}/deployments`,
    {
      metadata: { name },
      spec: { selector: { matchLabels: labels }, template },
    },
  );
  return metadata;
}

async function addOwner(podPath: string, name: string): Promise<object> {
  const { metadata } = await kube.create<KubeObject>(`${CORE}/configmaps`, { metadata: { name } });
  const owner = { apiVersion: 'v1', kind: 'ConfigMap', name, uid: metadata.uid };
  await kube.patch(podPath, { metadata: { ownerReferences: [owner] } }, 'strategic');
  return owner;
}
