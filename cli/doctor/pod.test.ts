/** Tests `kubectl reload doctor POD`. A report is what the plugin reads from the sidecar's log. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Problem } from '../../lib/text/problem.ts';
import type { PodManifest } from '../../lib/workloads/pod-spec.ts';
import type { PodReport } from '../cluster/sidecar-log.ts';
import { aPolicy, CANDIDATE, healthy, STABLE } from '../testing/objects.ts';
import { checkPod } from './pod.ts';

const VERIFIED = {
  handle: { signal: { process: 'nginx', container: 'nginx' }, verify: { workers: 'Renewed' } },
};
const POLICY = aPolicy(healthy, 'web', VERIFIED);
const HEALTHY_REPORT: PodReport = {
  running: { revision: STABLE, proof: 'Confirmed' },
  assignment: null,
  isAcknowledged: true,
  refused: null,
  trouble: null,
};
const SIDECAR = {
  name: 'fleet-reload',
  volumeMounts: [{ name: 'state', mountPath: '/fleet/state' }],
  restartPolicy: 'Always',
};
const POD: PodManifest = {
  metadata: { labels: { app: 'web' } },
  spec: {
    shareProcessNamespace: true,
    securityContext: { runAsUser: 101 },
    initContainers: [SIDECAR],
    containers: [{ name: 'nginx', volumeMounts: [{ name: 'conf', mountPath: '/conf' }] }],
    volumes: [{ name: 'conf', configMap: { name: 'web-config' } }],
  },
};
const REFUSED = { attempt: '7.1', revision: CANDIDATE, message: 'nginx kept its workers' };

const findProblems = (
  pod: PodManifest,
  policies = [POLICY],
  report: PodReport | Problem = HEALTHY_REPORT,
) => checkPod(pod, policies, () => report).flatMap(({ problem }) => problem ?? []);
const withSpec = (spec: object): PodManifest => ({ ...POD, spec: { ...POD.spec, ...spec } });

test('a healthy pod has no problems', () => {
  assert.deepEqual(findProblems(POD), []);
});

test('doctor ticks no process, and fails if the sidecar has not found it', () => {
  const message = 'no process named nginx runs in container nginx';
  const conditions = [
    {
      type: 'Protected',
      status: 'False',
      reason: 'HandleUnusable',
      message,
      lastTransitionTime: '2026-11-02T10:44:00Z',
    },
  ] as const;
  for (const phase of ['Paused', 'Degraded'] as const) {
    const policy = aPolicy({ ...healthy, phase, conditions: [...conditions] }, 'web', VERIFIED);
    const findings = checkPod(POD, [policy], () => HEALTHY_REPORT);
    assert.deepEqual(
      findings.filter(({ problem }) => problem !== null),
      [{ title: 'policy web', problem: message }],
    );
    assert.doesNotMatch(findings.map(({ title }) => title).join(), /a process to|may signal/);
  }
});

const signalsProxy = aPolicy(healthy, 'web', {
  handle: { signal: { process: 'envoy', container: 'proxy' }, verify: { workers: 'Renewed' } },
});
/** A pod that has a proxy as a native sidecar, beside our sidecar. */
const podWithProxy = (runAsUser: number) =>
  withSpec({
    initContainers: [
      SIDECAR,
      { name: 'proxy', restartPolicy: 'Always', securityContext: { runAsUser } },
    ],
  });

test('a pod without an assignment is not reported as having applied one', () => {
  const held = {
    ...HEALTHY_REPORT,
    running: null,
    trouble: 'the pod is held: web-config has no files',
  };
  const titles = checkPod(POD, [POLICY], () => held).map(({ title }) => title);
  assert.ok(!titles.includes('it applied its latest assignment'));
});

test('a signalled native sidecar is not a problem if it runs as the same user as our sidecar', () => {
  assert.deepEqual(findProblems(podWithProxy(101), [signalsProxy]), []);
});

