import { isReloadingForward } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I6 in docs/design/promises.md: an app is never told to reload content that it already runs, for
 * example after an annotation is edited or the source is recreated with the same data.
 */
export function equalBytes({ check, textOf }: Judge): Partial<Hooks> {
  /** By pod uid: the content that was last acked as applied, unless the app has reloaded since. */
  const appliedContent = new Map<string, string>();
  return {
    onAck: ({ uid }, { outcome, content }) => {
      if (outcome.kind === 'applied') appliedContent.set(uid, content);
    },
    // The app is told to reload. `inPlace` is the digest of the files that it sees.
    onAppReload: (pod, _, inPlace) => {
      const journal = pod.sidecar?.driver.state().journal;
      const hasEqualBytes = appliedContent.get(pod.uid) === inPlace;
      // After a failed or interrupted reload, the sidecar cannot know what the app has loaded.
      const mayRunOtherContent = !isReloadingForward(pod) || journal?.unsure;
      check(
        'equal bytes cause no signal (I6)',
        !hasEqualBytes || Boolean(mayRunOtherContent),
        () => `${pod.name} is told of ${textOf(inPlace)}, which it runs`,
      );
      appliedContent.delete(pod.uid);
    },
  };
}
