import { connect as connectPlain, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { assertMayAsk, isElsewhere, lookupOf, type Question, TOO_SLOW } from '../lib/http/ask.ts';
import type { Located } from './locate.ts';

/** For what speaks no HTTP, by the same rules for addresses. */
export function placeOf({ origin, servername, mayAsk = isElsewhere }: Located, tls: Question['tls']) {
  assertMayAsk(origin, mayAsk);
  const { protocol, hostname, port } = new URL(origin);
  const where = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port), lookup: lookupOf(mayAsk) };
  return { isPlain: protocol !== 'tls:', ...where, ...tls, ...(servername !== '' && { servername }) };
}

export type Place = ReturnType<typeof placeOf>;

/** It ends with the signal. */
function openSocket({ isPlain, ...where }: Place, signal: AbortSignal): Socket {
  signal.throwIfAborted();
  const socket = isPlain ? connectPlain(where) : connectTls(where);
  signal.addEventListener('abort', () => socket.destroy(), { once: true });
  return socket;
}

/** Talks on a connection of its own, for at most so long. */
export async function talk<T>(
  located: Located,
  tls: Question['tls'],
  withinMs: number,
  signal: AbortSignal,
  say: (socket: Socket, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const over = AbortSignal.any([signal, AbortSignal.timeout(withinMs)]);
  const socket = openSocket(placeOf(located, tls), over);
  try {
    return await say(socket, over);
  } catch (error) {
    signal.throwIfAborted();
    if (over.aborted) throw Object.assign(new Error(`nothing came within ${withinMs / 1000}s`, { cause: error }), { code: TOO_SLOW });
    throw error;
  } finally {
    socket.destroySoon();
  }
}
