/**
 * Judges a wave in which all pods run the candidate, and no gate has failed. It passes when its
 * bake time is over and all gates have passed. A gate without a result prolongs the bake.
 *
 * In the last bake no pod is left on stable, and a rollback replaces every pod. So one failed pod
 * among many does not fail that bake: the other pods show that the candidate works.
 *
 * The pod may only be the first to meet a slow fault, such as a memory leak. So the bake is
 * extended, and a second failed pod fails it as usual.
 */

import { isLastWave } from '../../../lib/model/progress.ts';
import { asText } from '../../../lib/model/reasons.ts';
import type { GateVerdict, Millis, Reason, TargetPod } from '../../../lib/model/situation.ts';
import {
  baking,
  earliest,
  formatTime,
  listMessages,
  sayShortBakes,
  sayVerdict,
} from '../../../lib/model/words.ts';
import { reloadsInPlace } from '../pods/index.ts';
import { type ActiveView, bakingSince, isPromoted } from '../state/index.ts';
import {
  affordableBakeMs,
  makesUpForShortBakes,
  openBakeMs,
  pinsWithoutBakes,
  secondTryBakeMs,
} from '../waves/index.ts';
import type { Wait } from './await-pods.ts';
import { probesAnswerAt, sayAwaitingProbes } from './await-probes.ts';
import { readsDueAt, sayAwaitingReads } from './await-reads.ts';
import { sufficientBakeMs } from './shorten-bake.ts';

/** The pod's workload needs this many healthy pods on the candidate. */
const MIN_HEALTHY_PODS = 4;

export function judgeBake(
  view: ActiveView,
  gates: readonly GateVerdict[],
): Wait | { readonly kind: 'pass' } {
  const { policy, now, rollout } = view;
  // If the clock was ahead when the bake began, the bake does not get longer.
  const since = Math.min(bakingSince(rollout) ?? now, now);
  const bakeMs = Math.min(openBakeMs(view), sufficientBakeMs(view, since), affordableBakeMs(view));
  const plannedEnd = since + bakeMs + extraBakeMs(view);
  const probesEnd = probesAnswerAt(view);
  const endsAt = Math.max(plannedEnd, probesEnd, readsDueAt(view));
  const awaitsProbes = probesEnd > plannedEnd ? [sayAwaitingProbes(view)] : [];
  const reasons = [explainBake(view, endsAt), ...sayAwaitingReads(view), ...awaitsProbes];
  const wait = { kind: 'wait', stage: 'bake', bakeSince: since, reasons } as const;
  if (now < endsAt) return { ...wait, until: endsAt };

  // Gates are measured only in the state Baking, which a bake of 0 s would never enter. Returning
  // one more wait makes the rollout enter that state. This is not done for the gate `errors` alone,
  // because it cannot get a result in so short a time.
  const needsMeasurement =
    !isPromoted(rollout) && policy.gates.some(({ kind }) => kind !== 'errors');
  if (needsMeasurement && rollout.kind !== 'Baking') return { ...wait, until: now };

  const haveGatesPassed = gates.every(({ kind }) => kind === 'pass');
  if (haveGatesPassed)
    return awaitsLastDeletion(view) ? { ...wait, until: null } : { kind: 'pass' };
  const unmeasurable = gates.filter(({ kind }) => kind === 'pause' || kind === 'unknown');
  const until = earliest(gates.map((gate) => gate.until ?? null));
  if (unmeasurable.length === 0) return { ...wait, until };
  const why = listMessages(unmeasurable.map((it) => sayVerdict(it, 'Gate')));
  const unknown: Reason[] = [{ reason: 'GateUnknown', ...asText(why) }];
  if (gates.some(({ kind }) => kind === 'pause')) unknown.push({ reason: 'AwaitingGateFix' });
  return { ...wait, until, reasons: unknown };
}

/**
 * Without a bake, `pin` would succeed a moment before its last detached pod is deleted, and report
 * that pod as unprotected. It does not wait for a deletion that was refused.
 */
function awaitsLastDeletion(view: ActiveView): boolean {
  const { rollout, answers, owners, removed } = view;
  if (!pinsWithoutBakes(view) || !isLastWave(rollout)) return false;
  // A failed pod keeps its predecessor.
  if (answers.some(({ answer }) => answer.kind !== 'applied')) return false;
  const detached = new Set(owners.flatMap((owner) => owner.detached));
  return removed.some(({ uid, unreplaced }) => detached.has(uid) && unreplaced === undefined);
}

function explainBake(view: ActiveView, endsAt: Millis): Reason {
  const { candidate, rollout, policy, now } = view;
  const failed = findSingleFailure(view);
  if (failed !== null) return { reason: 'OnePodFailed', revision: candidate, text: failed.name };
  const isLongerThanWritten = secondTryBakeMs(view) > (policy.waves[0]?.bakeMs ?? 0);
  const isExtended = isLongerThanWritten || makesUpForShortBakes(view);
  if (!isExtended || now >= endsAt) return baking(candidate, rollout.wave, policy);
  const at = formatTime(1000 * Math.ceil(endsAt / 1000));
  if (isLongerThanWritten) return { reason: 'BakingSecondTry', revision: candidate, at };
  return { reason: 'Watching', revision: candidate, at, text: sayShortBakes(rollout.waves) };
}

/** The one failed pod that the last bake tolerates, or null. */
export function findSingleFailure({ rollout, answers }: ActiveView): TargetPod | null {
  if (rollout.kind !== 'Baking' || !isLastWave(rollout)) return null;
  const [failed, another] = answers.filter(({ answer }) => answer.kind === 'failed');
  // Pods that reload go back without being replaced, so a rollback costs little there.
  if (failed === undefined || another !== undefined || reloadsInPlace(failed.pod)) return null;
  // A StatefulSet's pods have different roles. An edit may crash only its primary.
  const { answer } = failed;
  const hasCrashed = answer.kind === 'failed' && answer.failure.reason === 'PodRestarted';
  if (hasCrashed && failed.pod.ordinal !== undefined) return null;
  const healthy = answers.filter(
    ({ pod, answer }) => pod.owner === failed.pod.owner && answer.kind === 'applied',
  );
  return healthy.length >= MIN_HEALTHY_PODS ? failed.pod : null;
}

/**
 * How much longer the last bake lasts. With bakes of 120 s and 30 s, that is 120 s: every pod has
 * then baked for as long as the first canary. The extension never misses the deadline.
 */
function extraBakeMs(view: ActiveView): Millis {
  if (findSingleFailure(view) === null) return 0;
  const { waves, deadlineMs } = view.policy;
  const earlierBakesMs = waves.slice(0, -1).reduce((sum, { bakeMs }) => sum + bakeMs, 0);
  return Math.min(earlierBakesMs, deadlineMs);
}
