/**
 * Pods that start while the webhook is down have no pin: they read the live sources. A "repin"
 * replaces them with pinned pods (see plan/repin.ts). Policies take turns with it, so that the
 * cluster does not replace all its pods at once.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Situation } from '../../lib/model/situation.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { causeOf } from '../plan/causes.ts';
import { repinFrom } from '../plan/repin.ts';
import type { ObserveContext } from './observe-context.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import { CLAIM_MS } from './other-policies.ts';

/** The key in `cache.turns`. The turn is claimed in memory, because reconciles run concurrently. */
const TURN_KEY = 'repin';

/** Claims the turn if a repin is due and the turn is free. Undefined if the policy never repins. */
export function observeRepin(
  { metadata, spec }: ReloadPolicy,
  situation: Situation,
  { policies, cache }: Pick<ObserveContext, 'policies' | 'cache'>,
): Situation['repin'] {
  const { isGenerated, now } = situation;
  if (!isGenerated || spec.handle.restart === undefined || spec.repin === 'Never') return undefined;
  const since = Date.parse(metadata.creationTimestamp ?? '') || now;
  const dueAt = repinFrom(situation, since) ?? Infinity;
  if (now < dueAt) return { since, hasTurn: false };

  const isClaimedByOther = (cache.turns.get(TURN_KEY) ?? metadata.uid) !== metadata.uid;
  const hasTurn =
    !isClaimedByOther && !policiesIn(policies.list()).some((it) => isRepinning(cache.newest(it)));
  if (hasTurn) cache.turns.set(TURN_KEY, metadata.uid, now + CLAIM_MS);
  return { since, hasTurn };
}

/** A restart that is held or has failed does not keep the others waiting. */
function isRepinning({ status }: ReloadPolicy): boolean {
  const isMoving = status?.phase === 'Progressing' && status.candidateRevision !== undefined;
  return isMoving && causeOf(rememberedIn(status)).restart?.takesTurns === true;
}
