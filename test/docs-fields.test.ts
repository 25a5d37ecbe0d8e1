/**
 * Checks that the ReloadPolicy guide (the "spec page") covers the fields of the spec, by linking to
 * them in the API reference. The anchor of a field is its path, such as `spec.waves.bake`.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ReloadPolicySpec } from '../crds/reload-policy.ts';
import { structural } from '../crds/structural.ts';
import { fields } from '../hack/generate/crds.ts';

const PAGE = 'docs/guides/reloadpolicy.md';
const linked = new Set(
  [...readFileSync(PAGE, 'utf8').matchAll(/reference\/reloadpolicy\.md#(spec[\w.]*)/g)].map(
    ({ 1: anchor = '' }) => anchor,
  ),
);
const anchors = fields(structural(ReloadPolicySpec, 'spec'), 'spec').map(({ path }) =>
  path.replaceAll('[]', ''),
);

/** A group is a field that contains other fields, such as `spec.waves`. */
const isGroup = (anchor: string) => anchors.some((it) => it.startsWith(`${anchor}.`));
const isLinked = (anchor: string) =>
  linked.has(anchor) || [...linked].some((it) => it.startsWith(`${anchor}.`));

test('the spec page links to each policy field down to the third level', () => {
  const shallow = anchors.filter((anchor) => anchor.split('.').length <= 3);
  assert.ok(shallow.length > 25);
  assert.deepEqual(
    shallow.filter((anchor) => !isLinked(anchor)),
    [],
  );
});

test('each deeper field has an ancestor that the spec page links to', () => {
  const deep = anchors.filter((anchor) => !isGroup(anchor) && !linked.has(anchor));
  const pathsFromRoot = (anchor: string) =>
    anchor.split('.').map((_, i, parts) => parts.slice(0, i + 1).join('.'));
  assert.deepEqual(
    deep.filter((anchor) => !pathsFromRoot(anchor).some((it) => it !== 'spec' && linked.has(it))),
    [],
  );
});
