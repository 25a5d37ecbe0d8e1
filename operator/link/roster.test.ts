/**
 * Tests the roster, which holds each pod's stream, assignment and report on the leader. In `sent`,
 * 'r1 at 5.2' is revision r1 at the epoch [5, 2]: 5 Lease transitions, sequence number 2. A pod
 * "outranks" the leader if it has seen a higher epoch.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { turnedClock } from '../../lib/process/testing/turned-clock.ts';
import type { Ack, Assign, Epoch, Hello } from '../../lib/protocol/protocol.ts';
import type { Session, StreamEvents } from './pod-stream.ts';
import { type Assignment, createRoster } from './roster.ts';
import { aHello, anAssignment, aPod } from './testing/a-link.ts';

const r1 = anAssignment('r1', { conf: 'one' }, { attempt: '1.1' });
const r2 = anAssignment('r2', { conf: 'two' }, { attempt: '2.1' });

test('a repeated assignment is sent only once', () => {
  const { roster, connect } = aRoster();
  const stream = connect('1');
  for (let i = 0; i < 3; i++) roster.assign('1', r1, noBytes);
  roster.assign('1', { ...r1, containerId: 'another' }, noBytes);
  assert.deepEqual(stream.sent, ['r1 at 5.1']);
});

test('another revision, attempt or content is sent, with a higher epoch', () => {
  const { roster, connect } = aRoster();
  const stream = connect('1');
  roster.assign('1', r1, noBytes);
  roster.assign('1', r2, noBytes);
  roster.assign('1', { ...r2, attempt: '2.2' }, noBytes);
  roster.assign('1', { ...r2, content: r1.content, attempt: '2.2' }, noBytes);
  assert.deepEqual(stream.sent, ['r1 at 5.1', 'r2 at 5.2', 'r2 at 5.3', 'r2 at 5.4']);
});

test('files are not enclosed for a pod that already runs them', () => {
  const { roster, connect } = aRoster();
  const enclosed = { abc: 'b25l' };
  const running = { content: r1.content, revision: 'r1', proof: 'Delivered', agoMs: 0 } as const;
  const [has, lacks] = [connect('1', { running }), connect('2')];
  for (const uid of ['1', '2']) roster.assign(uid, { ...r1, enclosed }, noBytes);
  assert.deepEqual([has.assign?.enclosed, lacks.assign?.enclosed], [undefined, enclosed]);
});

test('a pod that connects later gets its assignment after its hello', () => {
  const { roster, connect } = aRoster();
  roster.assign('1', r1, noBytes);
  const stream = connect('1', null);
  assert.deepEqual(stream.sent, []);
  stream.events.hello(aHello());
  assert.deepEqual(stream.sent, ['r1 at 5.1']);
  assert.equal(roster.report('1')?.asked?.revision, 'r1');
});

test('a second stream gets no assignment before its own hello', () => {
  const { roster, connect } = aRoster();
  connect('1');
  const second = connect('1', null);
  roster.assign('1', r1, noBytes);
  assert.deepEqual(second.sent, []);
});

test('a pending assignment is resent after a reconnect and keeps its original time', () => {
  const { roster, connect, clock } = aRoster();
  const first = connect('1');
  roster.assign('1', r1, noBytes);
  const { at } = roster.report('1')?.asked ?? {};
  first.leave();
  assert.deepEqual(roster.report('1')?.link, { kind: 'away', since: clock.now() });
  clock.turn(1_000);
  const second = connect('1', { epoch: [5, 1] });
  assert.deepEqual(second.sent, ['r1 at 5.2']);
  assert.deepEqual(second.since, [5, 1]);
  assert.equal(roster.report('1')?.asked?.at, at);
});

test('an assignment of the revision that a pod already runs is not pending', () => {
  const { roster, connect, acks, changed } = aRoster();
  const stream = connect('1', {
    running: { content: r1.content, revision: 'r1', proof: 'Confirmed', agoMs: 60_000 },
  });
  roster.assign('1', r1, noBytes);
  assert.deepEqual(
    stream.sent,
    ['r1 at 5.1'],
    'the new epoch makes the pod refuse the previous leader',
  );
  const report = roster.report('1');
  assert.equal(report?.asked, null);
  changed.length = 0;
  stream.ack(r1, { kind: 'applied', proof: 'Confirmed', agoMs: 60_000 });
  assert.equal(roster.report('1'), report);
  assert.deepEqual(acks, []);
  assert.deepEqual(changed, []);
});

test('an ack is reported exactly once, even if the hello already showed its result', () => {
  const { roster, connect, acks, logged } = aRoster();
  connect('1');
  roster.assign('1', r1, noBytes);
  const second = connect('1', {
    running: { content: r1.content, revision: 'r1', proof: 'Confirmed', agoMs: 0 },
  });
  assert.equal(roster.report('1')?.asked, null);
  second.ack(r1, { kind: 'applied', proof: 'Confirmed', agoMs: 0 });
  second.ack(r1, { kind: 'applied', proof: 'Confirmed', agoMs: 0 });
  assert.deepEqual(acks, ['1 r1 applied']);
  assert.deepEqual(logged.at(-1), {
    message: 'pod applied',
    fields: {
      namespace: 'shop',
      pod: 'web-1',
      revision: 'r1',
      attempt: '1.1',
      firedAt: 17,
      tookMs: 20,
      proof: 'Confirmed',
    },
  });
});

test('a refusal is reported with the message from the app', () => {
  const { roster, connect, logged } = aRoster();
  const stream = connect('1');
  roster.assign('1', r1, noBytes);
  stream.ack(r1, { kind: 'refused', message: 'unknown key "timeot"', agoMs: 0 });
  assert.equal(roster.report('1')?.refused?.message, 'unknown key "timeot"');
  assert.equal(logged.at(-1)?.message, 'pod refused');
});

test("a refusal keeps its clauses, and an older sidecar's refusal gets them", () => {
  const clauses = [{ kind: 'Plain', semicolons: 1 }, { kind: 'Back' }] as const;
  for (const said of [{ message: 'a; b; c', clauses }, { message: 'a; b; back on r0' }]) {
    const { roster, connect } = aRoster();
    const stream = connect('1');
    roster.assign('1', r1, noBytes);
    stream.ack(r1, { kind: 'refused', ...said, agoMs: 0 });
    assert.deepEqual(roster.report('1')?.refused?.clauses, clauses);
  }
});

test('the roster does not log digests', () => {
  const { roster, connect, logged } = aRoster();
  const stream = connect('1', {
    running: { content: r2.content, revision: 'r2', proof: 'Confirmed', agoMs: 0 },
  });
  roster.assign('1', r1, noBytes);
  stream.ack(r1, { kind: 'applied', proof: 'Confirmed', agoMs: 0 });
  stream.leave();
  const text = JSON.stringify(logged);
  for (const digest of [r1.content, r2.content, r1.files[0]?.sha256 ?? '?'])
    assert.ok(!text.includes(digest));
  assert.equal(logged.length, 3);
});

test('a pod that has seen a higher epoch is assigned nothing until the Lease is raised above it', () => {
  const { roster, connect, counted } = aRoster();
  const stream = connect('1', { epoch: [9, 4] });
  roster.assign('1', r1, noBytes);
  assert.deepEqual([stream.sent, counted], [[], ['outranked hello']]);
  assert.deepEqual(roster.outrankedBy(), [9, 4]);
  roster.lead(10);
  assert.deepEqual(stream.sent, ['r1 at 10.1']);
  assert.equal(roster.outrankedBy(), null);
});

test('an epoch far above ours is logged as untrusted, and only that pod gets no assignment', () => {
  const { roster, connect, logged } = aRoster();
  const stream = connect('1', { epoch: [106, 0] });
  roster.assign('1', r1, noBytes);
  roster.assign('2', r1, noBytes);
  assert.equal(roster.outrankedBy(), null);
  assert.deepEqual([stream.sent, connect('2').sent], [[], ['r1 at 5.1']]);
  const warning =
    'pod has seen a higher epoch than ours: the epoch of this pod is not trusted, so the pod gets no edits. If the Lease was deleted, raise its leaseTransitions and restart the operator: see the steps in docs/operations/troubleshooting.md';
  assert.deepEqual(logged.find(({ message }) => message === warning)?.fields, {
    namespace: 'shop',
    pod: 'web-1',
    seen: [106, 0],
    epoch: [5, 0],
  });
});

test('a pod outranks a recreated Lease that has the same number of transitions', () => {
  const { roster, connect } = aRoster();
  const stream = connect('1', { epoch: [5, 7] });
  roster.assign('1', r1, noBytes);
  assert.deepEqual(roster.outrankedBy(), [5, 7]);
  assert.deepEqual(stream.sent, []);
});

test('an epoch refusal is counted, does not refuse the revision, and is retried after the Lease is raised', () => {
  const { roster, connect, counted, acks } = aRoster();
  const stream = connect('1');
  roster.assign('1', r1, noBytes);
  stream.ack(r1, {
    kind: 'refused',
    message: 'epoch 5.1 is lower than 6.3',
    seen: [6, 3],
    agoMs: 0,
  });
  assert.deepEqual(counted, ['outranked ack']);
  const { refused, asked } = roster.report('1') ?? {};
  assert.deepEqual([refused, asked?.attempt, acks], [null, '1.1', []]);
  roster.assign('1', r2, noBytes);
  assert.deepEqual(roster.outrankedBy(), [6, 3]);
  roster.lead(7);
  assert.deepEqual(stream.sent, ['r1 at 5.1', 'r2 at 7.1']);
});

test('an epoch refusal does not refuse the revision, even after our epoch was raised', () => {
  const { roster, connect, acks } = aRoster();
  const stream = connect('1');
  roster.assign('1', r1, noBytes);
  roster.lead(7);
  stream.ack(r1, {
    kind: 'refused',
    message: 'epoch 5.1 is lower than 6.3',
    seen: [6, 3],
    agoMs: 0,
  });
  const { refused, asked } = roster.report('1') ?? {};
  assert.deepEqual([refused, asked?.attempt, acks], [null, '1.1', []]);
});

test('a pod that reconnects to the same leader does not outrank it', () => {
  const { roster, connect } = aRoster();
  connect('1');
  roster.assign('1', r1, noBytes);
  assert.deepEqual(connect('1', { epoch: [5, 1] }).sent, ['r1 at 5.2']);
  assert.equal(roster.outrankedBy(), null);
});

test('a new attempt at the running revision is sent only after a refusal', () => {
  const running = { content: r1.content, revision: 'r1', proof: 'Confirmed', agoMs: 0 } as const;
  const { roster, connect } = aRoster();
  const stream = connect('1', { running });
  roster.assign('1', r1, noBytes);
  roster.assign('1', { ...r1, attempt: '2.1' }, noBytes);
  assert.deepEqual(stream.sent, ['r1 at 5.1']);

  const other = connect('2');
  roster.assign('2', r1, noBytes);
  // These are the first files of the pod, so it had nothing to roll back to.
  other.ack(r1, { kind: 'refused', message: 'no', agoMs: 0 }, r1.content);
  roster.assign('2', { ...r1, attempt: '1.2' }, noBytes);
  assert.deepEqual(other.sent, ['r1 at 5.2', 'r1 at 5.3']);
});

test('all assignments are resent after the Lease is raised', () => {
  const { roster, connect } = aRoster();
  const stream = connect('1');
  roster.assign('1', r1, noBytes);
  roster.lead(6);
  assert.deepEqual(stream.sent, ['r1 at 5.1', 'r1 at 6.1']);
  assert.deepEqual(stream.since, [5, 1]);
});

test('reports and assignments are dropped when the Lease is lost', () => {
  const { roster, connect } = aRoster();
  const stream = connect('1');
  roster.assign('1', r1, noBytes);
  roster.follow();
  assert.deepEqual(stream.ended, ['not_leader']);
  roster.lead(7);
  assert.equal(roster.report('1'), undefined);
  assert.deepEqual(connect('1').sent, []);
});

test('the assignment of a forgotten pod is not sent when that uid connects', () => {
  const { roster, connect } = aRoster();
  roster.assign('1', r1, noBytes);
  roster.forget('1');
  assert.deepEqual(connect('1').sent, []);
});

test('onChange is called for each change of a report, but not for a repetition', () => {
  const { roster, connect, changed } = aRoster();
  const stream = connect('1');
  roster.assign('1', r1, noBytes);
  roster.assign('1', r1, noBytes);
  stream.ack(r1, { kind: 'applied', proof: 'Confirmed', agoMs: 0 });
  stream.leave();
  assert.deepEqual(
    changed,
    ['hello', 'asked', 'acked', 'away'].map(() => '1'),
  );
});

test('an unchanged hello is neither reported nor logged', () => {
  const { roster, connect, changed, logged, clock } = aRoster();
  const running = { content: r1.content, revision: 'r1', proof: 'Confirmed' } as const;
  const stream = connect('1', { running: { ...running, agoMs: 2 } });
  clock.turn(10_000);
  stream.events.hello(aHello({ running: { ...running, agoMs: 10_000 } }));
  assert.deepEqual([changed.length, logged.length], [1, 1]);
  for (const change of [
    { running: { ...running, agoMs: 5 } },
    { running: { ...running, agoMs: 5 }, booted: false },
    {},
  ])
    stream.events.hello(aHello(change));
  assert.deepEqual([changed.length, logged.length], [4, 4]);
  assert.equal(roster.report('1')?.running, null);
});

test('an assignment that could not be sent on a closing stream is not pending', () => {
  const { roster, connect } = aRoster();
  const stream = connect('1');
  stream.failSends();
  roster.assign('1', r1, noBytes);
  assert.equal(roster.report('1')?.asked, null);
});

const noBytes = () => Buffer.alloc(0);

/** A roster that leads with 5 Lease transitions, so its epochs are 5.1, 5.2 and so on. */
function aRoster() {
  const clock = turnedClock();
  const changed: string[] = [];
  const acks: string[] = [];
  const counted: string[] = [];
  const logged: { message: string; fields: object }[] = [];
  const recordLog = (fields: object, message: string) => void logged.push({ message, fields });
  const roster = createRoster({
    clock,
    log: { debug: recordLog, info: recordLog, warn: recordLog, error: recordLog },
    counters: { acked: () => {}, outranked: (by) => counted.push(`outranked ${by}`) },
    onChange: (uid) => changed.push(uid),
    onAck: ({ uid }, { revision, outcome }) => acks.push(`${uid} ${revision} ${outcome.kind}`),
  });
  roster.lead(5);
  return {
    roster,
    clock,
    changed,
    acks,
    counted,
    logged,
    /** Opens a stream and sends a hello, unless `hello` is null. */
    connect: (uid: string, hello: Partial<Hello> | null = {}) => {
      const stream = aStream();
      roster.welcome(aPod(uid), stream.open);
      if (hello !== null) stream.events.hello(aHello(hello));
      return stream;
    },
  };
}

