import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { GZIP_LAYER, untar } from './archive.ts';
import { buildImages } from './images.ts';
import { aMachine } from './testing/a-machine.ts';

test('both images share the base and a Node.js that its user may run, but not read', async (t) => {
  const { operator, sidecar } = await buildImages(aMachine(t).machine, ['amd64', 'arm64']);
  for (const [i, architecture] of ['amd64', 'arm64'].entries()) {
    const { layers, env } = sidecar[i] ?? assert.fail();
    assert.deepEqual(layers.slice(0, -1), operator[i]?.layers.slice(0, -1));
    assert.notDeepEqual(layers.at(-1), operator[i]?.layers.at(-1));
    assert.deepEqual(
      layers.map(({ descriptor }) => descriptor.mediaType),
      [GZIP_LAYER, GZIP_LAYER, GZIP_LAYER],
    );
    assert.deepEqual(env, ['PATH=/bin', 'NODE_ENV=production']);

    const input = layers[1]?.bytes ?? assert.fail();
    const listing = execFileSync('tar', ['-tzvf', '-'], { input }).toString();
    assert.match(listing, /^-rwx--x--x .* usr\/bin\/node$/m);
    const node = (await untar(gunzipSync(input))).get('usr/bin/node') ?? assert.fail();
    assert.ok(node.toString().endsWith(`node for ${architecture}`), 'the symbols are cut off');
    assert.equal(node.readUInt32LE(0x28), 0, 'the header names no sections');
  }
});
