import { z } from 'zod';
import { ruled } from './rule.ts';

/** A count of pods, or a share of the fleet. */
export type Share = number | `${number}%`;

/** 1% to 100%, in order. */
const PERCENTS: readonly string[] = Array.from({ length: 100 }, (_, i) => `${i + 1}%`);
/**
 * The same, as a list in CEL, since API servers up to 1.33 refuse a regular expression here: whatever `maxLength` says, they estimate its
 * cost for a text of 3 MB.
 */
export const CEL_PERCENTS = JSON.stringify(PERCENTS);
/** More pods than a cluster holds. */
const MAX = 100_000;

/** `10%` → `10%`, `3` → 3, and null for what is neither. */
export function shareOf(text: string): Share | null {
  if (isPercent(text)) return text;
  return /^(0|[1-9][0-9]{0,5})$/.test(text) && Number(text) <= MAX ? Number(text) : null;
}

/** `3` or `10%` in YAML. 0% is no share: where none is meant and allowed, it is the count 0. */
export function shareField(field: string, { atLeast }: { readonly atLeast: 0 | 1 }) {
  const share = z
    .union([z.int(), z.string().max(32) as z.ZodType<Share & string>])
    .meta({ 'x-kubernetes-int-or-string': true, maxLength: 32 });
  return ruled(share, {
    cel: `type(self) == int ? self >= ${atLeast} && self <= ${MAX} : self in ${CEL_PERCENTS}`,
    message: `${field} must be a count from ${atLeast} to ${MAX}, such as 1 (no quotes), or a percent from 1% to 100%`,
    holds: (value) => (typeof value === 'number' ? value >= atLeast && value <= MAX : isPercent(value)),
  });
}

function isPercent(text: string): text is Share & string {
  return PERCENTS.includes(text);
}
