import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { createPinning } from '../../operator/webhook/pinning.ts';
import { createSlots } from '../../operator/webhook/slots/slots.ts';
import { type PodManifest, type Referring, referencesIn } from '../workloads/pod-spec.ts';
import { stripPod } from '../workloads/pods.ts';
import { hasSidecarOf } from './inject.ts';
import { neededVolumeMib } from './sidecar-resources.ts';
import { inject } from './testing/inject-all.ts';
import { aPolicy, OPTIONS, type Shape, shapes } from './testing/shapes.ts';

// A shape is a file in golden/: a policy, a pod, and the expected result of the injection.
for (const { name, why, policy, pod, answer } of shapes()) {
  test(`${name}: ${why}`, () => {
    const before = structuredClone(pod);
    const injection = inject(pod, [policy], OPTIONS);
    assert.deepEqual(pod, before, 'the input pod is not modified');
    assert.deepEqual(injection, answer);
    if (injection.kind !== 'injected') return;
    const again = inject(injection.pod, [policy], { ...OPTIONS, image: 'localhost/another:1' });
    assert.deepEqual(again, injection, 'injection is idempotent');
  });
}

test("Velero's file system backup skips each emptyDir that the injection has made", () => {
  const excludes = 'backup.velero.io/backup-volumes-excludes';
  for (const { name, policy, pod } of shapes()) {
    const annotations = { ...pod.metadata?.annotations, [excludes]: 'own' };
    const marked = { ...pod, metadata: { ...pod.metadata, annotations } };
    const injection = inject(marked, [policy], OPTIONS);
    if (injection.kind !== 'injected') continue;
    const listEmptyDirs = ({ spec }: PodManifest) =>
      new Set(spec.volumes?.filter((it) => it.emptyDir).map((it) => it.name));
    const added = listEmptyDirs(injection.pod).difference(listEmptyDirs(pod));
    const excluded = new Set(injection.pod.metadata?.annotations?.[excludes]?.split(','));
    assert.ok(excluded.isSupersetOf(added.add('own')), name);
    assert.ok(!excluded.has('tmp'), name);
  }
});

test("Velero's restore-wait stays first, and keeps its mounts", () => {
  const { policy, pod } = nginxShape();
  const first = inject(pod, [policy], OPTIONS);
  assert.equal(first.kind, 'injected');
  const volumeMounts = [{ name: 'web-config', mountPath: '/restores/web-config' }];
  const wait = { name: 'restore-wait', volumeMounts };
  const initContainers = [wait, ...(first.pod.spec.initContainers ?? [])];
  const restored = { ...first.pod, spec: { ...first.pod.spec, initContainers } };
  assert.deepEqual(inject(restored, [policy], OPTIONS), { ...first, pod: restored });
});

test("the sidecar's pull Secrets follow the pod's own, and none is named twice", () => {
  const { policy, pod } = nginxShape();
  const imagePullSecrets = [{ name: 'own' }, { name: 'both' }];
  const options = { ...OPTIONS, pullSecrets: ['ours', 'both'] };
  const injection = inject({ ...pod, spec: { ...pod.spec, imagePullSecrets } }, [policy], options);
  assert.equal(injection.kind, 'injected');
  assert.deepEqual(injection.pod.spec.imagePullSecrets, [...imagePullSecrets, { name: 'ours' }]);
  assert.deepEqual(inject(injection.pod, [policy], options), injection);
});

for (const [count, bytes] of [
  [1, 4 << 20],
  [350, 8_193],
  [1_023, 4_097],
  [5_000, 0],
  [5_000, 838],
] as const)
  test(`the operator sees room in a pod that was created for ${count} files of ${bytes} bytes`, () => {
    const { policy, pod } = nginxShape();
    const status = { stableRevision: '0123456789abcdef', memory: { files: count } };
    const injection = inject(pod, [{ ...policy, status }], OPTIONS);
    assert.equal(injection.kind, 'injected');
    const { volumeMib = {} } = stripPod(injection.pod as never);
    const files = Array.from({ length: count }, () => ({ bytes }));
    assert.deepEqual(Object.keys(volumeMib), ['fleet-reload']);
    assert.ok(neededVolumeMib(files) <= (volumeMib['fleet-reload'] ?? 0));
  });

test('volume and memory limits grow with the number of files, because each file takes a page', () => {
  /** The size limits of the config and state volumes, and the sidecar's memory limit. */
  const limitsFor = (status: ReloadPolicyStatus) => {
    const { policy, pod } = nginxShape();
    const injection = inject(pod, [{ ...policy, status }], OPTIONS);
    assert.equal(injection.kind, 'injected');
    const { volumes = [], initContainers = [] } = injection.pod.spec;
    const limits = ['web-config', 'fleet-state'].map(
      (name) => volumes.find((volume) => volume.name === name)?.emptyDir?.sizeLimit,
    );
    return [...limits, initContainers[0]?.resources?.limits?.memory];
  };
  const limitsWithFiles = (files: number) =>
    limitsFor({ observedGeneration: 1, stableRevision: '0123456789abcdef', memory: { files } });
  assert.deepEqual(limitsWithFiles(350), ['24Mi', '8Mi', '104Mi']);
  assert.deepEqual(limitsWithFiles(5_000), ['122Mi', '40Mi', '202Mi']);
  assert.deepEqual(
    limitsFor({ observedGeneration: 0 }),
    limitsWithFiles(5_000),
    'the policy has not been reconciled yet',
  );
  const reasons = [{ reason: 'SourceMissing', text: 'ConfigMap web-config is not there' }];
  assert.deepEqual(
    limitsFor({ observedGeneration: 1, reasons }),
    limitsWithFiles(5_000),
    'the operator saw the policy before its source',
  );
});

