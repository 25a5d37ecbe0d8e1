/**
 * Remembers what is known of the last edits, for the pods' verdicts. The policy cannot tell that
 * later: a `check` that is added after an edit has not checked it.
 */

import { type EditEvidence, findEvidence } from '../../../lib/model/progress.ts';
import type { GateVerdict, Revision } from '../../../lib/model/situation.ts';
import { findRefusalGate, unreportedPods } from '../pods/index.ts';
import { isActive, isGoingBack, type State, type View } from '../state/index.ts';
import { judgeGates } from './measured-gates.ts';
import { findEndedBake, hasJudgedRequests } from './seen-signals.ts';

/** A revert to one of so many edits finds its record. */
const MAX_RECORDS = 6;

export function recordEvidence(before: View, after: State): State {
  return noteLogLines(before, noteNewEdit(before, noteBake(before, noteRestart(before, after))));
}

/** Only the last start is remembered as such, and an undo may go back to an earlier one. */
export function recordEarlierStart({ state: { started } }: View, after: State): State {
  const revision = started?.stable?.revision;
  if (revision === undefined || revision === after.started?.stable?.revision) return after;
  return withEvidence(after, revision, { isValid: true });
}

/**
 * With `restartOn.auto`, a remembered key or a variable replaces the pods at once. They must go
 * back in the same way, even if a new image has ended that memory.
 */
function noteRestart(before: View, after: State): State {
  const { policy, replacesPods, candidate, stable, workloads } = before;
  if (policy.auto === undefined || !replacesPods || candidate === null || candidate === stable)
    return after;
  // Pods are also replaced for one wave, and until the last detached pod is gone.
  const isTemporary =
    findEvidence(after, candidate)?.replacedWave !== undefined ||
    workloads.some(({ detached }) => detached.length > 0);
  return isTemporary ? after : withEvidence(after, candidate, { needsRestart: true });
}

function noteNewEdit(before: View, after: State): State {
  const { rollout, stable } = after;
  const revision = isActive(rollout) ? rollout.candidate.revision : stable?.revision;
  // The first stable revision is no edit.
  const isNew =
    before.stable !== null && revision !== before.stable && revision !== before.candidate;
  if (revision === undefined || !isNew) return after;
  const isValid = isActive(rollout) && !isGoingBack(rollout) && willBeChecked(before, revision);
  // A newer edit usually contains the one that it supersedes.
  const needsRestart = isActive(rollout) && findEvidence(after, before.candidate)?.needsRestart;
  return withEvidence(after, revision, {
    ...(isValid && { isValid }),
    ...(needsRestart && { needsRestart }),
  });
}

/** Preflight checks an edit only before its first rollout. */
function willBeChecked({ policy, state }: View, revision: Revision): boolean {
  if (policy.checkGate !== undefined) return true;
  const wasTried = [...state.quarantined, ...state.earlier].some((it) => it.revision === revision);
  return policy.hasPreflightCommand === true && !wasTried;
}

function noteBake(before: View, after: State): State {
  const bake = findEndedBake(before, after);
  const known = findEvidence(after, before.candidate);
  if (bake === null || known === undefined) return after;
  const { view, hasPassed } = bake;
  const verdicts = judgeGates(view);
  const refusal = verdicts.find(({ gate }) => gate === findRefusalGate(view.policy)?.name);
  // A dry run and a promotion let a rejected edit go on.
  const isRejected = refusal?.kind === 'fail' || verdicts.some(({ isRejection }) => isRejection);
  // A promotion ends a bake before its gates have passed, so it clears no complaint.
  const isCleared = hasPassed && view.rollout.wave === 0 && verdicts.every(isPass);
  const { hasComplaint, ...rest } = known;
  const record = {
    ...rest,
    ...(hasPassed && hasJudgedRequests(view) && { isJudged: true }),
    ...(hasPassed && refusal && isPass(refusal) && !refusal.isUnjudged && { isAccepted: true }),
    ...((isRejected || (hasComplaint && !isCleared)) && { hasComplaint: true }),
  };
  return withRecord(after, record);
}

function isPass({ kind }: GateVerdict): boolean {
  return kind === 'pass';
}

/** The kubelet rotates logs, so a later leader may not find the lines again. */
function noteLogLines({ situation, policy, now }: View, after: State): State {
  const revision = after.stable?.revision;
  if (!policy.verifiesLog || revision === undefined || after.rollout.kind !== 'Idle') return after;
  const searched = situation.pods.flatMap(({ running }) =>
    running?.revision === revision && running.logLine !== undefined ? running : [],
  );
  const known = findEvidence(after, revision) ?? { revision };
  const hasNews = searched.some(({ at }) => at > (known.loggedUntil ?? 0));
  const isComplete =
    searched.every(({ logLine }) => logLine === 'Found') && unreportedPods(situation).length === 0;
  return hasNews && isComplete ? withRecord(after, { ...known, loggedUntil: now }) : after;
}

export function withEvidence(state: State, revision: Revision, news: Partial<EditEvidence>): State {
  return withRecord(state, { revision, ...findEvidence(state, revision), ...news });
}

/** The record of stable stays, however many edits fail after it. */
function withRecord(state: State, record: EditEvidence): State {
  const all = [...state.evidence.filter(({ revision }) => revision !== record.revision), record];
  const evidence = all.filter(
    ({ revision }, i) => i >= all.length - MAX_RECORDS || revision === state.stable?.revision,
  );
  return { ...state, evidence };
}
