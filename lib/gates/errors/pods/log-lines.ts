/**
 * Splits a container's log into lines for the gate `errors`, and works out how many seconds they
 * cover, so that counts can become rates. Each line begins with the kubelet's timestamp.
 */

import { readStamp, withoutStamp } from '../../../workloads/pod-log.ts';

export const MAX_LOG_BYTES = 256 * 1024;
/** With this limit the kubelet reads a log from its end, and not from its start. */
export const MAX_LOG_LINES = 1000;
const STARTUP_PERIOD_MS = 60_000;

/** Whole lines of a log, and the time in which they were written. */
export type LogLines = { readonly lines: readonly string[]; readonly seconds: number };

/**
 * Parses the last `askedSeconds` of a log. If a limit has truncated the log, `seconds` is the time
 * from its first line to its last. Returns null if that time is zero or unknown.
 */
export function parseLog(log: string, limitBytes: number, askedSeconds: number): LogLines | null {
  const stamped = log.split('\n').slice(0, -1);
  const isTruncated = stamped.length >= MAX_LOG_LINES || Buffer.byteLength(log) >= limitBytes;
  const seconds = isTruncated
    ? (readStamp(stamped.at(-1)) - readStamp(stamped[0])) / 1000
    : askedSeconds;
  return withoutStamps(stamped, seconds);
}

/**
 * The first minute after `readyAt`, from the beginning of a log. Null if the log lacks that time.
 */
export function parseStart(log: string, limitBytes: number, readyAt: number): LogLines | null {
  const stamped = log.split('\n').slice(0, -1);
  const mayBeRotated = readStamp(stamped[0]) > readyAt + STARTUP_PERIOD_MS;
  if (mayBeRotated) return null;
  const isTruncated = Buffer.byteLength(log) >= limitBytes;
  const end = Math.min(
    readyAt + STARTUP_PERIOD_MS,
    isTruncated ? readStamp(stamped.at(-1)) : Infinity,
  );
  const inTime = stamped.filter((line) => readStamp(line) >= readyAt && readStamp(line) <= end);
  return withoutStamps(inTime, (end - readyAt) / 1000);
}

function withoutStamps(stamped: readonly string[], seconds: number): LogLines | null {
  return seconds > 0 ? { lines: stamped.map(withoutStamp), seconds } : null;
}
