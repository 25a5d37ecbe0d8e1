/**
 * A pod may mount another volume inside one that the sidecar fills. The sidecar creates the folder
 * for that mount point, and must leave it alone when it swaps the files.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { aPod } from '../testing/pod.ts';
import { injectedVolumes } from '../testing/volume.ts';
import { areInPlace, swap } from './swap.ts';
import { makeMountPoints } from './volume-folders.ts';

const conf = (mountPoints: readonly string[]) => ({
  name: 'conf',
  sources: [{ source: 'configmaps/web' }],
  mountPoints,
});

/** A volume with these mount points. `make` creates them and returns the errors. */
function mountedIn(t: TestContext, ...mountPoints: string[]) {
  const volumes = injectedVolumes(t, [conf(mountPoints)]);
  const make = (): readonly string[] => {
    const logged: string[] = [];
    makeMountPoints(volumes.folders, (message) => logged.push(message));
    return logged;
  };
  return { ...volumes, root: volumes.at('conf'), make };
}

test('each mount point is created with mode 0755, and a restart keeps it', (t) => {
  const { root, make } = mountedIn(t, 'tls', 'scratch/cache', 'scratch/more');
  assert.deepEqual([make(), make()], [[], []]);
  const folders = fs.readdirSync(root, { recursive: true }).map(String);
  assert.deepEqual(folders.toSorted(), ['scratch', 'scratch/cache', 'scratch/more', 'tls']);
  for (const folder of folders)
    assert.equal(fs.statSync(path.join(root, folder)).mode & 0o777, 0o755);
});

const NOT_A_DIRECTORY_MESSAGE =
  'nothing can be mounted at "scratch/cache": volume "conf": ENOTDIR: not a directory (something else in the pod changes what the sidecar makes there: let it mount the volume readOnly)';

test('a mount point behind a symlink is reported and skipped, and the others are created', (t) => {
  const outside = fs.mkdtempSync(path.join(os.tmpdir(), 'mount-points-'));
  t.after(() => fs.rmSync(outside, { recursive: true }));
  const { root, make } = mountedIn(t, 'scratch/cache', 'tls');
  fs.symlinkSync(outside, path.join(root, 'scratch'));
  assert.deepEqual(make(), [NOT_A_DIRECTORY_MESSAGE]);
  assert.deepEqual(
    [fs.readdirSync(outside), fs.readdirSync(root).toSorted()],
    [[], ['scratch', 'tls']],
  );
});

test('a sidecar that cannot create a mount point logs an error and still starts', async (t) => {
  const pod = await aPod(['conf']);
  t.after(() => pod.close());
  fs.writeFileSync(pod.file('conf', 'scratch'), '');
  const sidecar = await pod.start({
    FLEETRELOAD_VOLUMES: JSON.stringify([conf(['scratch/cache'])]),
  });
  const logged = sidecar.log().map(({ level, msg }) => [level, msg]);
  assert.deepEqual(logged.slice(0, 1), [['error', NOT_A_DIRECTORY_MESSAGE]]);
  assert.ok(logged.some(([, msg]) => msg === 'started'));
});

test("a mount at or below a key's name hides only that key, as with the kubelet", (t) => {
  const { root, folders, put, read, visible, make } = mountedIn(t, 'tls', 'sites/cache');
  make();
  const one = put('r1', { 'configmaps/web': { tls: 'hidden', sites: 'hidden', a: 'A' } });
  swap(folders, one);
  assert.deepEqual(
    [areInPlace(folders, one), visible('conf'), read('conf', 'a')],
    [true, ['a', 'sites', 'tls'], 'A'],
  );
  swap(folders, put('r2', { 'configmaps/web': { tls: 'hidden still', a: 'A2' } }));
  assert.deepEqual(
    [
      fs.readdirSync(path.join(root, 'tls')),
      fs.readdirSync(path.join(root, 'sites')),
      read('conf', 'a'),
    ],
    [[], ['cache'], 'A2'],
  );
});
