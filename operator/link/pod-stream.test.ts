/**
 * Tests the WebSocket stream between the operator and one sidecar. The sidecar sends a `hello`,
 * gets an `assign` with the revision to run, requests its files with `want`, and reports the result
 * in an `ack`. `counted` lists the metrics that were incremented.
 */

import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { test } from 'node:test';
import { ALLOWED } from '../../lib/limits/limiters.ts';
import {
  type Ack,
  type Assign,
  CHUNK_BYTES,
  contentOf,
  type FileEntry,
  inOrder,
} from '../../lib/protocol/protocol.ts';
import type { Link } from './link.ts';
import { aHello, aLink, anAssignment, type aSidecar, until } from './testing/a-link.ts';

const noBytes = () => {
  throw new Error('nobody wants this');
};

test('files arrive unchanged and in the requested order, in frames of at most 256 KiB', async () => {
  const { link, join } = await leading();
  const files: Record<string, Buffer> = {
    big: randomBytes(1024 * 1024),
    odd: randomBytes(CHUNK_BYTES + 1),
    none: Buffer.alloc(0),
  };
  const sidecar = await join('1');
  link.assign('1', anAssignment('r1', files), ({ key }) => files[key] ?? noBytes());
  const { epoch } = await sidecar.assigned();
  sidecar.say({ type: 'want', epoch, files: wanted('odd', 'none', 'big') });

  const frames: Buffer[] = [];
  for (let i = 0; i < 6; i++) frames.push((await sidecar.next()) as Buffer);
  assert.deepEqual(
    frames.map(({ length }) => length),
    [CHUNK_BYTES, 1, ...Array.from({ length: 4 }, () => CHUNK_BYTES)],
  );
  assert.ok(
    Buffer.concat(frames).equals(Buffer.concat([files['odd'] as Buffer, files['big'] as Buffer])),
  );
  await link.close();
});

for (const [what, files] of [
  ['5,000 files', manyFiles(5_000)],
  ['300 files with the longest names', manyFiles(300, 253)],
] as const)
  test(`with ${what}, a pod requests the list and then files by index, and small files share a frame`, async () => {
    const { link, join, counted } = await leading();
    const sidecar = await join('1');
    const assignment = anAssignment('r1', files);
    link.assign('1', assignment, ({ key }) => Buffer.from(files[key] ?? noBytes()));
    const { epoch, list, files: inlineFiles, content } = await sidecar.assigned();
    assert.deepEqual([inlineFiles, content], [[], assignment.content]);

    sidecar.say({ type: 'want', epoch, files: 'list' });
    const pieces: Buffer[] = [];
    while (Buffer.concat(pieces).length < (list?.bytes ?? 0))
      pieces.push((await sidecar.next()) as Buffer);
    assert.ok(pieces.every(({ length }) => length <= CHUNK_BYTES));
    assert.equal(hash('sha256', Buffer.concat(pieces)), list?.sha256);
    const listed = inOrder(JSON.parse(Buffer.concat(pieces).toString()) as FileEntry[]);
    assert.equal(contentOf(listed), content);

    sidecar.say({ type: 'want', epoch, files: [200, 7] });
    const texts = [200, 7].map((index) => files[listed[index]?.key ?? '']);
    assert.deepEqual(await sidecar.next(), Buffer.from(texts.join('')));
    sidecar.say({ type: 'want', epoch, files: 'list' });
    await until(() => counted.includes('ignored want'));
    await link.close();
  });

test('an index outside the list closes the stream, and a request for a nonexistent list is ignored', async () => {
  const { link, join, counted } = await leading();
  const [short, long] = [await join('1'), await join('2')];
  link.assign('1', anAssignment('r1', { conf: 'one' }), noBytes);
  short.say({ type: 'want', epoch: (await short.assigned()).epoch, files: 'list' });
  await until(() => counted.includes('ignored want'));
  link.assign('2', anAssignment('r1', manyFiles(400)), noBytes);
  long.say({ type: 'want', epoch: (await long.assigned()).epoch, files: [400] });
  assert.deepEqual(await long.closed, {
    code: 1008,
    says: 'wanted a file that is not in its assignment',
  });
  await link.close();
});

test('a newer assignment cancels the file transfer of the previous one', async () => {
  const { link, join } = await leading();
  const sidecar = await join('1');
  const asked = Promise.withResolvers<void>();
  const late = Promise.withResolvers<Buffer>();
  link.assign('1', anAssignment('r1', { conf: 'one' }), () => {
    asked.resolve();
    return late.promise;
  });
  sidecar.say({ type: 'want', epoch: (await sidecar.assigned()).epoch, files: wanted('conf') });
  await asked.promise;
  link.assign('1', anAssignment('r2', { conf: 'two' }), () => Buffer.from('two'));
  const second = await sidecar.assigned();
  late.resolve(Buffer.from('one'));
  sidecar.say({ type: 'want', epoch: second.epoch, files: wanted('conf') });
  assert.deepEqual(await sidecar.next(), Buffer.from('two'));
  assert.deepEqual(sidecar.unread, []);
  await link.close();
});

