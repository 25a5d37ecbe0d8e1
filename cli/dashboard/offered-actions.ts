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
  findWaveToApprove,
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

/** An action, before the defaults and the user's rights are applied. */
type Button = Pick<OfferedAction, 'args' | 'effect'> & Partial<OfferedAction>;

export function offeredActions(input: OfferInput): readonly OfferedAction[] {
  const { policy, reloads, rights, isFrozen } = input;
  const { namespace, uid } = policy.metadata;
  const { candidateRevision = '', rollout = 0 } = policy.status ?? {};
  const target = { uid, rollout, revision: candidateRevision };

  /**
   * By default a button needs a running rollout. A missing right wins over any other reason why it
   * is unavailable.
   */
  const offer = (right: Right, button: Button): OfferedAction => {
    const { args, effect, reason = 'optional', whyUnavailable = whyNotRunning(policy) } = button;
    const hasRight = rights.has(right);
    return {
      name: args[0] ?? '',
      args,
      effect: shortenDigests(effect),
      target: button.target === undefined ? target : button.target,
      reason,
      hasRight,
      whyUnavailable: hasRight ? whyUnavailable : `You may not ${right} in ${namespace}.`,
    };
  };
  const requests = [
    ...steeringButtons(policy),
    retryButton(policy, target),
    undoButton(policy, reloads, target),
  ];
  return [
    ...requests.map((button) => offer('create reloadrequests', button)),
    offer('patch namespaces', {
      ...freezeButton(namespace, isFrozen),
      target: null,
      whyUnavailable: null,
    }),
  ];
}

function whyNotRunning(policy: ReloadPolicy): string | null {
  if (openReloadName(policy) === null) return describeNoRollout(policy);
  // An open rollout without a candidate is rolling back.
  return policy.status?.candidateRevision ? null : 'The pods are on their way back to stable.';
}

/** The buttons that steer a running rollout. */
function steeringButtons(policy: ReloadPolicy): readonly Button[] {
  const { metadata, spec, status = {} } = policy;
  const { name } = metadata;
  const { candidateRevision: candidate = '', stableRevision: stable = '', wave = 0 } = status;
  const waveToApprove = findWaveToApprove(status);
  const isLastWave = wave >= spec.waves.length;
  const approve: Button = {
    args: ['approve', name, ...(waveToApprove === null ? [] : ['--wave', String(waveToApprove)])],
    effect: `Wave ${waveToApprove} of ${spec.waves.length} opens: its pods get ${candidate}.`,
    whyUnavailable: waveToApprove === null ? 'No wave is waiting for approval.' : null,
  };
  const pauseOrResume: Button = isRolloutPaused(policy)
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

function undoButton(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  target: ActionTarget,
): Button {
  const { candidateRevision: candidate = '', stableRevision: stable = '' } = policy.status ?? {};
  const previous = previousStable(policy, reloads);
  const whyNoUndo = () => {
    if (openReloadName(policy) !== null && candidate !== stable)
      return (
        whyNotRunning(policy) ?? 'A rollout is under way: abort takes its pods back to stable.'
      );
    if (previous === null) return 'The previous revision is not recorded.';
    return whyNothingToUndo(policy, reloads);
  };
  return {
    args: ['undo', policy.metadata.name, ...(previous === null ? [] : ['--to', previous])],
    effect: `The pods go back from ${stable} to ${previous}. The current content of the sources is skipped until it changes.`,
    whyUnavailable: whyNoUndo(),
    target: { ...target, revision: previous ?? '' },
  };
}

function freezeButton(namespace: string, isFrozen: boolean): Button {
  if (isFrozen)
    return {
      args: ['unfreeze', namespace],
      effect: `Rollouts in ${namespace} continue.`,
      reason: 'none',
    };
  return {
    args: ['freeze', namespace],
    effect: `All rollouts in the namespace ${namespace} wait until you unfreeze it. Rollbacks still work.`,
  };
}
