import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { templateOf } from '../kube/workloads.ts';
import type { Pod } from './pod-spec.ts';

/** Why pods of this template come without the sidecar, or the pin: with it the first one did not start, or was refused. */
export function exemptedBy({ status }: ReloadPolicy, { metadata = {} }: Pod, part: 'sidecar' | 'pin'): string | null {
  const template = templateOf(metadata);
  const exemption = status?.exemptions?.find((it) => it.template === template && it.verdict !== 'Cleared');
  if (exemption === undefined) return null;
  return `with the ${part} ${exemption.message}. Pods of the workload's next template, as after kubectl rollout restart, get it again`;
}
