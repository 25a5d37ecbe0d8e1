/**
 * Fuzzes the sidecar's frame parser. Each frame must be accepted, ignored, or refused with a short
 * message. Stale frames must change nothing.
 *
 * `nearly` serializes a valid frame, and sometimes mutates a few of its fields or bytes. A
 * conversation is the sequence of frames on one stream.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { type Assign, contentOf, type Epoch } from '../../../lib/protocol/protocol.ts';
import { step } from '../../../sidecar/decide/decide.ts';
import { parseOperatorFrame } from '../../../sidecar/link/operator-frames.ts';
import { EMPTY_JOURNAL } from '../../../sidecar/state/journal.ts';
import type { SidecarState } from '../../../sidecar/state/work.ts';
import { anAssignment } from '../../../sidecar/testing/operator-double.ts';
import { nearly } from './mutate.ts';
import { FRAMES, fuzzConversations } from './rounds.ts';

const verify = fc.constantFrom(
  null,
  { kind: 'workers' },
  { kind: 'http', port: 80, path: '/', jsonPath: '$.v', equals: 'Revision' },
  {
    kind: 'http',
    port: 80,
    path: '/',
    jsonPath: null,
    equals: { source: 'configmaps/web', key: 'a' },
  },
);
const handle = fc.oneof(
  fc.record({
    kind: fc.constant('signal'),
    signal: fc.constantFrom('SIGHUP', 'SIGUSR2'),
    process: fc.constant('app'),
    container: fc.constant(null),
    verify,
  }),
  fc.record({
    kind: fc.constant('http'),
    port: fc.constant(80),
    path: fc.constant('/'),
    method: fc.constant('POST'),
    headers: fc.constant([{ name: 'a', value: 'b' }]),
    verify,
  }),
);
const anAssign = fc
  .record({
    handle,
    epoch: fc.constantFrom([5, 1], [5, 2], [4, 9], [6, 0]),
    bytes: fc.constantFrom('A', 'B'),
    attempt: fc.constantFrom('1.1', '2.1'),
  })
  .map(({ bytes, ...more }) =>
    anAssignment({ 'configmaps/web': { a: bytes }, 'secrets/tls': {} }, more as Partial<Assign>),
  );
const aQuestion = {
  type: 'question',
  id: 1,
  port: 80,
  path: '/',
  timeoutMs: 5000,
  access: {
    scheme: 'HTTP',
    ca: null,
    auth: { type: 'Basic', secret: 'login' },
    expect: { status: [200], jsonPath: null, matches: 'ok' },
  },
};
const aFrame = nearly(
  fc.oneof(
    { weight: 6, arbitrary: anAssign },
    { weight: 1, arbitrary: fc.constant(aQuestion) },
    { weight: 1, arbitrary: fc.constant({ type: 'ca', pem: 'PEM' }) },
  ),
);
const aConversation = fc.array(aFrame, { minLength: 1, maxLength: 20 });

test(`the sidecar survives ${FRAMES} fuzzed frames without leaking memory, and applies no malformed or stale one`, async (t) => {
  const { frames, grownMb } = await fuzzConversations(aConversation, (conversation) => {
    let pod: SidecarState = { journal: EMPTY_JOURNAL, next: null, ticket: 0 };
    for (const bytes of conversation) {
      const assign = parseAssign(bytes.toString('utf8'));
      if (assign === null) continue;
      assertValid(assign);
      const before = pod;
      const { effects, state: after } = step(pod, { kind: 'assign', assign }, 1);
      pod = after;
      if (isStale(assign.epoch, before.journal.epoch)) {
        assert.equal(after, before);
        assert.deepEqual(
          effects.map((effect) => (effect.do === 'ack' ? effect.ack.outcome.kind : effect.do)),
          ['refused'],
        );
      } else assert.deepEqual(after.journal.epoch, assign.epoch);
    }
    return conversation.length;
  });
  t.diagnostic(`${frames} frames, live memory grew by ${grownMb.toFixed(1)} MB`);
  assert.ok(grownMb < 20, `live memory grew by ${grownMb} MB`);
});

/** Returns null unless the frame is a valid assignment. */
function parseAssign(text: string): Assign | null {
  try {
    const frame = parseOperatorFrame(text);
    return frame?.type === 'assign' ? frame : null;
  } catch (error) {
    assert.ok(error instanceof Error);
    assert.match(
      error.message,
      /^[\x20-\x7e]{1,120}$/,
      'a sentence that fits into a close frame, and quotes nothing',
    );
    return null;
  }
}

/** Validates the assignment independently of the parser. */
function assertValid(assign: Assign): void {
  const { files, sources, epoch, timeoutMs, handle: parsedHandle } = assign;
  assert.equal(contentOf(files), assign.content);
  assert.ok(
    epoch.length === 2 && epoch.every((number) => Number.isSafeInteger(number) && number >= 0),
  );
  for (const source of [...sources, ...files.map((file) => file.source)])
    assert.match(source, /^(configmaps|secrets)\/[^/]+$/);
  for (const source of sources) assert.doesNotMatch(source, /\/\.{0,2}$/);
  for (const { bytes, mode, sha256 } of files) {
    assert.ok(bytes >= 0 && bytes <= 4 << 20 && mode >= 0 && mode <= 0o777);
    assert.match(sha256, /^[0-9a-f]{64}$/);
  }
  assert.ok(timeoutMs >= 1 && timeoutMs <= 86_400_000);
  if (parsedHandle.kind === 'signal')
    assert.match(String(parsedHandle['signal']), /^SIG(HUP|USR1|USR2|WINCH)$/);
  if (parsedHandle.kind === 'http')
    assert.ok(
      String(parsedHandle['path']).startsWith('/') &&
        Number(parsedHandle['port']) >= 1 &&
        Number(parsedHandle['port']) <= 65_535,
    );
  assert.ok(Buffer.byteLength(JSON.stringify(assign)) <= 4 * 256 * 1024);
}

function isStale(epoch: Epoch, seen: Epoch | null): boolean {
  return seen !== null && (epoch[0] < seen[0] || (epoch[0] === seen[0] && epoch[1] < seen[1]));
}
