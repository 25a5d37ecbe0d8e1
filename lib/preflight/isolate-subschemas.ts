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
  const readers = parts.filter((it) => 'unevaluatedProperties' in it || 'unevaluatedItems' in it);
  const edges = parts.flatMap((parent) => appliedWith(parent).map((child) => ({ parent, child })));
  const parents = Map.groupBy(edges, ({ child }) => child);
  const aboveReader = follow(readers, (it) => parents.get(it)?.map(({ parent }) => parent) ?? []);
  const belowReader = follow(readers, appliedWith);
  for (const part of parts) {
    // The validator checks `$ref` first, so the list is still empty for its target.
    const { $ref: _, ...others } = part;
    if (appliedWith(others).some((it) => aboveReader.has(it)))
      moveIntoAllOf(part, belowReader.has(part));
    // The fields that a failed `if` has looked at must not stay on the list.
    else if (isMap(part.if)) part.if = { allOf: [part.if] };
  }
}

/** The `first` schemas, and all that `next` leads to from them. */
export function follow(
  first: readonly Schema[],
  next: (part: Schema) => readonly Schema[],
): ReadonlySet<Schema> {
  const found = new Set(first);
  for (const part of found) for (const it of next(part)) found.add(it);
  return found;
}

/** `isListRead`: this part, or one that applies it, has one of the two keywords. */
function moveIntoAllOf(part: Schema, isListRead: boolean): void {
  const { $ref, if: condition, then = {}, dependentSchemas = {}, allOf = [] } = part;
  const moved: Schema[] = Object.entries(dependentSchemas).map(([key, it]) => ({
    dependentSchemas: { [key]: it },
  }));
  if ($ref !== undefined) moved.push({ $ref });
  if (condition !== undefined) {
    // `not` adds nothing to the list, so `then` does not see the fields of the condition.
    moved.push({ if: { not: { not: condition } }, then, else: part.else ?? {} });
    // This adds them for the part itself. It checks the condition a second time.
    if (isListRead) moved.push({ anyOf: [condition, {}] });
  }
  for (const keyword of ['$ref', 'if', 'then', 'else', 'dependentSchemas']) delete part[keyword];
  part.allOf = [...allOf, ...moved];
}
