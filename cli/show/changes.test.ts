import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { SourceContent } from '../../lib/sources/content.ts';
import { listChanges, renderChanges } from './changes.ts';
import { matchLines } from './match-lines.ts';
import { plain } from './screen.ts';
import { listTemplateChanges } from './template-changes.ts';

function source(
  kind: SourceContent['kind'],
  files: Readonly<Record<string, string | Buffer>>,
): SourceContent {
  return {
    kind,
    name: 'web',
    digest: '0',
    files: Object.entries(files).map(([key, text]) => ({ key, bytes: Buffer.from(text) })),
  };
}
const config = (files: Parameters<typeof source>[1]) => [source('ConfigMap', files)];

test('equal revisions have an empty diff', () => {
  assert.equal(renderChanges(config({ a: '1\n' }), config({ a: '1\n' }), plain), '');
});

test('a Secret whose copy is gone is compared by its digest', () => {
  const gone = [{ ...source('Secret', {}), digest: '1', isGone: true }];
  assert.equal(renderChanges(gone, gone, plain), '');
  assert.equal(
    renderChanges(gone, [source('Secret', { a: '1' })], plain),
    'Secret web: changed, and its copy is no longer kept\n',
  );
});

test('a ConfigMap diff shows the changed lines with three lines of context', () => {
  const lines = (changed: string) =>
    ['1', '2', '3', '4', '5', `  ${changed}`, '7', '8', '9', '10', '11', '12', ''].join('\n');
  assert.equal(
    renderChanges(
      config({ conf: lines('old'), gone: 'x\n' }),
      config({ conf: lines('newer'), more: 'y\n' }),
      plain,
    ),
    `
ConfigMap web, conf: changed, 31 → 33 bytes
  …
  3
  4
  5
-   old
?   ^^^
+   newer
?   ^^^^^
  7
  8
  9
  …
ConfigMap web, gone: removed, 2 bytes
- x
ConfigMap web, more: new, 2 bytes
+ y
`.slice(1),
  );
});

test('a Secret diff shows only names and sizes', () => {
  const [before, after] = ['hunter2', 'hunter3'].map((password) => [
    source('Secret', { password }),
  ]);
  assert.equal(
    renderChanges(before ?? [], after ?? [], plain),
    'Secret web, password: changed, 7 bytes\n',
  );
});

test('binary data and escape sequences are not written to the terminal', () => {
  const shown = renderChanges(
    config({ b: Buffer.from([0xff, 0]), e: 'a' }),
    config({ b: Buffer.from([0xfe, 0]), e: '\u001b[2J' }),
    plain,
  );
  assert.equal(
    shown,
    'ConfigMap web, b: changed, 2 bytes\n  no text\nConfigMap web, e: changed, 1 → 4 bytes\n- a\n+ <U+001B>[2J\n',
  );
});

/** The removed and added lines, with each changed part in «». */
function marked(before: string | Buffer, after: string | Buffer): readonly string[] {
  return listChanges(config({ a: before }), config({ a: after }))
    .filter(({ kind }) => kind !== 'same' && kind !== 'bold')
    .map(
      ({ text, parts }) =>
        parts?.map((it) => (it.isChanged ? `«${it.text}»` : it.text)).join('') ?? text,
    );
}

for (const [before, after, lines, what] of [
  ['a 1; b 2; c 3', 'a 9; b 2; c 4', ['- a «1»; b 2; c «3»', '+ a «9»; b 2; c «4»'], 'two words'],
  ['a: 1', 'a: 1 ', ['- a: 1', '+ a: 1«·»'], 'a trailing space'],
  ['  a', '\ta', ['- «··»a', '+ «→»a'], 'a tab'],
  ['a\nb\n', 'a\r\nb\r\n', ['- a', '- b', '+ a«␍»', '+ b«␍»'], 'CRLF'],
  ['a 1\r\n', 'a 2\r\n', ['- a «1»', '+ a «2»'], 'a word in a CRLF file'],
  ['on', 'o\u200bn', ['- «on»', '+ «o<U+200B>n»'], 'a zero-width space'],
  ['a b', 'a\u00a0b', ['- a«·»b', '+ a«<U+00A0>»b'], 'a no-break space'],
  ['a', '\ufeffa', ['- a', '+ «<U+FEFF>»a'], 'a byte order mark'],
  ['é', 'e\u0301', ['- «<U+00E9>»', '+ «e<U+0301>»'], 'an accent of its own'],
  ['a\n', 'a', ['  …', '  (the line break at the end is removed)'], 'the last line break'],
  [
    'می\u200cروم 1',
    'می\u200cروم 2',
    ['- می\u200cروم «1»', '+ می\u200cروم «2»'],
    'a word beside a joiner',
  ],
] as const)
  test(`a diff marks ${what}`, () => assert.deepEqual(marked(before, after), lines));

