/** Runs whole reconciles after a person has chosen another way for edits to reach the pods. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { readConfigShape } from '../../lib/delivery/config-shape.ts';
import { toPolicyFields } from '../../lib/delivery/delivery-fields.ts';
import type { Delivery } from '../../lib/model/delivery.ts';
import { DELIVERY_ANNOTATION, GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { deliveriesOfPolicy } from '../observe/workloads/observe-deliveries.ts';
import { REVERTED, r2 } from './testing/a-leader.ts';
import { createSidecarApp } from './testing/a-sidecar-app.ts';
import { createApp } from './testing/an-app.ts';

test('a written policy that only observes names the pods that are still pinned', async () => {
  const app = createApp({ isWritten: true, policyFields: { mode: 'Observe' } });
  await app.edit(1, 60);
  assert.equal(app.seen.created, 3, 'no pod is replaced');
  assert.equal(app.status()?.phase, 'Paused');
  assert.match(app.status()?.message ?? '', /no edit reaches .*web-1/);
});

test('a written policy reports the pods that keep the copy of a source that it has dropped', async () => {
  const policyFields = { sources: [{ configMap: { name: 'other' } }] };
  const app = createApp({ isWritten: true, others: ['other'], policyFields });
  const usages = { 'ConfigMap/web': 'C web/0', 'ConfigMap/other': 'C other/0' };
  const template = { name: 'web-1', owner: workloadId('DaemonSet', 'web'), number: 1, usages };
  Object.assign(app.context, { templatesOf: () => [{ ...template, labels: {}, since: 0 }] });
  await app.run(30);
  assert.equal(app.status()?.phase, 'Paused');
  assert.match(app.status()?.message ?? '', /3 pods are still pinned/);
});

test('pin replaces the pinned pods of a workload that is switched to Watch', async () => {
  const handle = { fileWatch: {}, restartOn: { variables: true } };
  const sources = [{ configMap: { name: 'web' } }];
  const app = createApp({ policyFields: { mode: 'Pin', sources, handle } });
  app.annotations['fleetreload.dev/delivery'] = 'Watch';
  await app.run(20);
  assert.equal(app.status()?.memory?.progress?.startedBy?.kind, 'Pin');
  assert.ok(app.seen.created > 3, app.status()?.message);
});

for (const delivery of ['Live', 'web=Live'])
  test(`pods that keep their pin after a switch to ${delivery} are reported`, async () => {
    const app = createApp({ others: ['other'] });
    await app.run(10);
    app.annotations['fleetreload.dev/delivery'] = delivery;
    await app.run(30);
    assert.equal(app.seen.created, 3, 'no pod is replaced');
    assert.equal(app.status()?.phase, 'Paused');
    assert.match(app.status()?.message ?? '', /3 pods are still pinned/);
  });

const WITH_SIDECAR = ['Watch', 'Reload', 'Auto'] as const;
type Choice = Delivery | 'Auto';

/** nginx has a profile, so it can have each delivery. */
const NGINX = { image: 'nginx:1.27', volumeMounts: [{ name: 'web', mountPath: '/etc/nginx' }] };
const POD_SPEC = {
  containers: [{ name: 'app', ...NGINX }],
  volumes: [{ name: 'web', configMap: { name: 'web' } }],
};

/** The sources and the handle that the operator writes into a generated policy. */
async function generateFields(choice: Choice, hasPinnedPods: boolean) {
  const { context, annotations, spec } = createApp({ container: NGINX });
  annotations[DELIVERY_ANNOTATION] = choice;
  const metadata = { ...REVERTED.metadata, labels: { [GENERATED_LABEL]: 'web' } };
  const deliveries = await deliveriesOfPolicy({ ...REVERTED, metadata, spec }, context);
  assert.ok(deliveries);
  const fields = toPolicyFields(deliveries, readConfigShape({ spec: POD_SPEC }, {}), hasPinnedPods);
  const { sources, handle } = ReloadPolicy.parse({
    ...REVERTED,
    spec: { targets: spec.targets, ...fields },
  }).spec;
  return {
    fields: { sources: fields.sources, handle: fields.handle },
    parsed: { sources, handle },
  };
}

