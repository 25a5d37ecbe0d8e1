/** @type {[unit: string, ms: number][]} */
const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
];

/**
 * Formats a duration as kubectl does: `42s`, `10m`, `3h`, `12d`. A negative duration, from clock
 * skew, is `0s`. The plugin's commands import this function, too.
 * @param {number} ms
 */
export function duration(ms) {
  // A unit above seconds is used from 2 on: 90 seconds are `90s`, and 120 seconds are `2m`.
  const [unit, length] = UNITS.find(([, length]) => ms >= 2 * length) ?? ['s', 1000];
  return `${Math.max(0, Math.floor(ms / length))}${unit}`;
}

/**
 * @param {number} number
 * @param {string} one
 */
export function count(number, one, many = `${one}s`) {
  return `${number.toLocaleString('en')} ${number === 1 ? one : many}`;
}

/**
 * The page shows the first characters of a revision. The element's title has the full name.
 * @param {string} revision
 */
export function short(revision) {
  return revision.slice(0, 8);
}

/** @param {number} time */
export function formatTime(time) {
  return new Date(time).toLocaleTimeString([], {
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
  });
}

/** @param {{ namespace: string, name: string }} policy */
export function policyKey({ namespace, name }) {
  return `${namespace}/${name}`;
}

/** @param {string} word */
export function capitalize(word) {
  return word.charAt(0).toUpperCase() + word.slice(1);
}
