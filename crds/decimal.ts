/**
 * Decimal numbers are strings in the API, because floats do not survive a round trip through every
 * client.
 */

import { z } from 'zod';
import { matches, ruled } from './rule.ts';

export const DECIMAL_MAX = 32;
const UNSIGNED = /^[0-9]+([.][0-9]+)?$/;
const SIGNED = /^-?[0-9]+([.][0-9]+)?$/;

export function decimalField(field: string, { signed }: { readonly signed: boolean }) {
  const message = `${field} must be a ${signed ? '' : 'non-negative '}decimal number, such as "0.01"`;
  return ruled(z.string().max(DECIMAL_MAX), matches(signed ? SIGNED : UNSIGNED, message));
}

/** Returns null if the field is not set. */
export function readDecimal(text: string | undefined): number | null {
  return text === undefined ? null : Number(text);
}
