import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  digestOf,
  ENCLOSED_BYTES,
  enclosedOf,
  revisionOf,
  type SourceContent,
  type SourceFile,
} from './content.ts';
import { keptName, stableName } from './revisions.ts';
import { configMap, secret } from './source-kinds.ts';

const key = Buffer.alloc(32, 7);
const file = (name: string, text: string): SourceFile => ({ key: name, bytes: Buffer.from(text) });
const source = (name: string, ...files: SourceFile[]): SourceContent => ({
  kind: 'ConfigMap',
  name,
  digest: digestOf(files, key),
  files,
});

test('the revision does not depend on the order of the sources', () => {
  const [a, b] = [source('a', file('x', '1')), source('b', file('y', '2'))];
  assert.equal(revisionOf([a, b]).name, revisionOf([b, a]).name);
  assert.equal(revisionOf([a, b]).content, revisionOf([b, a]).content);
  assert.notEqual(revisionOf([a, b]).name, revisionOf([a, source('b', file('y', '3'))]).name);
});

test('a missing optional source and an empty source give different revisions', () => {
  const absent: SourceContent = { kind: 'ConfigMap', name: 'a', digest: null, files: [] };
  assert.notEqual(revisionOf([absent]).name, revisionOf([source('a')]).name);
});

test('bytes that move from one key to the next give another digest', () => {
  assert.notEqual(
    digestOf([file('a', 'bc'), file('d', '')], key),
    digestOf([file('a', 'b'), file('d', 'c')], key),
  );
});

test('a digest is keyed, so its content cannot be found by guessing', () => {
  const other = Buffer.alloc(32, 8);
  const files = [file('password', 'hunter2')];
  assert.notEqual(digestOf(files, key), digestOf(files, other));
});

test('a digest does not depend on the order of the files', () => {
  const files = [file('a', '1'), file('b', '2')];
  assert.equal(digestOf(files, key), digestOf(files.toReversed(), key));
});

test('a copy preserves the exact bytes: invalid UTF-8, NUL, BOM, CRLF and empty files', () => {
  const files = [
    file('text', 'a\r\nb'),
    file('bom', '\uFEFFx'),
    file('nul', 'a\0b'),
    file('empty', ''),
    { key: 'binary', bytes: Buffer.from([0xff, 0xfe, 0x00, 0x80]) },
  ];
  const metadata = { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1' };
  for (const kind of [configMap, secret]) {
    const back = kind.filesOf({ metadata, ...kind.bodyOf(files) });
    assert.deepEqual(
      back.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
      files.toSorted((a, b) => (a.key < b.key ? -1 : 1)),
    );
  }
});

test('the names of copies are valid and fit into 253 characters', () => {
  const long = `${'a'.repeat(199)}.${'b'.repeat(53)}`;
  assert.equal(keptName('web', '0123456789abcdef'), 'web-0123456789abcdef');
  assert.equal(keptName(long, '0123456789abcdef'), `${'a'.repeat(199)}-0123456789abcdef`);
  assert.equal(stableName('web'), 'web-stable');
  assert.ok(stableName(long).length <= 253);
});

const aRevision = (...files: readonly Buffer[]) =>
  revisionOf([
    {
      kind: 'ConfigMap',
      name: 'web',
      digest: 'abc',
      files: files.map((bytes, i) => ({ key: `${i}`, bytes })),
    },
  ]);

test('a small revision is enclosed in its assignment, byte for byte', () => {
  const revision = aRevision(Buffer.from('one'), Buffer.from([0, 255, 10]), Buffer.alloc(0));
  const enclosed = enclosedOf(revision) ?? {};
  for (const file of revision.files)
    assert.deepEqual(Buffer.from(enclosed[file.sha256] ?? '-', 'base64'), revision.bytes(file));
});

test('a revision over the size limit is not enclosed', () => {
  assert.notEqual(enclosedOf(aRevision(Buffer.alloc(ENCLOSED_BYTES))), null);
  assert.equal(enclosedOf(aRevision(Buffer.alloc(ENCLOSED_BYTES), Buffer.from('x'))), null);
});
