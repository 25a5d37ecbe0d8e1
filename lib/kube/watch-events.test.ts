import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import fc from 'fast-check';
import { eventsOf, linesOf } from './watch-events.ts';

const metadata = { name: 'a', namespace: 'shop', uid: 'u1', resourceVersion: '7' };
const read = (line: unknown) => {
  const body = Readable.from([
    Buffer.from(`${typeof line === 'string' ? line : JSON.stringify(line)}
`),
  ]);
  return Readable.from(eventsOf('WATCH /x', body)).toArray();
};

for (const [type, kind] of [
  ['ADDED', 'put'],
  ['MODIFIED', 'put'],
  ['DELETED', 'drop'],
] as const) {
  test(`${type} is a ${kind}`, async () => {
    assert.deepEqual(await read({ type, object: { metadata } }), [
      { kind, object: { metadata }, version: '7' },
    ]);
  });
}

test('a bookmark has a version and may mark the end of the initial list', async () => {
  const whole = { 'k8s.io/initial-events-end': 'true' };
  assert.deepEqual(
    await read({ type: 'BOOKMARK', object: { metadata: { resourceVersion: '9' } } }),
    [{ kind: 'bookmark', version: '9', whole: false }],
  );
  assert.deepEqual(
    await read({
      type: 'BOOKMARK',
      object: { metadata: { resourceVersion: '9', annotations: whole } },
    }),
    [{ kind: 'bookmark', version: '9', whole: true }],
  );
});

test('an ERROR event throws its Status', async () => {
  const object = {
    kind: 'Status',
    code: 410,
    reason: 'Expired',
    message: 'too old resource version: 1 (7)',
  };
  await assert.rejects(read({ type: 'ERROR', object }), {
    status: 410,
    reason: 'Expired',
    message: 'WATCH /x: 410 Expired: too old resource version: 1 (7)',
  });
});

for (const [line, message] of [
  ['{"type":"ADDED","object":{"data":{"password":"hunter2"', 'is not a JSON object'],
  ['"hunter2"', 'is not a JSON object'],
  ['null', 'is not a JSON object'],
  ['{"type":"ADDED","object":{}}', 'has no resourceVersion'],
  ['{"type":"ADDED","object":{"metadata":{"resourceVersion":"1"}}}', 'has no name or uid'],
  [`{"type":"RENAMED","object":{"metadata":${JSON.stringify(metadata)}}}`, 'has an unknown type'],
] as const) {
  test(`a line that ${message} ends the watch, and is not quoted: ${line.slice(0, 20)}`, async () => {
    await assert.rejects(read(line), { reason: 'Garbled', message: `a watch line ${message}` });
  });
}

const TEXT = '{"a":"ü"}\n{"b":"日本語 🚀"}\n\n{"c":1}\n';
const readLines = (chunks: readonly Uint8Array[]) =>
  Readable.from(linesOf(Readable.from(chunks))).toArray();

test('lines are reassembled from any chunk boundaries, even inside a character', async () => {
  const bytes = Buffer.from(TEXT);
  await fc.assert(
    fc.asyncProperty(fc.array(fc.nat(bytes.length)), async (cuts) => {
      const edges = [0, ...cuts.toSorted((a, b) => a - b), bytes.length];
      const chunks = edges.slice(1).map((to, i) => bytes.subarray(edges[i], to));
      assert.deepEqual(await readLines(chunks), TEXT.split('\n').slice(0, -1));
    }),
  );
});

test('reading a long buffered list yields to the event loop', async () => {
  let turns = 0;
  let nextTurn = setImmediate(function count() {
    turns += 1;
    nextTurn = setImmediate(count);
  });
  const chunk = Buffer.from(`${'x'.repeat(1_000)}\n`.repeat(100));
  await readLines(Array.from({ length: 200 }, () => chunk));
  clearImmediate(nextTurn);
  assert.ok(turns > 5, `${turns} turns`);
});

test('a line that was cut off at the end is dropped', async () => {
  assert.deepEqual(await readLines([Buffer.from('{"a":1}\n{"b":')]), ['{"a":1}']);
});

for (const [what, chunks] of [
  ['whole', ['12345678901\n1234567890\n']],
  ['in pieces', ['123456', '78901\n12345', '67890\n']],
  ['in many pieces', ['123456', '78901', '2', '\n1234567890\n']],
] as const) {
  test(`an oversized line is skipped, and the next one is read (${what})`, async () => {
    const lines = [];
    for await (const line of linesOf(Readable.from(chunks.map((chunk) => Buffer.from(chunk))), 10))
      lines.push(line);
    assert.deepEqual(lines, [null, '1234567890']);
  });
}

test('invalid UTF-8 does not end the stream', async () => {
  assert.deepEqual(await readLines([Buffer.from([0x22, 0xff, 0x22, 10, 0x31, 10])]), [
    '"\ufffd"',
    '1',
  ]);
});
