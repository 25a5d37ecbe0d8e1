import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I7 in docs/design/promises.md: an operator restart, a change of leader or a re-list never reloads
 * an app. Near its end, each simulation has a quiet period with only such harmless events (see
 * ../story.ts). The number of reloads must not rise in that period.
 */
export function calm({ check }: Judge): Partial<Hooks> {
  let reloads = 0;
  let reloadsBeforeQuietPeriod = 0;
  return {
    onAppReload: () => void reloads++,
    onQuietPeriod: (begins) => {
      if (begins) reloadsBeforeQuietPeriod = reloads;
      else
        check(
          'an event that changes no content reloads no app (I6, I7)',
          reloads === reloadsBeforeQuietPeriod,
          () => `${reloads - reloadsBeforeQuietPeriod} apps were reloaded`,
        );
    },
  };
}
