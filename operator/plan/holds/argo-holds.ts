/**
 * An edit that comes during a release of Argo Rollouts waits for its end. On the new template, the
 * edit would skip the steps that have passed. On the old one, an abort would not undo it.
 */

import type { Reason } from '../../../lib/model/situation.ts';
import { firstNames } from '../../../lib/model/words.ts';
import { awaitsPromotion, takesEdit } from '../releases/index.ts';
import type { Cause, Release, Snapshot } from '../state/index.ts';
import { type Hold, holdIndefinitely } from './create-hold.ts';

export function holdStartByArgo(snapshot: Snapshot, cause: Cause): Hold | null {
  // A renewal need not wait if both templates run the stable content.
  const holds = (release: Release) =>
    release.stage === 'passed' ? cause.waitsForResume : !takesEdit(snapshot, release);
  const holding = snapshot.releases.filter(awaitsPromotion).filter(holds);
  return holding.length === 0 ? null : holdIndefinitely(sayAwaitingArgo(holding));
}

export function sayAwaitingArgo(releases: readonly Release[]): Reason {
  return { reason: 'AwaitingArgo', names: firstNames(releases.map(({ owner }) => owner.name)) };
}
