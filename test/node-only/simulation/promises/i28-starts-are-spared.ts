import { SPARES_STARTS } from '../starting-apps.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/** I28 in docs/design/promises.md: a signal goes only to an app that has installed its handler. */
export function startsAreSpared({ check }: Judge): Partial<Hooks> {
  return {
    onAppReload: ({ name, app }, { handle, attempt }) =>
      check(
        SPARES_STARTS,
        app.hasHandler || handle.kind === 'fileWatch',
        () => `${name}, ${attempt}`,
      ),
  };
}
