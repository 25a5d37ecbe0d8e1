import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { VERSION } from '../../crds/kind.ts';
import { LABELS_PAGE, labelsPage } from './labels-page.ts';

/** Matches a name after our group, but not in a path such as `/apis/fleetreload.dev/namespaces`. */
const KEY = /(?<!\/)fleetreload\.dev\/([\w.-]*\w)/g;
/** `fleetreload.dev/operator` is the reporting component of our Events. */
const OTHER_NAMES = new Set([VERSION, 'operator']);

test('docs/reference/labels.md is current: else run `make generate`', () => {
  assert.equal(readFileSync(LABELS_PAGE, 'utf8'), labelsPage());
});

test('the page lists exactly the labels and annotations of the code: else edit labels-page.ts', () => {
  const files = globSync(
    ['{cli,crds,external,lib,operator,sidecar}/**/*.{ts,js}', 'charts/**/*.{yaml,tpl,mjs,lua}'],
    { exclude: ['**/*.test.ts', '**/testing/**'] },
  );
  const inCode = new Set(files.flatMap((file) => findNames(readFileSync(file, 'utf8'))));
  assert.deepEqual(findNames(labelsPage()).toSorted(), [...inCode].toSorted());
});

function findNames(text: string): readonly string[] {
  const names = [...text.matchAll(KEY)].map(({ 1: name = '' }) => name);
  return names.filter((name) => !OTHER_NAMES.has(name));
}
