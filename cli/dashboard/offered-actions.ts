/**
 * The buttons of the page. Each action is a CLI command: the page shows it, and the server runs it.
 * The functions here are pure.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { toSentence, withPeriod } from '../../lib/model/clauses.ts';
import { type ActionPreview, previewAction } from '../actions/preview.ts';
import { isRolloutPaused } from '../actions/request.ts';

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
type ActionTarget = ActionPreview['target'] & { readonly uid: string };

export type Right = 'create reloadrequests' | 'patch namespaces';

export type OfferInput = {
  readonly policy: ReloadPolicy;
  /** Oldest first. */
  readonly reloads: readonly Reload[];
  /** The user's rights in the namespace. */
  readonly rights: ReadonlySet<Right>;
  readonly isFrozen: boolean;
};

/** An action, before the user's rights are applied. */
type Button = Omit<OfferedAction, 'name' | 'hasRight'>;

const REASONS = {
  approve: 'optional',
  pause: 'optional',
  resume: 'none',
  promote: 'optional',
  abort: 'optional',
  retry: 'required',
  undo: 'optional',
} as const;

export function offeredActions(input: OfferInput): readonly OfferedAction[] {
  const { policy, reloads, rights, isFrozen } = input;
  const { namespace, uid } = policy.metadata;
  /** A missing right wins over any other reason why a button is unavailable. */
  const offer = (right: Right, button: Button): OfferedAction => {
    const hasRight = rights.has(right);
    const whyUnavailable = hasRight
      ? button.whyUnavailable
      : `You may not ${right} in ${namespace}.`;
    return { ...button, name: button.args[0] ?? '', hasRight, whyUnavailable };
  };
  const pauseOrResume = isRolloutPaused(policy) ? 'resume' : 'pause';
  const names = ['approve', pauseOrResume, 'promote', 'abort', 'retry', 'undo'] as const;
  const requests = names.map((name) => {
    const { args, effect, refusal, target } = previewAction(name, policy, reloads, { isFrozen });
    return offer('create reloadrequests', {
      args,
      effect,
      target: { uid, ...target },
      reason: REASONS[name],
      whyUnavailable: refusal && sayRefusal(refusal, policy),
    });
  });
  const freeze = { ...freezeButton(namespace, isFrozen), target: null, whyUnavailable: null };
  return [...requests, offer('patch namespaces', freeze)];
}

/** A policy's name keeps its case. The page has no `--to`, so the refusal leads to the terminal. */
function sayRefusal(refusal: string, { metadata: { name, namespace } }: ReloadPolicy): string {
  const sentence = refusal.startsWith(`${name} `) ? withPeriod(refusal) : toSentence(refusal);
  return refusal.includes('--to')
    ? `${sentence} In a terminal, run kubectl reload undo ${name} -n ${namespace} --to REVISION`
    : sentence;
}

function freezeButton(
  namespace: string,
  isFrozen: boolean,
): Pick<Button, 'args' | 'effect' | 'reason'> {
  if (isFrozen)
    return {
      args: ['unfreeze', namespace],
      effect: `Rollouts in ${namespace} continue.`,
      reason: 'none',
    };
  return {
    args: ['freeze', namespace],
    effect: `All rollouts in the namespace ${namespace} wait until you unfreeze it. Rollbacks still work.`,
    reason: 'optional',
  };
}
