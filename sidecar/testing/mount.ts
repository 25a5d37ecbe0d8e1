/** Small file systems, for tests of full or read-only volumes. */

import { execFileSync } from 'node:child_process';
import { skipUnless } from '../../test/support/skip-unless.ts';

export type Mount = { remount(options: string): void; unmount(): void };

const TRY_MOUNT = `
  folder=$(mktemp -d)
  trap 'cd /; umount -l "$folder" || true; rmdir "$folder"' EXIT
  mount -t tmpfs tmpfs "$folder"
  cd "$folder"`;

/** The `skip` option for tests that mount. */
export const NO_MOUNTS = skipUnless('the right to mount a small disk', TRY_MOUNT);

/** The `skip` option for `chattr +i` on a tmpfs, which needs Linux 6.0 and its own capability. */
export const NO_IMMUTABLE_FOLDERS =
  NO_MOUNTS || skipUnless('`chattr +i` on a tmpfs', `${TRY_MOUNT}; chattr +i .`);

/** Mounts a tmpfs. `options` are those of `mount -o`, such as `size=1m,nr_inodes=20`. */
export function mountAt(folder: string, options: string): Mount {
  execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', folder]);
  return {
    remount: (newOptions) => void execFileSync('mount', ['-o', `remount,${newOptions}`, folder]),
    unmount: () => void execFileSync('umount', ['-l', folder]),
  };
}
