// Fetches what the page needs only for the policy on the screen, such as its diff.

import { request } from './live.mjs';

const RETRY_MS = 5000;

/**
 * Returns a function that gives the server's last answer, or null before the first one. `onAnswer`
 * is called when an answer arrives. A new `subject` drops the last answer. With a new `version`,
 * that answer stays until the next one arrives.
 * @template T
 * @param {() => void} onAnswer
 * @returns {(path: string, subject: unknown, version: unknown) => T | { message: string } | null}
 */
export function createFetcher(onAnswer) {
  const blank = { answer: /** @type {T | { message: string } | null} */ (null), retryAt: 0 };
  let last = { ...blank, key: '', version: '', isWaiting: false };
  return (path, subject, latestVersion) => {
    const key = JSON.stringify([path, subject]);
    const version = JSON.stringify(latestVersion);
    if (last.key !== key) last = { ...blank, key, version, isWaiting: false };
    const entry = last;
    const isDue = entry.version !== version || performance.now() >= entry.retryAt;
    if (isDue && !entry.isWaiting) {
      Object.assign(entry, { version, isWaiting: true });
      void request(path)
        .then((response) => response.json())
        .catch(() => ({ message: 'The program does not answer.' }))
        .then((answer) => {
          const retryAt = 'message' in answer ? performance.now() + RETRY_MS : Infinity;
          Object.assign(entry, { answer, retryAt, isWaiting: false });
          return onAnswer();
        });
    }
    return entry.answer;
  };
}
