/**
 * Tests where the keys of a source appear in a volume, which follows the kubelet's rules. `put`
 * stages a revision, and `swap` makes it visible to the app. `at` gives a path in the folder that
 * the app mounts.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { describe, test } from 'node:test';
import type { DiskRevision } from '../state/journal.ts';
import { injectedVolumes, wantedOf } from '../testing/volume.ts';
import { receive, stage } from './staging.ts';
import { areInPlace, swap } from './swap.ts';
import { collectGarbage, findDamage, readText } from './volume-folders.ts';

const NOW = new Date('2026-11-24T22:48:33Z');
const conf = (more: object = {}) => ({
  name: 'conf',
  sources: [{ source: 'configmaps/web', ...more }],
});
const items = (...all: [key: string, path: string, mode?: number][]) => ({
  items: all.map(([key, path, mode]) => ({ key, path, mode })),
});

describe('a volume shows', () => {
  test('every key of its source, with the given mode, if it lists no items', (t) => {
    const { put, folders, at, visible } = injectedVolumes(t, [conf({ mode: 0o440 })]);
    swap(folders, put('r1', { 'configmaps/web': { a: 'A', 'b.conf': 'B' } }));
    assert.deepEqual(visible('conf'), ['a', 'b.conf']);
    assert.equal(fs.statSync(at('conf', 'a')).mode & 0o777, 0o440);
  });

  test('only the items that it names, at their paths, and in their modes', (t) => {
    const { put, folders, at, read, visible } = injectedVolumes(t, [
      conf(items(['a', 'sites/deep/a.conf', 0o400], ['b', 'sites/b.conf'], ['b', 'again'])),
    ]);
    const onDisk = put('r1', { 'configmaps/web': { a: 'A', b: 'B', c: 'not shown' } });
    swap(folders, onDisk);
    assert.deepEqual(visible('conf'), ['again', 'sites']);
    assert.equal(fs.readlinkSync(at('conf', 'sites')), '..data/sites');
    assert.deepEqual(
      ['sites/deep/a.conf', 'sites/b.conf', 'again'].map((path) => read('conf', path)),
      ['A', 'B', 'B'],
    );
    const modes = ['sites/deep/a.conf', 'sites/b.conf', 'sites/', 'sites/deep/'].map(
      (path) => fs.lstatSync(at('conf', path)).mode & 0o777,
    );
    assert.deepEqual(modes, [0o400, 0o644, 0o755, 0o755]);
    assert.deepEqual([findDamage(folders, onDisk), areInPlace(folders, onDisk)], [null, true]);
    assert.equal(readText(folders, onDisk, 'configmaps/web', 'a'), 'A');
  });

  test('several sources, and the later one wins if their paths collide', (t) => {
    const { put, folders, read, visible } = injectedVolumes(t, [
      {
        name: 'all',
        sources: [
          { source: 'configmaps/web' },
          { source: 'secrets/tls', ...items(['key', 'a'], ['key', 'tls/key']) },
        ],
      },
    ]);
    swap(folders, put('r1', { 'configmaps/web': { a: 'A', b: 'B' }, 'secrets/tls': { key: 'K' } }));
    assert.deepEqual(visible('all'), ['a', 'b', 'tls']);
    assert.deepEqual(
      ['a', 'b', 'tls/key'].map((path) => read('all', path)),
      ['K', 'B', 'K'],
    );
  });

  test('neither removed files nor the folders that they leave empty', (t) => {
    const { put, folders, visible } = injectedVolumes(t, [
      conf({ optional: true, ...items(['a', 'sites/a'], ['b', 'sites/b'], ['c', 'c']) }),
    ]);
    for (const [texts, names] of [
      [{ a: 'A', b: 'B', c: 'C' }, ['c', 'sites']],
      [{ b: 'B' }, ['sites']],
      [{}, []],
      [{ c: 'C' }, ['c']],
    ] as const) {
      const onDisk = put('r1', { 'configmaps/web': texts });
      swap(folders, onDisk);
      collectGarbage(folders, [onDisk]);
      assert.deepEqual(visible('conf'), names);
    }
  });
});

describe('with several volumes', () => {
  const twoVolumes = [
    conf(),
    {
      name: 'other',
      sources: [{ source: 'configmaps/web', mode: 0o600, ...items(['a', 'x/a'], ['a', 'y']) }],
    },
  ];

  test('each file is fetched once', (t) => {
    const { folders, read } = injectedVolumes(t, twoVolumes);
    const { onDisk, missingFiles } = stage(
      folders,
      wantedOf('r1', { 'configmaps/web': { a: 'AA', b: 'B' } }),
      [],
      NOW,
    );
    assert.deepEqual(
      missingFiles.map(({ key }) => key),
      ['a', 'b'],
    );
    const receiver = receive(folders, onDisk, missingFiles);
    assert.deepEqual(
      ['A', 'A', 'B'].map((piece) => receiver.write(Buffer.from(piece))),
      [false, false, true],
    );
    swap(folders, onDisk);
    assert.deepEqual(
      [read('conf', 'a'), read('other', 'x/a'), read('other', 'y'), findDamage(folders, onDisk)],
      ['AA', 'AA', 'AA', null],
    );
  });

  test('files on disk are linked within a volume or copied from another, and not fetched again', (t) => {
    const { put, folders, at, volume, read } = injectedVolumes(t, twoVolumes);
    const one = put('r1', { 'configmaps/web': { a: 'A', b: 'B' } });
    swap(folders, one);
    const kept = ({ folders: all }: DiskRevision, name: string, path: string) =>
      volume(name, `${all.find((each) => each.volume === name)?.name}/${path}`);
    fs.rmSync(kept(one, 'other', 'x/a'));
    fs.writeFileSync(kept(one, 'other', 'y'), 'X');
    const { onDisk, missingFiles } = stage(
      folders,
      wantedOf('r2', { 'configmaps/web': { a: 'A', b: 'B', empty: '' } }),
      [one],
      NOW,
    );
    assert.deepEqual(missingFiles, []);
    assert.match(findDamage(folders, one) ?? '', /^volume "other": "x\/a" is missing$/);
    assert.equal(
      fs.statSync(kept(onDisk, 'conf', 'a')).ino,
      fs.statSync(kept(one, 'conf', 'a')).ino,
      'linked',
    );
    swap(folders, onDisk);
    assert.deepEqual(
      [read('conf', 'a'), read('other', 'x/a'), read('other', 'y'), read('conf', 'empty')],
      ['A', 'A', 'A', ''],
    );
    assert.equal(fs.statSync(at('other', 'y')).mode & 0o777, 0o600);
  });

  test('a file that no volume shows is not fetched, but counts in the content digest', (t) => {
    const { folders } = injectedVolumes(t, [conf(items(['a', 'a']))]);
    const wanted = wantedOf('r1', {
      'configmaps/web': { a: 'A', hidden: 'H' },
      'secrets/tls': { key: 'K' },
    });
    const { onDisk, missingFiles } = stage(folders, wanted, [], NOW);
    assert.deepEqual([missingFiles.map(({ key }) => key), onDisk.content], [['a'], wanted.content]);
    assert.throws(
      () => readText(folders, onDisk, 'configmaps/web', 'hidden'),
      /configmaps\/web\/hidden is not in any volume of this pod/,
    );
  });
});

describe('a volume whose sources were removed from the policy', () => {
  test('stays as it is', (t) => {
    const { put, folders, read } = injectedVolumes(t, [
      conf(),
      { name: 'tls', sources: [{ source: 'secrets/tls' }] },
    ]);
    swap(folders, put('r1', { 'configmaps/web': { a: 'A' }, 'secrets/tls': { key: 'K' } }));
    swap(folders, put('r2', { 'configmaps/web': { a: 'A2' } }));
    assert.deepEqual([read('conf', 'a'), read('tls', 'key')], ['A2', 'K']);
  });

  test('is refused where it never had files', (t) => {
    const { put, folders } = injectedVolumes(t, [
      conf(),
      { name: 'tls', sources: [{ source: 'secrets/tls' }] },
    ]);
    assert.throws(
      () => put('r1', { 'configmaps/web': { a: 'A' } }),
      /^Error: volume "tls": secret "tls" not found among the sources of the policy$/,
    );
    const lenient = injectedVolumes(t, [
      { name: 'tls', sources: [{ source: 'secrets/tls', optional: true }] },
    ]);
    swap(lenient.folders, lenient.put('r1', { 'configmaps/web': { a: 'A' } }));
    assert.deepEqual(lenient.visible('tls'), []);
    assert.equal(folders.size, 2);
  });
});

const verifyAgainstKey = (key: string) =>
  ({
    kind: 'http',
    port: 1,
    path: '/',
    jsonPath: null,
    equals: { source: 'configmaps/web', key },
  }) as const;

for (const [title, volume, texts, message] of [
  [
    'a key that a required volume names and the source lacks',
    conf(items(['a', 'a'])),
    { b: 'B' },
    'volume "conf": configmap "web" references non-existent config key: a',
  ],
  [
    'a file where another one needs a folder',
    conf(items(['a', 'x'], ['b', 'x/y'])),
    { a: 'A', b: 'B' },
    /"x" is a file, and a folder of another one$/,
  ],
  [
    'a key that verify compares with and no volume shows',
    conf(items(['b', 'b'])),
    { b: 'B', version: '3' },
    /^verify compares with configmaps\/web\/version, which no volume/,
  ],
] as const) {
  test(`staging refuses ${title}, and leaves nothing behind`, (t) => {
    const { folders, list } = injectedVolumes(t, [volume]);
    const handle = {
      kind: 'http',
      port: 1,
      path: '/',
      method: 'POST',
      headers: [],
      verify: verifyAgainstKey('version'),
    } as const;
    const refusal = { message };
    assert.throws(
      () => stage(folders, { ...wantedOf('r1', { 'configmaps/web': texts }), handle }, [], NOW),
      refusal,
    );
    assert.deepEqual(list('conf'), []);
  });
}

test("a missing Secret key is reported in the kubelet's wording", (t) => {
  const { put } = injectedVolumes(t, [
    { name: 'tls', sources: [{ source: 'secrets/tls', ...items(['tls.key', 'tls.key']) }] },
  ]);
  assert.throws(
    () => put('r1', { 'secrets/tls': {} }),
    /secret "tls" references non-existent secret key: tls\.key$/,
  );
});
