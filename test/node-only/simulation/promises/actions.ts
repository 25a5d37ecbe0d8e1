import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import type { Acknowledged } from '../../../../lib/model/situation.ts';
import { progressOf, rememberedIn } from '../../../../lib/policy/policy-status.ts';
import { requestId } from '../../../../operator/observe/policies/actions-and-requests.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * Each action that the status acknowledges was requested by a user, and is handled at most once. A
 * refused action has no effect, and an accepted one has only its intended effect.
 */
export function actionsAreAcknowledgedOnce({ check }: Judge): Partial<Hooks> {
  /** The `actionKey` of every action that a user has requested. */
  const requested = new Set<string>();
  /** The ids of the requests that were recorded or answered. */
  let handled = new Set<string | undefined>();
  const answered = new Set<string>();
  const actionKey = (
    reload: string,
    action: string,
    wave: number | undefined,
    reason: string | undefined,
  ) => `${reload} ${action} ${wave} ${reason}`;
  return {
    onRequestCreated: ({ spec: { rollout, action, wave, reason } }) =>
      void requested.add(actionKey(`web-${rollout}`, action.toLowerCase(), wave, reason)),
    onRequestAnswered: (_, request) => {
      handled.add(requestId(request));
      answered.add(requestId(request));
    },
    // Without the status, only its answer shows that a request was handled.
    onStatusCleared: () => {
      handled = new Set(answered);
    },
    onStatusWritten: (_, { status: before = {} }, { status: after = {} }) => {
      if (after.rollout !== before.rollout) return;
      const newActions = rememberedIn(after).actions.filter(
        (it) => !rememberedIn(before).actions.some((last) => isDeepStrictEqual(it, last)),
      );
      check('a reconcile acknowledges at most one action', newActions.length <= 1, () =>
        JSON.stringify(newActions),
      );
      for (const it of newActions) checkAction(it, before, after);
    },
  };

  function checkAction(
    { id, verb, wave, reason, refused }: Acknowledged,
    before: ReloadPolicyStatus,
    after: ReloadPolicyStatus,
  ): void {
    check(
      'every acknowledged action was requested',
      requested.has(
        actionKey(`web-${after.rollout}`, verb, wave ?? undefined, reason ?? undefined),
      ),
      () => `${verb} ${wave} ${reason}`,
    );
    check('a request is handled at most once', !handled.has(id), () => `${verb} ${id}`);
    handled.add(id);
    const changed = changedFields(before, after);
    if (refused !== null)
      return check(
        'an action that is refused has no effect',
        changed.length === 0,
        () => `${verb}: ${changed.join(', ')}`,
      );
    switch (verb) {
      case 'abort':
        return check(
          'an abort ends the rollout',
          before.candidateRevision !== undefined && after.candidateRevision === undefined,
          () => `${after.candidateRevision}`,
        );
      case 'pause':
      case 'approve':
        return check(`${verb} changes nothing else at once`, changed.length === 0, () =>
          changed.join(', '),
        );
      case 'promote':
        return check(
          'promote forgives failures, and opens no wave in the same reconcile',
          changed.every((it) => ['failed', 'forgiven', 'progressedAt'].includes(it)),
          () => changed.join(', '),
        );
    }
  }
}

/** The fields of the progress in which a change counts as an action's effect. */
const EFFECTS = [
  'rollout',
  'candidate',
  'stable',
  'wave',
  'outcome',
  'failed',
  'forgiven',
  'progressedAt',
  'undone',
] as const;

function changedFields(before: ReloadPolicyStatus, after: ReloadPolicyStatus): readonly string[] {
  const changed: string[] = EFFECTS.filter(
    (field) => !isDeepStrictEqual(progressOf(before)?.[field], progressOf(after)?.[field]),
  );
  const answer = rememberedIn(after).lastAnswer;
  if (answer?.refused === null && answer.reload !== rememberedIn(before).lastAnswer?.reload)
    changed.push('request');
  const quarantined = ({ quarantined: list = [] }: ReloadPolicyStatus) =>
    list.map(({ revision }) => revision).join();
  return quarantined(before) === quarantined(after) ? changed : [...changed, 'quarantined'];
}
