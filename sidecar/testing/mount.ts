/** Small file systems, for tests of full or read-only volumes. */

import { execFileSync } from 'node:child_process';

export type Mount = { remount(options: string): void; unmount(): void };

/** The `skip` option for tests that mount: the reason to skip, or false when running as root. */
export const NO_MOUNTS = process.getuid?.() !== 0 && 'only root may mount a small disk';

/** Mounts a tmpfs. `options` are those of `mount -o`, such as `size=1m,nr_inodes=20`. */
export function mountAt(folder: string, options: string): Mount {
  execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', folder]);
  return {
    remount: (newOptions) => void execFileSync('mount', ['-o', `remount,${newOptions}`, folder]),
    unmount: () => void execFileSync('umount', ['-l', folder]),
  };
}
