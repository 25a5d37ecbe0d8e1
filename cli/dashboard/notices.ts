/** Reads what the policies' statuses may not show, such as a freeze or a missing namespace. */

import type { Kube } from '../../lib/kube/client.ts';
import { getNamespace } from '../cluster/operators.ts';
import { describeServiceState } from '../cluster/service-state.ts';

export type Notices = {
  /** The lines with which `kubectl reload get` begins. */
  readonly notices: readonly string[];
  readonly isNamespaceMissing: boolean;
};

export const NO_NOTICES: Notices = { notices: [], isNamespaceMissing: false };

/** A null `namespace` means all. An object that cannot be read gives no notice. */
export async function readNotices(kube: Kube, namespace: string | null): Promise<Notices> {
  const cluster = { kube, namespace: namespace ?? '' };
  const [lines, found] = await Promise.all([
    describeServiceState(cluster, { everywhere: namespace === null }),
    namespace !== null && getNamespace(cluster, namespace).catch(() => false),
  ]);
  return { notices: lines.map((line) => line.trim()), isNamespaceMissing: found === null };
}
