/**
 * Looks up what people have decided about a rollout. actions.ts records that in `rollout.actions`.
 */

import { openedWaves } from '../../../lib/model/progress.ts';
import type { Acknowledged } from '../../../lib/model/situation.ts';
import type { Rollout } from './rollout.ts';

/** The user who approved or promoted the next wave, or null. */
export function findApprover(rollout: Rollout): string | null {
  const wave = openedWaves(rollout) + 1;
  const approve = findAccepted(rollout, 'approve');
  return approve?.wave === wave ? approve.by : findPromoter(rollout);
}

/**
 * The user whose promotion covers the next wave, or null. A promotion skips bakes and gates, also
 * those of the last wave.
 */
export function findPromoter(rollout: Rollout): string | null {
  const promote = findAccepted(rollout, 'promote');
  if (promote === undefined) return null;
  // A promotion that names no wave covers them all.
  const coversNextWave = promote.wave === null || promote.wave > openedWaves(rollout);
  return coversNextWave ? promote.by : null;
}

export function isPromoted(rollout: Rollout): boolean {
  return findPromoter(rollout) !== null;
}

export function findAccepted(
  { actions }: Rollout,
  action: Acknowledged['verb'],
): Acknowledged | undefined {
  return actions.find((entry) => entry.verb === action && entry.refused === null);
}
