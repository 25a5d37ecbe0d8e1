/** Tests the real injection on pods that another webhook changes before or between our reviews. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import jsonPatch, { type Operation } from 'fast-json-patch';
import { injectEach } from '../../lib/inject/inject.ts';
import { answerIn, aReview } from '../../lib/inject/testing/a-review.ts';
import { aPolicy, OPTIONS } from '../../lib/inject/testing/shapes.ts';
import { LEFT_OUT_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import type { Container, PodManifest } from '../../lib/workloads/pod-spec.ts';
import { shrinkManagedFields } from './managed-fields.ts';
import { createWebhook } from './webhook.ts';

const volumeMounts = [{ name: 'conf', mountPath: '/conf' }];
const volumes = [{ name: 'conf', configMap: { name: 'web' } }];
const fieldsV1 = { 'f:spec': { 'f:containers': { 'k:{"name":"app"}': { 'f:name': {} } } } };
const POD = {
  metadata: { labels: { app: 'web' }, managedFields: [{ fieldsV1 }] },
  spec: { containers: [{ name: 'app', volumeMounts }], volumes },
};
const PROXY = {
  name: 'proxy',
  restartPolicy: 'Always',
  securityContext: { runAsUser: 1337, runAsNonRoot: true },
};

async function review(pod: PodManifest): Promise<PodManifest> {
  const handle = { signal: { process: 'app' } };
  const answer = createWebhook({
    inject: (it, policies) => injectEach(it, policies, OPTIONS),
    pin: async () => ({ kind: 'none', message: '' }),
    policiesFor: async () => [aPolicy({ sources: [{ configMap: { name: 'web' } }], handle })],
    onAnswer() {},
    log: { debug() {}, info() {}, warn() {}, error() {} },
    now: () => 0,
  });
  const { body } = await answer(
    shrinkManagedFields(Buffer.from(aReview({ object: pod }))).toString(),
  );
  return jsonPatch.applyPatch(structuredClone(pod), (answerIn(body).patch ?? []) as Operation[])
    .newDocument;
}

function prepend({ spec, ...pod }: PodManifest, container: Container): PodManifest {
  return { ...pod, spec: { ...spec, initContainers: [container, ...(spec.initContainers ?? [])] } };
}

function assertInjected({ metadata, spec }: PodManifest, order: string): void {
  assert.equal(metadata?.annotations?.[LEFT_OUT_ANNOTATION], undefined);
  assert.equal(spec.initContainers?.map(({ name }) => name).join(), order);
}

test('the sidecar stays behind a proxy, and ignores its user, in both orders', async () => {
  for (const pod of [POD, await review(POD)])
    assertInjected(await review(prepend(pod, PROXY)), 'proxy,fleet-reload');
});

test('the sidecar starts before a proxy that reads its files', async () => {
  const pod = prepend(await review(POD), { ...PROXY, volumeMounts });
  assertInjected(await review(pod), 'fleet-reload,proxy');
});

test('a pod with the sidecar is not left out, although the second review objects', async () => {
  const pod = prepend(await review(POD), {
    ...PROXY,
    envFrom: [{ configMapRef: { name: 'web' } }],
  });
  assertInjected(await review(pod), 'proxy,fleet-reload');
});

test('a pod with the sidecar is not left out, although the first review objected', async () => {
  const pod = await review({ ...POD, spec: { ...POD.spec, volumes: [] } });
  assert.ok(pod.metadata?.annotations?.[LEFT_OUT_ANNOTATION]);
  assertInjected(await review({ ...pod, spec: POD.spec }), 'fleet-reload');
});

test("the sidecar starts before a mesh's redirect, if only the app's own sidecar follows that", async () => {
  const written = { ...fieldsV1['f:spec'], 'f:initContainers': { 'k:{"name":"logs"}': {} } };
  const metadata = { ...POD.metadata, managedFields: [{ fieldsV1: { 'f:spec': written } }] };
  const pod = prepend({ ...POD, metadata }, { name: 'logs', restartPolicy: 'Always' });
  assertInjected(await review(prepend(pod, { name: 'redirect' })), 'fleet-reload,redirect,logs');
});
