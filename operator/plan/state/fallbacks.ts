/** Names the targets to which we can go back while no pod has started on stable. */

import { hasStartedOn, isQuarantined } from '../../../lib/model/progress.ts';
import type { Progress, Target } from '../../../lib/model/situation.ts';

/**
 * The target before stable, and then the last one on which a pod started. For example, pods have
 * started on r1, and reloaded r2, r3 and r4. Then these are r3 and r1.
 */
export function listFallbacks(
  progress: Pick<Progress, 'stable' | 'earlier' | 'started' | 'quarantined'>,
): readonly Target[] {
  const { stable, earlier, started } = progress;
  if (hasStartedOn(progress, stable)) return [];
  const previous = earlier.find(({ revision }) => revision !== stable);
  const lastStarted =
    started?.stable?.revision === previous?.revision ? undefined : started?.stable;
  return [previous, lastStarted].flatMap((target) =>
    target === undefined || isQuarantined(progress, target.revision)
      ? []
      : { revision: target.revision, specs: target.specs },
  );
}
