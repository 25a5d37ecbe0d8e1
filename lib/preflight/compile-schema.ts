/**
 * Checks a JSON Schema, and resolves its references for the validator. The validator's own index
 * refuses nested ids and ignores `$dynamicRef`. It also finds a mistake in a schema only when a
 * document reaches that part.
 */

import {
  encodePointer,
  type OutputUnit,
  type Schema,
  type SchemaDraft,
  validate,
} from '@cfworker/json-schema';
import { z } from 'zod';
import { isMap, isObject } from '../text/json.ts';
import { Problem } from '../text/problem.ts';
import { follow, isolateSubschemas } from './isolate-subschemas.ts';

export type CompiledSchema = {
  readonly findErrors: (document: unknown) => readonly OutputUnit[];
  /** The schema describes fields or items, and does not say that a string would do. */
  readonly needsStructure: boolean;
  /** The schema and all its subschemas. */
  readonly parts: ReadonlyMap<Schema, { readonly pointer: string }>;
  /** The subschemas that apply to the same value as this part. */
  readonly appliedWith: (part: Schema) => readonly Schema[];
};

const DRAFTS: readonly (readonly [RegExp, SchemaDraft])[] = [
  [/draft-04/, '4'],
  [/draft-0[67]/, '7'],
  [/2019-09/, '2019-09'],
];

const each = (keywords: string, type: z.ZodType) =>
  Object.fromEntries(keywords.split(' ').map((keyword) => [keyword, type.optional()]));
const TYPES = ['object', 'array', 'string', 'number', 'integer', 'boolean', 'null'] as const;
const AnyObject = z.looseObject({});
const Subschema = z.union([z.boolean(), AnyObject], 'expected a schema');

/** The keywords of one schema, in the forms of all drafts. */
const Keywords = z.object({
  ...each('$schema $id $ref $dynamicRef $anchor $dynamicAnchor pattern format', z.string()),
  ...each('minimum maximum multipleOf minLength maxLength minItems maxItems', z.number()),
  ...each('minContains maxContains minProperties maxProperties', z.number()),
  ...each(
    'exclusiveMinimum exclusiveMaximum',
    z.union([z.number(), z.boolean()], 'expected a number'),
  ),
  ...each(
    'not if then else contains propertyNames additionalItems additionalProperties',
    Subschema,
  ),
  ...each('unevaluatedItems unevaluatedProperties', Subschema),
  ...each('allOf anyOf oneOf prefixItems', z.array(Subschema)),
  ...each('properties patternProperties dependentSchemas', z.record(z.string(), Subschema)),
  ...each('items', z.union([Subschema, z.array(Subschema)], 'expected a schema')),
  ...each(
    'type',
    z.union([z.enum(TYPES), z.array(z.enum(TYPES))], `expected one of ${TYPES.join(', ')}`),
  ),
  ...each('required', z.array(z.string())),
  ...each('dependentRequired', z.record(z.string(), z.array(z.string()))),
  ...each('enum', z.array(z.unknown())),
  ...each('uniqueItems', z.boolean()),
});

/** The keywords that constrain a value, without the annotations such as `title`. */
export const KEYWORDS: readonly string[] = [
  ...Object.keys(Keywords.shape),
  'const',
  'dependencies',
];

/** The subschemas of these keywords apply to the same value as their parent. */
const IN_PLACE = ['allOf', 'anyOf', 'oneOf', 'not', 'if', 'then', 'else'];
/** These have a subschema, or a list of them. */
const WITH_SCHEMAS = [
  ...IN_PLACE,
  'items',
  'prefixItems',
  'additionalItems',
  'unevaluatedItems',
  'contains',
  'propertyNames',
  'additionalProperties',
  'unevaluatedProperties',
];
const WITH_NAMED_SCHEMAS = ['properties', 'patternProperties', 'dependentSchemas', 'dependencies'];
const DEFINITIONS = ['$defs', 'definitions'];
/** These keywords are about objects and lists, so every string passes them. */
const OF_STRUCTURE = /^(?:required|dependen|propert|items|contains)|(?:Properties|Items)$/;

/** The base of a schema without `$id`. Nothing is ever fetched. */
const ROOT = 'https://schema.invalid/root';

/** `base` is the URI against which the schema's references are resolved. */
type Place = { readonly base: string; readonly pointer: string };
type Index = {
  readonly places: Map<Schema, Place>;
  /** Schemas by their id or anchor. */
  readonly named: Map<string, Schema>;
  readonly dynamicAnchors: Map<string, Schema[]>;
};

