/**
 * Applies the actions that people request for a rollout: abort, pause, promote and approve.
 * `rollout.actions` records the actions that were read.
 */

import { openedWaves } from '../../../lib/model/progress.ts';
import type { Acknowledged, Actions, Attribution } from '../../../lib/model/situation.ts';
import { sayAction } from '../../../lib/model/words.ts';
import { evictedCanaries } from '../judge/index.ts';
import {
  currentRestart,
  hasCandidate,
  hasRevokedVersion,
  isActive,
  type Rollout,
  type State,
  type View,
} from '../state/index.ts';
import { nextWave } from '../waves/index.ts';
import { undoneInCandidate } from './open-wave.ts';
import { sayNoWayBack } from './refuse-request.ts';
import { failCandidate } from './roll-back.ts';

/**
 * The priority of actions: ending a rollout comes before holding it, and holding comes before
 * moving it.
 */
const ACTIONS_BY_PRIORITY = ['abort', 'pause', 'promote', 'approve'] as const;

/**
 * Acknowledges at most one action that is new or was withdrawn. Null if there is none. An action is
 * read once, so a refused action does not take effect later.
 */
export function acknowledgeAction(view: View): State | null {
  const { actions, state, rollout, now } = view;
  if (actions === null) return null;
  for (const action of ACTIONS_BY_PRIORITY) {
    const requested = actions[action];
    const last = rollout.actions.findLast(({ verb }) => verb === action);
    const isWithdrawn = requested === null && last !== undefined;
    if (isWithdrawn) return { ...state, rollout: withdrawAction(rollout, last, now) };
    const isNew = requested !== null && !isAlreadyRecorded(requested, last);
    if (isNew) return applyAction(view, action, requested);
  }
  return null;
}

function isAlreadyRecorded(
  requested: Attribution & { readonly wave?: number | null },
  last: Acknowledged | undefined,
): boolean {
  return (
    last !== undefined &&
    last.id === requested.id &&
    isRecordedAs(last.by, requested.by) &&
    isRecordedAs(last.reason, requested.reason) &&
    last.wave === (requested.wave ?? null)
  );
}

/** Status keeps only the beginning of a long text. */
function isRecordedAs(recorded: string | null, requested: string | null): boolean {
  return (
    recorded === requested ||
    (recorded?.endsWith('…') === true && requested?.startsWith(recorded.slice(0, -1)) === true)
  );
}

/**
 * Removes the action from the record. A withdrawn pause resumes the rollout, and its deadline
 * counts from now. Withdrawing a promotion or an abort does not undo its effects.
 */
function withdrawAction(rollout: Rollout, last: Acknowledged, now: number): Rollout {
  const actions = rollout.actions.filter(({ verb }) => verb !== last.verb);
  const isResumed = last.verb === 'pause' && isActive(rollout);
  return isResumed ? { ...rollout, actions, progressedAt: now } : { ...rollout, actions };
}

function applyAction(
  view: View,
  verb: Acknowledged['verb'],
  requested: NonNullable<Actions[typeof verb]>,
): State {
  const { state, rollout, now, answers } = view;
  const { by, reason, id } = requested;
  const wave = 'wave' in requested ? requested.wave : null;
  const refused = whyActionRefused(view, verb, wave);
  // The action replaces earlier ones with its verb. But if it is refused, an accepted one stays.
  const staysInForce = (it: Acknowledged) => refused !== null && it.refused === null;
  const others = rollout.actions.filter((it) => it.verb !== verb || staysInForce(it));
  const actions = [...others, { verb, by, reason, wave, at: now, refused, ...(id && { id }) }];
  const acknowledged = { ...state, rollout: { ...rollout, actions } };
  if (refused !== null || !hasCandidate(view)) return acknowledged;
  switch (verb) {
    case 'abort':
      return failCandidate(view, acknowledged, {
        reason: 'Aborted',
        message: sayAction('aborted', requested),
      });
    case 'promote': {
      // A promotion accepts the pods that have failed so far.
      const failed = answers.filter(({ answer }) => answer.kind === 'failed');
      const forgiven = Math.max(failed.length, evictedCanaries(view).length);
      return {
        ...state,
        rollout: {
          ...view.rollout,
          actions,
          forgiven,
          failed: null,
          // Canaries that were lost so far no longer count against the wave.
          canaries: [],
          progressedAt: now,
        },
      };
    }
    case 'pause':
    case 'approve':
      // Recording these is enough: later steps look them up.
      return acknowledged;
  }
}

/** Why the action is refused, or null. */
export function whyActionRefused(
  view: View,
  action: Acknowledged['verb'],
  wave: number | null,
): string | null {
  const { rollout } = view;
  if (rollout.kind === 'Returning') return 'its pods are on their way back to stable already';
  if (!isActive(rollout)) return `the rollout has ended: ${rollout.outcome ?? 'it never began'}`;
  if (action === 'abort' && currentRestart(rollout))
    return 'its content is stable already: pause the rollout, or undo or revert the last change';
  if (action === 'abort' && hasRevokedVersion(view, view.stable))
    return sayNoWayBack(view, view.stable);
  if (action === 'abort' || action === 'pause') return null;
  return whyWaveCannotOpen(view, action, wave);
}

/** `wave` counts from 1. It is null if the action names no wave. */
function whyWaveCannotOpen(
  view: View,
  action: 'promote' | 'approve',
  wave: number | null,
): string | null {
  const opened = openedWaves(view.rollout);
  const { waves } = view.policy;
  if (wave !== null && wave <= opened) return `wave ${wave} is already open`;
  // If the policy was edited, more waves may be open than it has now.
  if (wave !== null && wave > Math.max(waves.length, opened + 1))
    return `there is no wave ${wave}: the policy has ${waves.length}`;
  if (action === 'promote') return null;
  if (wave !== opened + 1) return `wave ${opened + 1} comes before wave ${wave}`;
  // An edit that brings an undone change back needs an approval in any policy.
  const needsApproval = nextWave(view).approval || undoneInCandidate(view) !== undefined;
  return needsApproval ? null : `wave ${wave} needs no approval`;
}
