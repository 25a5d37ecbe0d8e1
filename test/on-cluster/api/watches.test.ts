/** Tests what the operator's watches cache, and which policies a change requeues. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { API_VERSION } from '../../../crds/kind.ts';
import { type Kube, pathOf } from '../../../lib/kube/client.ts';
import { createLog } from '../../../lib/process/process.ts';
import { ALL_RIGHTS } from '../../../operator/observe/testing/all-rights.ts';
import { createWatches, type Watches } from '../../../operator/runtime/watches/watches.ts';
import { type Cluster, createCluster } from '../../support/cluster.ts';
import { applyDefinitions } from '../../support/definitions.ts';
import { podsAreLetIn } from '../../support/pods-let-in.ts';
import { until } from '../../support/until.ts';

const NAMESPACE = `watches-${process.pid}`;
const OTHER = `${NAMESPACE}-other`;
const NODE = `node-${process.pid}`;
const ZONE = 'topology.kubernetes.io/zone';

let cluster: Cluster;
let kube: Kube;
let watches: Watches;
const requeued: string[] = [];
const frozen: string[] = [];
const nothing = () => {};

before(async () => {
  await applyDefinitions();
  cluster = await createCluster();
  ({ kube } = cluster);
  for (const name of [NAMESPACE, OTHER])
    await kube.create('/api/v1/namespaces', { metadata: { name } });
  await podsAreLetIn(NAMESPACE);
  const listener = {
    policyTouched: (key: string) => void requeued.push(key),
    policySelects: nothing,
    policyGone: nothing,
    protectionChanged: nothing,
    copiesChanged: nothing,
    rightsChanged: nothing,
    podGone: nothing,
    podDetached: nothing,
    freezeChanged: (namespace: string) => void frozen.push(namespace),
  };
  const log = createLog('silent', 'watches');
  watches = createWatches({
    kube,
    rights: ALL_RIGHTS,
    namespace: OTHER,
    listener,
    log,
    signal: cluster.signal,
  });
  await watches.known();
});
after(async () => {
  for (const name of [NAMESPACE, OTHER]) await kube.remove(`/api/v1/namespaces/${name}`);
  await kube.remove(`/api/v1/nodes/${NODE}`);
  await cluster.close();
});

test("changes of a Namespace's freeze are reported, and other annotations are ignored", async () => {
  const annotate = (freeze: string | null, other: string) =>
    kube.patch(
      `/api/v1/namespaces/${NAMESPACE}`,
      { metadata: { annotations: { 'fleetreload.dev/freeze': freeze, other } } },
      'merge',
    );
  const freezeChanges = () => frozen.filter((it) => it === NAMESPACE).length;
  assert.equal(watches.freezes.get(NAMESPACE), null);
  await annotate('black friday', '1');
  await until('it is seen', () => watches.freezes.get(NAMESPACE) === 'black friday');
  assert.equal(freezeChanges(), 1);
  await annotate('', '2');
  await until('it has another reason', () => watches.freezes.get(NAMESPACE) === 'no reason given');
  await annotate(null, '3');
  await until('it is lifted', () => watches.freezes.get(NAMESPACE) === null);
  await annotate(null, '4');
  await annotate('again', '5');
  await until('it is seen again', () => watches.freezes.get(NAMESPACE) === 'again');
  assert.equal(freezeChanges(), 4, 'once for each turn');
  assert.equal(watches.freezes.get(OTHER), null);
});

test("a disruption budget's status is tracked, and requeues only the policies of its pods", async () => {
  for (const app of ['web', 'db']) {
    await makePolicy(app);
    await makePod(app);
  }
  const disruptionsAllowed = () => watches.budgets.get(`${NAMESPACE}/web`)?.left;
  await until('both have a pod', () => watches.pods.list(NAMESPACE).length === 2);
  await until('both have a policy', () => watches.policies.list(NAMESPACE).length === 2);
  await kube.create(BUDGETS, {
    metadata: { name: 'web' },
    spec: { minAvailable: 0, selector: { matchLabels: { app: 'web' } } },
  });
  await until('none may be disrupted, since none is Ready', () => disruptionsAllowed() === 0);
  requeued.length = 0;
  await setReady('web');
  await until('the pod runs', () =>
    watches.pods.list(NAMESPACE).some(({ phase }) => phase === 'Running'),
  );
  await until('one may be', () => disruptionsAllowed() === 1);
  await until('the policy looks at it', () => requeued.includes(`${NAMESPACE}/web`));
  await kube.patch(`${BUDGETS}/web`, { spec: { minAvailable: 1 } }, 'merge');
  await until('one must stay', () => disruptionsAllowed() === 0);
  requeued.length = 0;
  await kube.remove(`${BUDGETS}/web`);
  await until('it is gone', () => disruptionsAllowed() === undefined);
  await until('the policy looks at it', () => requeued.includes(`${NAMESPACE}/web`));
  assert.ok(!requeued.includes(`${NAMESPACE}/db`), 'the other policy has no pod under it');
});

test('a change of node labels requeues only the policies that use spread', async () => {
  await makePolicy('spread', { waves: [{ upTo: '100%', spread: ZONE }] });
  await until('the policies are seen', () => watches.policies.list(NAMESPACE).length === 3);
  await kube.create('/api/v1/nodes', { metadata: { name: NODE, labels: { [ZONE]: 'eu-1' } } });
  await until('it is seen', () => watches.nodes.get(NODE)?.[ZONE] === 'eu-1');
  requeued.length = 0;
  await kube.patch(`/api/v1/nodes/${NODE}`, { metadata: { annotations: { other: '1' } } }, 'merge');
  await kube.patch(`/api/v1/nodes/${NODE}`, { metadata: { labels: { [ZONE]: 'eu-2' } } }, 'merge');
  await until('its zone is another one', () => watches.nodes.get(NODE)?.[ZONE] === 'eu-2');
  assert.deepEqual(
    requeued.filter((key) => key.startsWith(NAMESPACE)),
    [`${NAMESPACE}/spread`],
    'once, and no other policy',
  );
});

test('a pod is cached with its node, its IP address and its workload', async () => {
  const deployments = pathOf(
    { apiVersion: 'apps/v1', plural: 'deployments' },
    { namespace: OTHER },
  );
  const labels = { app: 'api' };
  const template = { metadata: { labels }, spec: { schedulerName: 'nobody', containers: [APP] } };
  await kube.create(deployments, {
    metadata: { name: 'api' },
    spec: { replicas: 1, selector: { matchLabels: labels }, template },
  });
  await until('its pod is seen', () => watches.pods.list(OTHER).length === 1);
  const [pod] = watches.pods.list(OTHER);
  assert.deepEqual([pod?.owner?.key, pod?.node, pod?.ip], ['Deployment api', null, null]);
  await kube.patch(
    `${deployments}/api`,
    { spec: { template: { metadata: { annotations: { restarted: 'now' } } } } },
    'merge',
  );
  await until('a pod of another template is seen', () => watches.pods.list(OTHER).length === 2);
  assert.equal(new Set(watches.pods.list(OTHER).map(({ owner }) => owner?.key)).size, 1);
  assert.equal(new Set(watches.pods.list(OTHER).map(({ templateHash }) => templateHash)).size, 2);
  const templates = () =>
    watches.templatesOf(OTHER).filter(({ owner }) => owner?.key === 'Deployment api');
  await until('both templates are seen', () => templates().length === 2);
  assert.equal(
    new Set(templates().map(({ spec }) => spec)).size,
    1,
    'they differ in an annotation alone',
  );
});

const POLICIES = pathOf(
  { apiVersion: API_VERSION, plural: 'reloadpolicies' },
  { namespace: NAMESPACE },
);
const BUDGETS = pathOf(
  { apiVersion: 'policy/v1', plural: 'poddisruptionbudgets' },
  { namespace: NAMESPACE },
);
const APP = { name: 'app', image: 'localhost/pause:1' };

async function makePolicy(app: string, spec: object = {}): Promise<void> {
  const targets = { selector: { matchLabels: { app } } };
  const handle = { http: { port: 8080, path: '/reload' } };
  await kube.create(POLICIES, {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name: app },
    spec: { sources: [{ configMap: { name: app } }], targets, handle, ...spec },
  });
}

/** Creates a pod that is never scheduled, so that the test can write its status. */
async function makePod(app: string): Promise<void> {
  await kube.create(`/api/v1/namespaces/${NAMESPACE}/pods`, {
    metadata: { name: app, labels: { app } },
    spec: { schedulerName: 'nobody', containers: [APP] },
  });
}

async function setReady(pod: string): Promise<void> {
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
  await kube.patch(`/api/v1/namespaces/${NAMESPACE}/pods/${pod}/status`, { status }, 'merge');
}
