/** A pod with a huge spec must not keep the operator busy, with or without the label. */

import assert from 'node:assert/strict';
import { aHeavyPodSpec, many } from '../../../lib/workloads/testing/large-pod.ts';
import { kubectl } from '../../support/kubectl.ts';
import { appConfig, nodeKind } from '../../support/node-kind.ts';
import { createTestApp, makeUnlabelled } from '../../support/test-app.ts';
import { until } from '../../support/until.ts';
import { aSource, attack, type Tenant } from './attack.ts';
import { aDeployment, RESTRICTED } from './pods.ts';

const [UNLABELLED, VICTIM] = ['heavy-pod-unlabelled', 'heavy-pod-victim'];
const PROTECT = ['fleetreload.dev/protect=true', '--overwrite'];
const MIN_ANNOTATIONS = 5;
const KIND = nodeKind({
  replicas: 1,
  waves: '[{ upTo: 100%, bake: 0s }]',
  maxUnavailable: 1,
  reloadMs: 0,
  source: 'ConfigMap',
});

attack(
  'a tenant keeps annotating a huge pod, with and without the label: a bad edit in another namespace is rolled back',
  async ({ cluster, operator, tenant, measure, say }) => {
    await makeUnlabelled(UNLABELLED);
    await kubectl(['label', 'namespace', tenant.namespace, ...PROTECT]);
    await tenant.create(aSource('web-config', { a: '1' }), aDeployment('web'));
    const victim = await createTestApp(VICTIM, KIND, cluster, operator);
    const namespaces = [UNLABELLED, tenant.namespace];
    for (const namespace of namespaces) await create(namespace, aHeavyPod());

    let isOver = false;
    const keepAnnotating = async () => {
      let round = 0;
      do {
        for (const namespace of namespaces)
          await kubectl(['annotate', '-n', namespace, 'pod/heavy', `n=${round}`, '--overwrite']);
        await measure(1);
      } while (++round < MIN_ANNOTATIONS || !isOver);
      say(`each pod was annotated ${round} times`);
    };
    const badEdit = victim
      .rollOut(appConfig('v2', { refuse: 'no' }))
      .finally(() => (isOver = true));
    const [reload] = await Promise.all([badEdit, keepAnnotating()]);
    assert.equal(reload.status?.outcome, 'RolledBack');
    await victim.serves('v1');

    await Promise.all([growDeployment(tenant), labelLater()]);
    await kubectl(['delete', 'namespace', UNLABELLED, VICTIM, '--wait=false']);
  },
);

/**
 * A protected Deployment gets a template that is too large. Its release ends, and its policy says
 * why it is unprotected.
 */
async function growDeployment(tenant: Tenant): Promise<void> {
  const value = many(10_000, () => 'x');
  const patch = [{ op: 'add', path: '/spec/template/spec/containers/0/args', value }];
  await tenant.kubectl(['patch', 'deployment/web', '--type=json', '-p', JSON.stringify(patch)]);
  await tenant.kubectl(['rollout', 'status', 'deployment/web', '--timeout=120s']);
  const isReported = async () => {
    const { conditions = [] } = (await tenant.policy('deployment-web'))?.status ?? {};
    const found = conditions.find(({ type }) => type === 'Protected');
    return found?.status === 'False' && found.message.includes('fields and list items');
  };
  await until('the policy reports the size of the template', isReported, 60_000);
}

/** Only the analysis of the Deployment finds its annotation. */
async function labelLater(): Promise<void> {
  await create(UNLABELLED, aSource('late-config', { a: '1' }));
  await create(UNLABELLED, aDeployment('late', { 'fleetreload.dev/delivery': 'Watch' }));
  await kubectl(['rollout', 'status', '-n', UNLABELLED, 'deployment/late', '--timeout=120s']);
  await kubectl(['label', 'namespace', UNLABELLED, ...PROTECT]);
  const output = 'jsonpath={.items[*].status.deliveries[*].delivery}';
  const isAnalysed = async () =>
    (await kubectl(['get', 'reloadpolicies', '-n', UNLABELLED, '-o', output])) === 'Watch';
  await until('the Deployment is analysed after the label', isAnalysed, 60_000);
}

function create(namespace: string, object: object): Promise<string> {
  return kubectl(['create', '-n', namespace, '-f', '-'], JSON.stringify(object));
}

function aHeavyPod(): object {
  const owner = { apiVersion: 'example.com/v1', kind: 'Thing', name: 'x', uid: 'x' };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'heavy', ownerReferences: [{ ...owner, controller: true }] },
    spec: {
      ...RESTRICTED.pod,
      ...aHeavyPodSpec({ ...RESTRICTED.container, image: 'a' }),
      schedulingGates: [{ name: 'example.com/never' }],
    },
  };
}
