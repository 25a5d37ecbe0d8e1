/**
 * Writes the condition `Protected`. It is True if the policy is in force and has no "gap": a reason
 * why a bad edit might not be stopped. protection-gaps.ts finds the gaps.
 */

import { DELIVERY_REASONS, isUnprotected, sayHowToUndoLive } from '../../../lib/model/delivery.ts';
import { sayNames } from '../../../lib/model/first-names.ts';
import { isByProbesOnly } from '../../../lib/model/progress.ts';
import type { Condition } from '../../../lib/model/public-status.ts';
import { codeOf, sayReasons } from '../../../lib/model/reasons.ts';
import { canJudgeRequests } from '../../../lib/model/signal-sources.ts';
import type { Policy, Progress, Reason } from '../../../lib/model/situation.ts';
import { isLongBacklog } from '../holds/index.ts';
import type { StatusFacts } from './check-phase.ts';
import { isMadeLive, type StatusInput } from './protection-gaps.ts';

export function sayProtection({ gaps, input, progress, situation }: StatusFacts): Condition {
  const [gap] = gaps;
  const allIsWell = 'every pod is pinned or has the sidecar, and the operator sees the sources';
  const findings = gap ? gaps.map(({ text }) => text) : [allIsWell];
  const blindness = gap ? [] : sayBlindness(situation.policy, progress);
  const notes = [...blindness, ...sideNotes(input), ...sayTooFast(input, progress)];
  const message = [...findings, ...notes].join('; ');
  if (gap) return { type: 'Protected', status: 'False', reason: gap.reason, message };
  return { type: 'Protected', status: 'True', reason: 'Protected', message };
}

/** An edit that fails requests behind green probes would not be stopped. */
function sayBlindness({ gates }: Policy, progress: Progress): readonly string[] {
  if (!gates.some(canJudgeRequests)) return ['edits are judged by probes only'];
  const wasBlind = isByProbesOnly({ ...progress, candidate: null });
  return wasBlind ? ['the last edit was judged by probes only'] : [];
}

/** Remarks that are added to the condition's message, but do not make it False. */
function sideNotes(input: StatusInput): readonly string[] {
  const { jobs, restless: oftenChanged, warnings = [], deliveries = [], hasSources } = input;
  const notes: string[] = [];
  // One source that is read live gets a note: an unprotected one, or else a certificate. A gap
  // already reports it if the policy follows no source, or if we have made it Live.
  const unprotected = hasSources
    ? deliveries.find((it) => isUnprotected(it) && !isMadeLive(it))
    : undefined;
  const live = unprotected ?? deliveries.find(({ reason }) => reason === 'Certificate');
  if (live) notes.push(`${live.source} is read live, because ${DELIVERY_REASONS[live.reason]}`);
  if (jobs > 0) {
    const podsTake = jobs === 1 ? '1 pod of a Job takes' : `${jobs} pods of Jobs take`;
    notes.push(`${podsTake} no part: Job pods are never reloaded`);
  }
  if (oftenChanged.length > 0) {
    const remedy = 'let the policy name its sources without it, or set trigger.minInterval';
    notes.push(`${sayNames(oftenChanged)} changed more than 20 times within an hour: ${remedy}`);
  }
  return [...notes, ...(input.autoscaling ?? []).slice(0, 1), ...warnings.slice(0, 1)];
}

/** Warns of edits that come faster than they roll out, or says how to undo our remedy. */
function sayTooFast({ deliveries = [] }: StatusInput, { backlog }: Progress): readonly string[] {
  const madeLive = deliveries.find(({ reason }) => reason === 'KeepsChanging');
  const notes = madeLive ? [sayHowToUndoLive(madeLive.source)] : [];
  if (!isLongBacklog(backlog)) return notes;
  const isGenerated = deliveries.length > 0;
  const advice = isGenerated
    ? 'each rollout finishes first, and the annotation fleetreload.dev/delivery can choose a delivery without restarts'
    : 'each rollout finishes first, so that all pods get them';
  return [...notes, `edits are coming faster than they roll out: ${advice}`];
}

/** For a policy that looks after no pod, for example because it only observes. */
export function sayInactive(reasons: readonly Reason[]): Condition {
  return {
    type: 'Protected',
    status: 'False',
    reason: codeOf(reasons),
    message: sayReasons(reasons),
  };
}
