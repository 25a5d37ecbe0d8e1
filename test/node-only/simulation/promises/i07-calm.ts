import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/** I7: an operator restart, a change of leader or a re-list never reloads an app. */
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
