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
import { shortenDigests } from '../../lib/text/cut.ts';
import { oneLine } from '../../lib/text/one-line.ts';

/**
 * The worst comes first.
 * - `Failed`: the rollout has failed, and its pods still run the change.
 * - `Retrying`: the change was rolled back, and is having another try.
 * - `Stopped`: the fleet holds the change, because of a failure elsewhere.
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
  /** Nothing more will happen, and nobody needs to act. A failure is over after a revert or a fix. */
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
  const { state, reason = '', why = '' } = explainChange(policy, change);
  const isOver = !isUnderWay(change) && change.state !== 'Failed';
  return { state, reason, why: oneLine(shortenDigests(why)), since: change.since, isOver };
}

type Explanation = { readonly state: ProgressState; reason?: string; why?: string };

function explainChange(policy: ReloadPolicy, change: SharedChange): Explanation {
  if (change.state === 'Done' || change.state === 'Withdrawn') return { state: change.state };
  if (change.state === 'Unproved')
    return { state: 'Done', reason: 'Unproved', why: 'no pod was judged on it' };
  if (hasFailed(change) && change.state !== 'Retrying') return explainFailure(policy, change);

  const reasons = listOwnReasons(policy, change);
  const said = reasons.length === 0 ? {} : { reason: codeOf(reasons), why: sayReasons(reasons) };
  const rule = findFleetRule(reasons);
  if (change.state === 'Retrying') return { state: 'Retrying', ...said };
  // An earlier stage that waits for its approval has not failed.
  if (rule === 'Stop' && said.reason !== 'StageHeld') return { state: 'Stopped', ...said };
  if (rule !== undefined) return { state: 'Waiting', ...said };
  const isHeld = ['Paused', 'Degraded'].includes(phaseOf(reasons));
  return { state: isHeld ? 'Paused' : change.state === 'Running' ? 'Running' : 'Waiting', ...said };
}

function explainFailure({ status = {} }: ReloadPolicy, change: SharedChange): Explanation {
  const failure = status.quarantined?.findLast(({ revision }) => revision === change.revision);
  const { reason = '', message = '' } = failure ?? {};
  const why =
    change.state === 'FailedBefore'
      ? `reverted or fixed since${message && `: ${message}`}`
      : message;
  if (isByPerson(reason)) return { state: reason === 'Undone' ? 'Undone' : 'Aborted', reason, why };
  const isOnPods = status.candidateRevision === change.revision;
  return { state: isOnPods ? 'Failed' : 'RolledBack', reason, why };
}

/** A policy can roll out one change while the next one waits. Each has its own reasons. */
function listOwnReasons({ status = {} }: ReloadPolicy, change: SharedChange): readonly Reason[] {
  const all = (status.reasons ?? []).flatMap((it) => readReason(it) ?? []);
  const next = all.findIndex(({ reason }) => reason === 'RevisionComesNext');
  const [current, queued] = next === -1 ? [all, all] : [all.slice(0, next), all.slice(next + 1)];
  // `RevisionWaits` only names the revision, which differs in each namespace.
  return (change.state === 'Waiting' ? queued : current).filter(
    ({ reason }) => reason !== 'RevisionWaits',
  );
}
