import { isDeepStrictEqual } from 'node:util';
import type { Reload } from '../../../../crds/reload.ts';
import type { ReloadPolicyStatus } from '../../../../crds/reload-policy-status.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';
import { progressOf, rememberedIn } from '../../../../lib/policy/policy-status.ts';
import type { Acknowledged } from '../../../../lib/model/situation.ts';

/** An action that is heard was said; one that is refused has no effect, and one that is taken up has its own. */
export function actionsAreAcknowledgedOnce({ check }: Judge): Partial<Hooks> {
  /** All that persons ever said: `web-3 pause lunch`. */
  const said = new Set<string>();
  const words = (
    reload: string,
    action: string,
    wave: number | undefined,
    reason: string | undefined,
  ) => `${reload} ${action} ${wave} ${reason}`;
  return {
    said: ({ metadata, spec: { abort, pause, promote, approve } }: Reload) => {
      for (const [action, it] of Object.entries({ abort, pause, promote, approve }))
        if (it !== undefined)
          said.add(words(metadata.name, action, 'wave' in it ? it.wave : undefined, it.reason));
    },
    recorded: (_, { status: before = {} }, { status: after = {} }) => {
      if (after.rollout !== before.rollout) return;
      const news = rememberedIn(after).heard.filter(
        (it) => !rememberedIn(before).heard.some((last) => isDeepStrictEqual(it, last)),
      );
      check('a pass hears at most one verb', news.length <= 1, () => JSON.stringify(news));
      for (const it of news) hears(it, before, after);
    },
  };

  function hears(
    { verb, wave, reason, refused }: Acknowledged,
    before: ReloadPolicyStatus,
    after: ReloadPolicyStatus,
  ): void {
    check(
      'what is heard was said',
      said.has(words(`web-${after.rollout}`, verb, wave ?? undefined, reason ?? undefined)),
      () => `${verb} ${wave} ${reason}`,
    );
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
