/**
 * Finds the pods that a StatefulSet or DaemonSet wants to delete. The planner says whether it may.
 */

import type { UnwantedPod } from '../../../lib/model/situation.ts';
import { matchesNode } from '../../../lib/workloads/selector.ts';
import { templateName } from '../../../lib/workloads/templates.ts';
import { ownsPodsDirectly } from '../../../lib/workloads/workload-id.ts';
import { isScaledAway } from '../../../lib/workloads/workloads.ts';
import { whyUnwanted } from '../../plan/move/index.ts';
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
    // With a surge, a DaemonSet has two pods on a node for a while.
    const nodeCount = new Set(pods.flatMap(({ node }) => node ?? [])).size;

    for (const { name, templateHash, node } of pods) {
      const labels = labelsOf(node ?? '');
      const isOnWrongNode = selectors?.every(
        (selector) => labels === undefined || !matchesNode(selector, node ?? '', labels),
      );
      const why = whyUnwanted({
        isOnWrongNode: isOnWrongNode === true,
        hasTooManyNodes: nodeCount > wanted,
        isScaledDown: owner.kind === 'StatefulSet' && isScaledAway(name, firstOrdinal, wanted),
        hasOldTemplate: templateName(owner, templateHash ?? '') !== newest.get(owner.key)?.name,
      });
      if (why !== null) unwanted.push({ name, owner: owner.key, why });
    }
  }
  return unwanted;
}