for (const [pod, policies, report, expected, why] of [
  [
    { ...POD, metadata: {} },
    [POLICY],
    HEALTHY_REPORT,
    /^none does: see spec.targets/,
    'no policy selects it',
  ],
  [
    POD,
    [POLICY, aPolicy(healthy, 'too', VERIFIED)],
    HEALTHY_REPORT,
    /has ConfigMap web-config in a volume that belongs to the older policy too/,
    'two policies share a source',
  ],
  [
    withSpec({ initContainers: [] }),
    [POLICY],
    HEALTHY_REPORT,
    /^nothing prevents it: label the namespace/,
    'it was created without the sidecar',
  ],
  [
    withSpec({ initContainers: [], volumes: [] }),
    [POLICY],
    HEALTHY_REPORT,
    /no volume/,
    'the webhook refuses it',
  ],
  [
    withSpec({ shareProcessNamespace: false }),
    [POLICY],
    HEALTHY_REPORT,
    /set spec\.shareProcessNamespace: true/,
    'the process namespace is not shared',
  ],
  [
    withSpec({ initContainers: [{ ...SIDECAR, securityContext: { runAsUser: 65532 } }] }),
    [POLICY],
    HEALTHY_REPORT,
    /^the sidecar runs as 65532, the app as 101: set one runAsUser/,
    'the sidecar and the app run as different users',
  ],
  [
    podWithProxy(1000),
    [signalsProxy],
    HEALTHY_REPORT,
    /^the sidecar runs as 101, the app as 1000: set one runAsUser/,
    'the signalled native sidecar runs as another user',
  ],
  [
    withSpec({ securityContext: {} }),
    [POLICY],
    HEALTHY_REPORT,
    /^only the app's image says which that is: set runAsUser/,
    "the app's user is unknown",
  ],
  [
    { ...withSpec({ initContainers: [SIDECAR, { name: 'proxy', restartPolicy: 'Always' }] }) },
    [
      aPolicy(healthy, 'web', {
        handle: {
          signal: { process: 'envoy', container: 'envoy' },
          verify: { workers: 'Renewed' },
        },
      }),
    ],
    HEALTHY_REPORT,
    /^it has nginx, proxy: set spec\.handle\.signal\.container to one of them$/,
    'the signalled container does not exist',
  ],
  [
    POD,
    [POLICY],
    { ...HEALTHY_REPORT, running: { revision: CANDIDATE, proof: 'Confirmed' } },
    /^it logged 9c01d2e4b6a83f2a, and stable is 3f2a9c01d2e4b6a8; it has no assignment yet: for details, run kubectl reload get web$/,
    'its revision is neither stable nor assigned',
  ],
  [
    POD,
    [POLICY],
    { ...HEALTHY_REPORT, running: null, assignment: { ...REFUSED, at: 0 } },
    /^the end of its log names none/,
    "the end of the sidecar's log does not name the revision",
  ],
  [
    POD,
    [POLICY],
    { ...HEALTHY_REPORT, running: null },
    /^its sidecar has logged nothing recently: check that it is running/,
    'the sidecar has logged nothing recently',
  ],
  [
    POD,
    [POLICY],
    { ...HEALTHY_REPORT, trouble: 'not connected to the operator: ECONNREFUSED' },
    /ECONNREFUSED/,
    'the sidecar cannot connect to the operator',
  ],
  [
    POD,
    [POLICY],
    { ...HEALTHY_REPORT, assignment: { ...REFUSED, at: 0 }, refused: REFUSED },
    /^it refused 9c01d2e4b6a83f2a: nginx kept/,
    'the app refused the revision',
  ],
  [
    POD,
    [POLICY],
    new Problem('pods "web" is forbidden'),
    /forbidden/,
    "the user may not read the sidecar's log",
  ],
] as const)
  test(`doctor reports a problem with a pod: ${why}`, () => {
    const [problem = '', ...more] = findProblems(pod, [...policies], report);
    assert.deepEqual(more, []);
    assert.match(problem, expected);
  });

test('an earlier refusal is still shown after the pod has recovered', () => {
  const report = {
    ...HEALTHY_REPORT,
    assignment: { attempt: '7.r1', revision: STABLE, at: 0 },
    refused: REFUSED,
  };
  const titles = checkPod(POD, [POLICY], () => report).map(({ title }) => title);
  assert.ok(
    titles.includes(
      'it applied its latest assignment; before that it refused 9c01d2e4b6a83f2a: nginx kept its workers',
    ),
  );
  assert.ok(
    titles.includes(`its sidecar has logged the expected revision: ${STABLE}, which is stable`),
  );
});

