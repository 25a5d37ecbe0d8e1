/**
 * A subPath mount of a file is tied to its inode, so swapping a symlink does not update it. The
 * sidecar keeps such files in the folder `alone/`, and overwrites them in place. The volume's field
 * `alone` lists the subPaths. `put` stages a revision, and `swap` makes it visible.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { injectedVolumes } from '../testing/volume.ts';
import { areInPlace, swap } from './swap.ts';

const ITEMS = [
  { key: 'a', path: 'a.conf', mode: 0o400 },
  { key: 'b', path: 'sites/b.conf' },
];
const conf = {
  name: 'conf',
  sources: [{ source: 'configmaps/web', items: ITEMS, optional: true }],
  alone: ['a.conf', 'sites'],
};
const web = (a: string, b = 'B') => ({ 'configmaps/web': { a, b } });

test('a file mounted with subPath is updated in place, and is truncated only after the write', (t) => {
  const { put, folders, volume } = injectedVolumes(t, [conf]);
  swap(folders, put('r1', web('one')));
  // Hold the inode, as the kubelet's bind mount does.
  const held = fs.openSync(volume('conf', 'alone/a.conf'), 'r');
  t.after(() => fs.closeSync(held));
  const read = () => {
    const buffer = Buffer.alloc(100);
    return buffer.toString('utf8', 0, fs.readSync(held, buffer, 0, 100, 0));
  };
  const done: string[] = [];
  const { writeSync, ftruncateSync } = fs;
  t.mock.method(fs, 'writeSync', (fd: number, piece: Uint8Array) => {
    if (fs.fstatSync(fd).ino === fs.fstatSync(held).ino) done.push('write');
    return writeSync(fd, piece);
  });
  t.mock.method(fs, 'ftruncateSync', (fd: number, bytes: number) => {
    done.push('cut');
    ftruncateSync(fd, bytes);
  });
  for (const text of ['a longer one', 'two']) {
    swap(folders, put('r', web(text)));
    assert.equal(read(), text);
  }
  assert.deepEqual(done, ['write', 'cut', 'write', 'cut']);
  assert.equal(fs.fstatSync(held).mode & 0o777, 0o600, 'its owner can write to it once more');
});

test('a subPath file is not rewritten if unchanged, and stays when its key is removed', (t) => {
  const { put, folders, volume } = injectedVolumes(t, [conf]);
  swap(folders, put('r1', web('one')));
  const file = volume('conf', 'alone/sites/b.conf');
  fs.utimesSync(file, 1, 1);
  swap(folders, put('r2', web('two')));
  swap(folders, put('r3', { 'configmaps/web': { a: 'three' } }));
  assert.deepEqual([fs.statSync(file).mtimeMs, fs.readFileSync(file, 'utf8')], [1000, 'B']);
});

test('repeating an interrupted swap writes the subPath files', (t) => {
  const { put, folders, volume } = injectedVolumes(t, [conf]);
  const onDisk = put('r1', web('one'));
  swap(folders, onDisk);
  const file = volume('conf', 'alone/a.conf');
  fs.writeFileSync(file, 'as it was before');
  assert.equal(areInPlace(folders, onDisk), false);
  swap(folders, onDisk);
  assert.deepEqual([fs.readFileSync(file, 'utf8'), areInPlace(folders, onDisk)], ['one', true]);
});
