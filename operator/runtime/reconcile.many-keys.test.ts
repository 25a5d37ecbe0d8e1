/** Runs whole reconciles, in which a ConfigMap of pods with a sidecar grows to many keys. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import { readConfigShape } from '../../lib/delivery/config-shape.ts';
import { volumeSizeMib } from '../../lib/inject/sidecar-resources.ts';
import { type RevisionContent, revisionOf } from '../../lib/sources/content.ts';
import { sourceOf } from '../../lib/sources/testing/a-store.ts';
import { SIDECAR_CONTAINER } from '../../lib/workloads/pod-marks.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { findLargeEdit, sayNoRoom } from '../observe/pods/small-volumes.ts';
import { NOW, REVERTED, r1, setUp, statusEntryOf } from './testing/a-leader.ts';

const withKeys = (count: number) =>
  revisionOf([
    {
      ...sourceOf(`${count} keys`),
      files: Array.from({ length: count }, (_, i) => ({
        key: `k${i}`,
        bytes: Buffer.from(`${i}`),
      })),
    },
  ]);

test('pods are replaced one by one for 5,000 keys, and then reload the edit', async () => {
  const app = createApp('DaemonSet', withKeys(5_000));
  await app.run(300);
  assert.deepEqual([...app.phases], ['Progressing', 'Healthy']);
  assert.deepEqual(app.seen, { created: 6, mostMissing: 1, overflows: 0, reloads: 3 });
});

test('1,000 small keys fit into the pods as they are', async () => {
  const app = createApp('DaemonSet', withKeys(1_000));
  await app.run(300);
  assert.deepEqual(app.seen, { created: 3, mostMissing: 0, overflows: 0, reloads: 3 });
});

test('pods that hold state stay, and the edit follows when a person has restarted them', async () => {
  const app = createApp('StatefulSet', withKeys(5_000));
  await app.run(300);
  assert.deepEqual([...app.phases], ['Paused']);
  assert.match(
    app.status()?.message ?? '',
    /5000 keys.*web-1 stays.*StatefulSet.*kubectl delete pod/,
  );
  assert.equal(app.seen.created, 3);

  app.deletePods();
  await app.run(300);
  assert.equal(app.status()?.phase, 'Healthy');
  assert.deepEqual([app.seen.overflows, app.seen.reloads], [0, 3]);
});

test('an edit that preflight refuses replaces no pod', async () => {
  const app = createApp('DaemonSet', withKeys(5_000));
  Object.assign(app.context.checks, { verdictOn: () => ({ kind: 'failed', message: 'a typo' }) });
  await app.run(300);
  assert.deepEqual([app.seen.created, app.status()?.reasons?.[0]?.reason], [3, 'PreflightFailed']);
});

test('an undo to more keys than the pods have room for says what works instead', () => {
  const pods = [{ managed: true, volumeMib: { [SIDECAR_CONTAINER]: volumeSizeMib(0) } }] as never;
  assert.match(sayNoRoom(withKeys(5_000), REVERTED, pods) ?? '', /5000 keys.*into the sources/);
  assert.equal(sayNoRoom(withKeys(1_000), REVERTED, pods), null);
});

for (const [hasPods, isLarge, why] of [
  [true, true, 'waits for room while Kubernetes rolls a template out'],
  [false, false, 'goes with a new template, whose pods have room'],
] as const)
  test(`an edit with 5,000 keys ${why}`, () => {
    const owners = [{ templates: [{ hasPods }, { hasPods: true }] }];
    const reading = { kind: 'present', revision: withKeys(5_000) };
    const readings = {
      listed: { policy: REVERTED, workloads: { owners } },
      stored: { reading, progress: { stable: r1.name, candidate: null, quarantined: [] } },
    };
    assert.equal(findLargeEdit(readings as never) !== null, isLarge);
  });

/** Three pods that run r1, while the sources have `edit`. A deleted pod comes back at once. */
function createApp(kind: 'DaemonSet' | 'StatefulSet', edit: RevisionContent) {
  let now = NOW;
  const owner = workloadId(kind, 'web');
  const seen = { created: 0, mostMissing: 0, overflows: 0, reloads: 0 };
  const running = new Map<string, object>();
  const setRunning = (uid: string, { name, content }: RevisionContent, proof: string) =>
    running.set(uid, { revision: name, content, at: now, proof });
  const createPod = (files: number) => {
    const uid = `web-${++seen.created}`;
    setRunning(uid, r1, 'Booted');
    return {
      uid,
      name: uid,
      namespace: 'shop',
      labels: {},
      owner,
      templateHash: null,
      bornAt: now,
      begunAt: now,
      readySince: now,
      firstReadyAt: now,
      unreadySince: null,
      phase: 'Running',
      containers: [{ name: 'app', ready: true, starts: [now], id: uid, endedAt: null }],
      managed: true,
      refersTo: ['ConfigMap/web-stable'],
      volumeMib: { [SIDECAR_CONTAINER]: volumeSizeMib(files) },
    };
  };
  let pods = [0, 0, 0].map(createPod);
  now += 600_000;
  const assign = (uid: string, { revision }: { readonly revision: string }) => {
    const pod = pods.find((it) => it.uid === uid);
    if (pod === undefined || revision !== edit.name) return;
    // Five revisions, with a page for each file.
    const fits = 5 * 4096 * edit.files.length <= pod.volumeMib[SIDECAR_CONTAINER] * 2 ** 20;
    if (!fits) return void seen.overflows++;
    if (Reflect.get(running.get(uid) ?? {}, 'revision') === revision) return;
    seen.reloads++;
    setRunning(uid, edit, 'Confirmed');
  };
  const policy = ReloadPolicy.parse({
    ...REVERTED,
    spec: {
      ...REVERTED.spec,
      targets: { workload: { kind, name: 'web' } },
      waves: [1, '100%'].map((upTo) => ({ upTo, bake: '5s' })),
      gates: { errors: { mode: 'Disabled' } },
    },
    status: { stableRevision: r1.name, rollout: 0, revisions: [statusEntryOf(r1)] },
  });
  const reading = { kind: 'present', observed: [], changedBy: null, editedAt: new Map() };
  const { context, reconcileOnce, status } = setUp(
    policy,
    {
      now: () => now,
      pods: { list: () => pods },
      podOf: (uid: string) => pods.find((it) => it.uid === uid),
      reloads: { get() {}, list: () => [] },
      workloadOf: () => ({
        owner,
        wanted: 3,
        surge: 0,
        unavailable: 1,
        minReadyMs: 0,
        stuck: null,
      }),
      shapeOf: () => readConfigShape({ spec: { containers: [{ name: 'app' }] } }, {}),
      classOf() {},
      slots: { offer() {}, limit() {}, hold() {}, expected: () => [] },
      sources: { read: async () => ({ ...reading, revision: edit }) },
    },
    {
      load: async (_: string, [ref]: RevisionContent['sources']) =>
        [r1, edit].find((it) => it.sources[0]?.digest === ref?.digest),
    },
  );
  Object.assign(context.link, {
    report: (uid: string) => ({
      link: { kind: 'connected' },
      booted: true,
      asked: null,
      refused: null,
      running: running.get(uid) ?? null,
    }),
    assign,
    handleFault: () => null,
    check() {},
  });
  const remove = async (path: string) => {
    pods = pods.filter(({ name }) => !path.split('/pods/')[1]?.split('/').includes(name));
    seen.mostMissing = Math.max(seen.mostMissing, 3 - pods.length);
  };
  Object.assign(context.kube, {
    remove,
    get: async () => null,
    create: async (path: string, body: object) => {
      if (path.endsWith('/eviction')) await remove(path);
      return body;
    },
  });

  const phases = new Set<string | undefined>();
  const run = async (seconds: number) => {
    for (const end = now + seconds * 1000; now < end; now += 5_000) {
      // The webhook sizes the volumes of a new pod by the status.
      while (pods.length < 3) pods = [...pods, createPod(status()?.memory?.files ?? 0)];
      for (let isDue = true; isDue; phases.add(status()?.phase))
        isDue = (await reconcileOnce()) === now && pods.length === 3;
    }
  };
  return { context, run, seen, status, phases, deletePods: () => (pods = []) };
}
