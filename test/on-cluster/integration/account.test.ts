/**
 * Checks on a real API server that the chart's Roles and admission policies limit a stolen operator
 * token to what the operator needs.
 */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import type { WebhookConfiguration } from '../../../lib/access/webhook-entries.ts';
import { connect, type Kube, type KubeObject, requestsAt } from '../../../lib/kube/client.ts';
import { elect } from '../../../lib/kube/lease.ts';
import { keepAuthority, publishCa } from '../../../lib/pki/authority.ts';
import { toRequestStatus } from '../../../lib/policy/request-answer.ts';
import { createCheck } from '../../../lib/preflight/checker-job.ts';
import { digestKeyOf } from '../../../lib/sources/content.ts';
import { createRevisions } from '../../../lib/sources/revisions.ts';
import { createStables } from '../../../lib/sources/stable.ts';
import { contentOf, keys, sourceOf } from '../../../lib/sources/testing/a-store.ts';
import { type RawPod, stripPod } from '../../../lib/workloads/pods.ts';
import { BOUND_LABEL, SET_ANNOTATIONS } from '../../../lib/workloads/replica-sets.ts';
import { workloadId } from '../../../lib/workloads/workload-id.ts';
import { detachPod, evictOrDelete } from '../../../operator/act/restart.ts';
import { createLeaderCache } from '../../../operator/runtime/context.ts';
import { buildConfigurationPatch } from '../../../operator/runtime/leader/webhook-configuration.ts';
import { connectAsAccount } from '../../support/account-client.ts';
import { applyDefinitions } from '../../support/definitions.ts';
import { kubectl, onCluster } from '../../support/kubectl.ts';
import { requestManifest } from '../../support/requests.ts';
import { bindRole } from '../../support/role-bindings.ts';
import { makeAnew, makeUnlabelled } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { RESTRICTED } from '../attack/pods.ts';

/** The operator's own namespace. */
const OWN = 'account-system';
/** A tenant's namespace that has opted in. */
const SHOP = 'account-shop';
/** This namespace has not opted in. */
const OUTSIDE = 'account-outside';
/** The namespace for the test of a binding class. */
const BOUND = 'account-bound';
const NAME = 'account-fleet-reload';
const COPY_LABEL = 'fleetreload.dev/copy';
const INSTALLED_KINDS =
  /^(ServiceAccount|(Cluster)?Role(Binding)?|ValidatingAdmissionPolicy(Binding)?|MutatingWebhookConfiguration)$/;
const CONFIGURATION = `/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/${NAME}`;
const DRY = { query: { dryRun: 'All' } };
const at = (plural: string, namespace = SHOP) => `/api/v1/namespaces/${namespace}/${plural}`;
const jobsIn = (namespace: string) => `/apis/batch/v1/namespaces/${namespace}/jobs`;
const reloads = `/apis/fleetreload.dev/v1alpha1/namespaces/${SHOP}/reloads`;

let admin: Kube;
/** A client with the token of the operator's ServiceAccount. */
let operator: Kube;
let installed = '';

before(async () => {
  await applyDefinitions();
  await Promise.all([...[SHOP, BOUND].map(makeAnew), ...[OWN, OUTSIDE].map(makeUnlabelled)]);
  installed = await renderAccountAndRules();
  await kubectl(['apply', '-f', '-'], installed);
  // OUTSIDE still has its RoleBinding, like a namespace whose pods are leaving.
  for (const namespace of [SHOP, OUTSIDE])
    await bindRole(`${NAME}-protected`, `${OWN}:${NAME}`, namespace);
  admin = await connect({ version: 'test' });
  operator = await connectAsAccount(OWN, NAME);
  for (const namespace of [OWN, SHOP, OUTSIDE])
    await admin.create(at('pods', namespace), aPod('web-5d9c7b-x1'));
  await admin.create(at('configmaps'), { metadata: { name: 'web' }, data: { 'app.conf': 'live' } });
  // New Roles and admission policies take a moment to become active.
  await until('the rules hold', async () =>
    /the operator can only create/.test(
      await refusalOf(() => dryRunCreate('configmaps', { metadata: { name: 'any' } })),
    ),
  );
});
after(async () => {
  await operator?.close();
  await admin?.close();
  await kubectl(['delete', '-f', '-', '--ignore-not-found'], installed);
  await kubectl([
    'delete',
    'namespace',
    OWN,
    SHOP,
    OUTSIDE,
    BOUND,
    '--ignore-not-found',
    '--wait=false',
  ]);
});

test('the operator can store and delete revisions and stable copies', async () => {
  const owner = { namespace: SHOP, policy: 'web', isSecondOn: () => false };
  for (const kind of ['ConfigMap', 'Secret'] as const) {
    const revisions = createRevisions(operator, keys, () => null);
    const stables = createStables(operator, keys, () => null);
    const [first, next] = [contentOf('one', kind), contentOf('two', kind)];
    assert.equal(await revisions.store(SHOP, sourceOf('one', kind)), null);
    assert.equal(await stables.writeStable(owner, first), null);
    assert.equal(await stables.writeStable(owner, next), null);
    const plural = kind === 'Secret' ? 'secrets' : 'configmaps';
    for (const name of [`web-${first.sources[0]?.digest}`, 'web-stable'])
      assert.ok(await operator.remove(`${at(plural)}/${name}`));
  }
});

