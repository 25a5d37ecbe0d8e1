/** Lets one policy of the cluster at a time restart pods that missed their pins. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Situation } from '../../lib/model/situation.ts';
import { repinFrom } from '../plan/repin.ts';
import type { ObserveContext } from './observe-context.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import { CLAIM_MS } from './other-policies.ts';

/** The turn is claimed in memory, because reconciles run concurrently. */
const TURN = 'repin';

export function observeRepin(
  { metadata, spec }: ReloadPolicy,
  situation: Situation,
  { policies, cache }: Pick<ObserveContext, 'policies' | 'cache'>,
): Situation['repin'] {
  const { isGenerated, now } = situation;
  if (!isGenerated || spec.handle.restart === undefined || spec.repin === 'Never') return undefined;
  const since = Date.parse(metadata.creationTimestamp ?? '') || now;
  if (now < (repinFrom(situation, since) ?? Infinity)) return { since, hasTurn: false };

  const isClaimed = (cache.turns.get(TURN) ?? metadata.uid) !== metadata.uid;
  const hasTurn =
    !isClaimed && !policiesIn(policies.list()).some((it) => isRepinning(cache.newest(it)));
  if (hasTurn) cache.turns.set(TURN, metadata.uid, now + CLAIM_MS);
  return { since, hasTurn };
}

/** A restart that is held or has failed does not keep the others waiting. */
function isRepinning({ status }: ReloadPolicy): boolean {
  const isMoving = status?.phase === 'Progressing' && status.candidateRevision !== undefined;
  return isMoving && status.memory?.progress?.startedBy?.kind === 'Repin';
}
