/**
 * Tests the report of each workload's protection. A gap says why a workload is not fully protected,
 * and has the command to run next.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { countUnprotected, readProtectable } from '../../lib/policy/protection.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { aPolicy, healthy, STABLE } from '../testing/objects.ts';
import { describeWorkload } from './describe-workload.ts';
import { checkProtection, readProtection } from './protection.ts';
import type { WorkloadState } from './protection-row.ts';

const container = { name: 'app', readinessProbe: {}, envFrom: [{ configMapRef: { name: 'web' } }] };
const template = {
  metadata: { labels: { app: 'web' }, annotations: {} },
  spec: { containers: [container] },
};
const workload = readProtectable('Deployment', {
  metadata: { name: 'web', uid: 'u', resourceVersion: '1' },
  spec: { template },
});
const unpinned = { name: 'web-1', refersTo: ['ConfigMap/web'] } as unknown as Pod;
const pinnedTo = (source: string) => ({
  ...unpinned,
  slot: 's',
  refersTo: [`ConfigMap/${source}-${STABLE}`],
});

function policyOf(
  spec: object = {},
  status: 'True' | 'False' = 'True',
  reason = 'Protected',
): ReloadPolicy {
  const conditions = [
    {
      type: 'Protected',
      status,
      reason,
      message: 'Secrets are not seen',
      lastTransitionTime: '2026-11-02T10:44:00Z',
    } as const,
  ];
  return aPolicy({ ...healthy, conditions }, 'web', {
    sources: [{ configMap: { name: 'web' } }],
    handle: { restart: {} },
    ...spec,
  });
}

const fullyProtected: WorkloadState = {
  namespace: 'shop',
  namespaceLabels: { 'fleetreload.dev/protect': 'true' },
  workload,
  template,
  policies: [policyOf()],
  pods: [pinnedTo('web')],
  wanted: 0,
  classOf: () => undefined,
};

const CASES: readonly (readonly [
  state: Partial<WorkloadState>,
  command: string | undefined,
  why: string,
])[] = [
  [{}, undefined, 'all pods are pinned'],
  [{ pods: [], policies: [policyOf({}, 'False', 'NoPods')] }, undefined, 'it is scaled to zero'],
  [
    { policies: [], pods: [unpinned], namespaceLabels: {} },
    'label namespace shop fleetreload.dev/protect=true --overwrite',
    'there is no policy',
  ],
  [
    { policies: [], pods: [unpinned] },
    'reload doctor -n shop',
    'the label is there, and the operator does not answer',
  ],
  [
    { pods: [unpinned], namespaceLabels: {} },
    'label namespace shop fleetreload.dev/protect=manual --overwrite',
    'the namespace has not opted in to the webhook',
  ],
  [{ pods: [unpinned] }, 'reload pin web -n shop', 'a pod is older than its policy'],
  [
    { pods: [{ ...unpinned, unpinnable: 'a key is missing' }] },
    'reload doctor web-1 -n shop',
    'a pod cannot be pinned',
  ],
  [
    { pods: [unpinned], policies: [policyOf({ handle: { fileWatch: {} } })] },
    'reload pin web -n shop',
    'a pod has no sidecar',
  ],
  [
    { pods: [pinnedTo('other')] },
    'rollout restart deployment/web -n shop',
    'a pod is pinned to a source that the policy does not name',
  ],
  [{ policies: [] }, 'rollout restart deployment/web -n shop', 'a pinned pod has lost its policy'],
  [
    { pods: [unpinned], policies: [policyOf({ mode: 'Observe' })] },
    'edit reloadpolicy web -n shop',
    'the policy only observes',
  ],
  [
    { policies: [policyOf({}, 'False', 'Unseen')] },
    'reload get web -n shop',
    'only the policy status reports the gap',
  ],
];

for (const [state, command, why] of CASES)
  test(`the command that closes the gap: ${why}`, () =>
    assert.equal(
      describeWorkload({ ...fullyProtected, ...state }).gap?.command.replace('kubectl ', ''),
      command,
    ));

const HTTP_GATE = { gates: { http: [{ name: 'health', port: 80, path: '/' }] } };

test('before a rollout, a row promises no signal, even if the pod names a metrics port', () => {
  const scraped = {
    metadata: { annotations: { 'prometheus.io/port': '9090' } },
    spec: { containers: [{ name: 'app' }] },
  };
  const row = describeWorkload({
    ...fullyProtected,
    template: scraped,
    policies: [policyOf(HTTP_GATE)],
  });
  assert.deepEqual(row.judgedBy, [
    'crashes',
    'http gate (not tried yet)',
    'errors (not tried yet)',
  ]);
});

test('a missing readiness probe is a gap, and is named once', () => {
  const row = describeWorkload({
    ...fullyProtected,
    template: { spec: { containers: [{ name: 'app' }] } },
    policies: [policyOf(HTTP_GATE, 'False', 'NoReadinessProbe')],
  });
  assert.deepEqual([row.blindSpots, row.gap], [['no readiness probe'], null]);
});

test('pods whose handle cannot be fired do not count as protected', () => {
  const policy = policyOf(HTTP_GATE, 'False', 'HandleUnusable');
  const pods = { ...(policy.status?.pods ?? assert.fail('no pod counts')), protected: 0 };
  const policies = [{ ...policy, status: { ...policy.status, pods } }];
  assert.notEqual(describeWorkload(fullyProtected).protectedPods, 0);
  assert.equal(describeWorkload({ ...fullyProtected, policies }).protectedPods, 0);
});

test('a reload without verify is a gap, whatever the gates', () => {
  const gapsOf = (handle: object) =>
    describeWorkload({ ...fullyProtected, policies: [policyOf({ ...HTTP_GATE, handle })] })
      .blindSpots;
  const signal = { process: 'varnishd' };
  assert.deepEqual(gapsOf({ signal }), [
    'nothing confirms a reload: set handle.verify, or set handle.restartOn.auto if the pods are safe to replace',
  ]);
  assert.deepEqual(gapsOf({ signal, restartOn: { auto: true } }), []);
  assert.deepEqual(gapsOf({ signal, verify: { workers: 'Renewed' } }), []);
});

test('config that no written policy lists is a gap', () => {
  const envFrom = [...container.envFrom, { secretRef: { name: 'db' } }];
  const withSecret = { ...template, spec: { containers: [{ ...container, envFrom }] } };
  const gapsOf = (...policies: ReloadPolicy[]) =>
    describeWorkload({ ...fullyProtected, template: withSecret, policies }).blindSpots.join();
  assert.match(gapsOf(policyOf()), /^nothing stops a bad edit of Secret\/db, which the policy/);
  assert.equal(gapsOf(policyOf(), policyOf({ sources: [{ secret: { name: 'db' } }] })), '');
  assert.equal(gapsOf(policyOf({ sources: [] })), '');
});

test("kustomize's hash and the volumes of a handwritten sidecar are no gap", () => {
  const volumes = [
    { name: 'generated', configMap: { name: 'web-7c8d9bk4t2' } },
    { name: 'seed', configMap: { name: 'web-stable' } },
  ];
  const injected = { ...template, spec: { ...template.spec, volumes } };
  assert.deepEqual(describeWorkload({ ...fullyProtected, template: injected }).blindSpots, []);
});

for (const [spec, seen, judges, remedy, why] of [
  [{}, { sources: ['AccessLog'] }, 'errors (access log)', /^$/, 'requests were compared'],
  [
    {},
    { sources: ['LogLines'] },
    'errors (log lines)',
    /^blind to failed requests, unless the app reports them as failures: (?!.*turn on).*errors.pattern/,
    'the log has an unknown format',
  ],
  [{}, { sources: [] }, '', /^blind to failed requests: .* access log/, 'the log is silent'],
  [
    {},
    { sources: ['FailureCounters'] },
    'errors (failure counters)',
    /errors.counter/,
    'the page has no known requests',
  ],
  [{}, null, 'errors (not tried yet)', /^$/, 'the bakes were skipped'],
  [
    { waves: [{ upTo: '100%', bake: '1s' }] },
    null,
    'errors (not tried yet)',
    /30s/,
    'the bakes are too short',
  ],
  [HTTP_GATE, { gates: ['health'] }, 'http gate', /^$/, 'another gate has judged'],
  [HTTP_GATE, {}, 'http gate (no result yet)', /gate health/, 'another gate has not judged'],
  [
    {},
    { gates: ['health'] },
    '',
    /add an http gate if the app serves HTTP/,
    'that gate was removed',
  ],
  [
    { gates: { errors: { mode: 'Observe' } } },
    { sources: ['AccessLog'] },
    '',
    /Enforce/,
    'the gate only observes',
  ],
] as const)
  test(`after a rollout, a row names what was read: ${why}`, () => {
    const policy = policyOf(spec);
    const signals = seen && { rollout: 1, sources: [], gates: [], ...seen };
    const status = { ...policy.status, rollout: 1, memory: { progress: { signals } } };
    const row = describeWorkload({ ...fullyProtected, policies: [{ ...policy, status }] });
    assert.equal(row.judgedBy.slice(1).join(), judges);
    assert.match(row.blindSpots.join(), remedy);
    assert.equal(row.gap, null, 'kubectl reload pin has nothing left to do');
  });

test('pods of other owners are listed, and doctor asks for no policy', async () => {
  const aPod = (name: string, metadata = {}, spec = {}) => ({
    metadata: { name, namespace: 'shop', ...metadata },
    spec: { ...template.spec, ...spec },
  });
  const ofRollout = (hash: string) =>
    aPod(`web-${hash}-x`, {
      labels: { app: 'web', 'rollouts-pod-template-hash': hash },
      ownerReferences: [
        { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `web-${hash}`, controller: true },
      ],
    });
  const objects: Record<string, readonly object[]> = {
    reloadpolicies: [policyOf()],
    pods: [
      ofRollout('a'),
      ofRollout('b'),
      aPod('bare'),
      aPod('once', {}, { restartPolicy: 'Never' }),
      aPod('no-config', {}, { containers: [{ name: 'app' }] }),
    ],
  };
  const list = async (path: string) => ({
    metadata: {},
    items: objects[path.split('/shop/')[1] ?? ''] ?? [],
  });
  const cluster = {
    namespace: 'shop',
    kube: { list, get: async () => null },
  } as unknown as Cluster;
  assert.deepEqual(
    (await readProtection(cluster)).map((row) => [row.workload, row.pods, row.gap?.command]),
    [
      ['pod/bare', 1, ''],
      ['pod/once', 0, ''],
      ['rollout/web', 2, 'kubectl reload get web -n shop'],
    ],
  );
  const { problem, unknown } = await checkProtection(cluster);
  assert.match(problem ?? '', /pod\/bare \(unprotected: .*\) and 1 more$/);
  assert.equal(unknown, true);
});

function clusterWith(objects: Record<string, readonly object[] | Error>, namespace = 'shop') {
  const list = async (path: string) => {
    const items = objects[path.split(`/${namespace}/`)[1] ?? ''] ?? [];
    if (items instanceof Error) throw items;
    return { metadata: {}, items };
  };
  return { namespace, kube: { list, get: async () => null } } as unknown as Cluster;
}

test('CronJobs and unfinished Jobs that read config are listed as unprotected', async () => {
  const aJob = (name: string, metadata = {}, status = {}) => ({
    metadata: { name, namespace: 'shop', ...metadata },
    spec: { template },
    status,
  });
  const aCronJob = (name: string, podTemplate: object) => ({
    metadata: { name, namespace: 'shop' },
    spec: { jobTemplate: { spec: { template: podTemplate } } },
  });
  const cluster = clusterWith({
    cronjobs: [
      aCronJob('invoices', template),
      aCronJob('no-config', { spec: { containers: [{ name: 'app' }] } }),
    ],
    jobs: [
      aJob('migrate'),
      aJob('invoices-1', {
        ownerReferences: [{ kind: 'CronJob', name: 'invoices', controller: true }],
      }),
      aJob('gate', { labels: { 'app.kubernetes.io/managed-by': 'fleet-reload' } }),
      aJob('done', {}, { conditions: [{ type: 'Complete', status: 'True' }] }),
    ],
  });
  const rows = await readProtection(cluster);
  assert.deepEqual(
    rows.map((row) => row.workload),
    ['cronjob/invoices', 'job/migrate'],
  );
  const { problem, unknown } = await checkProtection(cluster);
  assert.match(problem ?? '', /cronjob\/invoices \(unprotected: /);
  assert.equal(unknown, true);
});

test('doctor does not tick where it has not looked', async () => {
  const cronjobs = new KubeError('cronjobs.batch is forbidden', {
    status: 403,
    reason: 'Forbidden',
  });
  const forbidden = await checkProtection(clusterWith({ cronjobs }));
  assert.match(forbidden.problem ?? '', /you may not list cronjobs/);
  const excluded = await checkProtection(clusterWith({}, 'kube-system'));
  assert.equal(excluded.problem, 'no pod in kube-system can be protected');
});

test('doctor names the Helm value that excludes a namespace, and does not ask for the label', async () => {
  const containers = [{ name: 'operator', args: ['--excluded-namespaces=blog,shop'] }];
  const operator = {
    metadata: { name: 'fleet-reload', namespace: 'system' },
    spec: { template: { spec: { containers } } },
  };
  const web = { metadata: { name: 'web', namespace: 'shop' }, spec: { template } };
  // The operator is looked for in all namespaces, so that path names none.
  const cluster = clusterWith({ '': [operator], deployments: [web] });
  assert.deepEqual(await readProtection(cluster), []);
  const { problem } = await checkProtection(cluster);
  assert.match(problem ?? '', /the Helm value excludedNamespaces lists shop/);
});

test('the metric counts the same gaps', () => {
  const counts = [[], [policyOf()], [policyOf({}, 'False', 'Unseen')]].map((policies) =>
    Object.values(countUnprotected([workload], policies)).join(),
  );
  // Each pair counts the workloads without a policy, and those that their policy does not protect.
  assert.deepEqual(counts, ['1,0', '0,0', '0,1']);
});

test('a workload without config is listed only while it is broken, and does not need a policy', async () => {
  const aDeployment = (name: string, replicas: number) => ({
    metadata: { name, namespace: 'shop' },
    spec: { replicas, template: { spec: { containers: [{ name: 'app' }] } } },
  });
  const deployments = [aDeployment('cache', 1), aDeployment('idle', 0)];
  const list = async (path: string) => ({
    metadata: {},
    items: path.endsWith('/shop/deployments') ? deployments : [],
  });
  const cluster = {
    namespace: 'shop',
    kube: { list, get: async () => null },
  } as unknown as Cluster;
  const rows = await readProtection(cluster);
  assert.deepEqual(
    rows.map((row) => [row.workload, row.problem?.message, row.gap?.message, row.judgedBy]),
    [['deployment/cache', 'is down (0 of 1 pods are Ready)', 'it reads no config', []]],
  );
  assert.equal((await checkProtection(cluster)).problem, null);
});

for (const [phase, reason, message] of [
  ['Paused', 'SourceMissing', 'Secret db does not exist'],
  ['Progressing', 'SecretRevoked', 'the old value of Secret db is revoked'],
] as const)
  test(`${reason} is a problem although all pods are Ready`, () => {
    const policies = [aPolicy({ ...healthy, phase, message, reasons: [{ reason }] })];
    const containers = [{ name: 'app', ready: true, id: null, starts: [], endedAt: null }];
    const pods = [{ ...pinnedTo('web'), containers, readySince: 1, unreadySince: null }];
    assert.deepEqual(describeWorkload({ ...fullyProtected, policies, pods, wanted: 1 }).problem, {
      isDown: false,
      message: `is at risk (1 of 1 pods are Ready): ${message}`,
      command: 'kubectl reload get web -n shop',
    });
  });
