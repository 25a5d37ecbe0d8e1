/**
 * Runs the commands of each page in examples/ against real software, and compares the output with
 * the page.
 */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { before, test } from 'node:test';
import { typePage } from '../../support/example-page.ts';
import { importImage } from '../../support/kubectl.ts';
import { story } from '../../support/story.ts';

const PAGES = globSync('examples/*/README.md').toSorted();
/** `make suite NAME=apps ONLY=programs` runs these pages. */
const PROGRAMS = globSync('examples/*/*/README.md');

test('examples/README.md lists every example', () => {
  const named = [
    ...readFileSync('examples/README.md', 'utf8').matchAll(/^\| \[.*?\]\((.*?)\)/gm),
  ].map(([, page]) => `examples/${page}`);
  assert.deepEqual(named.toSorted(), [...PAGES, ...PROGRAMS].toSorted());
});

before(async () => {
  for (const image of ['haproxy', 'prometheus']) await importImage(image);
});

// `make suite NAME=gitops` plays examples/many-clusters and examples/blue-green.
for (const page of PAGES.filter((it) => !/many-clusters|blue-green/.test(it)))
  story(`${page} does as it says`, () => typePage(page));
