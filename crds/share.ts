import { z } from 'zod';
import { ruled } from './rule.ts';

/** A number of pods, or a percentage of all pods of a policy. */
export type Share = number | `${number}%`;

/** 1% to 100%, in order. */
const PERCENTS: readonly string[] = Array.from({ length: 100 }, (_, i) => `${i + 1}%`);
/**
 * `PERCENTS` as a CEL list. API servers up to 1.33 reject a regular expression on an int-or-string field:
 * they ignore `maxLength`, and estimate the cost for a string of 3 MB.
 */
export const CEL_PERCENTS = JSON.stringify(PERCENTS);
/** The largest count. A policy never has this many pods. */
const MAX_COUNT = 100_000;

/** Parses `10%` to `10%`, and `3` to 3. Returns null for other text. */
export function shareOf(text: string): Share | null {
  if (isPercent(text)) return text;
  return /^(0|[1-9][0-9]{0,5})$/.test(text) && Number(text) <= MAX_COUNT ? Number(text) : null;
}

/** The schema of `3` or `10%`. `0%` is rejected: write the count 0, if `atLeast` allows it. */
export function shareField(field: string, { atLeast }: { readonly atLeast: 0 | 1 }) {
  const share = z
    .union([z.int(), z.string().max(32) as z.ZodType<Share & string>])
    .meta({ 'x-kubernetes-int-or-string': true, maxLength: 32 });
  return ruled(share, {
    cel: `type(self) == int ? self >= ${atLeast} && self <= ${MAX_COUNT} : self in ${CEL_PERCENTS}`,
    message: `${field} must be a count from ${atLeast} to ${MAX_COUNT}, such as 1 (no quotes), or a percent from 1% to 100%`,
    holds: (value) => (typeof value === 'number' ? value >= atLeast && value <= MAX_COUNT : isPercent(value)),
  });
}

function isPercent(text: string): text is Share & string {
  return PERCENTS.includes(text);
}
