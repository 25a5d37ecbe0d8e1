/** Checks of the images that an install has pushed. They need the registry, and no cluster. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { Descriptor } from '../../../cli/install/archive.ts';
import { ARCHITECTURES } from '../../../cli/install/assemble.ts';
import type { Assign } from '../../../lib/protocol/protocol.ts';
import { anAssignment, HUP } from '../../../sidecar/testing/operator-double.ts';
import { aPod } from '../../../sidecar/testing/pod.ts';
import type { Registry } from './registry.ts';

/** The sidecar may be 55 MB to pull. The default base, which we cannot pull, takes 11 of them. */
const MAX_OWN_BYTES = 44e6;

export async function checkLayers(registry: Registry, operator: string, sidecar: string) {
  for (const architecture of ARCHITECTURES) {
    const listLayers = async (ref: string) => {
      const manifest = await registry.crane('manifest', `--platform=linux/${architecture}`, ref);
      return (JSON.parse(manifest) as { layers: Descriptor[] }).layers;
    };
    const layers = await listLayers(sidecar);
    assert.deepEqual(layers.slice(0, -1), (await listLayers(operator)).slice(0, -1));
    const ownBytes = layers.slice(1).reduce((sum, { size }) => sum + size, 0);
    assert.ok(ownBytes <= MAX_OWN_BYTES, `we add ${ownBytes} bytes for ${architecture}`);
  }
}

/** Runs the sidecar's image for arm64 in an emulator, beside an app and a fake operator. */
export async function reloadOnArm(t: TestContext, registry: Registry, ref: string, root: string) {
  const platform = '--platform=linux/arm64';
  fs.mkdirSync(root);
  await registry.crane('export', platform, ref, `${root}.tar`);
  // The emulator prefers the image's folders to those of this machine.
  execFileSync('tar', ['-xpf', `${root}.tar`, '-C', root, '--exclude=proc', '--exclude=tmp']);
  assert.deepEqual(fs.globSync('{,usr/}{,s}bin/*', { cwd: root }), ['usr/bin/node']);
  assert.equal(fs.statSync(join(root, 'usr/bin/node')).mode & 0o777, 0o711);
  const { config } = JSON.parse(await registry.crane('config', platform, ref)) as {
    config: { Entrypoint: string[] };
  };
  const command = config.Entrypoint.map((word) => (word.startsWith('/') ? root + word : word));
  const pod = await aPod(undefined, ['-L', root, ...command], undefined, 'qemu-aarch64');
  t.after(() => pod.close());

  const sidecar = await pod.start();
  await pod.operator.next('hello');
  const assign = (files: Record<string, string>, more: Partial<Assign>) => {
    const bytes = { 'configmaps/web': files };
    const handle = { ...HUP, process: pod.appName } as Assign['handle'];
    pod.operator.assign(anAssignment(bytes, { handle, timeoutMs: 60_000, ...more }), bytes);
    return pod.operator.next('ack');
  };
  await assign({ 'app.conf': 'one\n' }, {});
  assert.equal((await sidecar.startup()).status, 200);
  const app = await pod.startApp();
  const edit = { 'app.conf': 'two\n', '404.html': 'gone' };
  const { outcome, content } = await assign(edit, {
    epoch: [1, 2],
    attempt: '2.1',
    watchReadsMs: 60_000,
  });
  assert.equal(outcome.kind === 'applied' && outcome.proof, 'Confirmed');
  assert.deepEqual(app.told(), ['one', 'two']);
  let reads = await pod.operator.next('reads');
  while (reads.content !== content) reads = await pod.operator.next('reads');
  assert.deepEqual(
    reads.files.map((it) => `${it.file} ${it.state}`),
    ['configmaps/web/404.html Unknown', 'configmaps/web/app.conf Read'],
  );
}
