/**
 * The sidecar stores revisions outside the folder that the app mounts, so that the app sees the
 * same layout as with the kubelet. `put` stages a revision, and `swap` makes it visible to the app.
 * `at` gives a path in the folder that the app mounts. `kept` lists the stored revisions.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { type TestContext, test } from 'node:test';
import { until } from '../../test/support/until.ts';
import { recoverJournal } from '../runtime/boot.ts';
import { type DiskRevision, EMPTY_JOURNAL, type Journal } from '../state/journal.ts';
import { aVolume } from '../testing/volume.ts';
import { areInPlace, swap } from './swap.ts';
import { collectGarbage, deleteReplacedFiles } from './volume-folders.ts';

const web = (a: string) => ({ 'configmaps/web': { a, b: 'the same' } });
const journalRunning = (onDisk: DiskRevision): Journal => ({
  ...EMPTY_JOURNAL,
  booted: true,
  good: { ...onDisk, proof: 'Confirmed', at: 5, attempt: '1.1', firedAt: null, tookMs: null },
});
const ignoreLog = () => undefined;

test('a program that walks the app’s folder finds each file once, though the last good ones are kept', (t) => {
  const { put, folders, at, kept } = aVolume(t);
  const [one, two] = [put('r1', web('1')), put('r2', web('2'))];
  swap(folders, one);
  swap(folders, two);
  deleteReplacedFiles(folders);
  const walk = spawnSync(
    'find',
    ['-L', at('configmaps/web'), '-name', 'a', '-not', '-path', '*/..*'],
    { encoding: 'utf8' },
  );
  assert.deepEqual(walk.stdout.trim().split('\n'), [at('configmaps/web', 'a')]);
  assert.equal(
    fs.readdirSync(at('configmaps/web')).filter((name) => /^\.\.\d/.test(name)).length,
    1,
  );
  collectGarbage(folders, [one, two]);
  assert.equal(kept('configmaps/web').length, 2);
});

test('a watch on a single file sees a deletion, as with the kubelet, even if the file is unchanged', async (t) => {
  const { put, folders, at } = aVolume(t);
  const one = put('r1', web('1'));
  swap(folders, one);
  const gone = ['a', 'b'].map((key) => whenDeleted(t, at('configmaps/web', key)));
  swap(folders, put('r2', web('2'), [one]));
  assert.deepEqual(
    gone.map((isGone) => isGone()),
    [false, false],
  );
  deleteReplacedFiles(folders);
  await until('both deletions are reported', () => gone.every((isGone) => isGone()));
});

test('after a restart, a damaged file is restored from the kept copy', (t) => {
  const { put, folders, at, read } = aVolume(t);
  const onDisk = put('r1', web('1'));
  swap(folders, onDisk);
  fs.writeFileSync(at('configmaps/web', 'a'), 'X');
  const { good, unsure } = recoverJournal(journalRunning(onDisk), folders, ignoreLog);
  assert.deepEqual(
    [good?.revision, unsure, read('configmaps/web', 'a'), areInPlace(folders, onDisk)],
    ['r1', true, '1', true],
  );
});

/**
 * Reports whether a watcher has seen the file's deletion. It would see none if another hard link
 * remained or the folder was only moved.
 */
function whenDeleted(t: TestContext, file: string): () => boolean {
  let sawDeletion = false;
  const watcher = fs.watch(file, (event) => (sawDeletion ||= event === 'rename'));
  t.after(() => watcher.close());
  return () => sawDeletion;
}
