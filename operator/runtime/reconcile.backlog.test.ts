/**
 * Runs whole reconciles while the ConfigMap `web` keeps changing (I24). The policy has the default
 * waves. Its DaemonSet recreates each pod at once, with the revision that the leader offers.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Source } from '../../crds/source.ts';
import { readConfigShape } from '../../lib/delivery/config-shape.ts';
import { DELIVERY_ANNOTATION, GENERATED_LABEL } from '../../lib/kube/pod-marks.ts';
import { workloadId } from '../../lib/kube/workload-id.ts';
import { revisionOf, type SourceContent } from '../../lib/sources/content.ts';
import {
  COPY_LABEL,
  isPin,
  pinnedName,
  SOURCE_ANNOTATION,
  type SourceRef,
} from '../../lib/sources/revisions.ts';
import { sourceOf } from '../../lib/sources/testing/a-store.ts';
import { createDiscovery } from '../observe/sources/discover.ts';
import { SEES_ALL } from '../observe/testing/all-rights.ts';
import type { Offer } from '../webhook/slots/offer.ts';
import { createLeaderCache } from './context.ts';
import { NOW, REVERTED, setUp, statusEntryOf } from './testing/a-leader.ts';

const COPY = { labels: { [COPY_LABEL]: 'revision' }, annotations: { [SOURCE_ANNOTATION]: 'web' } };
const STEP_SECONDS = 5;
/** A default rollout bakes for 180 s, and its pods take a few steps to start. */
const TWO_ROLLOUTS_SECONDS = 2 * 210;

for (const [replicas, every, others] of [
  [3, 60, []],
  [3, 10, ['db']],
  [20, 60, ['db']],
] as const)
  test(`${replicas} pods keep up with an edit every ${every} s, and their restarts end`, async () => {
    const app = createApp({ replicas, others });
    await app.edit(1200 / every, every);
    assert.ok(app.seen.lagSeconds <= TWO_ROLLOUTS_SECONDS, `${app.seen.lagSeconds} s behind`);
    assert.deepEqual(
      [app.liveSources(), app.countPinned(), app.status()?.phase],
      [['web'], 0, 'Healthy'],
      app.status()?.message ?? '',
    );
    assert.match(app.protection(), /changed faster than.*add ConfigMap\/web=Restart/);

    const { created } = app.seen;
    app.restartOperator();
    await app.edit(3, 60);
    assert.deepEqual([app.liveSources(), app.seen.created], [['web'], created]);
    assert.equal(app.events.filter((it) => it === 'ReadsLive').length, 1);

    app.annotations[DELIVERY_ANNOTATION] = 'ConfigMap/web=Restart';
    await app.run(10);
    await app.edit(1, 300);
    assert.deepEqual([app.liveSources(), app.countPinned()], [[], replicas]);
  });

for (const [edits, every] of [
  [4, 60],
  [8, 120],
  [40, 5],
] as const)
  test(`${edits} corrections that are ${every} s apart keep their protection`, async () => {
    const app = createApp({});
    await app.edit(edits, every);
    await app.run(TWO_ROLLOUTS_SECONDS);
    assert.deepEqual([app.liveSources(), app.status()?.phase], [[], 'Healthy']);
    assert.doesNotMatch(app.protection(), /faster/);
  });

for (const [options, what] of [
  [{ container: { envFrom: [{ configMapRef: { name: 'web' } }] } }, 'is also a variable'],
  [
    { container: { volumeMounts: [{ name: 'web', mountPath: '/a', subPath: 'a' }] } },
    'has a subPath',
  ],
  [{ bindingClass: 'careful' }, 'is under a binding class'],
] as const)
  test(`a source that ${what} keeps its rollouts, and no pod starves`, async () => {
    const app = createApp(options);
    await app.edit(16, 60);
    assert.deepEqual(app.liveSources(), []);
    assert.ok(app.seen.lagSeconds <= TWO_ROLLOUTS_SECONDS, `${app.seen.lagSeconds} s behind`);
    assert.match(app.protection(), /coming faster than they roll out/);
  });

test('a writer whose file was refused within the hour keeps its waves', async () => {
  const app = createApp({});
  await app.edit(1, 400, 'bad');
  assert.equal(app.status()?.quarantined?.length, 1);
  await app.edit(16, 60);
  assert.deepEqual(app.liveSources(), []);
});

test('a written policy only warns', async () => {
  const app = createApp({ isWritten: true });
  await app.edit(16, 20);
  assert.deepEqual([app.countPinned(), app.status()?.rollout], [3, 16]);
  assert.match(app.protection(), /onNewRevision: Finish/);
});

type Options = {
  readonly replicas?: number;
  /** More ConfigMaps, which never change. */
  readonly others?: readonly string[];
  readonly container?: object;
  readonly bindingClass?: string;
  readonly isWritten?: boolean;
};