test('the operator can create its keys, rotate its CA, and publish it to pods and the API server', async () => {
  const hour = 3_600_000;
  await digestKeyOf(operator, OWN);
  const { bundle } = await keepAuthority(operator, OWN, Date.now(), {
    publishedSince: 0,
    lifeMs: hour,
  });
  assert.equal(await publishCa(operator, SHOP, bundle), null);
  const later = await keepAuthority(operator, OWN, Date.now() + hour * 0.8, {
    publishedSince: Date.now(),
    lifeMs: hour,
  });
  assert.notEqual(later.bundle, bundle);
  assert.equal(await publishCa(operator, SHOP, later.bundle), null);
  await operator.patch(
    CONFIGURATION,
    buildConfigurationPatch((await configuration()) as WebhookConfiguration, bundle),
    'json',
  );
  assert.ok(await operator.remove(`${at('configmaps')}/fleetreload-ca`));
});

test('the operator runs checks of content that no pod has yet', async () => {
  const template = { metadata: { labels: { app: 'web' } }, spec: aPod('').spec };
  const deployment = {
    metadata: { name: 'web' },
    spec: { replicas: 0, selector: { matchLabels: { app: 'web' } }, template },
  };
  await admin.create(`/apis/apps/v1/namespaces/${SHOP}/deployments`, deployment);
  const policy = await admin.create<ReloadPolicy>(reloads.replace('/reloads', '/reloadpolicies'), {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web' },
    spec: {
      sources: [{ configMap: { name: 'web' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: { restart: {} },
      preflight: { command: { command: ['true'] } },
    },
  });
  const check = createCheck(operator, {
    policy: ReloadPolicy.parse(policy),
    content: contentOf('one'),
    owner: workloadId('Deployment', 'web'),
  });
  assert.deepEqual(await check.poll(), { kind: 'running' });
  const { items } = await admin.list(at('configmaps'), {
    query: { labelSelector: `${COPY_LABEL}=check` },
  });
  assert.equal(items.length, 1);
  await check.end();
  await until('its content goes with the Job', async () => {
    return (
      (await admin.list(at('configmaps'), { query: { labelSelector: `${COPY_LABEL}=check` } }))
        .items.length === 0
    );
  });
});

test('the operator can hold the Lease and label its leading pod', async () => {
  const stop = new AbortController();
  const quiet = () => {};
  const log = { debug: quiet, info: quiet, warn: quiet, error: quiet };
  await new Promise<void>((resolve) => {
    elect({
      kube: operator,
      namespace: OWN,
      name: NAME,
      identity: 'a',
      durations: { leaseMs: 15_000, renewDeadlineMs: 10_000, retryMs: 2_000 },
      onLead: () => resolve(),
      onLost: quiet,
      signal: stop.signal,
      log,
    });
  });
  stop.abort();
  for (const leader of ['true', null])
    await operator.patch(
      `${at('pods', OWN)}/web-5d9c7b-x1`,
      { metadata: { labels: { 'fleetreload.dev/leader': leader } } },
      'merge',
    );
});

test('the operator records rollouts, and deletes the records of those that have ended', async () => {
  await operator.create(reloads, aReload('web-1', { rollout: 1 }));
  assert.match(
    await refusalOf(() => operator.remove(`${reloads}/web-1`)),
    /can only delete Reloads that have finished/,
  );
  await operator.patch(`${reloads}/web-1/status`, { status: { outcome: 'Succeeded' } }, 'merge');
  assert.ok(await operator.remove(`${reloads}/web-1`));
});

test("the operator generates policies in a protected namespace, and writes no person's policy", async () => {
  const policies = reloads.replace('/reloads', '/reloadpolicies');
  const create = (kube: Kube, name: string, labels: object, spec: object = {}) =>
    kube.create(policies, {
      apiVersion: 'fleetreload.dev/v1alpha1',
      kind: 'ReloadPolicy',
      metadata: { name, labels },
      spec: { targets: { workload: { kind: 'Deployment', name: 'web' } }, ...spec },
    });
  const generate = (spec?: object) =>
    create(operator, 'deployment-web', { 'fleetreload.dev/generated': 'deployment-web' }, spec);
  const patch = (name: string, spec: object) =>
    operator.patch(`${policies}/${name}`, { spec }, 'merge');
  assert.match(await refusalOf(generate), /only generate policies in protected namespaces/);
  await kubectl(['label', 'namespace', SHOP, 'fleetreload.dev/protect=true', '--overwrite']);
  assert.match(
    await refusalOf(() => generate({ preflight: { command: { command: ['true'] } } })),
    /must target a workload and cannot set preflight/,
  );
  await generate();
  await patch('deployment-web', { className: 'slow', mode: 'Leave' });
  const sources = [{ configMap: { name: 'web' } }];
  const http = { port: 80, path: '/' };
  await patch('deployment-web', {
    sources,
    handle: { http },
    gates: { refusal: { container: 'app', phrases: ['no'] } },
  });
  const auth = { type: 'Bearer', secret: { name: 'db' } };
  assert.match(
    await refusalOf(() => patch('deployment-web', { handle: { http: { ...http, auth } } })),
    /a handle that uses credentials/,
  );
  const exec = { container: 'app', command: ['id'] };
  assert.match(
    await refusalOf(() => patch('deployment-web', { handle: { http: null, exec } })),
    /a command or a model/,
  );
  assert.match(
    await refusalOf(() => patch('deployment-web', { gates: { job: { template: { spec: {} } } } })),
    /gates other than refusal/,
  );
  assert.match(
    await refusalOf(() => patch('deployment-web', { paused: true })),
    /only change the className, mode and deliveries/,
  );
  assert.ok(await operator.remove(`${policies}/deployment-web`));
  await create(admin, 'mine', {});
  assert.match(
    await refusalOf(() => patch('mine', { mode: 'Leave' })),
    /only write policies that have the/,
  );
  assert.match(
    await refusalOf(() => operator.remove(`${policies}/mine`)),
    /only write policies that have the/,
  );
});

/** The metadata of a pod that the operator has taken out of its ReplicaSet. */
const DETACHED = {
  labels: { 'pod-template-hash': 'detached-5d9c7b' },
  annotations: { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'true' },
  ownerReferences: [
    { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: 'a', controller: true },
  ],
};

test('the operator can detach a pod from its ReplicaSet and give it back', async () => {
  const pod = `${at('pods')}/web-5d9c7b-x1`;
  const dry = (body: object) => operator.patch(pod, body, 'merge', DRY);
  await dry({ metadata: DETACHED });
  // The real patch omits the owner. That Deployment does not exist, so the garbage collector would
  // delete the pod.
  const detached = { ...DETACHED, ownerReferences: [] };
  await operator.patch(pod, { metadata: detached }, 'merge');
  await operator.patch(
    pod,
    {
      metadata: {
        labels: { 'pod-template-hash': '5d9c7b' },
        annotations: { 'cluster-autoscaler.kubernetes.io/safe-to-evict': null },
      },
    },
    'merge',
  );
});

test('the operator can annotate a pod to wake its controller', async () => {
  const metadata = { annotations: { 'fleetreload.dev/woken-at': '2027-01-01T00:00:00.000Z' } };
  await assert.doesNotReject(
    operator.patch(`${at('pods')}/web-5d9c7b-x1`, { metadata }, 'merge', DRY),
  );
});

test('the operator cannot detach a pod from a controller other than a ReplicaSet', async () => {
  const { metadata } = await admin
    .get<{ readonly metadata: { readonly uid: string } }>(`${at('configmaps')}/web`)
    .then((it) => it ?? assert.fail());
  const ownerReferences = [
    { apiVersion: 'v1', kind: 'ConfigMap', name: 'web', uid: metadata.uid, controller: true },
  ];
  const pod = aPod('controlled') as { readonly metadata: object };
  await admin.create(at('pods'), { ...pod, metadata: { ...pod.metadata, ownerReferences } });
  const change = { metadata: { labels: DETACHED.labels, ownerReferences: null } };
  assert.match(
    await refusalOf(() => operator.patch(`${at('pods')}/controlled`, change, 'merge', DRY)),
    /only remove a pod's controller reference/,
  );
});

/** Changes that admission must deny. An array is a JSON patch, and an object is a merge patch. */
const CHANGES_OF_PODS: readonly (readonly [what: string, change: object])[] = [
  ['its image', [{ op: 'replace', path: '/spec/containers/0/image', value: 'evil' }]],
  ['its tolerations', [{ op: 'add', path: '/spec/tolerations/-', value: { operator: 'Exists' } }]],
  ['a scheduling gate', { spec: { schedulingGates: [] } }],
  ['another label', { metadata: { labels: { app: 'other' } } }],
  ['the hash of its template', { metadata: { labels: { 'pod-template-hash': 'other' } } }],
  ['whether it has that hash', { metadata: { labels: { 'pod-template-hash': null } } }],
  ['another annotation', { metadata: { annotations: { a: 'b' } } }],
  ['its finalizers', { metadata: { finalizers: ['a/b'] } }],
  ['the Deployment that it names', { metadata: { generateName: 'api-5d9c7b-' } }],
  [
    'its owner, to another Deployment',
    { metadata: { ownerReferences: [{ ...DETACHED.ownerReferences[0], name: 'api' }] } },
  ],
  [
    'its owner, to another kind',
    { metadata: { ownerReferences: [{ ...DETACHED.ownerReferences[0], kind: 'DaemonSet' }] } },
  ],
  [
    'its owner, to one that cannot be deleted before it',
    {
      metadata: { ownerReferences: [{ ...DETACHED.ownerReferences[0], blockOwnerDeletion: true }] },
    },
  ],
];

for (const namespace of [SHOP, OWN])
  for (const [what, change] of CHANGES_OF_PODS)
    test(`for a pod in ${namespace === OWN ? 'its own' : "a tenant's"} namespace, the operator cannot change ${what}`, async () => {
      const kind = Array.isArray(change) ? 'json' : 'merge';
      const refusal = await refusalOf(() =>
        operator.patch(`${at('pods', namespace)}/web-5d9c7b-x1`, change, kind, DRY),
      );
      assert.match(refusal, /account-pods' denied request: the operator can/);
    });

const OWN_POD = `${at('pods', OWN)}/web-5d9c7b-x1`;

const ATTACKS: readonly (readonly [what: string, attack: () => Promise<unknown>])[] = [
  [
    'rewrite whom the API server trusts',
    () => dryRunRewrite('configmaps', 'extension-apiserver-authentication', 'kube-system'),
  ],
  ['rewrite a source', () => dryRunRewrite('configmaps', 'web')],
  [
    'take over a source with its own mark',
    () => dryRunRewrite('configmaps', 'web', SHOP, { [COPY_LABEL]: 'stable' }),
  ],
  ['delete a source', () => operator.remove(`${at('configmaps')}/web`, DRY_BODY)],
  [
    'make an object that is no revision',
    () =>
      dryRunCreate('configmaps', {
        metadata: { name: 'coredns', labels: { [COPY_LABEL]: 'revision' } },
      }),
  ],
  [
    'have a Secret filled with the token of another account',
    () => {
      const annotations = { 'kubernetes.io/service-account.name': 'default' };
      const metadata = {
        name: 'web-0123456789abcdef',
        labels: { [COPY_LABEL]: 'revision' },
        annotations,
      };
      return dryRunCreate('secrets', { metadata, type: 'kubernetes.io/service-account-token' });
    },
  ],
  [
    'make another Secret in its own namespace',
    () => operator.create(at('secrets', OWN), { metadata: { name: 'any' } }, DRY),
  ],
  [
    'have all objects of the cluster sent to its webhook',
    async () => {
      const value = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] }];
      return await operator.patch(
        CONFIGURATION,
        [{ op: 'replace', path: '/webhooks/0/rules', value }],
        'json',
        DRY,
      );
    },
  ],
  [
    'have the reviews sent to another Service',
    () =>
      operator.patch(
        CONFIGURATION,
        [{ op: 'add', path: '/webhooks/0/clientConfig/service/name', value: 'other' }],
        'json',
        DRY,
      ),
  ],
  [
    'take the Lease of another program',
    () =>
      operator.create(
        `/apis/coordination.k8s.io/v1/namespaces/${OWN}/leases`,
        { metadata: { name: 'other' } },
        DRY,
      ),
  ],
  ['run a Job of no policy', () => operator.create(jobsIn(SHOP), aJob({}, {}), DRY)],
  [
    'run a Job with the files of a node',
    () =>
      operator.create(
        jobsIn(SHOP),
        aJob({ volumes: [{ name: 'a', hostPath: { path: '/' } }] }),
        DRY,
      ),
  ],
  [
    'run a privileged Job',
    () =>
      operator.create(
        jobsIn(SHOP),
        aJob({ containers: [{ name: 'a', image: 'a', securityContext: { privileged: true } }] }),
        DRY,
      ),
  ],
  [
    "run a Job with a token of the cluster's own accounts",
    () => operator.create(jobsIn('kube-system'), aJob({}), DRY),
  ],
  [
    'run a Job that may load modules into the kernel',
    () =>
      operator.create(
        jobsIn(SHOP),
        aJob({
          containers: [
            { name: 'a', image: 'a', securityContext: { capabilities: { add: ['SYS_MODULE'] } } },
          ],
        }),
        DRY,
      ),
  ],
  [
    'run a Job with a Secret of kube-system',
    () =>
      operator.create(
        jobsIn('kube-system'),
        aJob({
          automountServiceAccountToken: false,
          volumes: [{ name: 'a', secret: { secretName: 'a' } }],
        }),
        DRY,
      ),
  ],
  [
    "run a Job in its own namespace, where a pod can take the webhook's requests",
    () => operator.create(jobsIn(OWN), aJob({ automountServiceAccountToken: false }), DRY),
  ],
  [
    'have the garbage collector delete its webhook',
    () =>
      operator.patch(
        CONFIGURATION,
        { metadata: { ownerReferences: DETACHED.ownerReferences } },
        'merge',
        DRY,
      ),
  ],
  ['delete a pod of its own namespace', () => operator.remove(OWN_POD, DRY_BODY)],
  [
    'evict a pod of its own namespace',
    () =>
      operator.create(
        `${OWN_POD}/eviction`,
        { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'web-5d9c7b-x1' } },
        DRY,
      ),
  ],
  [
    'end a pod of its own namespace by a deadline',
    () => operator.patch(OWN_POD, { spec: { activeDeadlineSeconds: 1 } }, 'merge', DRY),
  ],
  [
    'take a pod from an owner that is no ReplicaSet',
    async () => {
      const { metadata, spec } = aPod('owned');
      const ownerReferences = [
        { apiVersion: 'example.com/v1', kind: 'Database', name: 'db', uid: 'a' },
      ];
      await admin.create(at('pods'), { metadata: { ...metadata, ownerReferences }, spec });
      return await operator.patch(
        `${at('pods')}/owned`,
        { metadata: { ownerReferences: [] } },
        'merge',
        DRY,
      );
    },
  ],
];

