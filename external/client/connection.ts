/** Opens TCP and TLS connections to a server that lib/http/egress.ts has allowed. */

import { connect as connectPlain, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Destination } from '../../lib/http/egress.ts';
import { GUARDED_TLS, guardHandshake } from '../../lib/http/handshake-guard.ts';
import {
  assertMayAsk,
  type HttpRequest,
  isAllowedAddress,
  lookupOf,
  TOO_SLOW,
} from '../../lib/http/http-client.ts';

/**
 * Returns the socket options for a protocol other than HTTP. The same rules for addresses apply.
 * Throws if the address is not allowed.
 */
export function toSocketAddress(
  { origin, servername, mayAsk = isAllowedAddress }: Destination,
  tls: HttpRequest['tls'],
) {
  assertMayAsk(origin, mayAsk);
  const { protocol, hostname, port } = new URL(origin);
  return {
    isPlain: protocol !== 'tls:',
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port),
    lookup: lookupOf(mayAsk),
    ...tls,
    ...(servername !== '' && { servername }),
  };
}

export type SocketAddress = ReturnType<typeof toSocketAddress>;

/** Opens a TCP or TLS connection, runs `work` on it for at most `withinMs`, and closes it. */
export async function withConnection<T>(
  destination: Destination,
  tls: HttpRequest['tls'],
  withinMs: number,
  signal: AbortSignal,
  work: (socket: Socket, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const abortedOrTimedOut = AbortSignal.any([signal, AbortSignal.timeout(withinMs)]);
  const { isPlain, ...where } = toSocketAddress(destination, tls);
  signal.throwIfAborted();
  const tcp = connectPlain(where);
  const socket = isPlain
    ? tcp
    : guardHandshake(tcp, (stream) => connectTls({ ...where, ...GUARDED_TLS, socket: stream }));
  abortedOrTimedOut.addEventListener('abort', () => socket.destroy(), { once: true });
  try {
    return await work(socket, abortedOrTimedOut);
  } catch (error) {
    signal.throwIfAborted();
    if (abortedOrTimedOut.aborted)
      throw Object.assign(new Error(`no response within ${withinMs / 1000}s`, { cause: error }), {
        code: TOO_SLOW,
      });
    throw error;
  } finally {
    socket.destroySoon();
  }
}
