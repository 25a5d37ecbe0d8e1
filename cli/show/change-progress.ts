/** Says how far one policy has come with a shared change, and why. The functions here are pure. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { hasFailed, isUnderWay, type SharedChange } from '../../lib/model/fleet.ts';
import type { Millis } from '../../lib/model/policy.ts';
import {
  codeOf,
  findFleetRule,
  isByPerson,
  phaseOf,
  type Reason,
  readReason,
  sayReasons,
} from '../../lib/model/reasons.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';
import { listAddresses } from './change-address.ts';

/**
 * The worst comes first.
 * - `Failed`: the rollout has failed, and its pods still run the change.
 * - `Retrying`: the change was rolled back, and is having another try.
 * - `Stopped`: the fleet holds the change, because of a failure elsewhere.
 * - `Reverting`: the pods are going back from the change, after a revert or an undo.
 * - `Paused`: the policy waits for something outside the fleet, such as an approval.
 * - `Withdrawn`: the source has left the change.
 */
const STATES = [
  'Failed',
  'RolledBack',
  'Retrying',
  'Aborted',
  'Undone',
  'Stopped',
  'Reverting',
  'Paused',
  'Running',
  'Waiting',
  'Withdrawn',
  'Done',
  'NotReceived',
] as const;
export type ProgressState = (typeof STATES)[number];

export function rankState(state: ProgressState): number {
  return STATES.indexOf(state);
}

export type ChangeProgress = {
  readonly state: ProgressState;
  /** The code of `why`, or empty. */
  readonly reason: string;
  readonly why: string;
  /** When the state began. Null if the change has not arrived. */
  readonly since: Millis | null;
  /** Nothing more will happen, and nobody needs to act. A revert or a fix ends a failure. */
  readonly isOver: boolean;
};

export const NOT_RECEIVED: ChangeProgress = {
  state: 'NotReceived',
  reason: '',
  why: '',
  since: null,
  isOver: true,
};

export function describeProgress(policy: ReloadPolicy, change: SharedChange): ChangeProgress {
  if (isReplaced(policy, change)) {
    const why = 'the source has a later change';
    return {
      state: explainFailure(policy, change).state,
      reason: 'Replaced',
      why,
      since: change.since,
      isOver: true,
    };
  }
  const revert = findRevert(policy, change);
  const {
    state,
    reason = '',
    why = '',
  } = revert === undefined ? explainChange(policy, change) : explainRevert(policy, revert);
  const latest = revert ?? change;
  const isOver = !isUnderWay(latest) && latest.state !== 'Failed';
  return { state, reason, why: oneLine(shortenDigests(why)), since: latest.since, isOver };
}

/**
 * The change has failed, no pod keeps it, and the source has a later one. The fleet counts the
 * failure until that one succeeds, but nobody can retry it.
 */
export function isReplaced({ status = {} }: ReloadPolicy, change: SharedChange): boolean {
  const isOnPods = [status.candidateRevision, status.stableRevision].includes(change.revision);
  const newest = status.memory?.fleet?.changes.findLast(({ source }) => source === change.source);
  return change.state === 'Failed' && !isOnPods && newest !== change;
}

/** The later change that takes this one back. It is shown as the end of this change. */
export function findRevert(
  { status }: ReloadPolicy,
  change: SharedChange,
): SharedChange | undefined {
  if (change.state !== 'Withdrawn' || change.isRevert) return undefined;
  const all = status?.memory?.fleet?.changes ?? [];
  const next = all.slice(all.indexOf(change) + 1).find(({ source }) => source === change.source);
  // A revert that has failed is shown by itself.
  return next?.isRevert && !hasFailed(next) ? next : undefined;
}

/** Where a policy stands in its fleet. */
export type FleetPlace = {
  readonly name: string;
  /** A number, or `last`. */
  readonly stage: string;
  /** What is not over, the worst first. A wait for the limit may be for an unlisted source. */
  readonly open: readonly (Pick<ChangeProgress, 'state' | 'why'> & {
    readonly address: string | null;
  })[];
};

