import { z } from 'zod';

/** The schema of a timestamp from the operator's clock, such as `2026-11-24T22:41:07.123Z`. */
export function time() {
  return z.iso.datetime({ offset: true });
}

/** Formats milliseconds since 1970 as such a timestamp. */
export function timeOf(at: number): string {
  return new Date(at).toISOString();
}
