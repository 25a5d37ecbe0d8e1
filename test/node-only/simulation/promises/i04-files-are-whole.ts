import { isToldForward } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I4: the files of a pod are one revision, never a mix. This checks that each received file is the
 * requested one, and that the assigned files are in place at each reload and ack.
 * sidecar/files/staging.test.ts checks that no reader sees a mix on a real disk.
 */
export function filesAreWhole({ check, textOf }: Judge): Partial<Hooks> {
  return {
    received: (pod, isRight) =>
      check(
        'a file is never taken for another (I4)',
        isRight,
        () => `${pod.name} was sent other bytes than it wants`,
      ),
    // The app is told to reload. `inPlace` is the digest of the files that it sees.
    told: (pod, { content }, inPlace) => {
      const isForward = isToldForward(pod);
      check(
        'the files in place are those that the app is told of (I4)',
        !isForward || inPlace === content,
        () => `${pod.name} has ${textOf(inPlace)}`,
      );
    },
    acked: (pod, { outcome, content, revision }) => {
      if (outcome.kind === 'applied')
        check(
          'a sidecar says applied only of what is in place (I4)',
          pod.disk.inPlace === content,
          () => `${pod.name} and ${revision}`,
        );
    },
  };
}
