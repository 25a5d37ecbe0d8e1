import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { definition, type Structural, structural } from '../../crds/structural.ts';
import { generated, KINDS } from './crds.ts';

const fields = KINDS.flatMap(({ kind, spec, status }) => [
  ...listFields(structural(spec), `${kind}.spec`),
  ...(status ? listFields(structural(status), `${kind}.status`) : []),
]);

test('every field says what it is', () => {
  // The entries of a list are described by the list.
  const undescribed = fields
    .filter(([path, { description }]) => !description && !path.endsWith(']'))
    .map(([path]) => path);
  assert.deepEqual(undescribed, []);
});

test('every text, list and map has an end', () => {
  const unbounded = fields.filter(([, schema]) => !isBounded(schema)).map(([path]) => path);
  assert.deepEqual(unbounded, []);
});

test('no field is a float', () => {
  const floats = fields.filter(([, { type }]) => type === 'number').map(([path]) => path);
  assert.deepEqual(floats, []);
});

test('timestamps are named …Time, and no field is named is…', () => {
  const misnamed = fields.filter(([path, { format }]) =>
    format === 'date-time' ? !/(\.time|Time)$/.test(path) : /\.is[A-Z]\w*$/.test(path),
  );
  assert.deepEqual(
    misnamed.map(([path]) => path),
    [],
  );
});

test('the files in the tree are those that the types make: else run `make generate`', () => {
  for (const { path, text } of generated()) assert.equal(readFileSync(path, 'utf8'), text);
});

test('generating twice gives the same bytes', () => assert.deepEqual(generated(), generated()));

test('each CRD fits into the annotation that `kubectl apply` writes', () => {
  // The API server allows 256 KiB for all annotations together. 1 KiB is left for the others.
  const maxBytes = 255 * 1024;
  for (const kind of KINDS) {
    // kubectl writes <, > and & as escapes of six bytes.
    const json = JSON.stringify(definition(kind)).replaceAll(/[<>&]/g, String.raw`\u0000`);
    const bytes = Buffer.byteLength(json);
    assert.ok(bytes <= maxBytes, `${kind.kind} has ${bytes} bytes, and the limit is ${maxBytes}`);
  }
});

function isBounded(schema: Structural): boolean {
  if (schema.type === 'string')
    return (schema.maxLength ?? schema.enum ?? schema.format) !== undefined;
  if (schema.type === 'array') return schema.maxItems !== undefined;
  return schema.additionalProperties === undefined || schema.maxProperties !== undefined;
}

function listFields(
  schema: Structural,
  path: string,
): readonly (readonly [path: string, schema: Structural])[] {
  return [
    [path, schema] as const,
    ...Object.entries(schema.properties ?? {}).flatMap(([name, property]) =>
      listFields(property, `${path}.${name}`),
    ),
    ...(schema.items ? listFields(schema.items, `${path}[]`) : []),
    ...(schema.additionalProperties ? listFields(schema.additionalProperties, `${path}[*]`) : []),
  ];
}
