/**
 * Tests staging, which writes a revision to the disk before the app can see it. `stage` reuses the
 * files that the pod has, and `receive` writes the rest. Its `write` returns true after the last
 * byte. The helper `put` does both, and `swap` makes the revision visible. `at` gives a path in the
 * folder that the app mounts, and `volume` one where the revisions are stored.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { describe, test } from 'node:test';
import { aVolume, entryOf, wantedOf } from '../testing/volume.ts';
import { receive, stage } from './staging.ts';
import { areInPlace, swap } from './swap.ts';
import { collectGarbage, findDamage, readText } from './volume-folders.ts';

const NOW = new Date('2026-11-24T22:48:33Z');
const web = (texts: Record<string, string | Buffer>) => ({ 'configmaps/web': texts });

describe('files are laid out', () => {
  test('as the kubelet does it, with the revision beside the data', (t) => {
    const { put, folders, at, list, read } = aVolume(t);
    const onDisk = put('r1', web({ 'a.conf': 'A', 'b.conf': 'B' }));
    assert.equal(fs.existsSync(at('configmaps/web', 'a.conf')), false, 'staged is not in place');
    swap(folders, onDisk);
    const [folder = ''] = onDisk.folders.map(({ name }) => name);
    assert.match(folder, /^\.\.2026_11_24_22_48_33\.\w+$/);
    assert.deepEqual(
      list('configmaps/web'),
      [folder, '..data', '..revision', 'a.conf', 'b.conf'].toSorted(),
    );
    assert.equal(fs.readlinkSync(at('configmaps/web', '..data')), folder);
    assert.equal(fs.readlinkSync(at('configmaps/web', 'a.conf')), '..data/a.conf');
    assert.deepEqual(
      [read('configmaps/web', 'a.conf'), read('configmaps/web', '..revision')],
      ['A', 'r1'],
    );
    assert.equal(fs.statSync(at('configmaps/web', 'a.conf')).mode & 0o777, 0o644);
    assert.equal(fs.statSync(at('configmaps/web', folder)).mode & 0o777, 0o755);
    assert.equal(areInPlace(folders, onDisk), true);
    assert.equal(readText(folders, onDisk, 'configmaps/web', 'b.conf'), 'B');
  });

  test('byte for byte, whatever the bytes', (t) => {
    const { put, folders, at } = aVolume(t);
    const bytes = {
      nul: Buffer.from([0, 255, 0]),
      bom: '\ufeffx',
      crlf: 'a\r\nb',
      invalid: Buffer.from([0xc3, 0x28]),
      empty: '',
      large: Buffer.alloc(1024 * 1024, 7),
    };
    swap(folders, put('r1', web(bytes)));
    for (const [key, text] of Object.entries(bytes))
      assert.deepEqual(fs.readFileSync(at('configmaps/web', key)), Buffer.from(text), key);
  });

  test('without removed keys, but keeping files that others created', (t) => {
    const { put, folders, at, list } = aVolume(t);
    fs.writeFileSync(at('configmaps/web', 'lost+found'), 'not ours');
    swap(folders, put('r1', web({ 'a.conf': 'A', 'b.conf': 'B' })));
    swap(folders, put(null, web({ 'b.conf': 'B' })));
    assert.deepEqual(
      // Skip the timestamped folders and `..data`.
      list('configmaps/web').filter((name) => !/^\.\.[\dd]/.test(name)),
      ['b.conf', 'lost+found'],
    );
  });

  test("over folders at reserved names, but a folder at a key's name causes a refusal", (t) => {
    const { put, folders, at, list, read } = aVolume(t);
    for (const name of ['..data', '..data_tmp', '..key0_tmp', '..revision'])
      fs.mkdirSync(at('configmaps/web', `${name}/deep/er`), { recursive: true });
    const onDisk = put('r1', web({ a: 'A' }));
    swap(folders, onDisk);
    assert.deepEqual(
      [
        read('configmaps/web', 'a'),
        read('configmaps/web', '..revision'),
        list('configmaps/web').length,
      ],
      ['A', 'r1', 4],
    );
    fs.mkdirSync(at('configmaps/web', 'b'));
    const message =
      /^Error: volume "configmaps\/web": a folder that is not the sidecar's is in the place of "b": remove it$/;
    assert.throws(() => swap(folders, put('r2', web({ a: 'A2', b: 'B' }))), message);
    assert.equal(read('configmaps/web', 'a'), 'A');
  });

  test('without keys for a source that is optional and absent', (t) => {
    const { put, folders, list } = aVolume(t, ['configmaps/web', 'secrets/tls']);
    swap(folders, put('r1', { 'configmaps/web': { a: 'A' }, 'secrets/tls': {} }));
    assert.deepEqual(
      list('secrets/tls').filter((name) => !/^\.\.\d/.test(name)),
      ['..data', '..revision'],
    );
  });
});

describe('a file that is already on disk', () => {
  test('is reused from the current or the previous revision', (t) => {
    const { put, folders, read } = aVolume(t);
    const one = put('r1', web({ a: 'A', b: 'B' }));
    const two = put('r2', web({ a: 'A', b: 'B2' }));
    swap(folders, two);
    const { onDisk, missingFiles } = stage(
      folders,
      wantedOf('r3', web({ a: 'A', b: 'B', c: 'C', renamed: 'B2' })),
      [two, one],
      NOW,
    );
    assert.deepEqual(
      missingFiles.map(({ key }) => key),
      ['c'],
    );
    const receiver = receive(folders, onDisk, missingFiles);
    assert.equal(receiver.write(Buffer.from('C')), true);
    swap(folders, onDisk);
    assert.deepEqual(
      ['a', 'b', 'c', 'renamed'].map((key) => read('configmaps/web', key)),
      ['A', 'B', 'C', 'B2'],
    );
  });

  test('is fetched again if it was changed or lost', (t) => {
    const { put, folders, volume } = aVolume(t);
    const one = put('r1', web({ a: 'A', b: 'B', c: 'C' }));
    const [folder = ''] = one.folders.map(({ name }) => name);
    assert.equal(findDamage(folders, one), null);
    fs.writeFileSync(volume('configmaps/web', `${folder}/a`), 'X');
    fs.rmSync(volume('configmaps/web', `${folder}/b`));
    fs.symlinkSync('/etc/hostname', volume('configmaps/web', `${folder}/b`));
    const { missingFiles } = stage(
      folders,
      wantedOf('r1', web({ a: 'A', b: 'B', c: 'C' })),
      [one],
      NOW,
    );
    assert.deepEqual(
      missingFiles.map(({ key }) => key),
      ['a', 'b'],
    );
    assert.match(findDamage(folders, one) ?? '', /"a" has different content/);
  });

  test('is fetched again, without being read in full, if it has grown huge', (t) => {
    const { put, folders, volume } = aVolume(t, ['secrets/db']);
    const one = put('r1', { 'secrets/db': { password: 'hunter2' } });
    swap(folders, one);
    fs.truncateSync(volume('secrets/db', `${one.folders[0]?.name}/password`), 2 ** 43);
    const { missingFiles } = stage(
      folders,
      wantedOf('r2', { 'secrets/db': { password: 'hunter2' } }),
      [one],
      NOW,
    );
    assert.equal(missingFiles.length, 1);
    assert.match(findDamage(folders, one) ?? '', /"password" has 8796093022208 bytes, and had 7$/);
    assert.throws(
      () => readText(folders, one, 'secrets/db', 'password'),
      /^Error: password is longer than a revision may be$/,
    );
  });

  test('is garbage collected unless its revision is kept or in use', (t) => {
    const { put, folders, kept } = aVolume(t);
    const [one, two, three] = ['1', '2', '3'].map((text) => put(`r${text}`, web({ a: text })));
    assert.ok(one && two && three);
    swap(folders, three);
    collectGarbage(folders, [two]);
    assert.deepEqual(
      kept('configmaps/web').toSorted(),
      [two, three].flatMap(({ folders: [folder] }) => folder?.name ?? []).toSorted(),
    );
  });
});

describe('a file is refused', () => {
  for (const [key, message] of [
    ['..data', /must not be '\.' or begin with '\.\.'/],
    ['..', /must not/],
    ['.', /must not/],
    ['a/b', /must consist of/],
    ['a b', /must consist of/],
    ['a\nb', /must consist of/],
    ['', /1 to 253/],
    ['x'.repeat(254), /1 to 253/],
  ] as const) {
    test(`if its key is ${JSON.stringify(key.slice(0, 20))}`, (t) => {
      const { folders, kept } = aVolume(t);
      assert.throws(() => stage(folders, wantedOf('r1', web({ [key]: 'x' })), [], NOW), message);
      assert.deepEqual(kept('configmaps/web'), []);
    });
  }

  test('if its source is not mounted or not listed', (t) => {
    const { folders } = aVolume(t);
    assert.throws(
      () => stage(folders, wantedOf('r1', { 'secrets/tls': { a: 'A' } }), [], NOW),
      /secrets\/tls has no folder in this pod: mount/,
    );
    assert.throws(
      () => stage(folders, { ...wantedOf('r1', web({ a: 'A' })), sources: [] }, [], NOW),
      /not among the sources/,
    );
  });

  test('if it has the wrong bytes, has too many bytes, or is listed twice', (t) => {
    const { folders } = aVolume(t);
    const wanted = wantedOf('r1', web({ a: 'AAAA', b: 'B' }));
    const begin = () => {
      const { onDisk, missingFiles } = stage(folders, wanted, [], NOW);
      return receive(folders, onDisk, missingFiles);
    };
    assert.throws(
      () => begin().write(Buffer.from('XXXX')),
      /configmaps\/web\/a does not match its announced digest/,
    );
    assert.throws(() => begin().write(Buffer.from('AAAAB')), /came with more than its 4 bytes/);
    const receiver = begin();
    assert.deepEqual(
      ['A', 'AAA', 'B'].map((piece) => receiver.write(Buffer.from(piece))),
      [false, false, true],
    );
    assert.throws(
      () => receiver.write(Buffer.from('B')),
      /received more bytes than were requested/,
    );
    const twice = {
      ...wanted,
      files: [entryOf('configmaps/web', 'c', ''), entryOf('configmaps/web', 'c', '')],
    };
    assert.throws(() => stage(folders, twice, [], NOW), /configmaps\/web: key "c" appears twice/);
  });
});

describe('writes stay inside the volume', () => {
  test('if a folder is replaced by a symlink during staging', (t) => {
    const { folders, volume, root } = aVolume(t);
    const outside = path.join(root, 'outside');
    fs.mkdirSync(outside);
    fs.writeFileSync(path.join(outside, 'precious'), 'x');
    const { onDisk, missingFiles } = stage(folders, wantedOf('r1', web({ a: 'A' })), [], NOW);
    const [folder = ''] = onDisk.folders.map(({ name }) => name);
    fs.rmSync(volume('configmaps/web', folder), { recursive: true });
    fs.symlinkSync(outside, volume('configmaps/web', folder));
    const receiver = receive(folders, onDisk, missingFiles);
    assert.throws(() => receiver.write(Buffer.from('A')), /ENOTDIR|ELOOP/);
    collectGarbage(folders, []);
    assert.deepEqual(fs.readdirSync(outside), ['precious']);
  });

  test("if there is a symlink at a key's name", (t) => {
    const { put, folders, at, root, read } = aVolume(t);
    const outside = path.join(root, 'outside');
    fs.writeFileSync(outside, 'precious');
    fs.symlinkSync(outside, at('configmaps/web', 'a'));
    swap(folders, put('r1', web({ a: 'A' })));
    assert.deepEqual(
      [read('configmaps/web', 'a'), fs.readFileSync(outside, 'utf8')],
      ['A', 'precious'],
    );
  });
});
