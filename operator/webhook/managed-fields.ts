/**
 * Shrinks the managedFields of a review before it is parsed, because they are larger than the pod.
 */

import { AUTHORSHIP_KEYS } from '../../lib/workloads/pod-additions.ts';

/** This cannot match inside a JSON string, where each quote has a backslash before it. */
const LIST_START = Buffer.from('"managedFields":[');
/** A review has `object` and `oldObject`. */
const MAX_LISTS = 2;
/** A longer list is dropped unread. A pod reaches this with about 1,000 variables. */
const MAX_LIST_BYTES = 128 * 1024;
const [OPEN, CLOSE, QUOTE, BACKSLASH] = Buffer.from('[]"\\');

/**
 * Returns the JSON text with only the managedFields that name a pod's parts. The API server keeps
 * its own, because no patch refers to them.
 */
export function shrinkManagedFields(json: Buffer): Buffer {
  const kept: Buffer[] = [];
  let from = 0;
  for (let list = 0; list < MAX_LISTS; list++) {
    const found = json.indexOf(LIST_START, from);
    if (found === -1) break;
    const firstEntry = found + LIST_START.length;
    const end = findListEnd(json, firstEntry);
    kept.push(json.subarray(from, firstEntry), shrinkEntries(json.subarray(firstEntry, end)));
    from = end;
  }
  return kept.length === 0 ? json : Buffer.concat([...kept, json.subarray(from)]);
}

function shrinkEntries(entries: Buffer): Buffer {
  if (entries.length > MAX_LIST_BYTES) return Buffer.of();
  const keepNames = (key: string, value: unknown) =>
    key === '' || AUTHORSHIP_KEYS.test(key) ? value : undefined;
  try {
    const parsed = JSON.parse(`[${entries.toString()}]`) as readonly unknown[];
    const texts = parsed.map((entry) => JSON.stringify(entry, keepNames));
    return Buffer.from(texts.filter((text) => text.includes('"f:containers":')).join());
  } catch {
    return Buffer.of();
  }
}

/** The position of the bracket that closes the list, or the end of a text that is cut off. */
function findListEnd(json: Buffer, firstEntry: number): number {
  let depth = 1;
  let isInString = false;
  for (let at = firstEntry; at < json.length; at++) {
    const byte = json[at];
    if (byte === BACKSLASH) at += 1;
    else if (byte === QUOTE) isInString = !isInString;
    else if (byte === OPEN && !isInString) depth += 1;
    else if (byte === CLOSE && !isInString) depth -= 1;
    if (depth === 0) return at;
  }
  return json.length;
}
