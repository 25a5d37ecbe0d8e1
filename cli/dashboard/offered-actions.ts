/**
 * The buttons of the page. Each action is a CLI command: the page shows it, and the server runs it.
 * The functions here are pure.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { previousStable, whyNothingToUndo } from '../../lib/policy/undo-target.ts';
import { shortenDigests } from '../../lib/text/cut.ts';
import {
  describeNoRollout,
  isRolloutPaused,
  openReloadName,
  retryableRevisions,
} from '../actions/request.ts';

export type OfferedAction = {
  readonly name: string;
  /** What the action does, in a sentence that the user confirms. */
  readonly effect: string;
  readonly args: readonly string[];
  /** Null if the action is about the namespace. */
  readonly target: ActionTarget | null;
  /** Whether the command takes `--reason`. */
  readonly reason: 'required' | 'optional' | 'none';
  readonly hasRight: boolean;
  /** Null if the action is available. */
  readonly whyUnavailable: string | null;
};

/**
 * The rollout and the revision that the person saw. A policy that is made anew counts its rollouts
 * from 1 again, and has another `uid`.
 */
type ActionTarget = {
  readonly uid: string;
  readonly rollout: number;
  readonly revision: string;
};

export type Right = 'create reloadrequests' | 'patch namespaces';

export type OfferInput = {
  readonly policy: ReloadPolicy;
  /** Oldest first. */
  readonly reloads: readonly Reload[];
  /** The user's rights in the namespace. */
  readonly rights: ReadonlySet<Right>;
  readonly isFrozen: boolean;
};

export function offeredActions({
  policy,
  reloads,
  rights,
  isFrozen,
}: OfferInput): readonly OfferedAction[] {
  const { metadata, status = {} } = policy;
  const { name, namespace } = metadata;
  const { candidateRevision: candidate = '', stableRevision: stable = '', rollout = 0 } = status;
  const reload = openReloadName(policy);
  // An open rollout without a candidate is rolling back.
  const rollbackMessage = candidate === '' ? 'The pods are on their way back to stable.' : null;
  const whyNotRunning = reload === null ? describeNoRollout(policy) : rollbackMessage;
  const isPaused = isRolloutPaused(policy);
  const previousRevision = previousStable(policy, reloads);
  const target = { uid: metadata.uid, rollout, revision: candidate };

  const whyNoUndo = () => {
    if (reload !== null && candidate !== stable)
      return rollbackMessage ?? 'A rollout is under way: abort takes its pods back to stable.';
    return previousRevision === null
      ? 'The previous revision is not recorded.'
      : whyNothingToUndo(policy, reloads);
  };

  const undo: Button = {
    args: ['undo', name, ...(previousRevision === null ? [] : ['--to', previousRevision])],
    effect: `The fleet goes back from ${stable} to ${previousRevision}. The current content of the sources is skipped until it changes.`,
    whyUnavailable: whyNoUndo(),
    target: { ...target, revision: previousRevision ?? '' },
  };
  const freezeEffect = `All rollouts in the namespace ${namespace} wait until you unfreeze it. Rollbacks still work.`;
  const freezeOrUnfreeze: Button = isFrozen
    ? {
        args: ['unfreeze', namespace],
        effect: `Rollouts in ${namespace} continue.`,
        reason: 'none',
      }
    : { args: ['freeze', namespace], effect: freezeEffect };

  /**
   * By default a button needs a running rollout. A missing right wins over any other reason why it
   * is unavailable.
   */
  const offer = (right: Right, button: Button): OfferedAction => {
    const action = {
      name: button.args[0] ?? '',
      target,
      reason: 'optional' as const,
      whyUnavailable: whyNotRunning,
      ...button,
      effect: shortenDigests(button.effect),
    };
    const hasRight = rights.has(right);
    return {
      ...action,
      hasRight,
      ...(!hasRight && { whyUnavailable: `You may not ${right} in ${namespace}.` }),
    };
  };
  return [
    ...[...steeringButtons(policy, isPaused), retryButton(policy, target), undo].map((button) =>
      offer('create reloadrequests', button),
    ),
    offer('patch namespaces', { ...freezeOrUnfreeze, target: null, whyUnavailable: null }),
  ];
}

/** The buttons that steer a running rollout. */
function steeringButtons(
  { metadata: { name }, spec, status = {} }: ReloadPolicy,
  isPaused: boolean,
): readonly Button[] {
  const {
    candidateRevision: candidate = '',
    stableRevision: stable = '',
    wave = 0,
    reasons = [],
  } = status;
  const waveAwaitingApproval = reasons.find(({ reason }) => reason === 'AwaitingApproval')?.wave;
  const isLastWave = wave >= spec.waves.length;
  const approve: Button = {
    args: [
      'approve',
      name,
      ...(waveAwaitingApproval === undefined ? [] : ['--wave', String(waveAwaitingApproval)]),
    ],
    effect: `Wave ${waveAwaitingApproval} of ${spec.waves.length} opens: its pods get ${candidate}.`,
    whyUnavailable: waveAwaitingApproval === undefined ? 'No wave is waiting for approval.' : null,
  };
  const pauseOrResume: Button = isPaused
    ? {
        args: ['resume', name],
        effect: `The rollout of ${candidate} continues from where it stopped.`,
        reason: 'none',
      }
    : {
        args: ['pause', name],
        effect: `No further pod gets ${candidate}, and no wave opens, until you resume.`,
      };
  const promote: Button = {
    args: ['promote', name],
    effect: isLastWave
      ? `The rollout ends now as a success: ${candidate} becomes stable without the rest of the bake and its gates.`
      : `Wave ${wave + 1} of ${spec.waves.length} opens now, without the rest of the bake, its gates or an approval. Its pods get ${candidate}.`,
  };
  const abort: Button = {
    args: ['abort', name],
    effect: `Pods on ${candidate} go back to ${stable || 'what they ran before'}, and ${candidate} is refused until you retry it, or revert it and apply it again.`,
  };
  return [approve, pauseOrResume, promote, abort];
}

/** Retries the revision that failed last. `target` is the present rollout with its candidate. */
function retryButton(
  { metadata: { name }, status = {} }: ReloadPolicy,
  target: ActionTarget,
): Button {
  const candidate = target.revision;
  const failed = retryableRevisions(status).at(-1);
  return {
    args: ['retry', failed?.revision ?? '', '--policy', name],
    effect:
      failed?.revision === candidate
        ? `The rollout of ${candidate} starts again at wave 1. It failed because: ${failed.message}`
        : `${failed?.revision} is no longer refused. If the sources still have it, it is rolled out again in waves. It failed because: ${failed?.message}`,
    whyUnavailable: failed === undefined ? 'No revision is refused.' : null,
    reason: 'required',
    target: { ...target, rollout: failed?.rollout ?? 0, revision: failed?.revision ?? '' },
  };
}

type Button = Pick<OfferedAction, 'args' | 'effect'> & Partial<OfferedAction>;
