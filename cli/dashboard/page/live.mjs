/** @import { PageUpdate } from '../dashboard.ts' */

/** The server sends a line at least every ten seconds. */
const SILENT_MS = 25_000;
const RETRY_MS = [500, 1000, 2000, 5000];

/** The token is in the URL's fragment, which the browser never sends. */
export const hashParams = new URLSearchParams(location.hash.slice(1));
// A browser loads nothing for a pasted address that differs only in its fragment.
addEventListener('hashchange', () => location.reload());

/**
 * @param {string} path
 * @param {Omit<RequestInit, 'headers'>} options
 */
export async function request(path, options = {}) {
  const headers = {
    authorization: `Bearer ${hashParams.get('token') ?? ''}`,
    'x-context': encodeURIComponent(hashParams.get('context') ?? ''),
  };
  return await fetch(path, { ...options, headers });
}

/**
 * Calls `onUpdate` with each update, and `onDisconnect` with a message when the connection is lost.
 * Reconnects automatically, unless the token is refused. The result is then the server's message.
 * @param {(update: PageUpdate) => void} onUpdate
 * @param {(message: string) => void} onDisconnect
 * @returns {Promise<string>}
 */
export async function listen(onUpdate, onDisconnect) {
  for (let failures = 0; ; failures += 1) {
    const silence = new AbortController();
    let timer = setTimeout(() => silence.abort(), SILENT_MS);
    try {
      const response = await request('/live', { signal: silence.signal });
      if (response.status === 401) {
        clearTimeout(timer);
        return (await response.json()).message;
      }
      if (response.body === null) throw new Error('the response has no body');
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let rest = '';
      for (let read = await reader.read(); !read.done; read = await reader.read()) {
        clearTimeout(timer);
        timer = setTimeout(() => silence.abort(), SILENT_MS);
        rest += read.value;
        // A line of many policies arrives in many parts.
        if (!read.value.includes('\n')) continue;
        const lines = rest.split('\n');
        rest = lines.pop() ?? '';
        // Each line has the whole state, so only the last line matters.
        const last = lines.at(-1);
        if (last !== undefined) onUpdate(JSON.parse(last));
        failures = 0;
      }
    } catch {
      // No data is lost: each line has the whole state.
    }
    clearTimeout(timer);
    onDisconnect(
      'The page has lost its connection. Is `kubectl reload dashboard` still running in your terminal? It connects again by itself.',
    );
    await new Promise((resolve) =>
      setTimeout(resolve, RETRY_MS[Math.min(failures, RETRY_MS.length - 1)]),
    );
  }
}
