/**
 * Corrects what the validator counts as evaluated, for `unevaluatedProperties` and
 * `unevaluatedItems`. It keeps one list of evaluated fields for a schema, its `$ref`, its `if`,
 * `then` and `else`, and its `dependentSchemas`. Only each entry of `allOf`, `anyOf` and `oneOf`
 * gets a list of its own. So we move subschemas into `allOf`.
 */

import type { Schema } from '@cfworker/json-schema';
import { isMap } from '../text/json.ts';

/** Changes the parts in place. `appliedWith` gives the subschemas for the same value. */
export function isolateSubschemas(
  parts: readonly Schema[],
  appliedWith: (part: Schema) => readonly Schema[],
): void {
  const closed = findClosed(parts, appliedWith);
  for (const part of parts) {
    // `$ref` comes first, so its target starts with an empty list anyway.
    const { $ref: _, ...others } = part;
    if (appliedWith(others).some((it) => closed.has(it))) moveIntoAllOf(part);
    // The fields that a failed `if` has looked at must not stay on the list.
    else if (isMap(part.if)) part.if = { allOf: [part.if] };
  }
}

/** The parts that have one of the two keywords, or apply a subschema with one to the same value. */
function findClosed(
  parts: readonly Schema[],
  appliedWith: (part: Schema) => readonly Schema[],
): ReadonlySet<Schema> {
  const closed = new Set(
    parts.filter((it) => 'unevaluatedProperties' in it || 'unevaluatedItems' in it),
  );
  const edges = parts.flatMap((parent) => appliedWith(parent).map((child) => ({ parent, child })));
  const parents = Map.groupBy(edges, ({ child }) => child);
  for (const part of closed) for (const { parent } of parents.get(part) ?? []) closed.add(parent);
  return closed;
}

function moveIntoAllOf(part: Schema): void {
  const { $ref, if: condition, dependentSchemas = {}, allOf = [] } = part;
  const moved: Schema[] = Object.entries(dependentSchemas).map(([key, it]) => ({
    dependentSchemas: { [key]: it },
  }));
  if ($ref !== undefined) moved.push({ $ref });
  if (condition !== undefined) {
    // `not` adds nothing to the list, so `then` does not see the fields of the condition.
    const branches = { then: { allOf: [condition, part.then ?? {}] }, else: part.else ?? {} };
    moved.push({ if: { not: { not: condition } }, ...branches });
  }
  for (const keyword of ['$ref', 'if', 'then', 'else', 'dependentSchemas']) delete part[keyword];
  part.allOf = [...allOf, ...moved];
}
