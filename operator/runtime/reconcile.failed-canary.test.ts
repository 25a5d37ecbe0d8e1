/**
 * A StatefulSet has the delivery Watch only because it holds state. Its release has failed, and its
 * canary web-2 still runs the refused content, and is not Ready.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { readConfigShape } from '../../lib/delivery/config-shape.ts';
import { hasChanged } from '../../lib/sources/refused-config-maps.ts';
import { configMap } from '../../lib/sources/source-kinds.ts';
import { GENERATED_LABEL } from '../../lib/workloads/pod-marks.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { NOW, REVERTED, r1, r2, setUp, statusEntryOf } from './testing/a-leader.ts';

const owner = workloadId('StatefulSet', 'web');
const labels = { app: 'web' };
const spec = {
  containers: [{ name: 'app', volumeMounts: [{ name: 'web', mountPath: '/etc/app' }] }],
  volumes: [{ name: 'web', configMap: { name: 'web' } }],
};

async function playRelease(annotations: Record<string, string>) {
  let now = NOW;
  let live = r1;
  const removed: string[] = [];
  const files = new Map<string, typeof r1>();
  const createPod = (ordinal: number, templateHash: string, content: typeof r1) => {
    const uid = `web-${ordinal}@${now}`;
    files.set(uid, content);
    const times = { bornAt: now, begunAt: now, readySince: now, firstReadyAt: now };
    const refersTo = ['ConfigMap/web-stable'];
    const place = { namespace: 'shop', labels, owner, templateHash, phase: 'Running' };
    return {
      uid,
      name: `web-${ordinal}`,
      ...place,
      ...times,
      containers: [],
      managed: true,
      refersTo,
    };
  };
  let pods = [0, 1, 2].map((i) => createPod(i, 'web-a', r1));
  const createTemplate = (hash: string, number: number) => ({
    name: `web-${hash}`,
    owner,
    labels,
    number,
    spec: 'same',
    checksums: [`checksum${hash}`],
    since: now,
    usages: { 'ConfigMap/web': 'C web/0' },
  });
  const templates = [createTemplate('a', 1)];
  const policy = ReloadPolicy.parse({
    ...REVERTED,
    metadata: { ...REVERTED.metadata, labels: { [GENERATED_LABEL]: 'web' } },
    spec: {
      sources: [{ configMap: { name: 'web' } }],
      targets: { workload: { kind: 'StatefulSet', name: 'web' } },
      handle: { fileWatch: {} },
      gates: { errors: { mode: 'Disabled' } },
    },
    status: { stableRevision: r1.name, rollout: 0, revisions: [statusEntryOf(r1)] },
  });
  const uidIn = (address: string) => [...files.keys()].find((uid) => address.includes(uid)) ?? '';
  const { context, reconcileOnce, status } = setUp(policy, {
    now: () => now,
    pods: { list: () => pods },
    reloads: { get() {}, list: () => [] },
    templatesOf: () => templates,
    workloadOf: () => ({
      owner,
      wanted: 3,
      surge: 0,
      unavailable: 1,
      firstOrdinal: 0,
      minReadyMs: 0,
      stuck: null,
    }),
    shapeOf: () => readConfigShape({ spec }, annotations),
    classOf() {},
    podOf: (uid: string) => pods.find((it) => it.uid === uid),
    discovery: { stateOf: async () => 'config' },
    link: {
      report: (address: string) => {
        const { name: revision, content } = files.get(uidIn(address)) ?? r1;
        const running = { revision, content, at: NOW, proof: 'Booted' };
        return { link: { kind: 'connected' }, booted: true, running, asked: null, refused: null };
      },
      assign() {},
      withdraw() {},
      handleFault() {},
      check() {},
      tellSeen() {},
    },
    sources: {
      read: async () => ({
        kind: 'present',
        revision: live,
        observed: [],
        changedBy: null,
        editedAt: new Map(),
      }),
    },
  });
  Object.assign(context.policies, { list: () => [context.policies.get('shop/web')] });
  const remove = async (path: string) => {
    const ordinal = Number(/pods\/web-(\d)/.exec(path)?.[1]);
    removed.push(`web-${ordinal}`);
    pods = pods.with(ordinal, createPod(ordinal, 'web-b', status()?.candidateRevision ? r2 : r1));
  };
  Object.assign(context.kube, {
    remove,
    get: async () => null,
    create: async (path: string, body: object) => {
      if (path.endsWith('/eviction')) await remove(path);
      return body;
    },
  });
  const run = async (steps: number) => {
    for (let i = 0; i < steps; i++, now += 5000) await reconcileOnce();
  };

  await run(12);
  live = r2;
  templates.push(createTemplate('b', 2));
  await run(4);
  assert.deepEqual(removed, ['web-2'], status()?.message ?? '');
  pods = pods.map((pod, i) =>
    i === 2 ? Object.assign({}, pod, { readySince: undefined, unreadySince: now }) : pod,
  );
  await run(120);
  return {
    removed,
    memory: status()?.memory,
    outcome: status()?.outcome,
    message: status()?.message ?? '',
  };
}

test('the canary of a failed release is replaced, because its app may never read the old files', async () => {
  const { removed, outcome, message } = await playRelease({});
  assert.deepEqual([removed, outcome], [['web-2', 'web-2'], 'RolledBack'], message);
});

test('the canary stays if the workload says that its app watches its files', async () => {
  const { removed, message } = await playRelease({ 'fleetreload.dev/delivery': 'Watch' });
  assert.deepEqual(removed, ['web-2'], message);
});

test('the webhook learns which checksums are no sign of a later edit', async () => {
  const { memory } = await playRelease({});
  assert.deepEqual(memory?.refusedChecksums, ['checksuma', 'checksumb']);
});

test('the webhook learns which content of the ConfigMap was refused', async () => {
  const refused = (await playRelease({})).memory?.sources?.flatMap((it) => it.refused ?? []) ?? [];
  const keying = { namespace: 'shop', token: 'token' };
  const findRefused = ({ sources }: typeof r1) => {
    const object = configMap.bodyOf(sources[0]?.files ?? []) as never;
    return refused.filter((it) => !hasChanged(it, object, keying)).map((it) => it.object);
  };
  assert.deepEqual([findRefused(r2), findRefused(r1)], [['web'], []]);
});