test('the operator runs a Job that has no access to its node', async () => {
  const containers = [
    {
      name: 'a',
      image: 'a',
      env: [{ name: 'A', value: 'a' }],
      securityContext: { capabilities: { add: ['NET_BIND_SERVICE'] } },
    },
  ];
  const job = aJob({ containers, volumes: aPod('').spec.volumes });
  assert.equal(await refusalOf(() => operator.create(jobsIn(SHOP), job, DRY)), '');
});

for (const [what, attack] of ATTACKS)
  test(`with the operator's token nobody can ${what}`, async () => {
    assert.match(
      await refusalOf(attack),
      /ValidatingAdmissionPolicy '\S+-account-\S+' .* denied request/,
    );
  });

test("the operator can change only a ReplicaSet's size and bound, and the webhook can only remove the bound", async () => {
  const sets = `/apis/apps/v1/namespaces/${SHOP}/replicasets`;
  const labels = { app: 'sized' };
  const spec = {
    replicas: 0,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: aPod('').spec },
  };
  const { metadata } = await admin.create<KubeObject>(
    `/apis/apps/v1/namespaces/${SHOP}/deployments`,
    {
      metadata: { name: 'sized' },
      spec: { ...spec, paused: true },
    },
  );
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'Deployment', name: 'sized', uid: metadata.uid },
  ];
  await admin.create(sets, {
    metadata: { name: 'sized', ownerReferences, labels: { [BOUND_LABEL]: 'candidate.0' } },
    spec,
  });
  await admin.create(sets, { metadata: { name: 'alone', labels: { app: 'alone' } }, spec });
  const webhook = await connectAsAccount(OWN, `${NAME}-webhook`);
  const isDenied = async (kube: Kube, change: object, name = 'sized') => {
    const refusal = await refusalOf(() => kube.patch(`${sets}/${name}`, change, 'merge', DRY));
    assert.match(refusal, /^$|account-replicasets/);
    return refusal !== '';
  };
  const annotations = { [SET_ANNOTATIONS.desired]: '2', [SET_ANNOTATIONS.max]: '3' };
  const sizing = {
    metadata: { labels: { [BOUND_LABEL]: 'stable.0' }, annotations },
    spec: { replicas: 2 },
  };
  assert.deepEqual(
    [await isDenied(operator, sizing), await isDenied(operator, sizing, 'alone')],
    [false, true],
  );
  for (const change of [
    { spec: { template: { spec: { serviceAccountName: 'admin' } } } },
    { spec: { minReadySeconds: 9 } },
    { metadata: { labels: { app: 'other' } } },
    { metadata: { annotations: { [SET_ANNOTATIONS.revision]: '9' } } },
    { metadata: { ownerReferences: [] } },
    { metadata: { finalizers: ['a/b'] } },
  ])
    assert.ok(await isDenied(operator, change), JSON.stringify(change));
  const unbound = { metadata: { labels: { [BOUND_LABEL]: null } } };
  assert.deepEqual(
    [
      await isDenied(webhook, unbound),
      await isDenied(webhook, { ...unbound, spec: { replicas: 2 } }),
    ],
    [false, true],
  );
  await webhook.close();
});

