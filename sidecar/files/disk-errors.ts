import { isCode } from './folder.ts';

const CHANGED_BY_OTHER_CONTAINER = 'something else in the pod changes what the sidecar makes there: let it mount the volume readOnly';

const ADVICE: Readonly<Record<string, string>> = {
  ENOSPC: 'its sizeLimit or its inodes are used up: restart the pod, or make it larger',
  EDQUOT: 'its quota is used up: make room in it, or raise the quota',
  EROFS: 'the sidecar must mount it without readOnly',
  EACCES: "give the pod an fsGroup, or the sidecar the volume's uid",
  EPERM: 'a file or folder in the volume may be immutable: remove that flag with chattr -i',
  ENOENT: CHANGED_BY_OTHER_CONTAINER,
  EEXIST: CHANGED_BY_OTHER_CONTAINER,
  ENOTDIR: CHANGED_BY_OTHER_CONTAINER,
  EISDIR: CHANGED_BY_OTHER_CONTAINER,
  ENOTEMPTY: CHANGED_BY_OTHER_CONTAINER,
  ELOOP: CHANGED_BY_OTHER_CONTAINER,
};

/** Runs `work`, and adds the volume's name and advice to a file system error. It drops the path below /proc/self/fd, which does not help a user. */
export function inVolume<T>(volume: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof Error) || !('syscall' in error) || !('code' in error)) throw error;
    const [reason] = error.message.split(', ');
    const advice = ADVICE[String(error.code)];
    const message = `volume ${JSON.stringify(volume)}: ${reason}${advice === undefined ? '' : ` (${advice})`}`;
    throw Object.assign(new Error(message, { cause: error }), { code: error.code });
  }
}

/** True if the error would occur for any other file, too. */
export function isDiskFailure(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'EROFS', 'EIO'].some((code) => isCode(error, code));
}