function createApp({ replicas = 3, others = [], container, bindingClass, isWritten }: Options) {
  let now = NOW;
  let offer: Offer | undefined;
  const names = [...others, 'web'];
  const owner = workloadId('DaemonSet', 'web');
  const seen = { created: 0, lagSeconds: 0 };
  const annotations: Record<string, string> = {};
  const first = sourceOf('first');
  const versions = [{ content: first, at: now, isBad: false }];
  const versionOf = (digest: string | null | undefined) =>
    versions.findIndex(({ content }) => content.digest === digest);
  const contentAt = (name: string, version: number): SourceContent => ({
    ...((name === 'web' && versions.at(version)?.content) || first),
    name,
  });

  const createPod = (pins: readonly SourceRef[]) => {
    const uid = `web-${++seen.created}`;
    const pinOf = (name: string) => pins.find((it) => it.name === name)?.digest;
    const version = versionOf(pinOf('web'));
    const refer = (name: string, digest = pinOf(name)) =>
      `ConfigMap/${digest ? pinnedName(name, digest) : name}`;
    return {
      uid,
      name: uid,
      namespace: 'shop',
      labels: {},
      owner,
      templateHash: null,
      phase: 'Running',
      containers: [],
      bornAt: now,
      begunAt: now,
      /** -1 if the pod reads `web` live. */
      version,
      refersTo: names.map((name) => refer(name)),
      ...(pins.length > 0 && { slot: uid }),
      ...(versions[version]?.isBad
        ? { unreadySince: now }
        : { readySince: now, firstReadyAt: now }),
    };
  };
  const stable = revisionOf(names.map((name) => contentAt(name, 0)));
  let pods = Array.from({ length: replicas }, () => createPod(stable.sources));
  const spec = {
    containers: [
      {
        name: 'app',
        volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })),
        ...container,
      },
    ],
    volumes: names.map((name) => ({ name, configMap: { name } })),
  };
  const policy = ReloadPolicy.parse({
    ...REVERTED,
    metadata: { ...REVERTED.metadata, labels: isWritten ? {} : { [GENERATED_LABEL]: 'web' } },
    spec: {
      targets: { workload: { kind: 'DaemonSet', name: 'web' } },
      className: bindingClass,
      gates: { errors: { mode: 'Disabled' } },
    },
    status: { stableRevision: stable.name, rollout: 0, revisions: [statusEntryOf(stable)] },
  });
  const { context, reconcileOnce, status, events } = setUp(
    policy,
    {
      now: () => now,
      pods: { list: () => pods },
      reloads: { get() {}, list: () => [] },
      workloadOf: () => ({
        owner,
        wanted: replicas,
        surge: 0,
        unavailable: Math.ceil(replicas / 4),
        minReadyMs: 0,
        stuck: null,
      }),
      shapeOf: () => readConfigShape({ spec }, annotations),
      classOf() {},
      bindingClassIn: () => bindingClass ?? null,
      discovery: createDiscovery(
        { get: async (path) => ({ metadata: { name: 'web', ...(isPin(path) && COPY) } }) as never },
        () => '1',
        SEES_ALL,
      ),
      slots: { offer: (_: string, next: Offer) => (offer = next), hold() {}, expected: () => [] },
      sources: {
        read: async (_: string, sources: readonly Source[]) => ({
          kind: 'present',
          revision: revisionOf(sources.map(({ name }) => contentAt(name, -1))),
          observed: [],
          changedBy: null,
          editedAt: new Map(),
        }),
      },
    },
    {
      load: async (_: string, refs: readonly SourceRef[]) =>
        revisionOf(refs.map(({ name, digest }) => contentAt(name, versionOf(digest)))),
      withOwnDigest: async (_: string, ref: string) => ref,
    },
  );
  const { get } = context.policies;
  const own = { spec: policy.spec, overrides: {} };
  Object.assign(context.policies, { get: (key: string) => ({ ...get(key), own }) });
  const { create } = context.kube;
  const remove = async (path: string) => {
    pods = pods.filter(({ name }) => !path.split('/pods/')[1]?.split('/').includes(name));
  };
  Object.assign(context.kube, {
    remove,
    get: async () => null,
    create: async (path: string, body: object) => {
      await (path.endsWith('/eviction') ? remove(path) : create(path, body));
      return body;
    },
  });

  const run = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed += STEP_SECONDS) {
      now += STEP_SECONDS * 1000;
      while ((await reconcileOnce()) === now && pods.length === replicas);
      for (let slots = offer?.freeSlots ?? 0; pods.length < replicas; slots--)
        pods = [...pods, createPod((slots > 0 ? offer?.candidate : offer?.stable)?.sources ?? [])];
      const lags = pods.map(({ version }) =>
        version < 0 ? 0 : (now - (versions[version + 1]?.at ?? now)) / 1000,
      );
      seen.lagSeconds = Math.max(seen.lagSeconds, ...lags);
    }
  };
  return {
    run,
    seen,
    status,
    events,
    annotations,
    edit: async (times: number, everySeconds: number, quality = 'good') => {
      for (let i = 0; i < times; i++) {
        versions.push({
          content: sourceOf(`${versions.length}`),
          at: now,
          isBad: quality === 'bad',
        });
        await run(everySeconds);
      }
    },
    restartOperator: () => Object.assign(context, { cache: createLeaderCache(() => now) }),
    countPinned: () => pods.filter(({ version }) => version >= 0).length,
    liveSources: () =>
      status()?.deliveries?.flatMap(({ name, delivery }) => (delivery === 'Live' ? name : [])),
    protection: () => status()?.conditions?.find(({ type }) => type === 'Protected')?.message ?? '',
  };
}
