/**
 * Fuzzes the frames that the operator receives. Each must be accepted, be ignored, or close the
 * stream with a reason.
 *
 * `nearly` serializes a valid frame, and sometimes mutates a few of its fields or bytes. A
 * conversation is the sequence of frames on one stream. docs/design/protocol.md describes the
 * frames.
 */

import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import fc from 'fast-check';
import type { WebSocket } from 'ws';
import { createAllowance } from '../../../lib/limits/limiters.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import type { Ack, Hello } from '../../../lib/protocol/protocol.ts';
import { ENDINGS } from '../../../operator/link/counters.ts';
import { createAssignmentEncoder } from '../../../operator/link/encode-assignments.ts';
import { createSession } from '../../../operator/link/pod-stream.ts';
import { isSameTry } from '../../../operator/link/report.ts';
import { MAX_FRAME_BYTES } from '../../../operator/link/sidecar-frames.ts';
import { aHello, anAssignment, aPod } from '../../../operator/link/testing/a-link.ts';
import { NO_COUNTERS } from '../../../operator/link/testing/no-counters.ts';
import { nearly } from './mutate.ts';
import { FRAMES, fuzzConversations } from './rounds.ts';

const files = { conf: Buffer.from('one'), empty: Buffer.alloc(0) };
const sentAssign = { type: 'assign', epoch: [5, 2], ...anAssignment('r1', files) } as const;
const { content } = sentAssign;

const agoMs = fc.constantFrom(0, 7, 0.5);
/**
 * An ack of `sentAssign` is valid from [5, 1], when its attempt was first sent, to [5, 2]. The
 * other epochs are too old or too new.
 */
const epoch = fc.constantFrom([5, 1], [5, 2], [5, 3], [4, 9], [1e9, 0]);
const attemptFields = {
  content: fc.constant(content),
  revision: fc.constantFrom('r1', 'r2'),
  attempt: fc.constantFrom('1.1', '2.r1'),
};
const message = fc.constantFrom(
  'no',
  'it said: \u001b[31mno\n',
  'x'.repeat(3_000),
  '\u202e'.repeat(50),
);
const aGoodHello = fc
  .record({
    epoch: fc.option(epoch),
    running: fc.option(
      fc.record({
        content: fc.constant(content),
        revision: fc.constant('r1'),
        proof: fc.constant('Booted'),
        agoMs,
      }),
    ),
    refused: fc.option(fc.record({ ...attemptFields, message, agoMs })),
    trying: fc.option(fc.record(attemptFields)),
    booted: fc.boolean(),
  })
  .map((fields) => aHello(fields as unknown as Partial<Hello>));
const aWant = fc.record({
  type: fc.constant('want'),
  epoch,
  files: fc.oneof(
    fc.array(
      fc.record({
        source: fc.constant('configmaps/web'),
        key: fc.constantFrom('conf', 'empty', 'other'),
      }),
      { maxLength: 3 },
    ),
    fc.array(fc.nat(3), { maxLength: 3 }),
    fc.constant('list'),
  ),
});
const anAck = fc.record({
  type: fc.constant('ack'),
  epoch,
  ...attemptFields,
  outcome: fc.oneof(
    fc.record({
      kind: fc.constant('applied'),
      proof: fc.constantFrom('Delivered', 'Confirmed'),
      agoMs,
    }),
    fc.record({ kind: fc.constant('refused'), message, agoMs }),
  ),
  running: fc.option(fc.constant(content)),
  firedAt: fc.option(fc.constant(17)),
  tookMs: fc.option(fc.constant(20)),
});
const anAnswer = fc.record({
  type: fc.constant('answer'),
  id: fc.constantFrom(1, 2),
  wrong: fc.option(message),
});
const aFrame = fc.record({
  bytes: nearly(
    fc.oneof(
      { weight: 1, arbitrary: aGoodHello },
      { weight: 1, arbitrary: anAnswer },
      { weight: 2, arbitrary: aWant },
      { weight: 3, arbitrary: anAck },
    ),
  ),
  isBinary: fc.integer({ min: 0, max: 30 }).map((n) => n === 0),
});
const aConversation = fc.record({
  startsWithHello: fc.integer({ min: 0, max: 9 }).map((n) => n > 0),
  frames: fc.array(aFrame, { minLength: 1, maxLength: 20 }),
});

