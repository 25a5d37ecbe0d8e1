/**
 * The operator detaches a pod while a real ReplicaSet is deleting it, as can happen in a rolling
 * update.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import { detachPod } from '../../../operator/act/restart.ts';
import { testCa } from '../../../sidecar/testing/certificate.ts';
import { createCluster } from '../../support/cluster.ts';
import { kubectl } from '../../support/kubectl.ts';
import { machine } from '../../support/machine.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';
import { until } from '../../support/until.ts';

const NAME = 'release-pod';
const PODS = `/api/v1/namespaces/${NAME}/pods`;
const SETS = `/apis/apps/v1/namespaces/${NAME}/replicasets`;
const WEBHOOKS = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';

const { kube, follow, close } = await createCluster();
after(async () => {
  await kube.remove(`${WEBHOOKS}/${NAME}`);
  await kubectl(['delete', 'namespace', NAME, '--wait=false']);
  await close();
});

test('a ReplicaSet keeps creating pods after a pod is detached while it is deleting that pod', async () => {
  await kubectl(['delete', 'namespace', NAME, '--ignore-not-found']);
  await kubectl(['create', 'namespace', NAME]);
  await podsAreLetIn(NAME);
  const pods = await follow<RawPod>(PODS);
  const scale = (replicas: number) =>
    kube.patch(`${SETS}/web-5d9c7b`, { spec: { replicas } }, 'merge');
  await kube.create(SETS, aReplicaSet());
  await until('the pod is there', () => pods.list().length === 1, 60_000);
  const pod = stripPod(pods.list()[0] as RawPod);

  let isDetached = false;
  await beforeEachDeletion(pod.name, async () => {
    await detachPod(pod, kube);
    isDetached = true;
  });
  await scale(0);
  await until('the pod is gone', () => pods.list().length === 0, 60_000);
  assert.ok(isDetached);

  await scale(1);
  await until('the ReplicaSet has made another pod', () => pods.list().length === 1, 60_000);
});

/** A ReplicaSet like one of a Deployment `web`. Its pod is never scheduled. */
function aReplicaSet(): object {
  const labels = { app: 'web', 'pod-template-hash': '5d9c7b' };
  const template = {
    metadata: { labels },
    spec: { schedulerName: 'nobody', containers: [{ name: 'app', image: 'app' }] },
  };
  return {
    metadata: { name: 'web-5d9c7b' },
    spec: { selector: { matchLabels: labels }, template },
  };
}

/**
 * Installs a webhook that delays each deletion of a pod until `act` has finished. Waits until the
 * webhook is active, which a dry-run deletion of `pod` shows.
 */
async function beforeEachDeletion(pod: string, act: () => Promise<void>): Promise<void> {
  const { ca, issue } = await testCa();
  let isAsked = false;
  const answer = async (request: IncomingMessage, response: ServerResponse) => {
    const { request: asked, ...review } = (await json(request)) as {
      readonly request: { readonly uid: string; readonly dryRun: boolean };
    };
    isAsked = true;
    if (!asked.dryRun) await act();
    response
      .writeHead(200, { connection: 'close' })
      .end(JSON.stringify({ ...review, response: { uid: asked.uid, allowed: true } }));
  };
  const server = createServer(
    await issue([machine()]),
    (request, response) => void answer(request, response),
  );
  await once(server.listen(0, machine()).unref(), 'listening');
  const webhook = {
    name: 'deletions.example.com',
    clientConfig: {
      url: `https://${machine()}:${(server.address() as AddressInfo).port}`,
      caBundle: btoa(ca),
    },
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': NAME } },
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['DELETE'], resources: ['pods'] }],
    sideEffects: 'NoneOnDryRun',
    admissionReviewVersions: ['v1'],
  };
  await kube.create(WEBHOOKS, { metadata: { name: NAME }, webhooks: [webhook] });
  await until(
    'the webhook is asked',
    async () => (await kube.remove(`${PODS}/${pod}`, { dryRun: ['All'] })) && isAsked,
    60_000,
  );
}
