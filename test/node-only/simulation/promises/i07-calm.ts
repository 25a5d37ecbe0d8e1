import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I7 in docs/design/promises.md: an operator restart, a change of leader or a re-list never reloads
 * an app. Near its end, each simulation has a "calm" period with only such harmless events (see
 * ../story.ts). The number of reloads must not rise in that period.
 */
export function calm({ check }: Judge): Partial<Hooks> {
  let reloads = 0;
  let reloadsBeforeCalm = 0;
  return {
    told: () => void reloads++,
    isCalm: (begins) => {
      if (begins) reloadsBeforeCalm = reloads;
      else
        check(
          'what changes nothing signals nobody (I6, I7)',
          reloads === reloadsBeforeCalm,
          () => `${reloads - reloadsBeforeCalm} apps were told something`,
        );
    },
  };
}
