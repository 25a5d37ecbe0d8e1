/** Reduces a Node of the API server to the fields that the operator needs. */

import type { Condition, KubeObject, Labels } from './client.ts';

export type Node = {
  readonly labels: Labels;
  /** Since when its kubelet does not report, in ms since 1970. Null while it does. */
  readonly lostAt: number | null;
};

type RawNode = KubeObject & { readonly status?: { readonly conditions?: readonly Condition[] } };

export function stripNode({ metadata, status }: RawNode): Node {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  const isLost = ready?.status === 'Unknown';
  return {
    labels: metadata.labels ?? {},
    lostAt: isLost ? Date.parse(ready.lastTransitionTime ?? '') || 0 : null,
  };
}
