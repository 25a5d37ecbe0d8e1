/** Validation rules that both the API server and zod check. */

import type { z } from 'zod';

/**
 * One rule in two forms: `cel` for the API server, and `holds` for zod. Both forms must accept the
 * same values.
 */
export type Rule<T> = {
  /** `self` is the field's value. */
  readonly cel: string;
  /** The error for the user. It names the field and says what to do. */
  readonly message: string;
  readonly holds: (value: T) => boolean;
};

/**
 * Adds rules to a schema. Call it only once for each schema, because a second call replaces the CEL
 * rules of the first.
 */
export function ruled<S extends z.ZodType>(schema: S, ...rules: readonly Rule<z.output<S>>[]): S {
  const refined = rules.reduce(
    (current, { holds, message }) => current.refine(holds, message),
    schema,
  );
  return refined.meta({
    'x-kubernetes-validations': rules.map(({ cel, message }) => ({ rule: cel, message })),
  });
}

/** Only the API server can check this rule, because zod does not have the old object. */
export const IMMUTABLE_SPEC: Rule<unknown> = {
  cel: 'self == oldSelf',
  message: 'spec is immutable',
  holds: () => true,
};

/**
 * A rule that a string matches `pattern`. The API server uses RE2, so the pattern must have no
 * look-around.
 */
export function matches(pattern: RegExp, message: string): Rule<string> {
  return { cel: `self.matches(${celText(pattern)})`, message, holds: (text) => pattern.test(text) };
}

/** A rule that an object has exactly one of these optional fields. */
export function exactlyOneOf<Field extends string>(
  fields: readonly Field[],
  message: string,
): Rule<{ readonly [_ in Field]?: unknown }> {
  const present = fields.map((field) => `has(self.${field})`);
  return {
    cel:
      fields.length === 2
        ? present.join(' != ')
        : `[${present.join(', ')}].filter(given, given).size() == 1`,
    message,
    holds: (object) => fields.filter((field) => object[field] !== undefined).length === 1,
  };
}

/** `exactlyOneOf` for two fields. `subject` names the object in the message, such as `targets`. */
export function eitherOr<Field extends string>(subject: string, a: Field, b: Field) {
  return exactlyOneOf([a, b], `${subject} must specify exactly one of ${a} or ${b}`);
}

type Choices = Readonly<Record<string, { readonly schema: z.ZodType; readonly describe: string }>>;

/** An optional field for each row of a table of kinds, such as the kinds of handles. */
export function fieldsOfKinds<Table extends Choices>(table: Table) {
  const fields = Object.entries(table).map(([name, { schema, describe }]) => [
    name,
    schema.optional().describe(describe),
  ]);
  return Object.fromEntries(fields) as {
    -readonly [Name in keyof Table]: z.ZodOptional<Table[Name]['schema']>;
  };
}

/** An expression as a CEL string: `/^a\/b$/` → `"^a/b$"`. */
export function celText(pattern: RegExp): string {
  return JSON.stringify(pattern.source.replaceAll('\\/', '/'));
}

/** A list of texts or numbers, each at most once. */
export function setOf<S extends z.ZodType<readonly (string | number)[]>>(list: S): S {
  return list.refine(isUnique, 'entries must be unique').meta({ 'x-kubernetes-list-type': 'set' });
}

/** A list of objects with a unique `key`. Server-side apply merges the list by that key. */
export function mapOf<
  K extends string,
  S extends z.ZodType<readonly Readonly<Record<K, string>>[]>,
>(key: K, list: S): S {
  return list
    .refine((entries) => isUnique(entries.map((entry) => entry[key])), `each ${key} must be unique`)
    .meta({ 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': [key] });
}

export function isUnique(entries: readonly (string | number)[]): boolean {
  return new Set(entries).size === entries.length;
}
