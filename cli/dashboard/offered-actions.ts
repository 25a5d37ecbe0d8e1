/** The buttons of the page. Each action is a CLI command: the page shows it, and the server runs it. The functions here are pure. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { previousStable, retryableRevisions } from '../actions/past-revisions.ts';
import { describeNoRollout, openReloadName } from '../actions/request.ts';

/** `lacks` says why the action is unavailable, and is null if it is available. `does` is the effect that the user confirms. */
export type OfferedAction = {
  readonly name: string;
  readonly does: string;
  readonly args: readonly string[];
  /** Null if the action is about the namespace. */
  readonly target: ActionTarget | null;
  /** Whether the command takes `--reason`. */
  readonly reason: 'required' | 'optional' | 'none';
  readonly hasRight: boolean;
  readonly lacks: string | null;
};

/** The rollout and the revision that the person saw. A policy that is made anew counts its rollouts from 1 again, and has another `uid`. */
export type ActionTarget = { readonly uid: string; readonly rollout: number; readonly revision: string };

export type Right = 'patch reloads' | 'create reloads' | 'patch namespaces';

export type OfferInput = {
  readonly policy: ReloadPolicy;
  /** Oldest first. */
  readonly reloads: readonly Reload[];
  /** The user's rights in the namespace. */
  readonly rights: ReadonlySet<Right>;
  readonly isFrozen: boolean;
};

export function offeredActions({ policy, reloads, rights, isFrozen }: OfferInput): readonly OfferedAction[] {
  const { metadata, spec, status = {} } = policy;
  const { name, namespace } = metadata;
  const { candidateRevision: candidate = '', stableRevision: stable = '', rollout = 0, wave = 0, reasons = [] } = status;
  const reload = openReloadName(policy);
  // An open rollout without a candidate is rolling back.
  const rollbackMessage = candidate === '' ? 'The pods are on their way back to stable.' : null;
  const whyNotRunning = reload === null ? describeNoRollout(policy) : rollbackMessage;
  const isPaused = reloads.find((it) => it.metadata.name === reload)?.spec.pause !== undefined;
  const waveAwaitingApproval = reasons.find(({ reason }) => reason === 'AwaitingApproval')?.wave;
  const isLastWave = wave >= spec.waves.length;
  const previousRevision = previousStable(policy, reloads);
  const whyNeverStable = status.outcome === 'Succeeded' ? null : 'The last rollout did not succeed, so its revision never became stable.';
  const failed = retryableRevisions(status).at(-1);

  const target = { uid: metadata.uid, rollout, revision: candidate };

  // Builds one button. A missing right wins over any other reason why the action is unavailable.
  const action = (
    right: Right,
    args: readonly string[],
    does: string,
    lacks: string | null,
    overrides: Partial<OfferedAction> = {},
  ): OfferedAction => ({
    name: args[0] ?? '',
    does,
    args,
    target,
    reason: 'optional',
    hasRight: rights.has(right),
    lacks: rights.has(right) ? lacks : `You may not ${right} in ${namespace}.`,
    ...overrides,
  });
  return [
    action(
      'patch reloads',
      ['approve', name, ...(waveAwaitingApproval === undefined ? [] : ['--wave', String(waveAwaitingApproval)])],
      `Wave ${waveAwaitingApproval} of ${spec.waves.length} opens: its pods get ${candidate}.`,
      waveAwaitingApproval === undefined ? 'No wave waits for approval.' : null,
    ),
    isPaused
      ? action('patch reloads', ['resume', name], `The rollout of ${candidate} goes on from where it stands.`, whyNotRunning, {
          reason: 'none',
        })
      : action('patch reloads', ['pause', name], `No further pod gets ${candidate}, and no wave opens, until you resume.`, whyNotRunning),
    action(
      'patch reloads',
      ['promote', name],
      isLastWave
        ? `The rollout ends now as a success: ${candidate} becomes stable without the rest of the bake and its gates.`
        : `Wave ${wave + 1} of ${spec.waves.length} opens now, without the rest of the bake, its gates or an approval. Its pods get ${candidate}.`,
      whyNotRunning,
    ),
    action(
      'patch reloads',
      ['abort', name],
      `Pods on ${candidate} go back to ${stable || 'what they ran before'}, and ${candidate} is in quarantine: it is not rolled out again until you retry it.`,
      whyNotRunning,
    ),
    action(
      'patch reloads',
      ['retry', failed?.revision ?? '', '--policy', name],
      failed?.revision === candidate
        ? `The rollout of ${candidate} starts again at wave 1. It failed because: ${failed.message}`
        : `${failed?.revision} leaves quarantine. Where the sources still say it, it is rolled out again in waves. It failed because: ${failed?.message}`,
      failed === undefined ? 'No revision is in quarantine.' : null,
      { reason: 'required', target: { ...target, rollout: failed?.rollout ?? 0, revision: failed?.revision ?? '' } },
    ),
    action(
      'create reloads',
      ['undo', name, ...(previousRevision === null ? [] : ['--to', previousRevision])],
      `The fleet goes back from ${stable} to ${previousRevision}, in waves. What the sources say now is passed over until it changes.`,
      reload !== null
        ? (rollbackMessage ?? 'A rollout is under way: abort takes its pods back to stable.')
        : previousRevision === null
          ? 'No record says what ran before.'
          : whyNeverStable,
      { target: { ...target, revision: previousRevision ?? '' } },
    ),
    isFrozen
      ? action('patch namespaces', ['unfreeze', namespace], `Rollouts in ${namespace} go forward again.`, null, {
          target: null,
          reason: 'none',
        })
      : action(
          'patch namespaces',
          ['freeze', namespace],
          `No rollout in the namespace ${namespace} goes forward, of any policy, until you unfreeze it. Going back stays possible.`,
          null,
          { target: null },
        ),
  ];
}
