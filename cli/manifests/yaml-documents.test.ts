import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseManifests, printYaml } from './yaml-documents.ts';

for (const [text, expected, title] of [
  ['', [], 'an empty file has no document'],
  ['a: 1\n---\n{"b": 2}', [{ a: 1 }, { b: 2 }], 'a file can mix YAML and JSON'],
  ['mode: 0644', [{ mode: 0o644 }], 'a number with a leading zero is octal'],
  ['[2026-01-02, 10:30]', [['2026-01-02', '10:30']], 'dates and times stay strings'],
  ['a: [{ b: null }]', [{ a: [{}] }], 'a null field is absent'],
  [
    '[e2, E1, ., 1e999, 0x, 1.2.3]',
    [['e2', 'E1', '.', '1e999', '0x', '1.2.3']],
    'these only look like numbers',
  ],
  [
    '[1e3, 1_000, 0o17, 0X1f, 08, -.5]',
    [[1000, 1000, 15, 31, 8, -0.5]],
    "numbers follow Go's rules",
  ],
  ['[y, On, NO, yEs]', [[true, true, false, 'yEs']], 'booleans are those of YAML 1.1'],
  ['a:\n  b: [\n"c"\n]', [{ a: { b: ['c'] } }], 'a list in brackets needs no indent'],
  ["a:\n  b: 'c\nd'", [{ a: { b: 'c d' } }], 'a quoted text needs no indent'],
  ['a: { b: 1 }\na: { c: 2 }', [{ a: { c: 2 } }], 'the last value of a repeated key counts'],
  [
    '{"a":"}"}{"b":2}\n{"c":3}\n---\nd: 4',
    [{ a: '}' }, { b: 2 }, { c: 3 }, { d: 4 }],
    'JSON objects may stand in a row',
  ],
  ['a: 1\n---\r\n\uFEFFb: 2', [{ a: 1 }, { b: 2 }], 'a BOM may follow the separator'],
  ['{ a: 1 }', [{ a: 1 }], 'YAML may begin with a brace'],
  ['a: 1\n---#next\nb: <<', [{ a: 1 }, { b: '<<' }], 'a comment may follow the separator at once'],
  [
    'a: 1\n<<: { a: 2, b: 2, 80: 2 }\nb: 3\n80: 3',
    [{ a: 2, b: 3, 80: 3 }],
    'a merge overwrites only the keys above it',
  ],
  ['<<: [{ a: 1 }, { a: 2, b: 2 }]', [{ a: 1, b: 2 }], 'the first map of a merged list wins'],
  ['[!!binary aGk=, !!str 5, !own 5]', [['hi', '5', '5']], 'a tag can make a string'],
] as const)
  test(title, () => assert.deepEqual(parseManifests(text), expected));

const LAUGHS = Array.from({ length: 30 }, (_, i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`);

for (const [text, message, what] of [
  ['{"a": 1}\n---\nb: [\n', /at line 4, column 1$/, 'invalid YAML after JSON'],
  ['name: {{ .Values.name }}', /render the template first/, "a chart's template"],
  [`a0: &a0 x\n${LAUGHS.join('\n')}`, /over a million values/, 'a billion aliases'],
  ['# a\n\uFEFFkind: A', /BOM before "kind"/, 'a BOM inside a document'],
  [
    'a: 1\n---\nkind: A\nmetadata: { b: 1, b: 2 }\n\uFEFFkind: B\nmetadata: {}',
    /a second object begins near line 5: put a line with --- before it/,
    'an object without a separator',
  ],
  ['a: &a [*a]', /over a million values/, 'a list that contains itself'],
] as const)
  test(`${what} is refused`, () => assert.throws(() => parseManifests(text), message));

test('a string that kubectl would read as another type is printed in quotes', () => {
  for (const text of ['no', 'y', 'On', '0644', '1e3', '1_000', '0X1f', '~', '<<', ''])
    assert.equal(printYaml({ a: text }), `a: "${text}"\n`);
  assert.equal(
    printYaml({ on: ['web', 1, true], b: undefined }),
    '"on":\n  - web\n  - 1\n  - true\n',
  );
});

const FENCE = 'remove the Markdown fence (```)';
const SPACE = 'replace the no-break space with a plain space';
const COMMENT = 'remove the comment, which JSON does not allow,';

for (const [what, text, advice, line, column] of [
  ['a fenced file', '```yaml\nkind: Pod\n```\n', FENCE, 1, 1],
  ['a fenced file with CRLF', '```yaml\r\nkind: Pod\r\n```\r\n', FENCE, 1, 1],
  ['an indented fence', '   ```\n   kind: Pod\n   ```\n', FENCE, 1, 1],
  ['fenced JSON', '```json\n{ "kind": "Pod" }\n```\n', FENCE, 1, 1],
  ['a closing fence below a README', 'a: |\n  ```sh\n  ls\n  ```\n```\n', FENCE, 5, 1],
  ['a no-break space after a colon', 'apiVersion:\u00a0v1\nkind: Pod\n', SPACE, 1, 12],
  ['a no-break space in an indent', 'a: "1\u00a0km"\nb:\n\u00a0 c: 1\n  d: 2\n', SPACE, 3, 1],
  ['a no-break space in JSON', '{\n\u00a0 "a": {\u00a0"b": "c, d: [" }\n}', SPACE, 2, 1],
  ['a comment above JSON', '// the shop\n{\n  "kind": "Pod"\n}\n', COMMENT, 1, 1],
  ['a comment in JSON', '{\n  "a": "http://b", // why\n  "kind": "Pod"\n}', COMMENT, 2, 20],
  ['a block comment in JSON', '{ "a": 1, /* why */ "kind": "Pod" }', COMMENT, 1, 11],
  ['a comment after a number', '{\n  "replicas": 3 // three\n}', COMMENT, 2, 17],
  ['a comment below JSON', '{ "kind": "Pod" }\n// the end\n', COMMENT, 2, 1],
] as const)
  test(`the error names ${what}`, () =>
    assert.throws(() => parseManifests(text), {
      message: `${advice} at line ${line}, column ${column}`,
    }));

for (const [what, text] of [
  ['a fence in a README', 'a: |\n  ```sh\n  ls\n  ```\nb: c: d\n'],
  ['a no-break space in a text', 'a: 1\u00a0km\nb: c: d\n'],
  ['two slashes in a script', 'a: |\n  // why\nb: c: d\n'],
] as const)
  test(`${what} is not blamed for another typo`, () =>
    assert.throws(() => parseManifests(text), /^Error: bad indentation of a mapping entry/));

test('YAML that begins like JSON may have slashes in its values', () => {
  assert.deepEqual(parseManifests(`{ "a": 'b // c', "d": /* } # why\n---\ne: |\n  // f\n`), [
    { a: 'b // c', d: '/*' },
    { e: '// f\n' },
  ]);
});