test('a pod whose sources are too large starts on the live objects, unless there is a stable revision', () => {
  const { policy, pod } = nginxShape();
  const reasons = [
    {
      reason: 'SourceTooLarge',
      text: 'ConfigMap web-config has more than 5000 keys, the limit for all sources of a policy together: remove keys',
    },
  ];
  const message =
    'it starts on the live objects, since no revision can be made of them: ConfigMap web-config has more than 5000 keys, the limit for all sources of a policy together: remove keys';
  assert.deepEqual(inject(pod, [{ ...policy, status: { reasons } }], OPTIONS), {
    kind: 'refused',
    policy: 'web',
    message,
  });
  const revisionsTooLarge = reasons.map((it) => ({ ...it, reason: 'RevisionsTooLarge' }));
  assert.equal(
    inject(pod, [{ ...policy, status: { reasons: revisionsTooLarge } }], OPTIONS).kind,
    'refused',
  );
  assert.equal(
    inject(pod, [{ ...policy, status: { reasons, stableRevision: 'r1' } }], OPTIONS).kind,
    'injected',
  );
});

test('injection matches the hand-written sidecar in examples/nginx, apart from generated settings', () => {
  const [deployment] = parseAllDocuments(readFileSync('examples/nginx/4-web.yaml', 'utf8'), {
    merge: true,
  });
  const byHand = deployment?.toJS().spec.template.spec;
  const nginx = shapes().find(({ name }) => name === 'nginx')?.answer;
  assert.equal(nginx?.kind, 'injected');
  const { containers, volumes, initContainers = [], ...spec } = nginx.pod.spec;
  const [injectedSidecar] = initContainers;
  assert.ok(injectedSidecar);

  const sidecar = structuredClone(byHand.initContainers[0]);
  sidecar.env.push(injectedSidecar.env?.find(({ name }) => name === 'FLEETRELOAD_VOLUMES'));
  sidecar.volumeMounts[0].mountPath = '/fleet/volumes/web-config';
  sidecar.securityContext = { ...byHand.securityContext, ...sidecar.securityContext };
  delete sidecar.securityContext.fsGroup; // Only a pod has an fsGroup.
  assert.deepEqual(injectedSidecar, sidecar);

  const configDir = byHand.volumes.find(
    ({ name }: { name: string }) => name === 'web-config',
  ).emptyDir;
  configDir.sizeLimit = '24Mi'; // Injection sizes the volume for the largest possible revision.
  assert.deepEqual(byName(volumes ?? []), byName(byHand.volumes));
  assert.deepEqual(containers[0]?.volumeMounts, byHand.containers[0].volumeMounts);
  assert.deepEqual(spec, {
    ...spec,
    shareProcessNamespace: true,
    securityContext: byHand.securityContext,
  });
});

function nginxShape(): Shape {
  const shape = shapes().find(({ name }) => name === 'nginx');
  assert.ok(shape);
  return shape;
}

function byName<T extends { readonly name: string }>(all: readonly T[]): readonly T[] {
  return all.toSorted((a, b) => a.name.localeCompare(b.name));
}

/** Reads one ConfigMap both as files, which the sidecar writes, and as a pinned variable. */
const POD = `
metadata: { labels: { app: web } }
spec:
  securityContext: { runAsUser: 101 }
  containers:
    - name: app
      env: [{ name: LEVEL, valueFrom: { configMapKeyRef: { name: web, key: level } } }]
      volumeMounts: [{ name: conf, mountPath: /etc/app }]
  volumes: [{ name: conf, configMap: { name: web } }]
`;
const policyOf = (restartOn: object) =>
  aPolicy({
    sources: [{ configMap: { name: 'web' } }],
    handle: { http: { port: 80, path: '/' }, restartOn },
  });
const refsIn = ({ spec }: PodManifest) =>
  referencesIn(spec as Referring).filter((ref) => ref !== 'ConfigMap/fleetreload-ca');
const PINNED = 'ConfigMap/web-aaaaaaaaaaaaaaaa';

/** No rollout is running, so every pod is pinned to the stable revision r1. */
function createPinningToStable() {
  const slots = createSlots({ now: () => 0, newSlot: () => 'p-1' });
  const stable = {
    revision: 'r1',
    sources: [{ kind: 'ConfigMap', name: 'web', digest: 'aaaaaaaaaaaaaaaa' } as const],
  };
  slots.offer('web', {
    stable,
    candidate: null,
    freeSlots: 0,
    seen: new Set(),
    known: null,
    templates: new Map(),
  });
  return createPinning({ askSlot: () => slots.take('web'), newSlot: () => 'p-1' });
}

