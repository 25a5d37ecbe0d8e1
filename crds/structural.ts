/** Converts zod schemas into a CustomResourceDefinition. */

import { z } from 'zod';
import { GROUP, type Kind, VERSION } from './kind.ts';

/** The keywords of a structural schema. The generated YAML has them in this order. */
const KEYWORDS = [
  'description',
  'type',
  'format',
  'enum',
  'default',
  'pattern',
  'minLength',
  'maxLength',
  'minimum',
  'maximum',
  'minItems',
  'maxItems',
  'maxProperties',
  'required',
  'properties',
  'additionalProperties',
  'items',
  'x-kubernetes-preserve-unknown-fields',
  'x-kubernetes-int-or-string',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
  'x-kubernetes-validations',
] as const;

/**
 * The part of OpenAPI v3 that Kubernetes calls structural: a type at every field, no references, no
 * unions.
 */
export type Structural = Partial<
  Pick<z.core.JSONSchema.JSONSchema, Exclude<(typeof KEYWORDS)[number], keyof NarrowedKeywords>>
> &
  NarrowedKeywords;
type NarrowedKeywords = {
  readonly type?: 'object' | 'array' | 'string' | 'integer' | 'number' | 'boolean';
  readonly properties?: Readonly<Record<string, Structural>>;
  readonly additionalProperties?: Structural;
  readonly items?: Structural;
  readonly 'x-kubernetes-validations'?: readonly {
    readonly rule: string;
    readonly message: string;
  }[];
};

/**
 * Put this key into a field's meta to keep the field's default out of the CRD. Only zod then
 * applies the default. Example: a stored default `handle.restart` would stay when a user later
 * applies `handle.signal`, and only one handle is allowed.
 */
export const UNWRITTEN = 'x-unwritten';

type Json = Readonly<Record<string, unknown>>;

/**
 * Converts a zod schema into a structural schema. Throws, with the field's path, if a keyword has
 * no structural form.
 */
export function structural(schema: z.ZodType, path = 'spec'): Structural {
  return convertNode(
    z.toJSONSchema(schema, {
      target: 'openapi-3.0',
      io: 'input',
      reused: 'inline',
      cycles: 'throw',
    }),
    path,
  );
}

function convertNode(jsonSchema: Json, path: string): Structural {
  const node = dropUnneededKeywords(jsonSchema);
  const unsupported = Object.keys(node).find(
    (keyword) => !KEYWORDS.some((known) => known === keyword),
  );
  if (unsupported) throw new Error(`${path}: ${unsupported} has no structural form`);
  const converted: Json = {
    ...conventionalKeywords(node),
    ...node,
    ...(node.properties
      ? { properties: convertProperties(node.properties as Record<string, Json>, path) }
      : {}),
    ...(node.additionalProperties
      ? { additionalProperties: convertNode(node.additionalProperties as Json, `${path}[*]`) }
      : {}),
    ...(node.items ? { items: convertNode(node.items as Json, `${path}[]`) } : {}),
  };
  return Object.fromEntries(
    KEYWORDS.filter((keyword) => keyword in converted).map((keyword) => [
      keyword,
      converted[keyword],
    ]),
  );
}

/**
 * Kubernetes' API conventions require a size for each integer, and a merge strategy for each list.
 */
function conventionalKeywords({ type, maximum }: Json): Json {
  if (type === 'array') return { 'x-kubernetes-list-type': 'atomic' };
  if (type !== 'integer') return {};
  return { format: typeof maximum === 'number' && maximum < 2 ** 31 ? 'int32' : 'int64' };
}

function convertProperties(properties: Readonly<Record<string, Json>>, path: string) {
  return Object.fromEntries(
    Object.entries(properties).map(([name, property]) => [
      name,
      convertNode(property, `${path}.${name}`),
    ]),
  );
}

/** Removes keywords that Kubernetes does not need or does not accept. */
function dropUnneededKeywords(node: Json): Json {
  const isUnneeded = (keyword: string, value: unknown) =>
    keyword === '$schema' ||
    keyword === UNWRITTEN ||
    (keyword === 'default' && node[UNWRITTEN]) ||
    // An int-or-string already implies both types. Its bounds are in its CEL rule.
    (keyword === 'anyOf' && node['x-kubernetes-int-or-string']) ||
    // This pattern has 250 characters and only repeats the format.
    (keyword === 'pattern' && node.format === 'date-time') ||
    (keyword === 'minimum' && value === Number.MIN_SAFE_INTEGER) ||
    (keyword === 'maximum' && value === Number.MAX_SAFE_INTEGER) ||
    // The API server prunes unknown fields anyway, and rejects this keyword beside `properties`.
    (keyword === 'additionalProperties' && value === false) ||
    // The other keyword already keeps all fields.
    (keyword === 'additionalProperties' && node['x-kubernetes-preserve-unknown-fields']) ||
    // The API server drops an empty value. Argo CD would then find a difference for ever.
    (keyword === 'properties' && Object.keys(value as Json).length === 0) ||
    (keyword === 'required' && (value as readonly string[]).length === 0);
  return Object.fromEntries(
    Object.entries(node).filter(([keyword, value]) => !isUnneeded(keyword, value)),
  );
}

/**
 * Drops the defaults of these fields, such as `gates.readiness`. `prefix` is the path of `schema`,
 * such as `gates.`.
 */
function withoutDefaults(schema: Structural, fields: readonly string[], prefix = ''): Structural {
  if (schema.properties === undefined) return schema;
  const properties = Object.entries(schema.properties).map(
    ([name, property]): readonly [string, Structural] => {
      const { default: _default, ...rest } = property;
      return [
        name,
        fields.includes(prefix + name)
          ? withoutDefaults(rest, fields, `${prefix}${name}.`)
          : property,
      ];
    },
  );
  return { ...schema, properties: Object.fromEntries(properties) };
}

/** The CustomResourceDefinition of a kind. */
export function definition({
  kind,
  plural,
  shortName,
  scope,
  isInternal,
  description,
  nameMax,
  rules,
  spec,
  inherited = [],
  status,
  columns,
  selectable,
}: Kind) {
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: scope ?? 'Namespaced',
      names: {
        kind,
        listKind: `${kind}List`,
        plural,
        singular: kind.toLowerCase(),
        shortNames: [shortName],
        ...(!isInternal && { categories: ['fleetreload'] }),
      },
      versions: [
        {
          name: VERSION,
          served: true,
          storage: true,
          ...(status && { subresources: { status: {} } }),
          additionalPrinterColumns: columns,
          ...(selectable && { selectableFields: selectable.map((jsonPath) => ({ jsonPath })) }),
          schema: {
            openAPIV3Schema: {
              description,
              type: 'object',
              required: ['spec'],
              properties: {
                apiVersion: { type: 'string' },
                kind: { type: 'string' },
                metadata: {
                  type: 'object',
                  ...(nameMax
                    ? { properties: { name: { type: 'string', maxLength: nameMax } } }
                    : {}),
                },
                spec: withoutDefaults(structural(spec), inherited),
                ...(status && { status: structural(status, 'status') }),
              },
              ...(rules && {
                'x-kubernetes-validations': rules.map(({ cel, message, fieldPath }) => ({
                  rule: cel,
                  message,
                  fieldPath,
                })),
              }),
            },
          },
        },
      ],
    },
  };
}
