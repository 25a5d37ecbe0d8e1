import assert from 'node:assert/strict';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { isIn, rowsOf, testsIn } from './support/named-tests.ts';

// The last cell of a row names tests, or says that it comes `later: …`.
const rows = rowsOf('docs/design/promises.md');
const named = rows.flatMap(([what = '', , tests = '']) =>
  testsIn(tests).map((it) => ({ what, ...it })),
);

test('every promise is tested, or says what it waits for', () => {
  for (const [what, answer, tests = ''] of rows) {
    assert.ok(answer, `${what}: what comes of it?`);
    assert.ok(testsIn(tests).length > 0 || /^later: ./.test(tests), `${what}: no test`);
  }
});

test('make test has a story for each promise on a real cluster', () => {
  const files = globSync(['test/{api,promises}/*.test.ts', 'test/disruptive/new-operator.test.ts']);
  const untold = rows.filter(
    ([what = '', , tests = '']) =>
      /^I\d+$/.test(what) && !testsIn(tests).some(({ file }) => files.includes(file)),
  );
  assert.deepEqual(
    untold.map(([what]) => what),
    [],
  );
});

test('every test that is named is there, under that title', () => {
  const missing = named.filter(({ file, title }) => !existsSync(file) || !isIn({ file, title }));
  assert.deepEqual(missing, []);
});

test('I1 to I18 are there', () => {
  const promises = rows.map(([what]) => what).filter((what) => /^I\d+$/.test(what ?? ''));
  assert.deepEqual(
    promises,
    Array.from({ length: 18 }, (_, n) => `I${n + 1}`),
  );
});

test('every scenario of an outage is in the list', () => {
  const files = globSync('test/scenarios/*.txt').filter((file) =>
    readFileSync(file, 'utf8').startsWith('# What happened: '),
  );
  assert.equal(files.length, 9);
  for (const file of files)
    assert.ok(
      named.some((it) => it.file === file),
      file,
    );
});

/** A call at the top level of a file, with its first argument if that is a string. */
const CALL = /^(?!before|after)[\w.]+\(\s*(?:(['"`])(?<title>.*?)\1,)?/gm;

test('every fault test is in the list', () => {
  const files = globSync('test/{e2e,integration,disruptive}/faults-*.test.ts');
  assert.notDeepEqual(files, []);
  for (const file of files) {
    const calls = [...readFileSync(file, 'utf8').matchAll(CALL)];
    const titles = calls.map(({ groups }) => groups?.['title']);
    const listed = named.filter((it) => it.file === file).map(({ title }) => title);
    assert.notDeepEqual(titles, [], `no test was found in ${file}`);
    // Equal sets also show a listed test that the pattern has missed.
    assert.deepEqual(new Set(listed), new Set(titles));
  }
});