export function findFleetPlace(policy: ReloadPolicy): FleetPlace | undefined {
  const record = policy.status?.memory?.fleet;
  if (record === undefined) return undefined;
  const reverts = new Set(record.changes.map((it) => findRevert(policy, it)));
  const open: FleetPlace['open'][number][] = record.changes
    .filter((it) => !reverts.has(it))
    .flatMap((change) => {
      const { state, why, isOver } = describeProgress(policy, change);
      return isOver ? [] : { state, why, address: listAddresses(change)[0] ?? null };
    })
    .toSorted((a, b) => rankState(a.state) - rankState(b.state));
  if (open.length === 0 && record.waits !== null)
    open.push({ state: 'Waiting', why: sayReasons(listOwnReasons(policy, true)), address: null });
  return { name: record.name, stage: String(record.stage ?? 'last'), open };
}

/** The state is a failure, or follows from one. */
export function isAlarming(state: ProgressState): boolean {
  return rankState(state) <= rankState('Stopped');
}

type Explanation = { readonly state: ProgressState; reason?: string; why?: string };

function explainRevert(policy: ReloadPolicy, revert: SharedChange): Explanation {
  if (isUnderWay(revert)) return { ...explainChange(policy, revert), state: 'Reverting' };
  return { state: 'Withdrawn', reason: 'Reverted', why: 'the source was reverted' };
}

function explainChange(policy: ReloadPolicy, change: SharedChange): Explanation {
  if (change.state === 'Done' || change.state === 'Withdrawn') return { state: change.state };
  if (change.state === 'Unproved')
    return { state: 'Done', reason: 'Unproved', why: 'no pod was judged on it' };
  if (hasFailed(change) && change.state !== 'Retrying') return explainFailure(policy, change);

  const reasons = listOwnReasons(policy, change.state === 'Waiting');
  const said = reasons.length === 0 ? {} : { reason: codeOf(reasons), why: sayReasons(reasons) };
  const rule = findFleetRule(reasons);
  if (change.state === 'Retrying') return { state: 'Retrying', ...said };
  // An earlier stage that waits for its approval has not failed.
  if (rule === 'Stop' && said.reason !== 'StageHeld') return { state: 'Stopped', ...said };
  if (rule !== undefined) return { state: 'Waiting', ...said };
  if (['Paused', 'Degraded'].includes(phaseOf(reasons))) return { state: 'Paused', ...said };
  return { state: change.state === 'Running' ? 'Running' : 'Waiting', ...said };
}

function explainFailure({ status = {} }: ReloadPolicy, change: SharedChange): Explanation {
  const { stableRevision, candidateRevision } = status;
  // The fleet counts an undo as a failure from its start, so that the change spreads no further.
  const isUndoRunning =
    candidateRevision !== undefined && rememberedIn(status).startedBy?.kind === 'Undo';
  if (isUndoRunning && stableRevision === change.revision)
    return { state: 'Reverting', reason: 'Undoing', why: 'the pods are going back after an undo' };
  const failure = status.quarantined?.findLast(({ revision }) => revision === change.revision);
  const { reason = '', message = '' } = failure ?? {};
  const why =
    change.state === 'FailedBefore'
      ? `reverted or fixed since${message && `: ${message}`}`
      : message;
  // `abort change/…` refuses a waiting change with an undo.
  const wasUndone = reason === 'Undone' && change.begunAt !== undefined;
  if (isByPerson(reason)) return { state: wasUndone ? 'Undone' : 'Aborted', reason, why };
  const isOnPods = [candidateRevision, stableRevision].includes(change.revision);
  return { state: isOnPods ? 'Failed' : 'RolledBack', reason, why };
}

/** A policy can roll out one change while the next one waits. Each has its own reasons. */
function listOwnReasons({ status = {} }: ReloadPolicy, isQueued: boolean): readonly Reason[] {
  const all = (status.reasons ?? []).flatMap((it) => readReason(it) ?? []);
  const next = all.findIndex(({ reason }) => reason === 'RevisionComesNext');
  const [current, queued] = next === -1 ? [all, all] : [all.slice(0, next), all.slice(next + 1)];
  // `RevisionWaits` only names the revision, which differs in each namespace.
  return (isQueued ? queued : current).filter(({ reason }) => reason !== 'RevisionWaits');
}
