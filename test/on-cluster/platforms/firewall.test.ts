/**
 * Imitates a private GKE cluster, whose control plane reaches only the ports 443 and 10250 of pods.
 */

import assert from 'node:assert/strict';
import { isReady, linesOf } from '../../support/containers.ts';
import { canI, HANG_TIMEOUT, kubectl, onCluster } from '../../support/kubectl.ts';
import { applyOperator, helm, type Operator, SYSTEM } from '../../support/operator.ts';
import { plugin } from '../../support/plugin.ts';
import { createStartingWorkload, type StartingWorkload } from '../../support/starting-workload.ts';
import { story } from '../../support/story.ts';
import { until } from '../../support/until.ts';
import { uninstall } from './platform.ts';

/** A slow leader keeps its Lease, and the webhook fails open as by default. */
const values = ['lease.duration=2m', 'lease.renewDeadline=100s', 'lease.retryPeriod=2s'];

/**
 * Of the node's own processes, only the API server dials Services, so the kubelet's probes pass.
 * Like a cloud's firewall, the rule spares connections that are already open.
 */
const FIREWALL = `table inet firewall {
  chain output {
    type filter hook output priority filter;
    ct state new ct status dnat tcp dport != { 443, 10250 } drop;
  };
}`;

const ADVICE = /the API server cannot reach the webhook.*open TCP port 9443/;

const NO_DRY_RUNS = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: no-dry-runs }
spec:
  matchConstraints:
    resourceRules: [{ apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [leases] }]
  validations: [{ expression: "!request.dryRun" }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: no-dry-runs }
spec: { policyName: no-dry-runs, validationActions: [Deny] }
`;

story(
  "a dry run that somebody's admission policy rejects is unknown, and holds no rollout",
  async ({ namespace, cluster, operator, t }) => {
    await waitForState(operator, 'reached');
    const asOperator = [`--as=system:serviceaccount:${SYSTEM}:fleet-reload`, '-n', SYSTEM];
    assert.equal(await canI(['create', 'pods', ...asOperator]), false);
    const lease = {
      apiVersion: 'coordination.k8s.io/v1',
      kind: 'Lease',
      metadata: { name: 'webhook-probe' },
    };
    await assert.rejects(
      kubectl(['create', '-f', '-', ...asOperator], JSON.stringify(lease)),
      /can only create the Lease/,
    );

    await kubectl(['apply', '-f', '-'], NO_DRY_RUNS);
    t.after(() => kubectl(['delete', '-f', '-'], NO_DRY_RUNS));
    const testApp = await createStartingWorkload(namespace, { replicas: 1 }, cluster);
    await waitForState(operator, 'unknown');
    assert.match(
      (await plugin(['doctor', '-n', namespace])).stdout,
      /\? the webhook .*no-dry-runs/,
    );
    await testApp.edit('2');
    await waitForEdit(testApp, 1);
  },
  { values },
);

story(
  'a webhook behind a firewall is reported with its port, no pod is replaced, and webhook.port mends it',
  async ({ namespace, cluster, operator, t }) => {
    const testApp = await createStartingWorkload(namespace, { replicas: 2 }, cluster);
    await onCluster('in', 'nft', FIREWALL);
    t.after(() => onCluster('in', 'nft', 'delete table inet firewall'));

    await testApp.until('the policy is not green', ({ phase }) => phase === 'Paused');
    assert.equal(findCondition(testApp, 'Protected')?.status, 'False');
    assert.notEqual(findCondition(testApp, 'Ready')?.status, 'True');
    assert.match(findCondition(testApp, 'Protected')?.message ?? '', ADVICE);
    assert.match(
      await operator.metrics(),
      /^fleetreload_webhook_state\{state="blocked",port="9443"\} 1$/m,
    );
    // This namespace has no policy, so the finding comes from the plugin's own probe.
    const doctor = await plugin(['doctor', '-n', 'default']);
    assert.match(doctor.stdout, ADVICE);
    assert.equal(doctor.status, 1);

    // A new leader has no result at first, and must not replace a pod either.
    await testApp.edit('2');
    const leader = operator.identity();
    operator.killLeader();
    await operator.otherLeads(leader);
    await waitForState(operator, 'blocked');
    await assert.rejects(helm('test', `--timeout=${HANG_TIMEOUT}`));
    assert.match(await kubectl(['logs', '-n', SYSTEM, 'fleet-reload-test']), ADVICE);
    assert.equal(testApp.seen().size, 2);
    assert.equal(testApp.pods().length, 2);

    await applyOperator([...values, 'webhook.port=10250']);
    await waitForEdit(testApp, 2);
    assert.match((await plugin(['doctor', '-n', namespace])).stdout, /✓ the webhook/);
    await helm('test', `--timeout=${HANG_TIMEOUT}`);
  },
  { values },
);

story(
  'a new install behind a firewall is not Ready, says why, and becomes Ready when the port opens',
  async ({ operator }) => {
    await uninstall('--no-hooks');
    await onCluster('in', 'nft', FIREWALL);
    const installing = applyOperator(values);
    try {
      await until('doctor names the port', async () =>
        ADVICE.test((await plugin(['doctor', '-n', 'default'])).stdout),
      );
      await until('an unready replica says why', () =>
        operator
          .pods()
          .some(
            (pod) => !isReady(pod) && linesOf(pod, 'operator').join().includes('check firewalls'),
          ),
      );
    } finally {
      await onCluster('in', 'nft', 'delete table inet firewall');
      await installing;
    }
  },
  { values },
);

function findCondition(testApp: StartingWorkload, type: string) {
  return testApp.status().conditions?.find((it) => it.type === type);
}

function waitForState(operator: Operator, state: string): Promise<void> {
  return until(`the webhook is ${state}`, async () =>
    (await operator.metrics()).includes(`fleetreload_webhook_state{state="${state}"`),
  );
}

/** Waits until all pods are pinned to version 2, and the policy is green. */
async function waitForEdit(testApp: StartingWorkload, replicas: number): Promise<void> {
  await until('each pod has the edit', async () => {
    const responses = await testApp.responses();
    return responses.length === replicas && responses.every((it) => it === '2 2 2');
  });
  await testApp.until(
    'it is Healthy and protected',
    ({ phase }) => phase === 'Healthy' && findCondition(testApp, 'Protected')?.status === 'True',
  );
  for (const { metadata } of testApp.pods())
    assert.ok(metadata.annotations?.['fleetreload.dev/revision']);
}
