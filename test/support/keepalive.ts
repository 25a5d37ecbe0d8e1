import { readFileSync } from 'node:fs';

/**
 * The seconds until the connection's next TCP keepalive probe, or null if none is scheduled. IPv4
 * on Linux only.
 */
export function keepaliveIn(
  of: { readonly localPort: number } | { readonly remotePort: number },
): number | null {
  for (const line of readFileSync('/proc/net/tcp', 'utf8').split('\n').slice(1)) {
    // As in proc_pid_net(5): two addresses in hex, the state, the queues, and `timer:jiffies`.
    const [, local, remote, state, , timer = ''] = line.trim().split(/\s+/);
    const hasPort =
      'localPort' in of ? portOf(local) === of.localPort : portOf(remote) === of.remotePort;
    if (state !== ESTABLISHED || !hasPort) continue;
    const [kind, jiffies = ''] = timer.split(':');
    return kind === KEEPALIVE ? Number.parseInt(jiffies, 16) / USER_HZ : null;
  }
  throw new Error(`no such connection: ${JSON.stringify(of)}`);
}

const ESTABLISHED = '01';
const KEEPALIVE = '02';
const USER_HZ = 100;

function portOf(address = ''): number {
  return Number.parseInt(address.split(':')[1] ?? '', 16);
}
