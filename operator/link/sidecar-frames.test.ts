/**
 * Tests the validation of the JSON frames that a sidecar sends: `hello` with its state, `want` to
 * request files, and `ack` with the result of an assignment.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ack, FromSidecar, Want } from '../../lib/protocol/protocol.ts';
import { escaped } from '../../lib/text/one-line.ts';
import { parseFrame } from './sidecar-frames.ts';
import { aHello, anAssignment } from './testing/a-link.ts';

const { content } = anAssignment('r1', { conf: 'one' });
const want: Want = {
  type: 'want',
  epoch: [1, 2],
  files: [{ source: 'secrets/tls', key: 'tls.key' }],
};
const ack: Ack = {
  type: 'ack',
  epoch: [1, 2],
  revision: '3f2a9c01d2e4b6a8',
  content,
  attempt: '7.1',
  outcome: { kind: 'refused', message: 'no', agoMs: 0.5 },
  running: null,
  firedAt: null,
  tookMs: null,
};
const hello = aHello({
  epoch: [1, 2],
  running: { content, revision: null, proof: 'Booted', agoMs: 3 },
});

for (const frame of [hello, want, ack] satisfies FromSidecar[])
  test(`parses a valid ${frame.type} frame unchanged`, () => {
    assert.deepEqual(parseFrame(bytesOf(frame)), { kind: 'frame', frame });
  });

test('unknown fields from a newer sidecar are ignored', () => {
  assert.deepEqual(parseFrame(bytesOf({ ...want, mood: 'good' })), { kind: 'frame', frame: want });
});

test('another protocol version is detected before the rest of the hello is validated', () => {
  assert.deepEqual(parseFrame(bytesOf({ type: 'hello', protocol: 2, news: [] })), {
    kind: 'other version',
    theirs: 2,
  });
});

for (const [what, frame, message] of [
  ['no JSON', 'hello', 'unreadable frame'],
  ['a JSON null', 'null', 'unreadable frame'],
  ['invalid UTF-8', Buffer.from([0xff, 0xfe, 0x00]), 'unreadable frame'],
  ['an unknown type', { type: 'shout' }, 'unreadable frame: type'],
  ['a frame type that only the operator sends', { type: 'ca', pem: '' }, 'unreadable frame: type'],
  ['an epoch with three numbers', { ...want, epoch: [1, 2, 3] }, 'unreadable frame: epoch'],
  ['a negative epoch', { ...ack, epoch: [-1, 0] }, 'unreadable frame: epoch.0'],
  ['an epoch that is a string', { ...hello, epoch: 'high' }, 'unreadable frame: epoch'],
  ['content that is not a digest', { ...ack, content: '../../etc' }, 'unreadable frame: content'],
  [
    'a path traversal',
    { ...want, files: [{ source: 'secrets/../x', key: 'k' }] },
    'unreadable frame: files.0.source',
  ],
  [
    'a key with a slash',
    { ...want, files: [{ source: 'secrets/tls', key: 'a/b' }] },
    'unreadable frame: files.0.key',
  ],
  [
    'more files than a revision has',
    { ...want, files: Array.from({ length: 351 }, () => want.files[0]) },
    'unreadable frame: files',
  ],
  [
    'an unknown proof',
    { ...ack, outcome: { kind: 'applied', proof: 'Trust me', agoMs: 0 } },
    'unreadable frame: outcome.proof',
  ],
  [
    'an outcome with a negative age',
    { ...ack, outcome: { kind: 'refused', message: 'no', agoMs: -1 } },
    'unreadable frame: outcome.agoMs',
  ],
  ['a revision with a newline', { ...ack, revision: 'r1\nr2' }, 'unreadable frame: revision'],
] as const)
  test(`refuses ${what}`, () => {
    assert.deepEqual(parseFrame(bytesOf(frame)), { kind: 'unreadable', message });
  });

test('a message from an app is escaped and truncated', () => {
  assert.equal(
    escaped('a\n\u001b[31mred\u202e \u{1f600}'),
    'a\\u{a}\\u{1b}[31mred\\u{202e} \u{1f600}',
  );
  const long = parseFrame(
    bytesOf({ ...ack, outcome: { kind: 'refused', message: 'x'.repeat(100_000), agoMs: 0 } }),
  );
  assert.ok(
    long.kind === 'frame' && long.frame.type === 'ack' && long.frame.outcome.kind === 'refused',
  );
  assert.equal(long.frame.outcome.message.length, 1024);
});

function bytesOf(frame: object | string): Buffer {
  if (Buffer.isBuffer(frame)) return frame;
  return Buffer.from(typeof frame === 'string' ? frame : JSON.stringify(frame));
}