test("doctor trusts an annotation that names the app's user", () => {
  const annotations = { 'fleetreload.dev/run-as-user': '1000:1000' };
  const pod = {
    ...withSpec({
      securityContext: {},
      initContainers: [{ ...SIDECAR, securityContext: { runAsUser: 1000 } }],
    }),
  };
  assert.deepEqual(findProblems({ ...pod, metadata: { ...POD.metadata, annotations } }), []);
});

const restartingPolicy = aPolicy(healthy, 'web', { handle: { restart: {} } });
const ownedByDeployment = {
  ownerReferences: [{ kind: 'ReplicaSet', name: 'web-5d9c7b', controller: true }],
};
const HASH = { 'pod-template-hash': '5d9c7b' };
const PINNED = { 'fleetreload.dev/slot': 'p-1', 'fleetreload.dev/revision': STABLE };
const ownedByArgoRollout = {
  ownerReferences: [{ kind: 'ReplicaSet', name: 'web-77', controller: true }],
};

for (const [metadata, isNamespaceLabelled, expected, why] of [
  [{ ...ownedByDeployment, labels: HASH, annotations: PINNED }, false, [], 'it is pinned'],
  [
    { ...ownedByDeployment, labels: HASH },
    true,
    [/^it reads the live objects/],
    'it was created before its policy, and the next rollout replaces it',
  ],
  [
    { ...ownedByDeployment, labels: HASH },
    false,
    [
      /^its namespace has not opted in: kubectl label namespace shop fleetreload.dev\/protect=manual --overwrite$/,
    ],
    'neither the pod nor its namespace has opted in',
  ],
  [
    { ...ownedByDeployment, labels: HASH },
    null,
    [/^you may not read the labels of its namespace/],
    'the user may not read its namespace',
  ],
  [
    { ...ownedByDeployment, labels: { ...HASH, 'fleetreload.dev/inject': 'false' } },
    true,
    [/^it has the label fleetreload.dev\/inject: "false": remove that from the pod template$/],
    'it has opted out with a label',
  ],
  [
    {
      ...ownedByDeployment,
      labels: HASH,
      annotations: { 'fleetreload.dev/unpinnable': 'container app reads the key c' },
    },
    true,
    [/^container app reads the key c$/],
    'it could not be pinned',
  ],
  [
    { annotations: PINNED },
    true,
    [/^no controller recreates it: run it in a Deployment$/],
    'it has no controller',
  ],
  [
    { ownerReferences: [{ kind: 'Job', name: 'once', controller: true }], annotations: PINNED },
    true,
    [
      /^it belongs to Job once, and pods of such an owner are replaced only if it has a scale subresource: otherwise it keeps its config until it ends$/,
    ],
    'it belongs to a Job',
  ],
  [
    { ...ownedByArgoRollout, labels: { 'rollouts-pod-template-hash': '77' }, annotations: PINNED },
    true,
    [],
    'it belongs to an Argo Rollout',
  ],
] as const)
  test(`doctor finds ${expected.length === 0 ? 'no' : 'a'} problem with a pod that needs no sidecar: ${why}`, () => {
    const pod = {
      ...withSpec({ initContainers: [] }),
      metadata: {
        ...metadata,
        namespace: 'shop',
        labels: { app: 'web', ...('labels' in metadata && metadata.labels) },
      },
    };
    const problem = checkPod(
      pod,
      [restartingPolicy],
      () => new Problem('no container fleet-reload'),
      isNamespaceLabelled,
    ).flatMap((it) => it.problem ?? []);
    assert.equal(problem.length, expected.length, problem.join());
    for (const [i, text] of expected.entries()) assert.match(problem[i] ?? '', text);
  });

test('a pod of a labelled namespace that is older than its policy only needs a restart', () => {
  const pod = withSpec({ initContainers: [], shareProcessNamespace: undefined });
  const findings = checkPod(pod, [POLICY], () => new Problem('no container fleet-reload'), true);
  assert.deepEqual(
    findings.flatMap(({ problem }) => problem ?? []),
    ['nothing prevents it now: kubectl reload pin web replaces the pod if that is safe'],
  );
});
