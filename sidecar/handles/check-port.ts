/** Checks that the app listens on a port, without a request. */

import { once } from 'node:events';
import { connect } from 'node:net';
import { isCode } from '../files/folder.ts';
import { findListener } from './processes.ts';

const CONNECT_MS = 2_000;

/**
 * Returns the fault, or null. /proc comes first, because an app may react even to a connection.
 * A sandbox may hide sockets there, so only a refused connection proves a fault.
 */
export async function checkPort(port: number, proc: string): Promise<string | null> {
  if (findListener(port, proc) !== null) return null;
  const isRefused = isCode(await findConnectError('127.0.0.1', port), 'ECONNREFUSED');
  const isClosed = isRefused && (await findConnectError('::1', port)) !== null;
  return isClosed ? `nothing listens on port ${port}` : null;
}

/** Opens a connection and closes it again. Returns null if that worked. */
export async function findConnectError(
  host: string,
  port: number,
  timeoutMs = CONNECT_MS,
): Promise<unknown> {
  const socket = connect({ host, port, signal: AbortSignal.timeout(timeoutMs) });
  try {
    await once(socket, 'connect');
    return null;
  } catch (error) {
    return error;
  } finally {
    socket.destroy();
  }
}
