/**
 * Test fixture: whole reconciles of a DaemonSet that reads the ConfigMap `web`, with the default
 * waves. It recreates each pod at once, with the revision that the leader offers.
 */

import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Source } from '../../../crds/source.ts';
import { readConfigShape } from '../../../lib/delivery/config-shape.ts';
import { revisionOf, type SourceContent } from '../../../lib/sources/content.ts';
import {
  COPY_LABEL,
  isPin,
  pinnedName,
  SOURCE_ANNOTATION,
  type SourceRef,
} from '../../../lib/sources/revisions.ts';
import { sourceOf } from '../../../lib/sources/testing/a-store.ts';
import { GENERATED_LABEL } from '../../../lib/workloads/pod-marks.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { createDiscovery } from '../../observe/sources/discover.ts';
import { SEES_ALL } from '../../observe/testing/all-rights.ts';
import type { Offer } from '../../webhook/slots/offer.ts';
import { createLeaderCache } from '../context.ts';
import { NOW, REVERTED, setUp, statusEntryOf } from './a-leader.ts';

const COPY = { labels: { [COPY_LABEL]: 'revision' }, annotations: { [SOURCE_ANNOTATION]: 'web' } };
const CRASH = { cause: 'ended', message: 'container app ended with exit code 1', words: null };
const STEP_SECONDS = 5;

type Options = {
  readonly replicas?: number;
  /** More ConfigMaps, which never change. */
  readonly others?: readonly string[];
  readonly container?: object;
  readonly bindingClass?: string;
  readonly isWritten?: boolean;
  /** The written policy has no `handle`. */
  readonly hasNoHandle?: boolean;
  /** Fields of the policy's spec. */
  readonly policyFields?: object;
  readonly kind?: 'DaemonSet' | 'StatefulSet' | 'Deployment';
  /** The only keys of `web` that the pods read. */
  readonly keysRead?: readonly string[];
  /** More fields of the workload's model. */
  readonly workload?: object;
};

export function createApp({
  replicas = 3,
  others = [],
  container,
  bindingClass,
  isWritten,
  hasNoHandle,
  policyFields,
  kind = 'DaemonSet',
  keysRead,
  workload,
}: Options) {
  let now = NOW;
  let offer: Offer | undefined;
  const names = [...others, 'web'];
  const owner = workloadId(kind, 'web');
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

  const createPod = (pins: readonly SourceRef[], ordinal: number) => {
    const uid = `web-${++seen.created}`;
    const pinOf = (name: string) => pins.find((it) => it.name === name)?.digest;
    const version = versionOf(pinOf('web'));
    const refer = (name: string, digest = pinOf(name)) =>
      `ConfigMap/${digest ? pinnedName(name, digest) : name}`;
    return {
      uid,
      name: kind === 'StatefulSet' ? `web-${ordinal}` : uid,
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
      ...(keysRead && { keysRead: keysRead.map((key) => `${refer('web')}/${key}`) }),
      ...(pins.length > 0 && { slot: uid }),
      ...(versions[version]?.isBad
        ? { unreadySince: now }
        : { readySince: now, firstReadyAt: now }),
    };
  };
  const stable = revisionOf(names.map((name) => contentAt(name, 0)));
  let pods = Array.from({ length: replicas }, (_, i) => createPod(stable.sources, i));
  const findFreeOrdinal = () =>
    [...Array(replicas).keys()].find((i) => pods.every(({ name }) => name !== `web-${i}`)) ?? 0;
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
      targets: { workload: { kind, name: 'web' } },
      ...policyFields,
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
        ...workload,
      }),
      shapeOf: () => readConfigShape({ spec }, annotations),
      classOf() {},
      bindingClassIn: () => bindingClass ?? null,
      discovery: createDiscovery(
        { get: async (path) => ({ metadata: { name: 'web', ...(isPin(path) && COPY) } }) as never },
        () => '1',
        SEES_ALL,
      ),
      slots: {
        offer: (_: string, next: Offer) => (offer = next),
        limit() {},
        fence() {},
        expected: () => [],
      },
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
      loadPin: async (_: string, { name, digest }: SourceRef) => contentAt(name, versionOf(digest)),
      digestLive: async (_: string, { name }: SourceRef) => contentAt(name, -1).digest,
      withOwnDigest: async (_: string, ref: string) => ref,
    },
  );
  const { get } = context.policies;
  const own = { spec: policy.spec, overrides: {} };
  Object.assign(context.policies, { get: (key: string) => ({ ...get(key), own, hasNoHandle }) });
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
        pods = [
          ...pods,
          createPod(
            (slots > 0 ? offer?.candidate : offer?.stable)?.sources ?? [],
            findFreeOrdinal(),
          ),
        ];
      const lags = pods.map(({ version }) =>
        version < 0 ? 0 : (now - (versions[version + 1]?.at ?? now)) / 1000,
      );
      seen.lagSeconds = Math.max(seen.lagSeconds, ...lags);
    }
  };
  return {
    context,
    spec: policy.spec,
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
    /** Adds or changes one key of `web`. */
    setKey: async (key: string, text: string) => {
      const others = contentAt('web', -1).files.filter((it) => it.key !== key);
      const files = [...others, { key, bytes: Buffer.from(text) }];
      const content = { ...sourceOf(`${versions.length}`), files };
      versions.push({ content, at: now, isBad: false });
      await run(300);
    },
    crashFirstPod: () => {
      const crash = { readySince: undefined, unreadySince: now, trouble: CRASH };
      pods = pods.map((pod, i) => (i === 0 ? Object.assign({}, pod, crash) : pod));
    },
    deletePods: () => (pods = []),
    restartOperator: () => Object.assign(context, { cache: createLeaderCache(() => now) }),
    countPinned: () => pods.filter(({ version }) => version >= 0).length,
    liveSources: () =>
      status()?.deliveries?.flatMap(({ name, delivery }) => (delivery === 'Live' ? name : [])),
    protection: () => status()?.conditions?.find(({ type }) => type === 'Protected')?.message ?? '',
  };
}
