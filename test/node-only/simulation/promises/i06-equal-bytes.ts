import { isToldForward } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/** I6: equal bytes cause no signal: annotation edits, re-syncs, delete and re-create with the same content. */
export function equalBytes({ check, textOf }: Judge): Partial<Hooks> {
  /** By pod uid: the content that was last acked as applied, unless the app has reloaded since. */
  const proved = new Map<string, string>();
  return {
    acked: ({ uid }, { outcome, content }) => {
      if (outcome.kind === 'applied') proved.set(uid, content);
    },
    told: (pod, _, inPlace) => {
      const journal = pod.sidecar?.driver.state().journal;
      const hasEqualBytes = proved.get(pod.uid) === inPlace;
      // After a failed or interrupted reload, the sidecar cannot know what the app has loaded.
      const mayRunOtherContent = !isToldForward(pod) || journal?.unsure;
      check(
        'equal bytes cause no signal (I6)',
        !hasEqualBytes || Boolean(mayRunOtherContent),
        () => `${pod.name} is told of ${textOf(inPlace)}, which it runs`,
      );
      proved.delete(pod.uid);
    },
  };
}
