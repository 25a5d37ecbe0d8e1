/** Reduces a Node of the API server to the fields that the operator needs. */

import type { V1Node } from '@kubernetes/client-node';
import type { ApiFields } from '../kube/api-types.ts';
import type { KubeObject, Labels } from '../kube/client.ts';

export type Node = {
  readonly labels: Labels;
  /** Since when its kubelet does not report, in ms since 1970. Null while it does. */
  readonly lostAt: number | null;
};

type RawNode = KubeObject & ApiFields<V1Node, 'status'>;

export function stripNode({ metadata, status }: RawNode): Node {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  const isLost = ready?.status === 'Unknown';
  return {
    labels: metadata.labels ?? {},
    lostAt: isLost ? Date.parse(ready.lastTransitionTime ?? '') || 0 : null,
  };
}
