/** Computes the metric of workloads whose pods a bad edit would reach all at once. */

import { countUnprotected } from '../../../lib/policy/protection.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { canProtect, type ProtectionContext } from '../../observe/workloads/observe-protection.ts';

export function countUnprotectedByNamespace(context: ProtectionContext) {
  const isCounted = (namespace: string) =>
    canProtect(namespace, context) && !context.isUnprotectedOnPurpose(namespace);
  return [...Map.groupBy(context.workloadsIn(), ({ namespace }) => namespace)]
    .filter(([namespace]) => isCounted(namespace))
    .map(([namespace, workloads]) => {
      const policies = policiesIn(context.policies.list(namespace));
      return [namespace, countUnprotected(workloads, policies)] as const;
    });
}