test(`the operator survives ${FRAMES} fuzzed frames without leaking memory, and malformed ones have no effect`, async (t) => {
  const { frames, grownMb } = await fuzzConversations(
    aConversation,
    ({ startsWithHello, frames: incoming }) => {
      const { stream, hellos, acks, closes } = aStream(startsWithHello);
      let delivered = 0;
      for (const { bytes, isBinary } of incoming) {
        if (bytes.length > MAX_FRAME_BYTES || closes.length > 0) break; // ws would not give it to us.
        const effects = hellos.length + acks.length;
        stream.emit('message', bytes, isBinary);
        delivered += 1;
        if (closes.length > 0)
          assert.equal(hellos.length + acks.length, effects, 'what ended the stream had no effect');
      }
      assert.ok(closes.length <= 1, 'it ends once');
      for (const { code, says } of closes) {
        assert.ok(Object.values(ENDINGS).some((ending) => ending.code === code));
        assert.match(says, /^[\x20-\x7e]{1,123}$/, 'a reason that fits into a close frame');
      }
      const answers = acks.filter((ack) => startsWithHello && isSameTry(sentAssign, ack));
      assert.ok(answers.length <= 1, 'an assignment is answered once');
      for (const { epoch: at } of answers) assert.ok(at[0] === 5 && at[1] >= 1 && at[1] <= 2);
      // A hello may name an attempt from an earlier stream. After an assignment, only its refusal
      // counts.
      const earlier = hellos.flatMap(({ trying }) => trying ?? []);
      const lateAcks = acks.filter((ack) => !answers.includes(ack));
      assert.ok(lateAcks.length <= earlier.length, 'an earlier attempt is answered once');
      for (const ack of lateAcks) {
        assert.ok(earlier.some((it) => isSameTry(it, ack)));
        assert.ok(!startsWithHello || ack.outcome.kind === 'refused');
      }
      for (const words of [
        ...acks.map((ack) => (ack.outcome.kind === 'refused' ? ack.outcome.message : '')),
        ...hellos.map((it) => it.refused?.message ?? ''),
      ]) {
        assert.doesNotMatch(words, /[\p{Cc}\p{Cf}\p{Cs}]/u);
        assert.ok(words.length <= 8 * 1024);
      }
      stream.emit('close');
      return Math.max(1, delivered);
    },
  );
  t.diagnostic(`${frames} frames, live memory grew by ${grownMb.toFixed(1)} MB`);
  assert.ok(grownMb < 20, `live memory grew by ${grownMb} MB`);
});

/** A session on a fake socket. With `startsWithHello`, the pod has already been assigned r1. */
function aStream(startsWithHello: boolean) {
  const clock = turnedClock();
  const hellos: Hello[] = [];
  const acks: Ack[] = [];
  const closes: { code: number; says: string }[] = [];
  const stream = Object.assign(new EventEmitter(), {
    OPEN: 1,
    readyState: 1,
    bufferedAmount: 0,
    send: (_data: unknown, _options: unknown, done?: (error?: Error) => void) => done?.(),
    close: (code: number, says: string) => void closes.push({ code, says }),
    terminate: () => {},
  });
  const noop = () => {};
  const { countFrame } = createAllowance(clock);
  const session = createSession({
    pod: aPod('1'),
    stream: stream as unknown as WebSocket,
    clock,
    log: { debug: noop, info: noop, warn: noop, error: noop },
    counters: NO_COUNTERS,
    countFrame,
    turn: async () => noop,
    listOf: () => null,
    encode: createAssignmentEncoder(),
    hello: (hello) => void hellos.push(hello),
    ack: (ack) => void acks.push(ack),
    reloading: noop,
    serving: noop,
    reads: noop,
    answer: noop,
    checked: () => {},
    left: noop,
  });
  if (startsWithHello) {
    stream.emit('message', Buffer.from(JSON.stringify(aHello())), false);
    session.sendAssign(sentAssign, [5, 1], ({ key }) => files[key as keyof typeof files]);
    hellos.length = 0;
  }
  return { stream, hellos, acks, closes };
}
