/** Compares the answers that two versions of a model give to the same sample. */

import { isObject } from '../../../lib/text/json.ts';

/**
 * Describes the first difference, such as `outputs[0].data[3] is 5 in place of 1`, or returns null.
 * Numbers may differ by `tolerance`. All other values must be equal.
 */
export function findDifference(
  expected: unknown,
  actual: unknown,
  tolerance: number,
  at = 'the answer',
): string | null {
  const areNumbers = typeof expected === 'number' && typeof actual === 'number';
  if (areNumbers && Math.abs(expected - actual) <= tolerance) return null;
  if (isObject(expected) && isObject(actual)) {
    if (Array.isArray(expected) && Array.isArray(actual) && expected.length !== actual.length)
      return `${at} has ${actual.length} values in place of ${expected.length}`;
    for (const key of new Set([...Object.keys(expected), ...Object.keys(actual)])) {
      const path = Array.isArray(expected) ? `${at}[${key}]` : `${at}.${key}`;
      const found = findDifference(expected[key], actual[key], tolerance, path);
      if (found !== null) return found;
    }
    return null;
  }
  return Object.is(expected, actual)
    ? null
    : `${at} is ${abbreviate(actual)} in place of ${abbreviate(expected)}`;
}

function abbreviate(value: unknown): string {
  return (JSON.stringify(value) ?? 'not there').slice(0, 40);
}