const STABLE = /is stable: (the pods were replaced\. )?3 pods stayed Ready/;
const NEXT_POD = /is waiting for the next pod/;
const STILL_PINNED = /3 of 3 pods are still pinned/;
const MAY_BE_OLDER = /3 of 3 pods may run older content/;
const FOLLOW_KUBELET = /3 of 3 pods have no working sidecar, and get edits as without Fleet Reload/;

/** `replaced`: how many of the three pods the edit replaces. */
const SWITCHES = [
  ...(['Restart', 'NextStart'] as const).flatMap((from) => [
    { from, to: 'Live', replaced: 0, phase: 'Paused', says: STILL_PINNED } as const,
    ...WITH_SIDECAR.map((to) => ({ from, to, replaced: 3, phase: 'Healthy', says: STABLE })),
  ]),
  { from: 'Restart', to: 'NextStart', replaced: 0, phase: 'Healthy', says: NEXT_POD },
  { from: 'NextStart', to: 'Restart', replaced: 3, phase: 'Healthy', says: STABLE },
  { from: 'Live', to: 'Restart', replaced: 3, phase: 'Healthy', says: STABLE },
  { from: 'Live', to: 'NextStart', replaced: 0, phase: 'Healthy', says: NEXT_POD },
  ...WITH_SIDECAR.flatMap((it) => [
    { from: 'Live', to: it, replaced: 0, phase: 'Healthy', says: FOLLOW_KUBELET } as const,
    { from: it, to: 'Restart', replaced: 3, phase: 'Healthy', says: STABLE } as const,
    { from: it, to: 'NextStart', replaced: 0, phase: 'Healthy', says: NEXT_POD } as const,
    { from: it, to: 'Live', replaced: 0, phase: 'Paused', says: MAY_BE_OLDER } as const,
  ]),
] as const;

for (const { from, to, replaced, phase, says } of SWITCHES)
  test(`after a switch from ${from} to ${to}, an edit replaces ${replaced} pods, and is ${phase}`, async () => {
    const app = createApp({ container: NGINX });
    const choose = async (choice: Choice, hasPinnedPods: boolean) => {
      app.annotations[DELIVERY_ANNOTATION] = choice;
      Object.assign(app.spec, (await generateFields(choice, hasPinnedPods)).parsed);
      await app.run(20);
    };
    const hasSidecar = WITH_SIDECAR.some((it) => it === from);
    // The sidecar of a generated policy also mounts the source itself.
    if (hasSidecar) giveSidecars(app, ['ConfigMap/web-stable', 'ConfigMap/web']);
    await choose(from, false);
    if (from === 'Live') {
      app.deletePods();
      await app.run(20);
    }
    await choose(to, from !== 'Live' && !hasSidecar);
    const { created } = app.seen;
    await edit(app);
    const message = app.status()?.message ?? '';
    assert.deepEqual([app.seen.created - created, app.status()?.phase], [replaced, phase], message);
    assert.match(message, says);
  });

for (const to of WITH_SIDECAR)
  test(`pods that have the sidecar reload an edit after a switch to ${to}`, async () => {
    const app = createSidecarApp('DaemonSet', r2, {
      labels: { [GENERATED_LABEL]: 'web' },
      policyFields: (await generateFields(to, false)).fields,
    });
    const shapeOf = () => readConfigShape({ spec: POD_SPEC }, { [DELIVERY_ANNOTATION]: to });
    Object.assign(app.context, { shapeOf });
    await app.run(400);
    assert.deepEqual([app.seen.reloads, app.seen.created, app.status()?.phase], [3, 3, 'Healthy']);
  });

for (const [pods, fields] of [
  ['the sidecar', {}],
  ['the sidecar and a pin', { slot: 'a' }],
] as const)
  test(`a written policy that is switched to handle.restart replaces pods with ${pods}`, async () => {
    const policyFields = { sources: [{ configMap: { name: 'web' } }] };
    const app = createApp({ isWritten: true, policyFields });
    giveSidecars(app, ['ConfigMap/web-stable'], fields);
    await app.run(20);
    assert.equal(app.seen.created, 3, 'the switch alone replaces no pod');
    await edit(app);
    assert.match(app.status()?.message ?? '', STABLE);
    assert.equal(app.seen.created, 6);
  });

