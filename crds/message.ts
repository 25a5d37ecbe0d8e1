import { z } from 'zod';

/** The maximum length of the message of a policy, a rollout or a condition, in characters. */
export const MESSAGE_MAX = 512;
/** The maximum length of a message in a list of pods or revisions. This limit keeps the status under 16 KiB. */
export const LISTED_MESSAGE_MAX = 180;

/** A message for people. It must not contain secrets. The API server rejects a longer message, so writers shorten it with `cut`. */
export function messageField(max: typeof MESSAGE_MAX | typeof LISTED_MESSAGE_MAX) {
  return z.string().max(max);
}