test('only files of the current assignment are served', async () => {
  const { link, join, counted } = await leading();
  const sidecar = await join('1');
  link.assign('1', anAssignment('r1', { conf: 'one' }), noBytes);
  const { epoch } = await sidecar.assigned();
  sidecar.say({ type: 'want', epoch: [epoch[0], epoch[1] - 1], files: wanted('conf') });
  sidecar.say({ type: 'want', epoch, files: [{ source: 'secrets/others', key: 'tls.key' }] });
  assert.deepEqual(await sidecar.closed, {
    code: 1008,
    says: 'wanted a file that is not in its assignment',
  });
  assert.deepEqual(counted, ['reviewed', 'ignored want', 'ended not_its_file']);
  await link.close();
});

test('a sidecar that requests the same file twice is disconnected', async () => {
  const { link, join } = await leading();
  const sidecar = await join('1');
  link.assign('1', anAssignment('r1', { conf: 'one', other: 'two' }), noBytes);
  sidecar.say({
    type: 'want',
    epoch: (await sidecar.assigned()).epoch,
    files: [...wanted('conf'), ...wanted('conf')],
  });
  assert.equal((await sidecar.closed).says, 'wanted a file that is not in its assignment');
});

for (const frame of ['ping', 'pong'] as const)
  test(`${frame}s count against the limit of frames`, async () => {
    const { join, counted } = await leading();
    const { stream } = await join('1');
    for (let i = 0; i < ALLOWED.pod.frames.burst; i++)
      await new Promise((sent) => stream[frame]('', true, () => setImmediate(sent)));
    await until(() => counted.includes('ended too_many_frames'));
  });

test('a late epoch refusal is ignored after the assignment was resent, and the later ack counts', async () => {
  const { link, join, counted } = await leading();
  const sidecar = await join('1');
  link.assign('1', anAssignment('r1', { conf: 'one' }), noBytes);
  const first = await sidecar.assigned();
  link.lead(first.epoch[0] + 2);
  const again = await sidecar.assigned();
  const seen = [first.epoch[0] + 1, 1] as const;
  sidecar.say({
    ...ackOf(first),
    outcome: { kind: 'refused', message: 'too low', seen, agoMs: 0 },
  });
  await until(() => counted.includes('ignored ack'));
  assert.equal(link.report('1')?.refused, null);
  sidecar.say(ackOf(again));
  await until(() => link.report('1')?.asked === null);
  assert.equal(link.report('1')?.running?.revision, 'r1');
  await link.close();
});

test('files are sent once per assignment, and never after its ack', async () => {
  const { link, join, counted } = await leading();
  const sidecar = await join('1');
  link.assign('1', anAssignment('r1', { conf: 'one' }), () => Buffer.from('one'));
  const assign = await sidecar.assigned();
  const want = { type: 'want', epoch: assign.epoch, files: wanted('conf') } as const;
  sidecar.say(want);
  await sidecar.next();
  sidecar.say(want);
  sidecar.say(ackOf(assign));
  sidecar.say(want);
  await until(() => counted.length === 3);
  assert.deepEqual(counted, ['reviewed', 'ignored want', 'ignored want']);
  assert.deepEqual(sidecar.unread, []);
  await link.close();
});

test('the stream is closed if a file cannot be read or has an unexpected length', async () => {
  const { link, join, logged } = await leading();
  for (const [bytes, error] of [
    [() => Promise.reject(new Error('no answer')), 'Error: no answer'],
    [() => Buffer.from('longer'), 'Error: configmaps/web/conf has 6 bytes in place of 3'],
  ] as const) {
    const sidecar = await join('1');
    link.assign('1', anAssignment('r1', { conf: 'one' }), bytes);
    sidecar.say({ type: 'want', epoch: (await sidecar.assigned()).epoch, files: wanted('conf') });
    assert.deepEqual(await sidecar.closed, { code: 1011, says: 'the files could not be read' });
    assert.deepEqual(logged.find(({ message }) => message === 'files could not be sent')?.fields, {
      namespace: 'shop',
      pod: 'web-1',
      error,
      revision: 'r1',
    });
    logged.length = 0;
  }
  await link.close();
});