test('handle.restart replaces no pod whose successor would have the sidecar again', async () => {
  const policyFields = { sources: [{ configMap: { name: 'web' } }] };
  const app = createApp({ isWritten: true, policyFields, workload: { hasSidecar: true } });
  giveSidecars(app, ['ConfigMap/web-stable']);
  await app.run(20);
  await edit(app);
  assert.equal(app.seen.created, 3);
  assert.match(app.status()?.message ?? '', /has the sidecar in its own template: remove it there/);
});

for (const [max, expected] of [
  [24, ['Restart', 'SidecarMemory']],
  [56, ['Reload', 'Auto']],
] as const)
  test(`Auto chooses ${expected[0]} if a LimitRange allows ${max} MiB`, async () => {
    const { context, annotations, spec } = createApp({ container: NGINX });
    annotations[DELIVERY_ANNOTATION] = 'Auto';
    Object.assign(context, { limitRanges: { list: () => [{ bounds: { memory: { max } } }] } });
    const metadata = { ...REVERTED.metadata, labels: { [GENERATED_LABEL]: 'web' } };
    const deliveries = await deliveriesOfPolicy({ ...REVERTED, metadata, spec }, context);
    assert.deepEqual(
      deliveries?.sources.flatMap(({ delivery, reason }) => [delivery, reason]),
      expected,
    );
  });

for (const [policy, options] of [
  ['a generated policy', {}],
  ['a policy without a handle', { isWritten: true, hasNoHandle: true }],
] as const)
  test(`${policy} restarts pods whose sidecar has failed, until Auto is set again`, async () => {
    const app = createApp(options);
    const choose = async (choice: Choice) => {
      app.annotations[DELIVERY_ANNOTATION] = choice;
      await app.run(20);
      return app.status()?.deliveries?.flatMap(({ delivery, reason }) => [delivery, reason]);
    };
    assert.deepEqual(await choose('Auto'), ['Watch', 'Auto']);
    Object.assign(app.status()?.memory ?? {}, { hasSidecarFailed: true });
    assert.deepEqual(await choose('Auto'), ['Restart', 'SidecarFailed']);
    await app.edit(60, 30);
    assert.notEqual((await choose('Auto'))?.[0], 'Watch', 'frequent edits bring no sidecar');
    await choose('Restart');
    assert.deepEqual(await choose('Auto'), ['Watch', 'Auto']);
  });

test('a failed sidecar leaves the handle of pods that hold state, and so their exemption', async () => {
  const app = createApp({ kind: 'StatefulSet', container: NGINX });
  app.annotations[DELIVERY_ANNOTATION] = 'Auto';
  await app.run(10);
  Object.assign(app.status()?.memory ?? {}, { hasSidecarFailed: true });
  await app.run(10);
  assert.equal(app.status()?.deliveries?.[0]?.delivery, 'Reload');
});

type App = ReturnType<typeof createApp>;

/** The first three pods have the sidecar in place of their pin. */
function giveSidecars({ context: { pods, link } }: App, refersTo: readonly string[], fields = {}) {
  Object.assign(link, { handleFault: () => null, check() {} });
  const { list } = pods;
  const sidecar = { slot: undefined, managed: true, refersTo, ...fields };
  const first = new Map(list().map((pod) => [pod.uid, { ...pod, ...sidecar }]));
  Object.assign(pods, { list: () => list().map((pod) => first.get(pod.uid) ?? pod) });
}

/** The source says when it was edited, which shows that the pods are older. */
async function edit(app: App): Promise<void> {
  const { sources, now } = app.context;
  const { read } = sources;
  const editedAt = new Map([['ConfigMap/web', now()]]);
  Object.assign(sources, {
    read: async (...args: Parameters<typeof read>) => ({ ...(await read(...args)), editedAt }),
  });
  await app.edit(1, 400);
}
