/** Test fixture: whole reconciles of a workload whose pods have the sidecar. */

import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { readConfigShape } from '../../../lib/delivery/config-shape.ts';
import { volumeSizeMib } from '../../../lib/inject/sidecar-resources.ts';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import { SIDECAR_CONTAINER } from '../../../lib/workloads/pod-marks.ts';
import type { PodSpec } from '../../../lib/workloads/pod-spec.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { NOW, REVERTED, r1, setUp, statusEntryOf } from './a-leader.ts';

type Options = {
  /** Replaces fields of the pod with that number. The first pod is 1. */
  readonly podFields?: (number: number) => object;
  readonly policyFields?: object;
  readonly labels?: Readonly<Record<string, string>>;
  readonly spec?: PodSpec;
};

/** Three pods that run r1, while the sources have `edit`. A deleted pod comes back at once. */
export function createSidecarApp(
  kind: 'DaemonSet' | 'StatefulSet',
  edit: RevisionContent,
  { podFields, policyFields, labels = {}, spec = { containers: [{ name: 'app' }] } }: Options = {},
) {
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
      ...podFields?.(seen.created),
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
    metadata: { ...REVERTED.metadata, labels },
    spec: {
      ...REVERTED.spec,
      targets: { workload: { kind, name: 'web' } },
      waves: [1, '100%'].map((upTo) => ({ upTo, bake: '5s' })),
      gates: { errors: { mode: 'Disabled' } },
      ...policyFields,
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
      shapeOf: () => readConfigShape({ spec }, {}),
      classOf() {},
      discovery: { stateOf: async () => 'config', versionOf: () => null },
      slots: { offer() {}, limit() {}, fence() {}, expected: () => [] },
      sources: { read: async () => ({ ...reading, revision: edit }) },
    },
    {
      withOwnDigest: async (_: string, ref: string) => ref,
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
  return {
    context,
    run,
    seen,
    status,
    phases,
    pods: () => pods,
    now: () => now,
    deletePods: () => (pods = []),
  };
}