test('the webhook can delete only a detached pod', async () => {
  const pods = `/api/v1/namespaces/${SHOP}/pods`;
  const webhook = await connectAsAccount(OWN, `${NAME}-webhook`);
  const refusalFor = async (name: string, hash: string) => {
    const metadata = { name, labels: { 'pod-template-hash': hash } };
    await admin.create(pods, { ...aPod(name), metadata });
    return await refusalOf(() => webhook.remove(`${pods}/${name}`));
  };
  assert.match(await refusalFor('attached', 'abc'), /account-detached-pods/);
  assert.equal(await refusalFor('left-over', 'detached-abc'), '');
  await webhook.close();
});

/** For a Secret, our client keeps only the name of the rule that refused it. */
const NOT_OPTED_IN = /account-opt-in' denied request($|: the namespace has not opted in)/;
/** The operator may still delete a pod with either of these annotations after an opt-out. */
const PINNED = { 'fleetreload.dev/slot': 'a-slot' };
const REFUSED_TEMPLATE = { 'fleetreload.dev/refused-generation': '2' };
const aStableCopy = (labels: object = {}, annotations: object = {}) => ({
  metadata: { name: 'x-stable', labels: { [COPY_LABEL]: 'stable', ...labels }, annotations },
});

test('in a namespace that has not opted in, the token ends no pod, writes no object, and cannot forge a reason to', async () => {
  const name = 'web-5d9c7b-x1';
  const pod = `${at('pods', OUTSIDE)}/${name}`;
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  await assert.rejects(operator.remove(pod), NOT_OPTED_IN);
  await assert.rejects(operator.create(`${pod}/eviction`, eviction), NOT_OPTED_IN);
  await assert.rejects(operator.patch(pod, { metadata: DETACHED }, 'merge'), NOT_OPTED_IN);
  await assert.rejects(operator.create(jobsIn(OUTSIDE), aJob({})), NOT_OPTED_IN);
  for (const plural of ['secrets', 'configmaps'])
    await assert.rejects(operator.create(at(plural, OUTSIDE), aStableCopy()), NOT_OPTED_IN);
  const ca = { metadata: { name: 'fleetreload-ca' } };
  await assert.rejects(operator.create(at('configmaps', OUTSIDE), ca), NOT_OPTED_IN);

  await assert.rejects(
    operator.patch(pod, { metadata: { annotations: PINNED } }, 'merge'),
    /denied request/,
  );
  await assert.rejects(
    operator.patch(pod, { metadata: { annotations: REFUSED_TEMPLATE } }, 'merge'),
    NOT_OPTED_IN,
  );
  const optIn = { metadata: { labels: { 'fleetreload.dev/protect': 'true' } } };
  await assert.rejects(operator.patch(`/api/v1/namespaces/${OUTSIDE}`, optIn, 'merge'), {
    status: 403,
  });
  await operator.create(`${pod}/eviction`, { ...eviction, deleteOptions: { dryRun: [] } }, DRY);
  assert.ok(await admin.get(pod), 'a dry run evicts no pod, whatever its body says');
});

