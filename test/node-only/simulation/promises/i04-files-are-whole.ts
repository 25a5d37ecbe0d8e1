import { isReloadingForward } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I4: the files of a pod are one revision, never a mix. This checks that each received file is the
 * requested one, and that the assigned files are in place at each reload and ack.
 * sidecar/files/staging.test.ts checks that no reader sees a mix on a real disk.
 */
export function filesAreWhole({ check, textOf }: Judge): Partial<Hooks> {
  return {
    onFileReceived: (pod, isRight) =>
      check(
        'a received file has the expected digest (I4)',
        isRight,
        () => `${pod.name} received unexpected bytes`,
      ),
    // The app is told to reload. `inPlace` is the digest of the files that it sees.
    onAppReload: (pod, { content }, inPlace) => {
      // After a failed reload, the sidecar restores the previous files and reloads again. That
      // reload is exempt, because the assigned files are rightly gone.
      const isForward = isReloadingForward(pod);
      check(
        'the assigned files are in place when the app reloads (I4)',
        !isForward || inPlace === content,
        () => `${pod.name} has ${textOf(inPlace)}`,
      );
    },
    onAck: (pod, { outcome, content, revision }) => {
      if (outcome.kind === 'applied')
        check(
          'a sidecar acks Applied only for files that are in place (I4)',
          pod.disk.inPlace === content,
          () => `${pod.name} and ${revision}`,
        );
    },
  };
}
