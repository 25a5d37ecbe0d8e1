/**
 * Decides which request each policy gets when a user steers a shared change. The functions here are
 * pure.
 */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isUnderWay, type SharedChange } from '../../lib/model/fleet.ts';
import type { PolicyChange } from '../show/change-address.ts';
import { isReplaced } from '../show/change-progress.ts';
import { previewAction } from './preview.ts';
import {
  describeRemainingHolds,
  findWaveToApprove,
  type RequestFields,
  retryableRevisions,
} from './request.ts';

export type GroupVerb = 'abort' | 'approve' | 'retry' | 'undo';

/**
 * `skip` leaves a policy alone by design. `blocked` makes the command fail, because it leaves work
 * undone.
 */
export type GroupStep =
  | { readonly kind: 'request'; readonly text: string; readonly request: RequestFields }
  | { readonly kind: 'skip' | 'blocked'; readonly text: string };

/** Null if the verb does not concern the policy. Only `undo` needs the namespace's `reloads`. */
export function chooseStep(
  verb: GroupVerb,
  { policy, change }: PolicyChange,
  reloads: readonly Reload[],
): GroupStep | null {
  if (verb === 'approve') return approveWave(policy, change);
  if (verb === 'retry') return retryFailure(policy, change);
  const isStable = change.state === 'Done' || change.state === 'Unproved';
  if (!isStable) return stopChange(policy, change);
  return verb === 'undo' ? goBack(policy, change, reloads) : skip('the change is done: use undo');
}

function approveWave({ status = {} }: ReloadPolicy, change: SharedChange): GroupStep | null {
  const wave = findWaveToApprove(status);
  if (wave === null || status.candidateRevision !== change.revision) return null;
  return ask(`approve wave ${wave}`, { action: 'Approve', rollout: status.rollout, wave });
}

function retryFailure(policy: ReloadPolicy, change: SharedChange): GroupStep | null {
  if (isReplaced(policy, change)) return skip('a later edit has followed');
  const { status } = policy;
  const failure = retryableRevisions(status).findLast((it) => it.revision === change.revision);
  if (change.state !== 'Failed' || failure === undefined) return null;
  // With `onFailure: Pause`, the failed rollout is still open and cannot queue.
  const isOpen = status?.candidateRevision === change.revision;
  const holds = describeRemainingHolds(policy);
  const restart = holds === null ? 'now' : `after this hold has ended: ${holds}`;
  const text = isOpen ? `restart the failed rollout ${restart}` : 'queue the change again';
  return ask(text, { action: 'Retry', rollout: failure.rollout, queue: true });
}

/**
 * The fleet's own stop is not enough: it allows `maxFailures`, and never holds an earlier stage.
 */
function stopChange({ status = {} }: ReloadPolicy, change: SharedChange): GroupStep | null {
  const { candidateRevision, stableRevision, rollout } = status;
  if (candidateRevision === change.revision)
    return ask('abort the rollout', { action: 'Abort', rollout });
  if (!isUnderWay(change)) return null;
  // An undo would abort that rollout, too.
  if (candidateRevision !== undefined)
    return {
      kind: 'blocked',
      text: 'another edit is rolling out: run this command again afterwards',
    };
  return ask('refuse the waiting change', { action: 'Undo', revision: stableRevision });
}

function goBack(policy: ReloadPolicy, change: SharedChange, reloads: readonly Reload[]): GroupStep {
  const { stableRevision, sourceRevision, candidateRevision } = policy.status ?? {};
  if (stableRevision !== change.revision || sourceRevision !== change.revision)
    return skip('a later edit has followed');
  if (candidateRevision !== undefined) return skip('another rollout is under way');
  if (change.source.startsWith('Secret/'))
    return { kind: 'blocked', text: 'a Secret never goes back: write a value that works into it' };
  const { refusal, target } = previewAction('undo', policy, reloads);
  if (refusal !== null) return { kind: 'blocked', text: refusal };
  return ask('go back to the previous revision', { action: 'Undo', revision: target.revision });
}

function ask(text: string, request: RequestFields): GroupStep {
  return { kind: 'request', text, request };
}

function skip(text: string): GroupStep {
  return { kind: 'skip', text };
}