/** A fake session that records the assignments sent on it. */
function aStream() {
  const sent: string[] = [];
  const ended: string[] = [];
  let events: StreamEvents | null = null;
  let greeted = false;
  let broken = false;
  let last: { assign: Assign; since: Epoch } | null = null;
  const session: Session = {
    isGreeted: () => greeted,
    sendAssign: (assign, since) => {
      if (broken) return false;
      last = { assign, since };
      sent.push(`${assign.revision} at ${assign.epoch.join('.')}`);
      return true;
    },
    lastAssign: () => last?.assign ?? null,
    trust: () => {},
    ask: () => {},
    tell: () => {},
    end: (ending) => ended.push(ending),
  };
  return {
    sent,
    ended,
    open: (handlers: StreamEvents) => {
      events = {
        ...handlers,
        hello: (hello) => {
          greeted = true;
          handlers.hello(hello);
        },
      };
      return session;
    },
    get events(): StreamEvents {
      assert.ok(events);
      return events;
    },
    get assign() {
      return last?.assign;
    },
    /** The epoch at which the latest attempt was first sent. */
    get since() {
      return last?.since;
    },
    failSends: () => {
      broken = true;
    },
    leave: () => events?.left(),
    ack: ({ revision, content, attempt }: Assignment, outcome: Ack['outcome'], running = content) =>
      events?.ack({
        type: 'ack',
        epoch: [5, 1],
        revision,
        content,
        attempt,
        outcome,
        running,
        firedAt: 17,
        tookMs: 20,
      }),
  };
}
