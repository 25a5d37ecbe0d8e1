/** Reads JSON that others wrote. No function here quotes the text, because it may have a Secret. */

import type { z } from 'zod';
import { findJsonMistake } from './paste-mistakes.ts';

/** Returns undefined if the text is not JSON. The parser's own error would quote the text. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Adds the cause to a message about invalid JSON, if the text has a well-known mistake. */
export function withJsonMistake(message: string, text: string): string {
  const mistake = findJsonMistake(text);
  return mistake === null ? message : `${message}: ${mistake}`;
}

/** Whether a parsed value is an object or a list. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}

/** Whether a parsed value is an object with keys, and not a list. */
export function isMap(value: unknown): value is Readonly<Record<string, unknown>> {
  return isObject(value) && !Array.isArray(value);
}

/** A copy of the object with only these fields. A field that is undefined is left out. */
export function pickFields<T extends object, const Field extends keyof T>(
  from: T,
  fields: readonly Field[],
): Pick<T, Field> {
  return Object.fromEntries(
    fields.flatMap((field) => (from[field] === undefined ? [] : [[field, from[field]]])),
  ) as Pick<T, Field>;
}

/** Parses the JSON value of a flag. Throws an error that names the invalid fields. */
export function parseJsonFlag<Schema extends z.ZodType>(
  schema: Schema,
  text: string,
): z.output<Schema> {
  const json = parseJson(text);
  if (json === undefined) throw new Error(withJsonMistake('is not valid JSON', text));
  const parsed = schema.safeParse(json);
  if (parsed.success) return parsed.data;
  throw new Error(describeIssues(parsed.error));
}

/** `waves.0.bake: …; paused: …`. `prefix` is put before each path. */
export function describeIssues({ issues }: z.ZodError, prefix = ''): string {
  return issues.map(({ path, message }) => `${prefix}${path.join('.')}: ${message}`).join('; ');
}

/**
 * Returns a string as it is, and any other value as JSON. Null if the value is nested too deeply
 * for JSON.stringify.
 */
export function toText(value: unknown): string | null {
  try {
    return typeof value === 'string' ? value : JSON.stringify(value);
  } catch {
    return null;
  }
}

/**
 * Returns the value at a simple JSONPath, such as `$.a.b[0]['c']`, or undefined. Throws if the path
 * has any other syntax.
 */
export function atPath(value: unknown, path: string): unknown {
  return parsePath(path).reduce<unknown>(
    (at, key) => (isObject(at) && Object.hasOwn(at, key) ? at[key] : undefined),
    value,
  );
}

function parsePath(path: string): string[] {
  const steps: string[] = [];
  const rest = path
    .slice(1)
    .replace(PATH_STEP, (_, name?: string, index?: string, quoted?: string) => {
      steps.push(name ?? index ?? quoted ?? '');
      return '';
    });
  if (!path.startsWith('$') || rest !== '')
    throw new Error(
      `jsonPath ${JSON.stringify(path.slice(0, 80))} is not valid: use a path such as $.a.b[0]['c']`,
    );
  return steps;
}

const PATH_STEP = /\.([A-Za-z_$][\w$-]*)|\[(\d+)\]|\['([^']*)'\]/g;
