import { isReloadingForward } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I11 in docs/design/promises.md: each attempt reloads a pod's app at most once. If the app refuses
 * the content, one more reload may restore the previous files.
 */
export function oneEffect({ check, note, textOf }: Judge): Partial<Hooks> {
  const effects = new Set<string>();
  return {
    // The app is told to reload. `inPlace` is the digest of the files that it sees.
    onAppReload: (pod, { content, attempt }, inPlace) => {
      note(`${pod.name} is told of ${textOf(inPlace)} by ${attempt}`);
      const isForward = isReloadingForward(pod);
      const key = `${pod.uid} ${content} ${attempt} ${isForward ? 'forward' : 'back'}`;
      check(
        'one attempt has at most one effect (I11)',
        !effects.has(key),
        () => `${pod.name}, ${textOf(content)}, ${attempt}`,
      );
      effects.add(key);
    },
  };
}
