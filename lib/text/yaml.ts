/**
 * Parses YAML that others wrote. js-yaml 4 follows libyaml, as kubectl and most apps do: it accepts
 * a list in brackets, or a quoted text, whose lines are not indented.
 */

import { loadAll, type Schema, Type, YAMLException } from 'js-yaml';
import stripJsonComments from 'strip-json-comments';
import { isObject, parseJson } from './json.ts';
import {
  describePosition,
  findJsonMistake,
  findYamlMistake,
  NO_BREAK_SPACE,
} from './paste-mistakes.ts';

/** Aliases and merge keys may add this many values. Nine short lines can ask for a billion. */
const MAX_ADDED_VALUES = 1_000_000;
const LIMITS = { maxDepth: 1_000, maxTotalMergeKeys: MAX_ADDED_VALUES };

/** An app's own tag, as in `!secret db`, is ignored, and its value is kept. */
export const UNKNOWN_TAGS: readonly Type[] = (['scalar', 'sequence', 'mapping'] as const).map(
  (kind) => new Type('', { kind, multi: true, construct: (value: unknown) => value ?? '' }),
);

/** A type of YAML, such as `int`. `read` returns undefined for a text of another type. */
export function scalarType(name: string, read: (text: string) => unknown): Type {
  return new Type(`tag:yaml.org,2002:${name}`, {
    kind: 'scalar',
    resolve: (text: string | null) => read(text ?? '') !== undefined,
    construct: (text: string | null) => read(text ?? ''),
  });
}

/** Joined files have a BOM beside each `---`. js-yaml drops only that of the first document. */
const DOCUMENT_BOM = /^\uFEFF(?:(?=---)|(?<=^\uFEFF?---[ \t]*(?:#.*)?\r?\n\uFEFF))/gm;

/**
 * Returns the value of each document, which is null for an empty one. Throws an error of one line.
 * A repeated key is an error, too, unless `onRepeatedKey` is given. That function gets the first
 * such error, and the last value of each key counts.
 */
export function parseYaml(
  text: string,
  schema: Schema,
  onRepeatedKey?: (message: string) => void,
): readonly unknown[] {
  const documents = load(text.replaceAll(DOCUMENT_BOM, ''), { schema, json: false }, onRepeatedKey);
  if (countValues(documents, new Map()) > text.length + MAX_ADDED_VALUES)
    throw new Error('its aliases expand to over a million values');
  return documents;
}

type LoadOptions = { readonly schema: Schema; readonly json: boolean };

function load(
  text: string,
  options: LoadOptions,
  onRepeatedKey?: (message: string) => void,
): readonly unknown[] {
  const loaded = tryLoad(text, options);
  if (!(loaded instanceof YAMLException)) return loaded;
  // The library's own message quotes the file, and its line may lie beyond the text.
  const { reason, mark } = loaded;
  const message = mark ? `${reason} at ${describePosition(text, mark.position)}` : reason;
  if (onRepeatedKey && reason === 'duplicated mapping key') {
    onRepeatedKey(message);
    return load(text, { ...options, json: true });
  }
  const findErrorOffset = (repaired: string) => {
    const again = tryLoad(repaired, options);
    return again instanceof YAMLException ? again.mark?.position : Number.POSITIVE_INFINITY;
  };
  const mistake = findMistakeIfJson(text) ?? findYamlMistake(text, mark?.position, findErrorOffset);
  throw new Error(mistake ?? message, { cause: loaded });
}

function tryLoad(text: string, options: LoadOptions): readonly unknown[] | YAMLException {
  try {
    return loadAll(text, null, { ...LIMITS, ...options });
  } catch (error) {
    if (error instanceof YAMLException) return error;
    throw error;
  }
}

/** Returns advice if only comments or no-break spaces keep a text from being JSON, or null. */
export function findMistakeIfJson(text: string): string | null {
  const repaired = stripJsonComments(text).replaceAll(NO_BREAK_SPACE.pattern, ' ');
  return isObject(parseJson(repaired)) ? findJsonMistake(text) : null;
}

/** An alias shares its anchor's object, so `counts` lets us visit each object only once. */
function countValues(value: unknown, counts: Map<object, number>): number {
  if (!isObject(value)) return 1;
  const known = counts.get(value);
  if (known !== undefined) return known;
  // An object that contains itself has no end.
  counts.set(value, Number.POSITIVE_INFINITY);
  const count = Object.values(value).reduce<number>((sum, it) => sum + countValues(it, counts), 1);
  counts.set(value, count);
  return count;
}
