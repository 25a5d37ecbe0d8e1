/** Removes managedFields from a review before it is parsed. They are larger than the pod, and the webhook never reads them. */

/** This cannot match inside a JSON string, where each quote has a backslash before it. */
const LIST_START = Buffer.from('"managedFields":[');
/** A review has `object` and `oldObject`. */
const MAX_LISTS = 2;
const [OPEN, CLOSE, QUOTE, BACKSLASH] = Buffer.from('[]"\\');

/** Returns the JSON text with empty lists of managedFields. The API server keeps its own, because no patch refers to them. */
export function withoutManagedFields(json: Buffer): Buffer {
  const kept: Buffer[] = [];
  let from = 0;
  while (kept.length < MAX_LISTS) {
    const found = json.indexOf(LIST_START, from);
    if (found === -1) break;
    const firstEntry = found + LIST_START.length;
    kept.push(json.subarray(from, firstEntry));
    from = findListEnd(json, firstEntry);
  }
  return kept.length === 0 ? json : Buffer.concat([...kept, json.subarray(from)]);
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