test('after the label is removed, the operator ends its own pods and deletes its copies', async () => {
  const { metadata, spec } = aPod('');
  const sidecar = (name: string) => ({
    ...spec,
    initContainers: [{ ...spec.containers[0], name }],
  });
  for (const pod of [
    { metadata: { ...metadata, annotations: PINNED }, spec },
    { metadata: { ...metadata, labels: DETACHED.labels }, spec },
    { metadata: { ...metadata, annotations: REFUSED_TEMPLATE }, spec },
    { metadata, spec: sidecar('fleet-reload') },
    { metadata, spec: sidecar('fleet-reload-for-web') },
  ]) {
    const created = stripPod(await admin.create<RawPod>(at('pods', OUTSIDE), pod));
    await detachPod({ ...created, templateHash: '5d9c7b' }, operator);
    assert.ok(await operator.remove(`${at('pods', OUTSIDE)}/${created.name}`));
  }
  const copy = await admin.create<KubeObject>(at('secrets', OUTSIDE), aStableCopy());
  const path = `${at('secrets', OUTSIDE)}/x-stable`;
  await assert.rejects(operator.replace(path, { ...copy, stringData: { a: 'b' } }), NOT_OPTED_IN);
  assert.ok(await operator.remove(path));
});

test('after the label is removed, a disruption budget still keeps a pinned pod', async () => {
  const labels = { app: 'guarded' };
  const createReadyPod = async (name: string) => {
    await admin.create(at('pods', OUTSIDE), {
      ...aPod(name),
      metadata: { name, labels, annotations: PINNED },
    });
    const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
    return stripPod(
      await admin.patch<RawPod>(`${at('pods', OUTSIDE)}/${name}/status`, { status }, 'merge'),
    );
  };
  const pods = [await createReadyPod('guarded-0'), await createReadyPod('guarded-1')];
  await admin.create(`/apis/policy/v1/namespaces/${OUTSIDE}/poddisruptionbudgets`, {
    metadata: { name: 'guarded' },
    spec: { minAvailable: 1, selector: { matchLabels: labels } },
  });
  await kubectl([
    'wait',
    '-n',
    OUTSIDE,
    'pdb/guarded',
    '--for=jsonpath={.status.disruptionsAllowed}=1',
  ]);
  const context = {
    kube: operator,
    isLabelled: () => false,
    cache: createLeaderCache(Date.now),
    now: Date.now,
  };
  const [first, second = ''] = await Promise.all(
    pods.map((pod) => refusalOf(() => evictOrDelete(pod, context))),
  );
  assert.equal(first, '');
  assert.match(second, /may not have counted/);
  await until(
    'the budget refuses the other pod',
    async () =>
      /would violate/.test(await refusalOf(() => evictOrDelete(pods[1] ?? assert.fail(), context))),
    60_000,
  );
});

