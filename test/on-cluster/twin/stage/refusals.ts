/**
 * Makes the API server refuse Fleet Reload's writes in one namespace, as a cluster's admission
 * policy may. Each kind of write has a ValidatingAdmissionPolicy, which a namespace label turns on.
 */

import type { Kube } from '../../../../lib/kube/client.ts';
import { kubectl } from '../../../support/kubectl.ts';
import { SYSTEM } from '../../../support/operator.ts';
import { type RefusedWrite, WRITES } from '../story/story.ts';
import { apply, type Manifest, manifest, pathTo } from './api.ts';

/** Its value is the `RefusedWrite` that the namespace refuses. */
export const REFUSE_LABEL = 'twin.test/refuse';

const ADMISSION = 'admissionregistration.k8s.io/v1';
const RULES: Readonly<Record<RefusedWrite, readonly object[]>> = {
  status: [match('UPDATE', 'reloadpolicies/status')],
  copies: [match('*', 'configmaps', 'secrets')],
  patches: [match('UPDATE', 'pods')],
  evictions: [match('CREATE', 'pods/eviction')],
  deletes: [match('DELETE', 'pods'), match('CREATE', 'pods/eviction')],
  sets: [match('*', 'replicasets', 'replicasets/scale')],
  all: [match('*', '*/*')],
};

/** Returns a function that removes the policies. */
export async function installRefusals(kube: Kube, run: string) {
  const objects = WRITES.flatMap((write) => admissionObjects(`${run}-${write}`, write));
  for (const object of objects) await apply(kube, object);
  return async () => {
    for (const object of objects) await kube.remove(pathTo(object));
  };
}

/** How many writes of each kind the API server has refused, according to its own metrics. */
export async function countRefusals(run: string): Promise<ReadonlyMap<RefusedWrite, number>> {
  const denials = (await kubectl(['get', '--raw', '/metrics']))
    .split('\n')
    .filter((line) => line.startsWith('apiserver_validating_admission_policy_check_total'))
    .filter((line) => line.includes('enforcement_action="deny"'));
  const count = (write: RefusedWrite) =>
    denials
      .filter((line) => line.includes(`policy="${run}-${write}"`))
      .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  return new Map(WRITES.map((write) => [write, count(write)]));
}

function match(operation: string, ...resources: readonly string[]): object {
  // A namespace selector matches every object that has no namespace.
  const scope = 'Namespaced';
  return { apiGroups: ['*'], apiVersions: ['*'], operations: [operation], resources, scope };
}

function admissionObjects(name: string, write: RefusedWrite): readonly Manifest[] {
  const namespaceSelector = { matchLabels: { [REFUSE_LABEL]: write } };
  const validation = {
    expression: `!request.userInfo.username.startsWith('system:serviceaccount:${SYSTEM}:')`,
    reason: 'Forbidden',
    message: 'the story refuses this write',
  };
  const matchConstraints = { namespaceSelector, resourceRules: RULES[write] };
  return [
    manifest(ADMISSION, 'ValidatingAdmissionPolicy', name, {
      spec: { matchConstraints, validations: [validation] },
    }),
    manifest(ADMISSION, 'ValidatingAdmissionPolicyBinding', name, {
      spec: { policyName: name, validationActions: ['Deny'] },
    }),
  ];
}
