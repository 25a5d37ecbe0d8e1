import { z } from 'zod';

/** Longest reason of a policy, a rollout or a condition, in characters. */
export const MESSAGE_MAX = 512;
/** Longest reason in a list with an entry a pod or a revision: it keeps the status under 16 KiB. */
export const LISTED_MESSAGE_MAX = 180;

/** Why, in words for people, without a secret byte. The API server refuses a longer one: the writer cuts it by `cut`. */
export function messageField(max: typeof MESSAGE_MAX | typeof LISTED_MESSAGE_MAX) {
  return z.string().max(max);
}