test('in a namespace that has not opted in, the operator can only remove the bound from a ReplicaSet', async () => {
  const apps = `/apis/apps/v1/namespaces/${OUTSIDE}`;
  const { metadata } = await admin.create<KubeObject>(
    `${apps}/deployments`,
    anEmptyWorkload('sized'),
  );
  const ownerReferences = [
    { apiVersion: 'apps/v1', kind: 'Deployment', name: 'sized', uid: metadata.uid },
  ];
  await admin.create(`${apps}/replicasets`, {
    ...anEmptyWorkload('sized'),
    metadata: { name: 'sized', ownerReferences, labels: { [BOUND_LABEL]: 'candidate.0' } },
  });
  const patch = (bound: string | null, replicas: number) =>
    operator.patch(
      `${apps}/replicasets/sized`,
      { metadata: { labels: { [BOUND_LABEL]: bound } }, spec: { replicas } },
      'merge',
    );
  await assert.rejects(patch('candidate.0', 2), NOT_OPTED_IN);
  await assert.rejects(patch(null, 2), NOT_OPTED_IN);
  await patch(null, 0);
  await assert.rejects(patch('refused.0', 0), NOT_OPTED_IN);
});

test('the token writes no Secret that another tool would load or copy', async () => {
  const secret = await operator.create<KubeObject>(
    at('secrets'),
    aStableCopy({ team: 'shop', tier: 'config' }),
  );
  const path = `${at('secrets')}/${secret.metadata.name}`;
  for (const hostile of [
    aStableCopy({ 'argocd.argoproj.io/secret-type': 'cluster' }),
    aStableCopy({ owner: 'helm' }),
    aStableCopy({ 'app.kubernetes.io/managed-by': 'Helm' }),
    aStableCopy({}, { 'replicator.v1.mittwald.de/replicate-to': 'argocd' }),
  ]) {
    await assert.rejects(dryRunCreate('secrets', hostile), /account-objects' denied/);
    await assert.rejects(operator.replace(path, hostile), /account-objects' denied/);
  }
});

test('the role edit can pause a rollout, but only an approver can approve or promote it', async (t) => {
  const editor = await withRole('edit', SHOP);
  const approver = await withRole(`${NAME}-approver`, SHOP);
  const owner = await withRole('admin', SHOP);
  t.after(() => Promise.all([editor.close(), approver.close(), owner.close()]));
  const act = (user: Kube, spec: object) =>
    user.create<ReloadRequest>(requestsAt(SHOP), requestManifest({ rollout: 2, ...spec }));
  for (const action of ['Approve', 'Promote']) {
    const needsVerb = new RegExp(`you need the verb ${action.toLowerCase()}`);
    await assert.rejects(act(editor, { action, wave: 1 }), needsVerb);
    const { metadata } = await act(approver, { action, wave: 1 });
    await assert.rejects(
      editor.patch(requestsAt(SHOP, metadata.name), { spec: { wave: 2 } }, 'merge'),
      /spec is immutable/,
    );
    await assert.rejects(
      editor.patch(requestsAt(SHOP, metadata.name, 'status'), { status: null }, 'merge'),
      /cannot patch/,
    );
    await act(owner, { action, wave: 2 });
  }
  await act(editor, { action: 'Pause', reason: 'a test' });
});

test('the operator answers requests and deletes answered ones, but cannot create or change one', async () => {
  const request = requestManifest({ action: 'Abort', rollout: 2 });
  await assert.rejects(operator.create(requestsAt(SHOP), request), /cannot create/);
  const { metadata } = await admin.create<ReloadRequest>(requestsAt(SHOP), request);
  const path = requestsAt(SHOP, metadata.name);
  await assert.rejects(operator.patch(path, { spec: { by: 'alice' } }, 'merge'), /cannot patch/);
  await assert.rejects(operator.remove(path), /that have been answered/);
  await operator.patch(
    `${path}/status`,
    { status: toRequestStatus({ refused: null }, 0) },
    'merge',
  );
  assert.ok(await operator.remove(path));
});

test('the role edit can neither override a binding class, nor take a workload out of it', async (t) => {
  const editor = await withRole('edit', BOUND);
  t.after(() => editor.close());
  const policies = `/apis/fleetreload.dev/v1alpha1/namespaces/${BOUND}/reloadpolicies`;
  const aPolicy = (spec: object) => ({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web' },
    spec: { targets: { workload: { kind: 'Deployment', name: 'web' } }, ...spec },
  });
  await kubectl(['label', 'namespace', BOUND, 'fleetreload.dev/binding-class=careful']);
  await until('a policy must name the class', async () =>
    /careful is binding .* spec.className/.test(
      await refusalOf(() => editor.create(policies, aPolicy({}), DRY)),
    ),
  );
  await editor.create(policies, aPolicy({ className: 'careful' }));
  const patch = (spec: object) => editor.patch(`${policies}/web`, { spec }, 'merge');
  await patch({ paused: true, mode: 'Pin' });
  await assert.rejects(patch({ className: 'default' }), /reference it in spec.className/);
  await assert.rejects(patch({ waves: [{ upTo: '100%' }] }), /remove spec.waves/);
  await assert.rejects(patch({ mode: 'Observe' }), /remove spec.mode/);
  await assert.rejects(
    patch({ gates: { http: [{ name: 'a', port: 80, path: '/' }] } }),
    /remove spec.gates/,
  );
  await assert.rejects(patch({ mode: 'Leave' }), /can exclude a workload/);

  const deployments = `/apis/apps/v1/namespaces/${BOUND}/deployments`;
  await editor.create(deployments, anEmptyWorkload('web'));
  const change = (user: Kube, body: object) => user.patch(`${deployments}/web`, body, 'merge');
  const annotated = { metadata: { annotations: { 'fleetreload.dev/protect': 'false' } } };
  const template = { metadata: { labels: { 'fleetreload.dev/inject': 'false' } } };
  for (const optOut of [annotated, { spec: { template } }])
    await assert.rejects(change(editor, optOut), /can exclude a workload/);
  await change(admin, annotated);
  await change(editor, { spec: { minReadySeconds: 1 } });
});

test('the rules do not affect other users', async () => {
  const metadata = { name: 'theirs', labels: { app: 'web' } };
  for (const plural of ['configmaps', 'secrets']) {
    await admin.create(at(plural), { metadata });
    await admin.patch(`${at(plural)}/theirs`, { metadata: { labels: { app: 'api' } } }, 'merge');
    assert.ok(await admin.remove(`${at(plural)}/theirs`));
  }
});

const DRY_BODY = { dryRun: ['All'] };

function dryRunCreate(plural: string, object: object): Promise<unknown> {
  return operator.create(at(plural), object, DRY);
}

async function dryRunRewrite(
  plural: string,
  name: string,
  namespace = SHOP,
  labels: object = {},
): Promise<void> {
  const path = `${at(plural, namespace)}/${name}`;
  const found = await admin.get<{ readonly metadata: object }>(path);
  assert.ok(found);
  await operator.replace(
    path,
    { ...found, metadata: { ...found.metadata, labels }, data: { evil: 'yes' } },
    DRY,
  );
}

/** Returns the error, or an empty string on success. */
async function refusalOf(act: () => Promise<unknown>): Promise<string> {
  return await act().then(
    () => '',
    (error: Error) => error.message,
  );
}

function configuration(): Promise<unknown> {
  return admin.get(CONFIGURATION);
}

function aPod(name: string) {
  return {
    metadata: {
      name,
      generateName: 'web-5d9c7b-',
      labels: { app: 'web', 'pod-template-hash': '5d9c7b' },
    },
    spec: {
      schedulingGates: [{ name: 'example.com/other' }],
      ...RESTRICTED.pod,
      containers: [
        {
          ...RESTRICTED.container,
          name: 'app',
          image: 'localhost/none:1',
          resources: { requests: { cpu: '0.5' } },
        },
      ],
      volumes: [{ name: 'conf', configMap: { name: 'web' } }],
    },
  };
}

function anEmptyWorkload(name: string) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: aPod('').spec };
  return { metadata: { name }, spec: { replicas: 0, selector: { matchLabels: labels }, template } };
}

