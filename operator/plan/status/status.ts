/**
 * Gives the public status of a policy: its phase (see check-phase.ts), its message and its
 * conditions. No decision of the planner depends on the result.
 */

import { HARMS } from '../../../lib/model/delivery.ts';
import type { Condition, PublicStatus } from '../../../lib/model/public-status.ts';
import type { Millis, Progress, Situation, TargetPod, Uid } from '../../../lib/model/situation.ts';
import {
  checkPhase,
  checkServing,
  type StatusFacts,
  type Summary,
  whyInactive,
  withFinding,
} from './check-phase.ts';
import { sayInactive, sayProtection } from './protected-condition.ts';
import { findGaps, type StatusInput, whyAllLive } from './protection-gaps.ts';
import { judgeHealth } from './reported-health.ts';
import { findUnread } from './unread-files.ts';

export function judgeStatus(
  situation: Situation,
  progress: Progress,
  input: StatusInput,
): PublicStatus {
  const health = judgeHealth(input.vitals, situation.now, progress, createRevisionTimes(situation));
  const { failing, changesAt } = health;

  // A policy is not in force if, for example, it only observes, is leaving, or lacks a right.
  const inactiveReasons = whyInactive(progress);
  const isInForce = inactiveReasons.length === 0;
  // A "gap" is a weakness in the protection, such as a pod without a pin.
  const gaps = isInForce ? findGaps(situation, input) : [];

  const facts = { situation, progress, input, health, gaps };
  const own = withDeliveryNote(
    withUnreadNote(checkServing(checkPhase(facts), facts), facts),
    facts,
  );
  // Another policy may have decided about the same edit, or the fleet's class may have a typo.
  const { phase, findings } = own;
  const message = [own.message, input.otherVerdict, input.unreadEntry].filter(Boolean).join('; ');
  const protection = isInForce ? sayProtection(facts) : sayInactive(inactiveReasons);
  const conditions = [...conditionsOfPhase({ ...own, message }), protection];
  const protectedCount = isInForce ? countProtectedPods(input) : 0;
  return { phase, findings, message, conditions, failing, protectedCount, changesAt };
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

/** A rollout reports its own missing reads. */
function withUnreadNote(summary: Summary, { situation, health }: StatusFacts): Summary {
  const unread = summary.phase === 'Healthy' ? findUnread(situation, health) : null;
  return unread === null ? summary : withFinding(summary, unread);
}

/**
 * Adds a warning to a Healthy status if a source has the delivery Watch only because a restart
 * would do harm. The pods have the new files, but we do not know whether the app rereads them.
 */
function withDeliveryNote(summary: Summary, { situation, input }: StatusFacts): Summary {
  const { deliveries = [] } = input;
  const mayBeUnread = deliveries.some(
    ({ delivery, reason }) => delivery === 'Watch' && reason in HARMS,
  );
  if (summary.phase !== 'Healthy' || summary.findings.length > 0 || !mayBeUnread) return summary;
  const isUnseen = ({ running }: TargetPod) =>
    running?.proof === 'Delivered' && running.readAt === undefined;
  if (!situation.pods.some(isUnseen)) return summary;

  const text = 'the files are delivered, but the app may read them only at its next start';
  return withFinding(summary, { reason: 'Delivered', text });
}

/** The conditions that tools such as Flux read, through the library kstatus. */
function conditionsOfPhase({ phase, findings, reason, message }: Summary): readonly Condition[] {
  const statusIf = (isTrue: boolean) =>
    ({ status: isTrue ? 'True' : 'False', reason, message: isTrue ? message : '' }) as const;
  // Findings are what check-phase.ts saw in the pods. They pause a policy only if we cannot
  // know or change what the pods run.
  const isInDoubt = phase === 'Paused' && findings.length > 0;
  const notReady = isInDoubt ? 'Unknown' : 'False';
  return [
    { type: 'Ready', status: phase === 'Healthy' ? 'True' : notReady, reason, message },
    { type: 'Reconciling', ...statusIf(phase === 'Progressing' || phase === 'Paused') },
    { type: 'Stalled', ...statusIf(phase === 'Degraded') },
  ];
}