test('a Latin-1 file is shown as text', () => {
  const lines = marked(
    Buffer.from('name = Müller', 'latin1'),
    Buffer.from('name = Möller', 'latin1'),
  );
  assert.deepEqual(lines.slice(0, 2), ['- name = «Müller»', '+ name = «Möller»']);
});

test('without colours, carets mark the changed part', () => {
  const shown = renderChanges(config({ a: 'port 80;' }), config({ a: 'port 81;' }), plain);
  assert.match(shown, /\n- port 80;\n\? {6}\^\^\n\+ port 81;\n\? {6}\^\^\n$/);
});

test('a line of 1 MiB shows the change and a little of its surroundings', () => {
  const half = '{"a":1},'.repeat(65_000);
  const [, added = ''] = marked(`${half}old${half}`, `${half}new${half}`);
  assert.match(added, /^.{100,200}«new».{50,150}$/);
});

test('a line of 1 MiB marks each of 30 changes', () => {
  const line = (value: string) => `${'{"a":1},'.repeat(4000)}${value},`.repeat(30);
  const [, added = ''] = marked(line('old'), line('new'));
  assert.equal(added.match(/«new»/g)?.length, 30);
  assert.ok(added.length < 10_000);
});

test('a file of 1 MiB shows only its changed lines, also if there are thousands', () => {
  const file = (step: number) =>
    Array.from({ length: 50_000 }, (_, i) => `key_${i}:\n  on: ${i % step === 0}`).join('\n');
  const removed = marked(file(100_000), file(10)).filter((line) => line.startsWith('-'));
  assert.equal(removed.length, 4999);
  assert.deepEqual(new Set(removed), new Set(['-   on: «false»']));
});

test('the blocks of any two files give both files back', () => {
  const lines = fc.array(fc.integer({ min: 0, max: 400 }).map(String), {
    maxLength: 400,
    size: 'max',
  });
  const givesBack = fc.property(lines, lines, (before, after) => {
    const blocks = matchLines(before, after);
    assert.deepEqual(
      blocks.flatMap((it) => ('same' in it ? it.same : it.removed)),
      before,
    );
    assert.deepEqual(
      blocks.flatMap((it) => ('same' in it ? it.same : it.added)),
      after,
    );
  });
  fc.assert(givesBack, { seed: 1, numRuns: 40 });
});

test('a template diff shows a changed variable, and hides what looks like a password', () => {
  const template = (level: string, password: string) => ({
    metadata: {
      labels: { 'pod-template-hash': level },
      annotations: { 'checksum/secret': password },
    },
    spec: {
      containers: [
        {
          args: ['--token', password, `--db-password=${password}`, `postgres://app:${password}@db`],
          env: [
            { name: 'LEVEL', value: level },
            { name: 'DB_PASSWORD', value: password },
          ],
        },
      ],
    },
  });
  const lines = listTemplateChanges(
    'Deployment web',
    template('info', 'hunter2'),
    template('debug', 'hunter3'),
  );
  const text = lines.map((line) => line.text).join('\n');
  assert.match(text, /^- +value: info\n\+ +value: debug$/m);
  assert.match(text, /^\+ +value: \(hidden value 2\)$/m);
  assert.doesNotMatch(text, /hunter|pod-template-hash/);
});

for (const text of [
  '--url=jdbc:postgresql://db/app?password=hunter2',
  'JAVA_OPTS="-Xmx1g -Ddb.password=hunter2" exec java',
  '--password=a;hunter2',
  '{"db":{"password":"a \\" hunter2"}}',
  'db:\n  password: hunter2',
  'exec app --password hunter2',
  'curl -H "Authorization: Bearer hunter2" http://localhost',
  'postgres://app:a/hunter2@db',
  'postgres://app:a@hunter2@db',
  'https://hunter2hunter2hunter2@git.example/repo',
  'API_KEY_PROD=hunter2',
])
  test(`a template diff hides the password in ${JSON.stringify(text)}`, () => {
    const lines = listTemplateChanges('Deployment web', {}, { args: [text] });
    assert.doesNotMatch(lines.map((line) => line.text).join('\n'), /hunter2/);
  });

test('a template diff hides any annotation about a Secret, and shows usual settings', () => {
  const spec = {
    image: 'example/auth:1.2',
    env: [{ name: 'MAX_TOKENS', value: '4096' }],
    args: ['https://npm.example:8443/@shop/web'],
    volumes: [{ secret: { secretName: 'db' } }],
  };
  const metadata = { annotations: { 'secret-checksum': 'hunter2' } };
  const lines = listTemplateChanges('Deployment web', {}, { metadata, spec });
  const hidden = lines.map(({ text }) => text).filter((text) => text.includes('hidden'));
  assert.deepEqual(hidden, ['+     secret-checksum: (hidden value 1)']);
});
