/**
 * Fuzzes file transfers with lost, repeated, reordered, corrupted and extra pieces. The sidecar
 * must accept only files that match the assignment.
 *
 * A piece is one chunk of a file. The sidecar first stages an assignment, which tells it the files
 * that it is missing, and then receives their pieces.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { setImmediate as yieldToEventLoop } from 'node:timers/promises';
import fc from 'fast-check';
import { swap } from '../../../sidecar/files/swap.ts';
import type { PodContext } from '../../../sidecar/handles/kind.ts';
import { createEffectRunner } from '../../../sidecar/runtime/effects.ts';
import type { WorkResult } from '../../../sidecar/state/work.ts';
import { anIdleWatcher } from '../../../sidecar/testing/idle-watcher.ts';
import { anAssignment } from '../../../sidecar/testing/operator-double.ts';
import { aVolume } from '../../../sidecar/testing/volume.ts';
import { aCorruption } from './mutate.ts';
import { FRAMES, fuzzConversations } from './rounds.ts';

/** Fewer than in the frame tests, because each transfer writes to the disk. */
const PIECE_COUNT = FRAMES / 5;
const KEYS = ['a', 'b', 'c'] as const;

/**
 * `at` selects a piece. `bytes` corrupts it, `lost` drops it, `twice` repeats it, and `first` moves
 * it to the front. `more` appends an extra piece.
 */
type Fault =
  | { readonly how: 'nothing' }
  | { readonly how: 'bytes'; readonly at: number; readonly spoil: (piece: Buffer) => Buffer }
  | { readonly how: 'lost' | 'twice' | 'first'; readonly at: number }
  | { readonly how: 'more'; readonly piece: Buffer };

const aPiece = fc.uint8Array({ minLength: 1, maxLength: 600 }).map((bytes) => Buffer.from(bytes));
const aTransfer = fc.record({
  /** Each file is a list of pieces. */
  files: fc.array(fc.array(aPiece, { maxLength: 4 }), { minLength: 1, maxLength: KEYS.length }),
  fault: fc.oneof(
    fc.constant<Fault>({ how: 'nothing' }),
    fc.record({ how: fc.constant('bytes' as const), at: fc.nat(20), spoil: aCorruption }),
    fc.record({
      how: fc.constantFrom('lost' as const, 'twice' as const, 'first' as const),
      at: fc.nat(20),
    }),
    fc.record({ how: fc.constant('more' as const), piece: aPiece }),
  ),
});

test(`only files that match their announcement are accepted, and ${PIECE_COUNT} pieces leak no memory or file descriptors`, async (t) => {
  const volume = aVolume(t);
  swap(volume.folders, volume.put('old', { 'configmaps/web': { a: 'as it was' } }));
  const openFiles = () => fs.readdirSync('/proc/self/fd').length;
  const openBefore = openFiles();

  const { frames, grownMb } = await fuzzConversations(
    aTransfer,
    async ({ files, fault }) => {
      const texts = Object.fromEntries(
        files.map((pieces, i) => [KEYS[i] ?? '', Buffer.concat(pieces)]),
      );
      const assign = anAssignment({ 'configmaps/web': texts });
      const results: WorkResult[] = [];
      const runner = createEffectRunner({
        reads: anIdleWatcher(volume.folders),
        folders: volume.folders,
        context: POD_CONTEXT,
        send: () => true,
        ended: (_, result) => void results.push(result),
      });
      runner.run({ do: 'work', ticket: 1, work: { kind: 'stage', assign, reuse: [] } });
      await yieldToEventLoop();
      const staged = results.pop();
      assert.ok(staged?.kind === 'staged');
      const { onDisk, missingFiles } = staged;
      if (missingFiles.length > 0)
        runner.run({
          do: 'work',
          ticket: 2,
          work: { kind: 'receive', assign, missingFiles },
        });
      const sent = injectFault(
        missingFiles.flatMap(({ key }) => files[KEYS.findIndex((known) => known === key)] ?? []),
        fault,
      );
      try {
        for (const piece of sent) runner.take(piece);

        assert.ok(results.length <= 1, 'it ends once');
        const [result] = results;
        if (fault.how === 'nothing' && missingFiles.length > 0)
          assert.deepEqual(result, { kind: 'received' });
        if (result?.kind === 'failed') assert.match(result.message, /^[\x20-\x7e]{1,400}$/);
        if (result?.kind === 'received') {
          const folder = onDisk.folders[0]?.name ?? '';
          for (const [key, text] of Object.entries(texts))
            assert.deepEqual(
              fs.readFileSync(volume.volume('configmaps/web', `${folder}/${key}`)),
              text,
            );
        }
        assert.equal(volume.read('configmaps/web', 'a'), 'as it was');
      } finally {
        runner.run({ do: 'abandon' });
      }
      runner.take(Buffer.from('for nobody'));
      assert.equal(volume.kept('configmaps/web').length, 1, 'what was staged is gone');
      return Math.max(1, sent.length);
    },
    PIECE_COUNT,
  );
  t.diagnostic(`${frames} pieces, live memory grew by ${grownMb.toFixed(1)} MB`);
  assert.ok(grownMb < 20, `live memory grew by ${grownMb} MB`);
  assert.equal(openFiles(), openBefore);
});

function injectFault(pieces: readonly Buffer[], fault: Fault): readonly Buffer[] {
  if (fault.how === 'nothing') return pieces;
  if (fault.how === 'more') return [...pieces, fault.piece];
  const at = fault.at % Math.max(1, pieces.length);
  const affected = pieces.slice(at, at + 1);
  switch (fault.how) {
    case 'bytes':
      return pieces.toSpliced(at, 1, ...affected.map(fault.spoil));
    case 'lost':
      return pieces.toSpliced(at, 1);
    case 'twice':
      return pieces.toSpliced(at, 0, ...affected);
    case 'first':
      return [...affected, ...pieces.toSpliced(at, 1)];
  }
}

/** A stub: the test needs only its clocks. */
const POD_CONTEXT: PodContext = {
  proc: '/nowhere',
  self: 0,
  now: () => 0,
  wallClock: () => Date.parse('2026-11-24T22:48:33Z'),
  kill: () => assert.fail('nobody is told'),
  logins: '/nowhere',
  commands: '',
  models: '/nowhere',
  read: () => '',
  known: () => [],
};
