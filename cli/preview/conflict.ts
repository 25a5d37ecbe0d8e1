import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { conflictWith, isOlder } from '../../lib/inject/claim.ts';

/** Which policy has a pod of these already: the older one has it, and this one would send nothing. Null where none has. */
export function olderOver(policy: ReloadPolicy, pods: readonly Pod[], policies: readonly ReloadPolicy[]): string | null {
  const older = policies.filter((it) => it.metadata.name !== policy.metadata.name && isOlder(it, policy));
  return older.find((it) => conflictWith(it, policy, pods) !== null)?.metadata.name ?? null;
}
