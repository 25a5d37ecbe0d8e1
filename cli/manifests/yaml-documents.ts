/** Reads YAML files as kubectl does. */

import { parseAllDocuments, type Tags } from 'yaml';
import { isObject } from '../../lib/text/json.ts';

/**
 * kubectl reads YAML 1.1: 0644 is octal, and `on` is a boolean. kubectl does not parse timestamps
 * or base-60 numbers.
 */
const PARSE_OPTIONS = {
  version: '1.1',
  customTags: (tags: Tags) =>
    tags.filter(
      (tag) =>
        typeof tag === 'string' || !(tag.tag.endsWith(':timestamp') || tag.format === 'TIME'),
    ),
} as const;
const TO_JS_OPTIONS = { maxAliasCount: 1000 };

/** Returns the value of each document in a file. Throws with the line number for invalid YAML. */
export function parseManifests(text: string): readonly unknown[] {
  return parseAllDocuments(text, PARSE_OPTIONS).map((document) => {
    const [error] = document.errors;
    // The other lines of the message quote the file.
    if (error) throw new Error(error.message.split('\n')[0]?.replace(/:$/, ''), { cause: error });
    return withoutNulls(document.toJS(TO_JS_OPTIONS));
  });
}

/** Kubernetes treats a null field as absent. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, each]) =>
      each === null ? [] : [[key, withoutNulls(each)]],
    ),
  );
}
