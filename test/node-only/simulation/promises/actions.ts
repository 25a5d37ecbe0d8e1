import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';
import { progressOf, rememberedIn } from '../../../../lib/policy/policy-status.ts';
import type { Acknowledged } from '../../../../lib/model/situation.ts';
import { requestId } from '../../../../operator/observe/actions-and-requests.ts';

/** An action that is heard was said; one that is refused has no effect, and one that is taken up has its own. */
export function actionsAreAcknowledgedOnce({ check }: Judge): Partial<Hooks> {
  /** All that persons ever said: `web-3 pause lunch`. */
  const said = new Set<string>();
  /** The ids of the requests that were recorded or answered. */
  let handled = new Set<string | undefined>();
  const answered = new Set<string>();
  const words = (
    reload: string,
    action: string,
    wave: number | undefined,
    reason: string | undefined,
  ) => `${reload} ${action} ${wave} ${reason}`;
  return {
    said: ({ spec: { rollout, action, wave, reason } }) =>
      void said.add(words(`web-${rollout}`, action.toLowerCase(), wave, reason)),
    answered: (_, request) => {
      handled.add(requestId(request));
      answered.add(requestId(request));
    },
    // Without the status, only its answer shows that a request was handled.
    wiped: () => {
      handled = new Set(answered);
    },
    recorded: (_, { status: before = {} }, { status: after = {} }) => {
      if (after.rollout !== before.rollout) return;
      const news = rememberedIn(after).actions.filter(
        (it) => !rememberedIn(before).actions.some((last) => isDeepStrictEqual(it, last)),
      );
      check('a pass hears at most one verb', news.length <= 1, () => JSON.stringify(news));
      for (const it of news) hears(it, before, after);
    },
  };

  function hears(
    { id, verb, wave, reason, refused }: Acknowledged,
    before: ReloadPolicyStatus,
    after: ReloadPolicyStatus,
  ): void {
    check(
      'what is heard was said',
      said.has(words(`web-${after.rollout}`, verb, wave ?? undefined, reason ?? undefined)),
      () => `${verb} ${wave} ${reason}`,
    );
    check('a request is handled at most once', !handled.has(id), () => `${verb} ${id}`);
    handled.add(id);
    const changed = changesOf(before, after);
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
          'promote forgives, and opens nothing at once',
          changed.every((it) => ['failed', 'forgiven', 'progressedAt'].includes(it)),
          () => changed.join(', '),
        );
    }
  }
}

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
  'request',
] as const;

function changesOf(before: ReloadPolicyStatus, after: ReloadPolicyStatus): readonly string[] {
  const changed: string[] = EFFECTS.filter(
    (field) => !isDeepStrictEqual(progressOf(before)?.[field], progressOf(after)?.[field]),
  );
  const quarantined = ({ quarantined: list = [] }: ReloadPolicyStatus) =>
    list.map(({ revision }) => revision).join();
  return quarantined(before) === quarantined(after) ? changed : [...changed, 'quarantined'];
}
