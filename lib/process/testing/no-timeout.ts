/**
 * A timeout that no test reaches. Use it for a real timer around a step that must succeed, however
 * slow the machine is.
 */
export const NO_TIMEOUT_MS = 3_600_000;
