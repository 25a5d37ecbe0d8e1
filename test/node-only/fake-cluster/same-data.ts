import { isDeepStrictEqual } from 'node:util';

/**
 * A quick `isDeepStrictEqual` for arrays and plain objects without cycles. The simulations compare
 * their whole state twice in each second, and Node's function took a tenth of their time.
 */
export function isSameData(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a) && Array.isArray(b))
    return a.length === b.length && a.every((item, i) => isSameData(item, b[i]));
  if (!isPlain(a) || !isPlain(b)) return isDeepStrictEqual(a, b);
  for (const key in a) if (!isSameData(a[key], b[key]) || !(key in b)) return false;
  return Object.keys(a).length === Object.keys(b).length;
}

function isPlain(value: object): value is Record<string, unknown> {
  return value.constructor === Object;
}
