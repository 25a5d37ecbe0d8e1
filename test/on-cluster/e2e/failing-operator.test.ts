/**
 * The operator is alive, but the API server refuses some of its writes in one namespace (I23).
 * `v2 1` is a pod with app version v2 and config 1.
 */

import assert from 'node:assert/strict';
import { kubectl } from '../../support/kubectl.ts';
import { SYSTEM } from '../../support/operator.ts';
import {
  APPROVAL,
  all,
  createReleasedWorkload,
  type ReleasedWorkload,
} from '../../support/released-workload.ts';
import { stays } from '../../support/stays.ts';
import { type Stage, story } from '../../support/story.ts';
import { until } from '../../support/until.ts';

const LONG_BAKE = { waves: [{ upTo: 1, bake: '1h' }, { upTo: '100%' }] };
const OPERATOR = `system:serviceaccount:${SYSTEM}:fleet-reload`;
const REFUSAL = 'the test refuses this write';
const STATUS = ['reloadpolicy/web', '--subresource=status'];

for (const kind of ['Deployment', 'StatefulSet']) {
  story(
    `while status writes are refused, a ${kind} awaits its approval, scales down, and takes the next template`,
    async (stage) => {
      const shape = { values: { kind, replicas: 3 }, policy: APPROVAL };
      const testApp = await createReleasedWorkload(
        'restart',
        stage.namespace,
        shape,
        stage.cluster,
      );
      await testApp.upgrade({ version: 'v2', config: '2' }, { wait: false });
      await testApp.awaitsApproval();
      assert.equal(expiryOf(testApp), null);
      await refuseWrites(stage, testApp);

      const before = testApp.pods().length;
      await testApp.upgrade({ replicas: 2 }, { wait: false });
      await until('a pod is gone', () => testApp.pods().length < before);
      // The webhook takes over after 30 s.
      await stays('no pod is started', () => testApp.started() === 4, 50_000);

      await testApp.upgrade({ version: 'v3', config: '3' }, { wait: false });
      await testApp.comesTo(...all(2, 'v3 3'));
    },
  );

  story(
    `the hold of a baking ${kind} is renewed, and expires while status writes are refused`,
    async (stage) => {
      const shape = { values: { kind }, policy: LONG_BAKE };
      const testApp = await createReleasedWorkload(
        'restart',
        stage.namespace,
        shape,
        stage.cluster,
      );
      await testApp.upgrade({ version: 'v2', config: '2' }, { wait: false });
      await testApp.until(
        'the canary is baking',
        ({ bakeStartTime }) => bakeStartTime !== undefined,
      );
      const first = expiryOf(testApp) ?? Infinity;
      await testApp.until('the lease is renewed', () => (expiryOf(testApp) ?? 0) > first);
      assert.equal(testApp.started(), 3);

      await refuseWrites(stage, testApp);
      // This stands for ten minutes without a renewal.
      const expire = [
        { op: 'replace', path: '/status/memory/holds/0/expiresAt', value: Date.now() },
      ];
      await testApp.kubectl('patch', ...STATUS, '--type=json', '-p', JSON.stringify(expire));
      // A StatefulSet's controller backs off for minutes after refused deletes.
      if (kind === 'StatefulSet')
        await testApp.kubectl('annotate', 'statefulset/web', 'example.com/touched=true');
      await testApp.comesTo(...all(2, 'v2 2'));
    },
  );
}

story(
  'while the operator may not write ReplicaSets, a template that needs no waves still rolls out',
  async (stage) => {
    const testApp = await createReleasedWorkload('restart', stage.namespace, {}, stage.cluster);
    const set = (await testApp.kubectl('get', 'replicasets', '-o', 'name')).trim();
    await refuseWrites(stage, testApp, 'replicasets', [set]);
    await testApp.kubectl('rollout', 'restart', 'deployment/web');
    await until('both pods have a successor', () => testApp.started() === 4, 180_000);
    await testApp.comesTo(...all(2, 'v1 1'));
  },
);

function expiryOf(testApp: ReleasedWorkload): number | null | undefined {
  return testApp.status().memory?.holds?.[0]?.expiresAt;
}

/** Refuses the operator's updates of `resource`, and waits until a dry run on `example` fails. */
async function refuseWrites(
  { namespace, t }: Stage,
  testApp: ReleasedWorkload,
  resource = 'reloadpolicies/status',
  example = STATUS,
): Promise<void> {
  const rules = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: ${namespace} }
spec:
  matchConstraints:
    namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: ${namespace} } }
    resourceRules: [{ apiGroups: ["*"], apiVersions: ["*"], operations: [UPDATE], resources: [${resource}] }]
  validations: [{ expression: "request.userInfo.username != '${OPERATOR}' && !request.dryRun", message: ${REFUSAL} }]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: ${namespace} }
spec: { policyName: ${namespace}, validationActions: [Deny] }
`;
  await kubectl(['apply', '-f', '-'], rules);
  t.after(() => kubectl(['delete', '-f', '-'], rules));
  await until('the API server knows the rule', () =>
    testApp.kubectl('patch', ...example, '--type=merge', '-p', '{}', '--dry-run=server').then(
      () => false,
      (error: Error) => error.message.includes(REFUSAL),
    ),
  );
}
