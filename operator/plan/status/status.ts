/**
 * Gives the public status of a policy: its phase (see check-phase.ts), its message and its
 * conditions. No decision of the planner depends on the result.
 */

import type { Condition, PublicStatus } from '../../../lib/model/public-status.ts';
import type { Millis, Progress, Situation, TargetPod, Uid } from '../../../lib/model/situation.ts';
import { earliest } from '../../../lib/model/words.ts';
import {
  checkPhase,
  checkServing,
  type StatusFacts,
  type Summary,
  whyInactive,
} from './check-phase.ts';
import { checkVerdicts } from './check-verdicts.ts';
import { listVerdicts } from './list-verdicts.ts';
import { sayInactive, sayProtection } from './protected-condition.ts';
import { findGaps, type StatusInput, whyAllLive } from './protection-gaps.ts';
import { judgeHealth } from './reported-health.ts';

export function judgeStatus(
  situation: Situation,
  progress: Progress,
  input: StatusInput,
): PublicStatus {
  const health = judgeHealth(input.vitals, situation.now, progress, createRevisionTimes(situation));
  const { failing } = health;

  // A policy is not in force if, for example, it only observes, is leaving, or lacks a right.
  const inactiveReasons = whyInactive(progress);
  const isInForce = inactiveReasons.length === 0;
  // A "gap" is a weakness in the protection, such as a pod without a pin.
  const gaps = isInForce ? findGaps(situation, input) : [];

  const known = { situation, progress, input, health, gaps };
  const { verdicts, changesAt: verdictsChangeAt } = listVerdicts(known);
  const changesAt = earliest([health.changesAt, verdictsChangeAt]);
  const facts: StatusFacts = { ...known, verdicts };
  const own = checkVerdicts(checkServing(checkPhase(facts), facts), facts);
  // Another policy may have decided about the same edit, or the fleet's class may have a typo.
  const { phase, findings } = own;
  const message = [own.message, input.otherVerdict, input.unreadEntry].filter(Boolean).join('; ');
  const protection = isInForce ? sayProtection(facts) : sayInactive(inactiveReasons);
  const conditions = [...conditionsOfPhase({ ...own, message }, input), protection];
  const protectedCount = isInForce ? countProtectedPods(input) : 0;
  return { phase, findings, message, conditions, verdicts, failing, protectedCount, changesAt };
}

/**
 * Returns a function that tells since when a pod has had its files. After a refusal, the sidecar
 * has put them back. The sidecar reports both times to a new leader.
 */
function createRevisionTimes({ pods }: Situation): (uid: Uid) => Millis {
  // The index is built at the first lookup, because usually no pod has restarted.
  let byUid: ReadonlyMap<Uid, TargetPod> | undefined;
  return (uid) => {
    byUid ??= new Map(pods.map((pod) => [pod.uid, pod]));
    const { running, refused } = byUid.get(uid) ?? {};
    return Math.max(running?.at ?? 0, refused?.isAppDown ? refused.at : 0);
  };
}

/** Pods with a pin or a sidecar count only if edits really go through us. */
function countProtectedPods(input: StatusInput): number {
  const seesAllSources = input.unseen.length === 0;
  const readsAllConfigLive = whyAllLive(input) !== null;
  if (!seesAllSources || readsAllConfigLive) return 0;
  const unprotected = input.unguarded.union(
    new Set([...(input.handleFaults?.keys() ?? []), ...(input.withOldCommand ?? [])]),
  );
  return input.vitals.length + input.departing.length - unprotected.size;
}

/** The conditions that tools such as Flux read, through the library kstatus. */
function conditionsOfPhase(
  { phase, findings, reason, message }: Summary,
  { hasAskedForReloads = false }: StatusInput,
): readonly Condition[] {
  const statusIf = (isTrue: boolean) =>
    ({ status: isTrue ? 'True' : 'False', reason, message: isTrue ? message : '' }) as const;
  // Without us, no tool waits for a restart. So they do only if the user has asked for reloads.
  const needsRestart = reason === 'RestartNeeded';
  const isReady = phase === 'Healthy' || (needsRestart && !hasAskedForReloads);
  // Other findings pause a policy only if we cannot know or change what the pods run.
  const isInDoubt = phase === 'Paused' && findings.length > 0 && !needsRestart;
  const notReady = isInDoubt ? 'Unknown' : 'False';
  return [
    { type: 'Ready', status: isReady ? 'True' : notReady, reason, message },
    { type: 'Reconciling', ...statusIf(!isReady && phase !== 'Degraded') },
    { type: 'Stalled', ...statusIf(phase === 'Degraded') },
  ];
}
