import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { anchorsOf, pages, wordsOf } from './support/pages.ts';

/** Matches `plan.ts`, `decide/` and `test/on-cluster/api`, each in backticks. */
const PATH_IN_CODE = /`([\w./-]+(?:\.ts|\.sh|\/)|(?:docs|hack|test)\/[\w./-]+)`/g;
const DEVELOPER_PAGES = [
  'ARCHITECTURE.md',
  'CONTRIBUTING.md',
  'docs/design/promises.md',
  'docs/design/threats.md',
];
/** CONTRIBUTING.md tells the reader to create these files. */
const EXAMPLE_KINDS = /\/(tcp|line)(\.test)?\.ts$/;

test('every link of every page leads to a file, and to a heading in it', () => {
  assert.ok(pages().length > 30);
  assert.deepEqual(pages().flatMap(brokenIn), []);
});

test('the table of contents lists every page directly inside a section of docs/', () => {
  const contents = linksOf('docs/README.md').map((link) => join('docs', link.split('#')[0] ?? ''));
  const own = pages().filter((page) => /^docs\/[^/]+\/[^/]+\.md$/.test(page));
  assert.ok(own.length > 0);
  assert.deepEqual(
    own.filter((page) => !contents.includes(page)),
    [],
  );
});

test('README.md leads to the table of contents', () => {
  assert.ok(linksOf('README.md').some((link) => /^docs(\/|\/README\.md)?$/.test(link)));
});

test('no page names a folder of the machine that it was written on', () => {
  const named = pages().filter((page) =>
    /(^|[\s`'"(=:])\/(work|root|home)\/\w/.test(readFileSync(page, 'utf8')),
  );
  assert.deepEqual(named, []);
});

test('every file and folder that a page for developers names exists', () => {
  const paths = globSync(
    '{charts,cli,crds,deploy,docs,examples,external,hack,lib,operator,profiles,sidecar,test}/**',
  ).map((path) => `/${path}`);
  // A page may leave out the first folders of a path.
  const exists = (name: string) =>
    paths.some((path) => path.endsWith(`/${name.replace(/\/$/, '')}`));
  const missing = DEVELOPER_PAGES.flatMap((page) =>
    [...readFileSync(page, 'utf8').matchAll(PATH_IN_CODE)]
      .map(({ 1: name = '' }) => name)
      .filter((name) => !EXAMPLE_KINDS.test(name) && !exists(name))
      .map((name) => `${page}: ${name}`),
  );
  assert.deepEqual(missing, []);
});

/** The page's links, without web links, which a test cannot check. */
function linksOf(page: string): readonly string[] {
  const inWords = [...wordsOf(page).matchAll(/\]\(([^)\s]+)\)/g)].map(({ 1: link = '' }) => link);
  return inWords.filter((link) => !/^[a-z]+:/.test(link));
}

function brokenIn(page: string): readonly string[] {
  return linksOf(page).flatMap((link) => {
    const [path = '', anchor] = link.split('#');
    const file = path === '' ? page : join(dirname(page), path);
    if (!existsSync(file)) return [`${page}: ${link} is not there`];
    if (anchor === undefined) return [];
    const at = statSync(file).isDirectory() ? join(file, 'README.md') : file;
    return anchorsOf(at).has(anchor) ? [] : [`${page}: ${link}: ${at} has no such heading`];
  });
}