test('an ack that does not match the current assignment is ignored and counted', async () => {
  const { link, join, counted, changed } = await leading();
  const sidecar = await join('1');
  link.assign('1', anAssignment('r1', { conf: 'one' }), noBytes);
  const assign = await sidecar.assigned();
  const before = link.report('1');
  changed.length = 0;
  sidecar.say({ ...ackOf(assign), attempt: '1.2' });
  sidecar.say({ ...ackOf(assign), revision: 'r2' });
  sidecar.say({ ...ackOf(assign), epoch: [assign.epoch[0], assign.epoch[1] + 1] });
  sidecar.say({ ...ackOf(assign), epoch: [assign.epoch[0] - 1, 99] });
  await until(() => counted.length === 5);
  assert.deepEqual(counted, ['reviewed', ...Array.from({ length: 4 }, () => 'ignored ack')]);
  assert.equal(link.report('1'), before);
  assert.deepEqual(changed, []);

  sidecar.say(ackOf(assign));
  await until(() => changed.length > 0);
  sidecar.say(ackOf(assign));
  await until(() => counted.length === 6);
  assert.equal(link.report('1')?.asked, null);
  assert.deepEqual(changed, ['1'], 'a duplicate ack changes nothing');
  await link.close();
});

test('a refusal that crosses the next assignment is recorded, and that assignment stays open', async () => {
  const { link, join, counted } = await leading();
  const sidecar = await join('1');
  link.assign('1', anAssignment('r2', { conf: 'two' }), noBytes);
  const first = await sidecar.assigned();
  link.assign('1', anAssignment('r1', { conf: 'one' }), noBytes);
  await sidecar.assigned();

  const refusal = {
    ...ackOf(first),
    outcome: { kind: 'refused', message: 'no', agoMs: 0 },
  } as const;
  sidecar.say(refusal);
  sidecar.say(refusal);
  await until(() => counted.includes('ignored ack'));
  assert.equal(link.report('1')?.refused?.revision, 'r2');
  assert.equal(link.report('1')?.asked?.revision, 'r1');
  await link.close();
});

test('the ack of an attempt that began before the pod connected is accepted without a new assignment', async () => {
  const { link, join, counted } = await leading();
  const assign: Assign = { type: 'assign', epoch: [2, 7], ...anAssignment('r1', { conf: 'one' }) };
  const { revision, content, attempt } = assign;
  const sidecar = await join('1', { trying: { revision, content, attempt } });
  sidecar.say({ ...ackOf(assign), attempt: '1.2' });
  sidecar.say(ackOf(assign));
  sidecar.say(ackOf(assign));
  await until(() => counted.filter((each) => each === 'ignored ack').length === 2);
  const { asked, running } = link.report('1') ?? {};
  assert.deepEqual([asked, running?.revision], [null, 'r1']);
  await link.close();
});

for (const [what, say, code, says] of [
  ['no JSON', (stream) => stream.send('hello'), 1008, 'unreadable frame'],
  [
    'a field of the wrong type',
    (stream) => stream.send(JSON.stringify({ ...aHello(), booted: 'yes' })),
    1008,
    'unreadable frame: booted',
  ],
  [
    'binary',
    (stream) => stream.send(Buffer.from('hello')),
    1003,
    'a sidecar sends text frames only',
  ],
  ['more than 64 KiB', (stream) => stream.send('x'.repeat(64 * 1024 + 1)), 1009, ''],
  [
    'invalid UTF-8',
    (stream) => stream.send(Buffer.from([0xff, 0xfe]), { binary: false }),
    1007,
    '',
  ],
  [
    'a malformed WebSocket frame',
    (stream) => socketOf(stream).write(Buffer.from([0xff, 0xff, 0xff, 0xff])),
    1002,
    '',
  ],
  [
    'another version',
    (stream) => stream.send(JSON.stringify({ ...aHello(), protocol: 7 })),
    4003,
    'protocol 7 is not ours',
  ],
  [
    'an ack before its hello',
    (stream) =>
      stream.send(
        JSON.stringify(ackOf({ type: 'assign', epoch: [1, 1], ...anAssignment('r1', {}) })),
      ),
    1008,
    'ack before hello',
  ],
] as const satisfies readonly (readonly [
  string,
  (stream: ReturnType<typeof aSidecar>['stream']) => void,
  number,
  string,
])[])
  test(`${what} closes that stream and no other`, async () => {
    const { link, join } = await leading();
    const other = await join('2');
    const sidecar = await join('1', null);
    say(sidecar.stream);
    assert.deepEqual(await sidecar.closed, { code, says });
    assert.equal(link.report('1'), undefined);
    link.assign('2', anAssignment('r1', {}), noBytes);
    assert.equal((await other.assigned()).revision, 'r1');
    await link.close();
  });