/** Returns a Problem if the schema cannot be used. */
export function compileSchema(written: object): CompiledSchema | Problem {
  // The copy is changed in place. It goes through JSON, so that no two of its parts are one object.
  const root = JSON.parse(JSON.stringify(written)) as Schema;
  const draft = DRAFTS.find(([it]) => it.test(String(root.$schema)))?.[1] ?? '2020-12';
  const index: Index = {
    places: new Map(),
    named: new Map([[ROOT, root]]),
    dynamicAnchors: new Map(),
  };
  const lookup: Record<string, Schema | boolean> = {};
  try {
    addToIndex(root, { base: ROOT, pointer: '' }, index, draft);
    // A reference may add its target to `places`, and this loop then visits it, too.
    for (const [schema, place] of index.places) {
      const { error } = Keywords.safeParse(schema);
      const [issue] = error?.issues ?? [];
      if (issue) return new Problem(`${place.pointer}/${issue.path.join('/')}: ${issue.message}`);
      rewritePatterns(schema);
      linkReferences(schema, place, { index, lookup, draft });
    }
  } catch (error) {
    return new Problem((error as Error).message);
  }
  const appliedWith = (part: Schema) =>
    [
      lookup[part.$ref ?? ''],
      ...IN_PLACE.flatMap((key): unknown => part[key]),
      ...Object.values(part.dependentSchemas ?? {}),
    ].filter(isObject);
  const parts = [...index.places.keys()].filter((it) => !hidesSiblings(it, draft));
  isolateSubschemas(parts, appliedWith);
  return {
    findErrors: (document) => validate(document, root, draft, lookup, false).errors,
    needsStructure: needsStructure(root, appliedWith),
    parts: index.places,
    appliedWith,
  };
}

function addToIndex(value: unknown, parent: Place, index: Index, draft: SchemaDraft): void {
  if (!isMap(value) || index.places.has(value)) return;
  const schema: Schema = value;
  const name = (uri: string) => index.named.has(uri) || index.named.set(uri, schema);
  let { base } = parent;
  const id: unknown = schema.$id ?? schema.id;
  const ignoresId = parent.pointer !== '' && hidesSiblings(schema, draft);
  if (typeof id === 'string' && !ignoresId) {
    const [resource, fragment] = splitUri(id, base);
    name(fragment === '' ? resource : `${resource}#${fragment}`);
    if (fragment === '') base = resource;
  }
  const { $anchor, $dynamicAnchor } = schema;
  for (const anchor of [$anchor, $dynamicAnchor]) if (anchor) name(`${base}#${anchor}`);
  if ($dynamicAnchor)
    index.dynamicAnchors.set($dynamicAnchor, [
      ...(index.dynamicAnchors.get($dynamicAnchor) ?? []),
      schema,
    ]);
  index.places.set(schema, { base, pointer: parent.pointer });

  const add = (child: unknown, path: string) =>
    addToIndex(child, { base, pointer: `${parent.pointer}/${path}` }, index, draft);
  for (const keyword of [...WITH_SCHEMAS, ...WITH_NAMED_SCHEMAS, ...DEFINITIONS]) {
    const child: unknown = schema[keyword];
    if (!isObject(child)) continue;
    if (WITH_SCHEMAS.includes(keyword) && !Array.isArray(child)) add(child, keyword);
    else for (const [key, it] of Object.entries(child)) add(it, `${keyword}/${encodePointer(key)}`);
  }
}

/** Up to draft 7, the keywords beside `$ref` are ignored. */
function hidesSiblings({ $ref }: Schema, draft: SchemaDraft): boolean {
  return $ref !== undefined && ['4', '7'].includes(draft);
}

function splitUri(reference: string, base: string): readonly [resource: string, fragment: string] {
  if (!URL.canParse(reference, base)) throw new Error(`${reference} is not a valid URI`);
  const [resource = '', ...fragment] = new URL(reference, base).href.split('#');
  return [resource, fragment.join('#')];
}

type Linking = {
  readonly index: Index;
  readonly lookup: Record<string, Schema | boolean>;
  readonly draft: SchemaDraft;
};

/** Replaces each reference by a key of `lookup`. */
function linkReferences(schema: Schema, place: Place, linking: Linking): void {
  const { index, lookup } = linking;
  const keyOf = (target: Schema | boolean) => {
    const key =
      typeof target === 'boolean' ? String(target) : `#${index.places.get(target)?.pointer}`;
    lookup[key] = target;
    return key;
  };
  const { $ref, $dynamicRef, $recursiveRef } = schema;
  if ($ref !== undefined) schema.$ref = keyOf(findTarget($ref, place, linking));
  if ($recursiveRef !== undefined)
    Object.assign(schema, { __absolute_recursive_ref__: keyOf(findTarget('#', place, linking)) });
  if ($dynamicRef !== undefined)
    schema.allOf = [
      ...(schema.allOf ?? []),
      { $ref: keyOf(findDynamicTarget($dynamicRef, place, linking)) },
    ];
}

