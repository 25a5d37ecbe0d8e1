/**
 * Values for a test's `skip` option: false, or the reason to skip. Each function tries the
 * operation. The uid does not tell what is allowed: root in a container may not mount.
 */

import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';

/** Skips if the shell script fails. `need` is a noun, such as "the right to mount". */
export function skipUnless(
  need: string,
  script: string,
  options: SpawnSyncOptions = {},
): string | false {
  const { status, error, stderr } = spawnSync('/bin/sh', ['-ec', script], { cwd: '/', ...options });
  if (status === 0) return false;
  const [message = ''] = (error?.message ?? stderr.toString()).split('\n');
  return `needs ${need} (${message.split(': ').at(-1)})`;
}

/** Many containers have no IPv6, not even on the loopback interface. */
export async function skipUnlessIpv6(): Promise<string | false> {
  const server = createServer();
  try {
    await once(server.listen(0, '::1'), 'listening');
    return false;
  } catch (error) {
    return `needs the IPv6 address ::1 (${(error as NodeJS.ErrnoException).code})`;
  } finally {
    server.close();
  }
}
