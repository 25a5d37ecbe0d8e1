/**
 * Causes real disk errors on a small mounted file system. Those tests are skipped where mounting is
 * not allowed.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import type { Ack } from '../../lib/protocol/protocol.ts';
import { type Mount, mountAt, NO_IMMUTABLE_FOLDERS, NO_MOUNTS } from '../testing/mount.ts';
import { anAssignment } from '../testing/operator-double.ts';
import { aPod } from '../testing/pod.ts';
import { aVolume, put } from '../testing/volume.ts';
import { withVolumeErrors } from './folder.ts';
import { volumesByHand } from './read-volumes.ts';
import { areInPlace, swap } from './swap.ts';
import { createFolders } from './volume-folders.ts';

const NO_SPACE_MESSAGE =
  'ENOSPC: no space left on device (its sizeLimit or its inodes are used up: restart the pod, or make it larger)';
const IMMUTABLE_MESSAGE =
  'EPERM: operation not permitted (a file or folder in the volume may be immutable: remove that flag with chattr -i)';
const READ_ONLY_MESSAGE =
  'EROFS: read-only file system (the sidecar must mount it without readOnly)';

type DiskFault = {
  readonly skip?: string | false;
  readonly cause: (at: string, mount: Mount) => void;
  readonly repair: (at: string, mount: Mount) => void;
};

const FULL: DiskFault = {
  cause: (at) => {
    assert.throws(
      () => fs.writeFileSync(path.join(at, 'log'), Buffer.alloc(1024 * 1024)),
      /ENOSPC/,
    );
  },
  repair: (at) => fs.rmSync(path.join(at, 'log')),
};
const NO_INODES: DiskFault = {
  cause: (at) => {
    const fill = (n: number) => fs.writeFileSync(path.join(at, `many${n}`), '', { flag: 'wx' });
    assert.throws(() => Array.from({ length: 1000 }, (_, n) => fill(n)), /ENOSPC/);
  },
  repair: (_, mount) => mount.remount('nr_inodes=4k'),
};
const REMOUNTED_READ_ONLY: DiskFault = {
  cause: (_, mount) => mount.remount('ro'),
  repair: (_, mount) => mount.remount('rw'),
};
const MADE_IMMUTABLE: DiskFault = {
  skip: NO_IMMUTABLE_FOLDERS,
  cause: (at) => void execFileSync('chattr', ['+i', at]),
  repair: (at) => void execFileSync('chattr', ['-i', at]),
};

describe('a disk error refuses the assignment without touching the files or the app, and the next assignment succeeds after the repair:', () => {
  for (const [title, faultyFolder, fault, message] of [
    ['a volume is full', 'volumes/configmaps/web', FULL, NO_SPACE_MESSAGE],
    ['a volume has no inode left', 'volumes/configmaps/web', NO_INODES, NO_SPACE_MESSAGE],
    ['a volume became read-only', 'volumes/configmaps/web', REMOUNTED_READ_ONLY, READ_ONLY_MESSAGE],
    [
      'a volume’s folder was made immutable',
      'volumes/configmaps/web',
      MADE_IMMUTABLE,
      IMMUTABLE_MESSAGE,
    ],
    ['the journal’s volume is full', 'state', FULL, NO_SPACE_MESSAGE],
    ['the journal’s volume has no inode left', 'state', NO_INODES, NO_SPACE_MESSAGE],
    ['the journal’s volume became read-only', 'state', REMOUNTED_READ_ONLY, READ_ONLY_MESSAGE],
  ] as const) {
    test(title, { skip: fault.skip ?? NO_MOUNTS }, async (t) => {
      const { at, mount, pod, sidecar, assign, reloads, listFiles } = await aPodOnASmallDisk(
        t,
        faultyFolder,
      );
      assert.equal((await assign('1', 'one')).kind, 'applied');
      assert.equal((await sidecar.startup()).status, 200);
      const before = listFiles();
      fault.cause(at, mount);
      const refused = await assign('2', 'x'.repeat(20_000));
      const where =
        faultyFolder === 'state'
          ? `the sidecar could not write its journal: volume "${at}"`
          : 'volume "configmaps/web"';
      assert.deepEqual(refused, { kind: 'refused', message: `${where}: ${message}`, agoMs: 0 });
      assert.deepEqual([listFiles(), reloads()], [before, 0]);
      fault.repair(at, mount);
      assert.equal((await assign('3', 'three')).kind, 'applied');
      assert.deepEqual(
        [fs.readFileSync(pod.file('configmaps/web', 'a'), 'utf8'), reloads()],
        ['three', 1],
      );
    });
  }
});

describe('a swap of two volumes changes neither, and succeeds after the repair, if the second volume', () => {
  for (const [title, fault, message] of [
    ['has no inode left', NO_INODES, NO_SPACE_MESSAGE],
    ['became read-only', REMOUNTED_READ_ONLY, READ_ONLY_MESSAGE],
    ['was made immutable', MADE_IMMUTABLE, IMMUTABLE_MESSAGE],
  ] as const) {
    test(title, { skip: fault.skip ?? NO_MOUNTS }, (t) => {
      const { root, mounts, at, volume } = aVolume(t, ['configmaps/web', 'secrets/tls']);
      const small = volume('secrets/tls');
      const mount = mountAt(small, 'size=64k,nr_inodes=40');
      try {
        const folders = createFolders(root, volumesByHand(mounts));
        const listFiles = () =>
          ['configmaps/web', 'secrets/tls'].flatMap((source) =>
            fs.readdirSync(at(source)).filter((name) => !name.startsWith('many')),
          );
        const one = put(folders, 'r1', { 'configmaps/web': { a: '1' }, 'secrets/tls': { b: '1' } });
        swap(folders, one);
        const two = put(folders, 'r2', {
          'configmaps/web': { a: '2', c: '2' },
          'secrets/tls': { b: '2', d: '2' },
        });
        const before = listFiles();
        fault.cause(small, mount);
        assert.throws(() => swap(folders, two), { message: `volume "secrets/tls": ${message}` });
        assert.deepEqual([areInPlace(folders, one), listFiles()], [true, before]);
        fault.repair(small, mount);
        swap(folders, two);
        assert.deepEqual(
          [
            fs.readFileSync(at('configmaps/web', 'c'), 'utf8'),
            fs.readFileSync(at('secrets/tls', 'd'), 'utf8'),
          ],
          ['2', '2'],
        );
        for (const { fd, app } of folders.values())
          for (const each of [fd, app.fd]) fs.closeSync(each);
      } finally {
        mount.unmount();
      }
    });
  }
});

test('quota errors and unknown errors also name the volume', () => {
  const refuse = (code: string, words: string) => () => {
    throw Object.assign(new Error(`${code}: ${words}, write '/proc/self/fd/7/..data_tmp'`), {
      code,
      syscall: 'write',
    });
  };
  assert.throws(() => withVolumeErrors('conf', refuse('EDQUOT', 'disk quota exceeded')), {
    message:
      'volume "conf": EDQUOT: disk quota exceeded (its quota is used up: make room in it, or raise the quota)',
  });
  assert.throws(() => withVolumeErrors('conf', refuse('EIO', 'i/o error')), {
    message: 'volume "conf": EIO: i/o error',
  });
});

async function aPodOnASmallDisk(t: TestContext, faultyFolder: string) {
  const pod = await aPod();
  const at = path.join(pod.root, faultyFolder);
  const mount = mountAt(at, 'size=64k,nr_inodes=40');
  let reloadCount = 0;
  const app = http
    .createServer((_, answer) => (reloadCount++, answer.end()))
    .listen(0, '127.0.0.1');
  await once(app, 'listening');
  t.after(async () => {
    app.close();
    mount.unmount();
    await pod.close();
  });
  const handle = {
    kind: 'http',
    port: (app.address() as AddressInfo).port,
    path: '/',
    method: 'POST',
    headers: [],
    verify: null,
  } as const;
  const sidecar = await pod.start();
  await pod.operator.next('hello');
  let sequence = 0;
  const assign = async (rollout: string, text: string): Promise<Ack['outcome']> => {
    const bytes = { 'configmaps/web': { a: text, b: text } };
    pod.operator.assign(
      anAssignment(bytes, { handle, epoch: [1, ++sequence], attempt: `${rollout}.1` }),
      bytes,
    );
    return (await pod.operator.next('ack')).outcome;
  };
  /** Lists the volume's names, link targets and contents, without the test's filler files. */
  const listFiles = (below = pod.file('configmaps/web', '')): string[] =>
    fs
      .readdirSync(below)
      .filter((name) => !/^(log$|many)/.test(name))
      .flatMap((name) => {
        const it = path.join(below, name);
        const stat = fs.lstatSync(it);
        if (stat.isDirectory()) return [it, ...listFiles(it)];
        return [
          `${it} ${stat.isSymbolicLink() ? fs.readlinkSync(it) : fs.readFileSync(it, 'utf8')}`,
        ];
      });
  return { at, mount, pod, sidecar, assign, reloads: () => reloadCount, listFiles };
}
