/**
 * Applies the actions that people write on a rollout's Reload object: abort, pause, promote and approve. `progress.heard` records the actions that were
 * read.
 */

import { currentRestart } from '../causes.ts';
import { nextWave } from '../pods/order.ts';
import { openedWaves } from '../../../lib/model/progress.ts';
import type {
  Acknowledged,
  Progress,
  Attribution,
  Actions,
  Snapshot,
} from '../../../lib/model/situation.ts';
import type { View } from '../view.ts';
import { sayAction } from '../../../lib/model/words.ts';
import { failCandidate } from './roll-back.ts';

/** The priority of actions: ending a rollout comes before holding it, and holding comes before moving it. */
const ACTIONS_BY_PRIORITY = ['abort', 'pause', 'promote', 'approve'] as const;

/**
 * Acknowledges at most one action that is new or was withdrawn. Returns the same progress if there is none. An action is read once, so a refused action does not
 * take effect later.
 */
export function acknowledgeAction(view: View): Progress {
  const { actions, progress, now } = view;
  if (actions === null) return progress;
  for (const action of ACTIONS_BY_PRIORITY) {
    const given = actions[action];
    const last = progress.heard.find((acknowledged) => acknowledged.verb === action);
    if (given === null && last !== undefined) return withdrawAction(progress, last, now);
    if (given !== null && !isAlreadyRecorded(given, last)) return applyAction(view, action, given);
  }
  return progress;
}

/** The user who approved or promoted the next wave, or null. */
export function findApprover(progress: Progress): string | null {
  const wave = openedWaves(progress) + 1;
  const approve = findAccepted(progress, 'approve');
  return approve?.wave === wave ? approve.by : findPromoter(progress);
}

/** The user whose promotion covers the next wave, or null. A promotion skips bakes and gates, also those of the last wave. */
export function findPromoter(progress: Progress): string | null {
  const promote = findAccepted(progress, 'promote');
  return promote !== undefined && (promote.wave === null || promote.wave > openedWaves(progress))
    ? promote.by
    : null;
}

/** The undone change that the first wave would bring back. A retry and an undo ask for their content by name, so they need no approval for it. */
export function undoneInCandidate({ progress, source, broughtBack }: Snapshot): string | undefined {
  const isAskedFor = progress.startedBy?.kind === 'Retry' || progress.startedBy?.kind === 'Undo';
  const isOfSources = source.kind === 'present' && source.revision === progress.candidate;
  return isOfSources && !isAskedFor && openedWaves(progress) === 0 ? broughtBack : undefined;
}

export function isAborted(progress: Progress): boolean {
  return findAccepted(progress, 'abort') !== undefined;
}

function findAccepted({ heard }: Progress, action: Acknowledged['verb']): Acknowledged | undefined {
  return heard.find((entry) => entry.verb === action && entry.refused === null);
}

function isAlreadyRecorded(
  given: Attribution & { readonly wave?: number | null },
  last: Acknowledged | undefined,
): boolean {
  return (
    last !== undefined &&
    isRecordedAs(last.by, given.by) &&
    isRecordedAs(last.reason, given.reason) &&
    last.wave === (given.wave ?? null)
  );
}

/** Status keeps only the beginning of a long text. */
function isRecordedAs(recorded: string | null, given: string | null): boolean {
  return (
    recorded === given ||
    (recorded?.endsWith('…') === true && given?.startsWith(recorded.slice(0, -1)) === true)
  );
}

/** A withdrawn pause resumes the rollout. Withdrawing a promotion or an abort does not undo its effects. */
function withdrawAction(progress: Progress, last: Acknowledged, now: number): Progress {
  const heard = progress.heard.filter((entry) => entry !== last);
  return last.verb === 'pause' ? { ...progress, heard, progressedAt: now } : { ...progress, heard };
}

function applyAction(
  view: View,
  verb: Acknowledged['verb'],
  given: NonNullable<Actions[typeof verb]>,
): Progress {
  const { progress, now, answers } = view;
  const { by, reason } = given;
  const wave = 'wave' in given ? given.wave : null;
  const refused = whyRefused(view, verb, wave);
  const entry: Acknowledged = { verb, by, reason, wave, at: now, refused };
  const next = {
    ...progress,
    heard: [...progress.heard.filter((acknowledged) => acknowledged.verb !== verb), entry],
  };
  if (refused !== null || progress.candidate === null) return next;
  switch (verb) {
    case 'abort':
      return failCandidate(view, next, progress.candidate, {
        reason: 'Aborted',
        message: sayAction('aborted', given),
      });
    case 'promote': {
      // A promotion accepts the pods that have failed so far.
      const forgiven = answers.filter(({ answer }) => answer.kind === 'failed').length;
      return { ...next, failed: null, canaries: [], forgiven, progressedAt: now };
    }
    case 'pause':
    case 'approve':
      return next;
  }
}

/** Why the action is refused, or null. */
function whyRefused(view: View, action: Acknowledged['verb'], wave: number | null): string | null {
  const { candidate, outcome } = view.progress;
  if (candidate === null)
    return outcome === null
      ? 'its pods are on their way back to stable already'
      : `the rollout has ended: ${outcome}`;
  if (action === 'abort' && currentRestart(view.progress))
    return 'the content stays the same, so there is no way back: pause the rollout';
  if (action === 'abort' || action === 'pause') return null;
  const opened = openedWaves(view.progress);
  const { waves } = view.policy;
  if (wave !== null && wave <= opened) return `wave ${wave} is open already`;
  // If the policy was edited, more waves may be open than it has now.
  if (wave !== null && wave > Math.max(waves.length, opened + 1))
    return `there is no wave ${wave}: the policy has ${waves.length}`;
  if (action === 'promote') return null;
  if (wave !== opened + 1) return `wave ${opened + 1} comes before wave ${wave}`;
  return nextWave(view).approval || undoneInCandidate(view) !== undefined
    ? null
    : `wave ${wave} needs no approval`;
}
