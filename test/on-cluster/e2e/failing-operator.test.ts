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
  createReleasedFleet,
  type ReleasedFleet,
} from '../../support/released-fleet.ts';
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
      const fleet = await createReleasedFleet('restart', stage.namespace, shape, stage.cluster);
      await fleet.upgrade({ version: 'v2', config: '2' }, { wait: false });
      await fleet.awaitsApproval();
      assert.equal(expiryOf(fleet), null);
      await refuseWrites(stage, fleet);

      const before = fleet.pods().length;
      await fleet.upgrade({ replicas: 2 }, { wait: false });
      await until('a pod is gone', () => fleet.pods().length < before);
      // The webhook takes over after 30 s.
      await stays('no pod is started', () => fleet.started() === 4, 50_000);

      await fleet.upgrade({ version: 'v3', config: '3' }, { wait: false });
      await fleet.comesTo(...all(2, 'v3 3'));
    },
  );

  story(
    `the hold of a baking ${kind} is renewed, and expires while status writes are refused`,
    async (stage) => {
      const shape = { values: { kind }, policy: LONG_BAKE };
      const fleet = await createReleasedFleet('restart', stage.namespace, shape, stage.cluster);
      await fleet.upgrade({ version: 'v2', config: '2' }, { wait: false });
      await fleet.until('the canary is baking', ({ bakeStartTime }) => bakeStartTime !== undefined);
      const first = expiryOf(fleet) ?? Infinity;
      await fleet.until('the lease is renewed', () => (expiryOf(fleet) ?? 0) > first);
      assert.equal(fleet.started(), 3);

      await refuseWrites(stage, fleet);
      // This stands for ten minutes without a renewal.
      const expire = [
        { op: 'replace', path: '/status/memory/holds/0/expiresAt', value: Date.now() },
      ];
      await fleet.kubectl('patch', ...STATUS, '--type=json', '-p', JSON.stringify(expire));
      // A StatefulSet's controller backs off for minutes after refused deletes.
      if (kind === 'StatefulSet')
        await fleet.kubectl('annotate', 'statefulset/web', 'example.com/touched=true');
      await fleet.comesTo(...all(2, 'v2 2'));
    },
  );
}

story(
  'while the operator may not write ReplicaSets, a template that needs no waves still rolls out',
  async (stage) => {
    const fleet = await createReleasedFleet('restart', stage.namespace, {}, stage.cluster);
    const set = (await fleet.kubectl('get', 'replicasets', '-o', 'name')).trim();
    await refuseWrites(stage, fleet, 'replicasets', [set]);
    await fleet.kubectl('rollout', 'restart', 'deployment/web');
    await until('both pods have a successor', () => fleet.started() === 4, 180_000);
    await fleet.comesTo(...all(2, 'v1 1'));
  },
);

function expiryOf(fleet: ReleasedFleet): number | null | undefined {
  return fleet.status().memory?.holds?.[0]?.expiresAt;
}

/** Refuses the operator's updates of `resource`, and waits until a dry run on `example` fails. */
async function refuseWrites(
  { namespace, t }: Stage,
  fleet: ReleasedFleet,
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
    fleet.kubectl('patch', ...example, '--type=merge', '-p', '{}', '--dry-run=server').then(
      () => false,
      (error: Error) => error.message.includes(REFUSAL),
    ),
  );
}
