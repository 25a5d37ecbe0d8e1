import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OPEN_REQUEST_MS } from '../../lib/protocol/protocol.ts';
import type { HandleContext } from '../handles/kind.ts';
import { afterReads, afterSwap, beginLedger, loadsUntil } from '../reads/ledger.ts';
import { failed } from '../state/work.ts';
import { anAssignment } from '../testing/operator-double.ts';
import { type VerifyWork, verifyReload } from './verify-reload.ts';

const FILE = 'configmaps/web/app.conf';

/** The app reads the file, and serves it, so many seconds after the swap. The timeout is 20 s. */
async function verifyApp(kind: string, readsAt: number, servesAt: number, hasReadAtStart = true) {
  const equals = { source: 'configmaps/web', key: 'app.conf' } as const;
  const verify = { kind: 'http', port: 1, path: '/', jsonPath: null, equals } as const;
  const more = { handle: { kind, verify }, timeoutMs: 20_000, openRequestMs: OPEN_REQUEST_MS };
  const from = anAssignment({ 'configmaps/web': { 'app.conf': 'a' } });
  const to = anAssignment({ 'configmaps/web': { 'app.conf': 'b' } }, more);
  const started = afterReads(beginLedger(from.content, 0), hasReadAtStart ? [FILE] : [], 0);
  const swapped = afterSwap({ ...started, startEndsAt: null }, { from, to }, 0, 120_000);
  let [now, frames] = [0, 0];
  const ledger = () => afterReads(swapped, now >= 1000 * readsAt ? [FILE] : [], 1000 * readsAt);
  const work = { assign: to, onDisk: to, timeoutMs: 20_000, usedMs: 0 } as unknown as VerifyWork;
  const context = { now: () => now, signal: new AbortController().signal } as HandleContext;
  const result = await verifyReload(work, context, {
    reads: { excuse: () => {}, loadTimeLeftMs: (ms) => loadsUntil(ledger(), ms) - now },
    send: () => (frames += 1),
    check: async ({ timeoutMs }) => {
      now = Math.min(now + timeoutMs, 1000 * servesAt);
      return now === 1000 * servesAt ? { kind: 'proved' } : failed('old value');
    },
  });
  return `${result.kind} after ${now / 1000}s and ${frames} frames`;
}

for (const [args, expected, why] of [
  [['fileWatch', 55, 56], 'proved after 56s and 2 frames', 'polls once a minute'],
  [['fileWatch', 55, Infinity], 'failed after 75s and 3 frames', 'polls, and rejects the file'],
  [['fileWatch', 0.5, Infinity], 'failed after 20s and 0 frames', 'rejects the file at once'],
  [['fileWatch', Infinity, Infinity], 'failed after 120s and 5 frames', 'never reads it again'],
  [['fileWatch', Infinity, Infinity, false], 'failed after 20s and 0 frames', 'has never read it'],
  [['signal', 55, 56], 'failed after 20s and 0 frames', 'ignores its signal'],
] as const)
  test(`verify has ${expected} for an app that ${why}`, async () => {
    assert.equal(await verifyApp(args[0], args[1], args[2], args[3]), expected);
  });

for (const [before, now, isSameAsBefore, why] of [
  ['v1', 'v2', undefined, 'has changed'],
  ['v1', 'v1', true, 'is the same'],
  ['v1', 'v1\r\n', true, 'has only got a line end'],
  [undefined, 'v1', undefined, 'is new'],
] as const)
  test(`verify ${isSameAsBefore ? 'tells nothing' : 'confirms'} if its value ${why}`, async () => {
    const equals = { source: 'configmaps/web', key: 'version' } as const;
    const assign = { handle: { kind: 'signal', verify: { kind: 'http', equals } } };
    const work = { assign, previous: { value: before }, onDisk: { value: now }, usedMs: 0 };
    const read = ({ value }: { value?: string }) => value ?? assert.fail('no such key');
    const result = await verifyReload(work as never, { now: () => 0, read } as never, {
      reads: { excuse: () => {}, loadTimeLeftMs: () => 0 },
      send: () => {},
      check: async () => ({ kind: 'proved' }),
    });
    assert.deepEqual(result, { kind: 'proved', ...(isSameAsBefore && { isSameAsBefore }) });
  });