function findTarget(reference: string, place: Place, { index, draft }: Linking): Schema | boolean {
  const [resource, fragment] = splitUri(reference, place.base);
  const document = index.named.get(resource);
  const isPointer = fragment === '' || fragment.startsWith('/');
  const atPointer = isPointer ? followPointer(document, fragment) : undefined;
  const target = atPointer ?? index.named.get(`${resource}#${fragment}`);
  if (typeof target !== 'boolean' && !isMap(target))
    throw new Error(
      `Unresolved $ref "${reference}": the schema must contain all that it refers to`,
    );
  // The target may stand under a keyword that we do not know, such as `components`.
  const start = (document && index.places.get(document)) ?? place;
  addToIndex(target, { base: start.base, pointer: start.pointer + fragment }, index, draft);
  return target;
}

function followPointer(document: unknown, pointer: string): unknown {
  return pointer
    .split('/')
    .slice(1)
    .map((step) => decodeURIComponent(step).replaceAll('~1', '/').replaceAll('~0', '~'))
    .reduce((at, key) => (isObject(at) && Object.hasOwn(at, key) ? at[key] : undefined), document);
}

/**
 * The outermost anchor of that name wins. That is the root's, or the only one. Among others, the
 * winner depends on the path through the schema, and the validator cannot follow that.
 */
function findDynamicTarget(reference: string, place: Place, linking: Linking): Schema | boolean {
  const target = findTarget(reference, place, linking);
  const [, anchor] = splitUri(reference, place.base);
  if (typeof target === 'boolean' || target['$dynamicAnchor'] !== anchor) return target;
  const { places, dynamicAnchors } = linking.index;
  const candidates = dynamicAnchors.get(anchor) ?? [];
  const [root] = places.values();
  const inRoot = candidates.find((it) => places.get(it)?.base === root?.base);
  if (inRoot === undefined && candidates.length > 1)
    throw new Error(`$dynamicRef "${reference}" has several possible targets: use $ref`);
  return inRoot ?? target;
}

function rewritePatterns(schema: Schema): void {
  if (schema.pattern !== undefined) schema.pattern = toUnicodePattern(schema.pattern);
  if (schema.patternProperties !== undefined)
    schema.patternProperties = Object.fromEntries(
      Object.entries(schema.patternProperties).map(([key, it]) => [toUnicodePattern(key), it]),
    );
}

/** The groups are what the flag `u` forbids. The other alternatives skip valid syntax. */
const LENIENT_SYNTAX =
  /\\[pPu]\{[\w=]+\}|\{\d+(?:,\d*)?\}|(?<before>\\[dswDSW])-|\\(?<escaped>[^\da-zA-Z])|\\.|(?<bare>[{}]|-(?=\\[dswDSW]))/gu;
/** An escape, a class, or a lone `]`. In other languages, `[^]]` is one class. */
const BRACKETS =
  /\\.|(?<open>\[\^?)(?<first>\](?=(?:\\.|[^[\]\\])*\]))?(?<rest>(?:\\.|[^\]\\])*\]?)|\]/g;

/**
 * The validator compiles patterns with the flag `u`. That forbids `[\w-.]`, `\_` and a lone `{` or
 * `]`, which other languages accept. This writes such characters by their code. Throws if the
 * pattern is still not valid.
 */
function toUnicodePattern(pattern: string): string {
  if (isValidPattern(pattern)) return pattern;
  const rewritten = escapeBrackets(pattern).replaceAll(
    LENIENT_SYNTAX,
    (token, before?: string, escaped?: string, bare?: string) => {
      const literal = before === undefined ? (escaped ?? bare) : '-';
      if (literal === undefined) return token;
      return `${before ?? ''}\\u{${literal.codePointAt(0)?.toString(16)}}`;
    },
  );
  if (isValidPattern(rewritten)) return rewritten;
  throw new Error(`the pattern ${pattern} is not a regular expression of JavaScript`);
}

function escapeBrackets(pattern: string): string {
  // The last `]` of `[[:alpha:]]` is no literal. JavaScript would misread it, so it stays invalid.
  let hasNestedClass = false;
  return pattern.replaceAll(BRACKETS, (token, open?: string, first?: string, rest: string = '') => {
    if (open === undefined) return token === ']' && !hasNestedClass ? '\\]' : token;
    hasNestedClass ||= /(?<!\\)\[[^\]]/.test(rest);
    return `${open}${first === undefined ? '' : '\\]'}${rest}`;
  });
}

function isValidPattern(pattern: string): boolean {
  try {
    return new RegExp(pattern, 'u').unicode;
  } catch {
    return false;
  }
}

function needsStructure(root: Schema, appliedWith: CompiledSchema['appliedWith']): boolean {
  const applying = [...follow([root], appliedWith)];
  const keywords = applying.flatMap((schema) => Object.keys(schema));
  const types = applying.flatMap(({ type }) => type ?? []);
  if (types.includes('string')) return false;
  return types.includes('object') || keywords.some((keyword) => OF_STRUCTURE.test(keyword));
}
