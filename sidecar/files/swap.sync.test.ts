/**
 * Only synced data is sure to survive a power loss, so a file must be synced before a rename
 * publishes it. These tests compare the order of file operations.
 * In their paths, `..T` stands for a revision's timestamped folder. A swap copies that folder to
 * `..T_copy`, and then moves the copy into `files/`, which the app mounts.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { bootstrap } from '../runtime/boot.ts';
import { EMPTY_JOURNAL, writeJournal } from '../state/journal.ts';
import { aVolume, injectedVolumes, mountedSources } from '../testing/volume.ts';
import { swap } from './swap.ts';

const items = [
  { key: 'a', path: 'sites/a' },
  { key: 'b', path: 'b' },
];
const conf = { name: 'conf', sources: [{ source: 'configmaps/web', items }] };
const FOLDER_SYNCS = ['sync conf/..T/sites', 'sync conf/..T', 'sync conf'];
const written = (file: string) => [`write ${file}`, `sync ${file}`];
/** The steps that write and sync the app's copy. The folder `''` is the root of the copy. */
const copied = (volume: string, files: readonly string[], ...folders: readonly string[]) =>
  [
    ...files.flatMap((file) => written(`..T_copy/${file}`)),
    ...folders.map((folder) => `sync ..T_copy${folder}`),
  ].map((step) => step.replace(' ', ` ${volume}/`));
/** Files are copied in directory order, which depends on the file system. */
const withCopyStepsSorted = (steps: readonly string[]) => {
  const isCopyStep = (step: string) => step.includes('_copy');
  const first = steps.findIndex(isCopyStep);
  return first < 0
    ? steps
    : steps.toSpliced(
        first,
        steps.findLastIndex(isCopyStep) + 1 - first,
        ...steps.filter(isCopyStep).toSorted(),
      );
};

test('fetched files and their folders are synced before `..data` points to them, and the swap is synced before it returns', (t) => {
  const { mounts, put, folders } = injectedVolumes(t, [conf]);
  const recorded = watchDisk(t, mounts);
  swap(folders, put('r1', { 'configmaps/web': { a: 'A', b: 'B' } }));
  assertSteps(recorded, [
    ...written('conf/..T/..revision'),
    ...written('conf/..T/sites/a'),
    ...written('conf/..T/b'),
    ...FOLDER_SYNCS,
    ...copied('conf', ['..revision', 'sites/a', 'b'], '/sites', ''),
    'rename conf/files/..T',
    'rename conf/files/..data',
    'rename conf/files/sites',
    'rename conf/files/b',
    'rename conf/files/..revision',
    'sync conf/files',
  ]);
});

test('reused files are linked or copied, and synced before `..data` points to them', (t) => {
  const { mounts, put, folders } = injectedVolumes(t, [
    conf,
    { name: 'copy', sources: [{ source: 'configmaps/web', mode: 0o400 }] },
  ]);
  const { folders: onDisk, ...one } = put(null, { 'configmaps/web': { a: 'A', b: 'B' } });
  const ofConf = { ...one, folders: onDisk.filter(({ volume }) => volume === 'conf') };
  const recorded = watchDisk(t, mounts);
  swap(folders, put(null, { 'configmaps/web': { a: 'A', b: 'B' } }, [ofConf]));
  assertSteps(recorded, [
    'link conf/..T/sites/a',
    ...written('copy/..T/a'),
    'link conf/..T/b',
    ...written('copy/..T/b'),
    ...FOLDER_SYNCS,
    'sync copy/..T',
    'sync copy',
    ...copied('conf', ['sites/a', 'b'], '/sites', ''),
    ...copied('copy', ['a', 'b'], ''),
    'rename conf/files/..T',
    'rename copy/files/..T',
    'rename conf/files/..data',
    'rename copy/files/..data',
    'rename conf/files/sites',
    'rename conf/files/b',
    'rename copy/files/a',
    'rename copy/files/b',
    'sync conf/files',
    'sync copy/files',
  ]);
});

test('the bootstrap volume’s files are on the disk before `..data` names them', (t) => {
  const { mounts, folders } = injectedVolumes(t, [conf]);
  const mounted = mountedSources(t, { 'configmaps/web': { a: 'A', b: 'B' } });
  const recorded = watchDisk(t, mounts);
  bootstrap(folders, mounted, new Date());
  assertSteps(recorded, [
    ...written('conf/..T/sites/a'),
    ...written('conf/..T/b'),
    ...FOLDER_SYNCS,
    ...copied('conf', ['sites/a', 'b'], '/sites', ''),
    ...['..T', '..data', 'sites', 'b'].map((name) => `rename conf/files/${name}`),
    'sync conf/files',
  ]);
});

test('the journal is synced before its rename, and its folder is synced afterwards', (t) => {
  const { root } = aVolume(t);
  const recorded = watchDisk(t, root);
  writeJournal(root, EMPTY_JOURNAL);
  assert.deepEqual(recorded, [...written('journal.json.tmp'), 'rename journal.json', 'sync .']);
});

function assertSteps(recorded: readonly string[], expected: readonly string[]): void {
  assert.deepEqual(withCopyStepsSorted(recorded), withCopyStepsSorted(expected));
}

/**
 * Records the file operations below `root` that a power loss could undo or reorder. Ignores
 * symlinks, because a swap recreates them.
 */
function watchDisk(t: TestContext, root: string): string[] {
  const recorded: string[] = [];
  const relativePath = (at: string) =>
    path.relative(root, at).replace(/\.\.\d{4}(_\d\d){5}\.\w{6}/, '..T') || '.';
  const ofFd = (fd: number) => relativePath(fs.readlinkSync(`/proc/self/fd/${fd}`));
  const ofPath = (at: fs.PathLike) =>
    relativePath(path.join(fs.realpathSync(path.dirname(String(at))), path.basename(String(at))));
  const { writeSync, writeFileSync, fsyncSync, linkSync, renameSync } = fs;
  t.mock.method(fs, 'writeSync', (fd: number, piece: Uint8Array) => {
    recorded.push(`write ${ofFd(fd)}`);
    return writeSync(fd, piece);
  });
  t.mock.method(fs, 'writeFileSync', (fd: number, text: string) => {
    recorded.push(`write ${ofFd(fd)}`);
    writeFileSync(fd, text);
  });
  t.mock.method(fs, 'fsyncSync', (fd: number) => {
    recorded.push(`sync ${ofFd(fd)}`);
    fsyncSync(fd);
  });
  t.mock.method(fs, 'linkSync', (from: string, to: string) => {
    recorded.push(`link ${ofPath(to)}`);
    linkSync(from, to);
  });
  t.mock.method(fs, 'renameSync', (from: string, to: string) => {
    recorded.push(`rename ${ofPath(to)}`);
    renameSync(from, to);
  });
  return recorded;
}