/** Injects the sidecar and then pins the pod. */
async function admit(pod: PodManifest, restartOn: object): Promise<PodManifest> {
  const policy = policyOf(restartOn);
  const injection = inject(pod, [policy], OPTIONS);
  assert.equal(injection.kind, 'injected', JSON.stringify(injection));
  if (injection.kind !== 'injected') return pod;
  assert.ok(hasSidecarOf(policy, injection.pod));
  const pin = createPinningToStable();
  const pinning = await pin({ policy, pod: injection.pod, dryRun: false });
  assert.equal(pinning.kind, 'pinned', JSON.stringify(pinning));
  return pinning.kind === 'pinned' ? pinning.pod : pod;
}

test('the variables and the initial files of a pod come from the same revision', async () => {
  const pod = await admit(parse(POD), { variables: true });
  assert.deepEqual(refsIn(pod), [PINNED]);
  assert.equal(
    pod.spec.containers[0]?.env?.[0]?.valueFrom?.configMapKeyRef?.name,
    'web-aaaaaaaaaaaaaaaa',
  );
});

test('injecting and pinning a pod again changes nothing', async () => {
  const pod = await admit(parse(POD), { variables: true });
  assert.deepEqual(await admit(pod, { variables: true }), pod);
});

test('a variable of a source is refused, unless the policy restarts pods for it', () => {
  const injection = inject(parse(POD), [policyOf({ keys: ['listen.conf'] })], OPTIONS);
  assert.match(
    injection.kind === 'refused' ? injection.message : '',
    /variables never change .*, or set handle.restartOn.variables$/,
  );
});

test('a variable of a key that the policy does not take stays as it is', async () => {
  const policy = aPolicy({
    sources: [{ configMap: { name: 'web', keys: ['listen.conf'] } }],
    handle: { http: { port: 80, path: '/' }, restartOn: { keys: ['listen.conf'] } },
  });
  const volumes = [
    {
      name: 'conf',
      configMap: { name: 'web', items: [{ key: 'listen.conf', path: 'listen.conf' }] },
    },
  ];
  const pod: PodManifest = parse(POD);
  const injection = inject({ ...pod, spec: { ...pod.spec, volumes } }, [policy], OPTIONS);
  assert.ok(injection.kind === 'injected');
  const pin = createPinningToStable();
  const pinning = await pin({ policy, pod: injection.pod, dryRun: false });
  assert.deepEqual(pinning.kind === 'pinned' && refsIn(pinning.pod), ['ConfigMap/web', PINNED]);
});

test('pods get no sidecar, with a reason, if an earlier pod of their template failed to start with it', () => {
  const policy = aPolicy({
    sources: [{ configMap: { name: 'web' } }],
    handle: { http: { port: 8080, path: '/' } },
  });
  // The verdict says whether the sidecar caused the failure: not known yet (Trying), yes (Proved),
  // or no (Cleared).
  const injectPodOf = (template: string, verdict: 'Trying' | 'Proved' | 'Cleared') => {
    const exemption = {
      template: 'web-1a',
      handle: 'h1',
      at: 0,
      verdict,
      cause: 'NotStarted' as const,
      message: 'the pod did not start',
    };
    const ownerReferences = [{ kind: 'ReplicaSet', name: template, controller: true }];
    const pod: PodManifest = {
      metadata: { labels: { app: 'web' }, ownerReferences },
      spec: {
        containers: [{ name: 'app', volumeMounts: [{ name: 'conf', mountPath: '/etc/app' }] }],
        volumes: [{ name: 'conf', configMap: { name: 'web' } }],
      },
    };
    return inject(pod, [{ ...policy, status: { memory: { exemptions: [exemption] } } }], OPTIONS);
  };
  const refused = injectPodOf('web-1a', 'Trying');
  assert.match(
    refused.kind === 'refused' ? refused.message : refused.kind,
    /^this pod tests whether the app starts without the sidecar.* If this pod fails, too, the cause is the app or its config\./,
  );
  const proved = injectPodOf('web-1a', 'Proved');
  assert.match(
    proved.kind === 'refused' ? proved.message : proved.kind,
    /^with the sidecar the pod did not start/,
  );
  assert.equal(injectPodOf('web-1a', 'Cleared').kind, 'injected');
  assert.equal(injectPodOf('web-2b', 'Proved').kind, 'injected');
});

test('a second review leaves the volume of a certificate alone, also if that comes from a source', () => {
  const source = { configMap: { name: 'web-config' } };
  const http = { port: 8443, path: '/-/reload', scheme: 'HTTPS', ca: source };
  const policy = aPolicy({ sources: [source], handle: { http } });
  const first = inject(nginxShape().pod, [policy], OPTIONS);
  assert.equal(first.kind, 'injected');
  assert.deepEqual(inject(first.pod, [policy], OPTIONS), first);
});
