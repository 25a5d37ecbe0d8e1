/**
 * Finds the pods that a StatefulSet or DaemonSet wants to delete. The planner says whether it may.
 */

import { matchesNode } from '../../../lib/kube/selector.ts';
import { templateName } from '../../../lib/kube/templates.ts';
import { ownsPodsDirectly } from '../../../lib/kube/workload-id.ts';
import { isScaledAway } from '../../../lib/kube/workloads.ts';
import type { UnwantedPod } from '../../../lib/model/situation.ts';
import type { ObserveContext } from '../observe-context.ts';
import { newestTemplates, type Workloads } from '../workloads/observe-workloads.ts';
import { isAlive } from './selected-pods.ts';

export function findUnwantedPods(
  { selected, templates, workloadOf }: Pick<Workloads, 'selected' | 'templates' | 'workloadOf'>,
  labelsOf: ObserveContext['nodes']['get'],
): readonly UnwantedPod[] {
  const newest = newestTemplates(templates);
  const unwanted: UnwantedPod[] = [];
  const living = selected.filter(isAlive);
  for (const pods of Map.groupBy(living, (pod) => pod.owner?.key).values()) {
    const owner = pods[0]?.owner;
    if (!owner || !ownsPodsDirectly(owner)) continue;
    const { wanted = 0, firstOrdinal = 0, nodes: selectors } = workloadOf(owner.key) ?? {};
    const add = (name: string, why: UnwantedPod['why']) =>
      unwanted.push({ name, owner: owner.key, why });
    // With a surge, a DaemonSet has two pods on a node for a while.
    const nodeCount = new Set(pods.flatMap(({ node }) => node ?? [])).size;
    const isOnTooManyNodes = nodeCount > wanted;

    for (const { name, templateHash, node } of pods) {
      // The count alone is not enough: a DaemonSet does not count a node with a NoSchedule taint,
      // but keeps its pod there. So the node's labels must have stopped matching, too.
      const labels = labelsOf(node ?? '');
      const isMisplaced = selectors?.every(
        (selector) => labels === undefined || !matchesNode(selector, node ?? '', labels),
      );
      const isScaledDown = owner.kind === 'StatefulSet' && isScaledAway(name, firstOrdinal, wanted);
      const isOutdated = templateName(owner, templateHash ?? '') !== newest.get(owner.key)?.name;

      if (isMisplaced === true && isOnTooManyNodes) add(name, 'misplaced');
      else if (isScaledDown) add(name, 'scaledDown');
      else if (isOutdated) add(name, 'outdated');
    }
  }
  return unwanted;
}
