/**
 * Checks that a hostile broker cannot fill the memory. The tests measure the whole process, because
 * a thread's heap limit does not count Buffers and WebAssembly.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { aContext } from '../testing/a-context.ts';
import { aBatch, aForgedBatch, aKafka } from '../testing/a-kafka.ts';
import { ANSWERS, deliver, frame, header, listenWith } from '../testing/a-rabbit.ts';
import { kafka } from './brokers.ts';

/** Kafka's compression codecs. */
const CODEC = { gzip: 1, snappy: 2, zstd: 4 };
/** An AMQP frame type, and an AMQP method as `classId.methodId`. */
const BODY_FRAME = 3;
const BASIC_CONSUME = '60.20';

const MAX_GROWTH_MB = 60;
const peakMb = () => process.resourceUsage().maxRSS / 1024;

/** Listens until the second report. The first report only signals that the listener has started. */
async function receiveBatch(address: string): Promise<void> {
  const ending = new AbortController();
  let reports = 0;
  const context = aContext({
    onMessage: () => ++reports === 2 && ending.abort(),
    signal: ending.signal,
  });
  await assert.rejects(
    kafka.open({ address, topic: 'config', mechanism: 'PLAIN' }).listen(context),
  );
}

const repeat = (bytes: Buffer, times: number) => Buffer.concat(Array<Buffer>(times).fill(bytes));
const ZEROS = Buffer.alloc(1_000_000);

for (const [title, bomb] of [
  ['gzip of 400 MB', aForgedBatch(CODEC.gzip, 0, repeat(gzipSync(ZEROS), 400))],
  [
    'Snappy that claims 1 GiB',
    aForgedBatch(CODEC.snappy, 0, Buffer.of(0x80, 0x80, 0x80, 0x80, 4, 0, 0)),
  ],
  [
    '1,000 batches of zstd with 1 MB each',
    repeat(aForgedBatch(CODEC.zstd, 1, zstdCompressSync(ZEROS)), 1_000),
  ],
] as const)
  test(`a Kafka response uses little memory: ${title}`, async (t) => {
    await receiveBatch((await aKafka(t, [aBatch(7, 'loads the library')])).address);
    const before = peakMb();
    await receiveBatch((await aKafka(t, [bomb])).address);
    assert.ok(peakMb() - before < MAX_GROWTH_MB, `${peakMb() - before} MB`);
  });

test('a message of RabbitMQ that comes in tiny frames between large ones takes little memory', async (t) => {
  const tinyAndLargeFrames = Buffer.concat([
    frame(BODY_FRAME, 1),
    frame(BODY_FRAME, 1, Buffer.from('a')),
    frame(BODY_FRAME, 1, Buffer.alloc(100_000)),
  ]);
  const flood = Buffer.concat([
    ANSWERS[BASIC_CONSUME] ?? Buffer.alloc(0),
    deliver,
    header(2 ** 30),
    ...Array<Buffer>(1_000).fill(tinyAndLargeFrames),
  ]);
  const before = peakMb();
  const { message } = await listenWith(t, { [BASIC_CONSUME]: flood });
  assert.equal(message, 'a message has more than 512 KiB');
  assert.ok(peakMb() - before < MAX_GROWTH_MB, `${peakMb() - before} MB`);
});