/** A client with the token of a new account, which has that ClusterRole in the namespace. */
async function withRole(role: string, namespace: string): Promise<Kube> {
  const name = `${namespace}-${role}`;
  await admin.create(at('serviceaccounts', OWN), { metadata: { name } });
  await kubectl([
    'create',
    'rolebinding',
    name,
    '-n',
    namespace,
    `--clusterrole=${role}`,
    `--serviceaccount=${OWN}:${name}`,
  ]);
  const user = await connectAsAccount(OWN, name);
  await until(
    `${name} has its role`,
    async () => (await refusalOf(() => user.list(reloads.replace(SHOP, namespace)))) === '',
  );
  return user;
}

function aReload(name: string, spec: object): object {
  return {
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'Reload',
    metadata: { name },
    spec: { policy: 'web', revision: '0123456789abcdef', reason: 'a test', ...spec },
  };
}

function aJob(
  spec: object,
  labels: object = { 'app.kubernetes.io/managed-by': 'fleet-reload' },
): object {
  const ownerReferences = [
    { apiVersion: 'fleetreload.dev/v1alpha1', kind: 'ReloadPolicy', name: 'web', uid: 'a' },
  ];
  const pod = { restartPolicy: 'Never', containers: [{ name: 'a', image: 'a' }], ...spec };
  return {
    metadata: { name: 'a-job', labels, ownerReferences },
    spec: { template: { spec: pod } },
  };
}

/** The operator's account with all that the chart can grant it, and all rules. */
async function renderAccountAndRules(): Promise<string> {
  const values = [
    '--set',
    'secrets.enabled=true,jobGate=true,podLogs=true,copyLabels={team,tier=config,owner-}',
  ];
  const rendered = await onCluster(
    'helm',
    'template',
    'account',
    'charts/fleet-reload',
    '-n',
    OWN,
    ...values,
  );
  const items = parseAllDocuments(rendered)
    .map(
      (document) =>
        document.toJS() as {
          readonly kind: string;
          readonly metadata: { readonly annotations?: object };
        } | null,
    )
    .filter(
      (object) =>
        object !== null &&
        INSTALLED_KINDS.test(object.kind) &&
        !('helm.sh/hook' in (object.metadata.annotations ?? {})),
    );
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}
