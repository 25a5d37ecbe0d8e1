/** Measures how far the controllers are behind. If they lag, the waits of a story mean nothing. */

import { until } from '../../support/until.ts';
import { beginHistory } from '../story/commits.ts';
import { parseStory } from '../story/story.ts';
import { apply } from './api.ts';
import { workload } from './manifests.ts';
import type { Stage } from './stage.ts';

/** The milliseconds until the controller has seen a change of a Deployment without pods. */
export async function measureLagMs({ kube, run, findWorkload }: Stage): Promise<number> {
  const generation = findWorkload(run)?.metadata.generation ?? 0;
  const [git] = beginHistory(parseStory(`replicas=0 history=${generation} :`));
  const startedAt = performance.now();
  const isSeen = () => (findWorkload(run)?.status.observedGeneration ?? 0) > generation;
  await apply(kube, workload(git, { run, namespace: run, isSham: true }), run);
  await until('the controller has seen a Deployment', isSeen, 120_000);
  return performance.now() - startedAt;
}