test('a sidecar that sends no hello within 5 s is disconnected', async () => {
  const { link, join, clock, streams } = await leading();
  const sidecar = await join('1', null);
  await until(() => streams() === 1);
  clock.turn(5_000);
  assert.deepEqual(await sidecar.closed, { code: 4002, says: 'no hello within 5s' });
  await link.close();
});

test('a flood of frames ends the stream', async () => {
  const { link, join } = await leading();
  const sidecar = await join('1');
  for (let i = 0; i < 200; i++) sidecar.say({ type: 'want', epoch: [3, 1], files: [] });
  assert.deepEqual(await sidecar.closed, { code: 1008, says: 'too many frames' });
  await link.close();
});

test('a sixth hello ends the stream', async () => {
  const { link, join, changed } = await leading();
  const sidecar = await join('1');
  for (let i = 0; i < 4; i++) sidecar.say(aHello({ booted: i % 2 === 1 }));
  await until(() => changed.length === 5);
  sidecar.say(aHello());
  assert.deepEqual(await sidecar.closed, { code: 1008, says: 'more than 5 hellos' });
  await link.close();
});

test('a slow reader is dropped when over 1 MiB is buffered for it, and does not delay others', async () => {
  const { link, join, counted } = await leading();
  const other = await join('2');
  const sidecar = await join('1');
  await until(() => link.report('1') !== undefined && link.report('2') !== undefined);
  sidecar.stream.pause();
  const long = manyFiles(350);
  for (let i = 0; i < 500 && !counted.includes('ended slow'); i++)
    link.assign('1', anAssignment('r1', long, { attempt: `1.${i}` }), noBytes);
  assert.ok(counted.includes('ended slow'));
  assert.equal(link.report('1')?.link.kind, 'away');
  link.assign('2', anAssignment('r1', {}), noBytes);
  assert.equal((await other.assigned()).revision, 'r1');
  await link.close();
});

test('a sidecar that does not read its files is dropped after 10 s', async () => {
  const { link, join, clock, counted } = await leading();
  const sidecar = await join('1');
  await stall(link, sidecar);
  clock.turn(10_000);
  await until(() => counted.includes('ended slow'));
  assert.equal(link.report('1')?.link.kind, 'away');
  await link.close();
});

test('a stream that does not finish the close handshake is destroyed after 1 s', async () => {
  const { link, join, clock, streams } = await leading();
  const sidecar = await join('1');
  await stall(link, sidecar);
  link.forget('1');
  assert.equal(streams(), 1);
  clock.turn(1_000);
  await until(() => streams() === 0);
  await link.close();
});

test('assign throws a clear error if the assignment is too large to send', async () => {
  const { link } = await leading();
  assert.throws(
    () => link.assign('1', anAssignment('r1', manyFiles(5_001)), noBytes),
    /the assignment of r1 has 5001 files; the link carries 5000: use fewer keys/,
  );
  const handle = { kind: 'signal', verify: null, process: 'x'.repeat(300_000) };
  assert.throws(
    () => link.assign('1', anAssignment('r1', {}, { handle }), noBytes),
    /the assignment of r1 is \d+ bytes; the link carries 262144/,
  );
  await link.close();
});

/** Makes the sidecar request more than the socket buffers hold, and stop reading. */
async function stall(link: Link, sidecar: ReturnType<typeof aSidecar>): Promise<void> {
  const big = Buffer.alloc(64 * 1024 * 1024);
  const asked = Promise.withResolvers<void>();
  link.assign('1', anAssignment('r1', { big }), () => {
    asked.resolve();
    return big;
  });
  const { epoch } = await sidecar.assigned();
  sidecar.stream.pause();
  sidecar.say({ type: 'want', epoch, files: wanted('big') });
  await asked.promise;
  // Let the link send frames until the buffers are full.
  await new Promise(setImmediate);
}

async function leading() {
  const harness = await aLink();
  harness.link.lead(3);
  return harness;
}

function manyFiles(count: number, nameLength = 1): Record<string, string> {
  return Object.fromEntries(
    Array.from({ length: count }, (_, i) => [`${i}`.padEnd(nameLength, '-'), `text ${i}`]),
  );
}

function wanted(...keys: string[]): Pick<FileEntry, 'source' | 'key'>[] {
  return keys.map((key) => ({ source: 'configmaps/web', key }));
}

function ackOf({ epoch, revision, content, attempt }: Assign): Ack {
  const outcome = { kind: 'applied', proof: 'Confirmed', agoMs: 0 } as const;
  return {
    type: 'ack',
    epoch,
    revision,
    content,
    attempt,
    outcome,
    running: content,
    firedAt: 1,
    tookMs: 1,
  };
}

/** The raw socket under a WebSocket. */
function socketOf(stream: object): Duplex {
  return (stream as { _socket: Duplex })._socket;
}
