/** Tests the OCI image archives that we build, and the tar reader and writer behind them. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import {
  addProgram,
  createLayer,
  digestOfImages,
  type Image,
  type Layer,
  layOut,
  tar,
  untar,
} from './archive.ts';

const BASE = await createLayer([{ path: 'lib/libc', bytes: Buffer.from('the base') }]);
const aProgram = () => createLayer([{ path: 'app/lib/app.cjs', bytes: Buffer.from('1;') }]);
const PROGRAM = await aProgram();
const archive = (...images: readonly Image[]) => tar(layOut(images, 'localhost/app:dev'));

function anImage(base: Layer = BASE, program = PROGRAM): Image {
  const process = { entrypoint: ['/usr/bin/node'], env: ['A=1'], user: '65532', dir: '/app' };
  const env = ['PATH=/bin', 'A=0'];
  return addProgram({ architecture: 'amd64', env, layers: [base] }, program, process);
}

test('every blob has the digest and the size by which another one names it', async () => {
  const files = await untar(await archive(anImage()));
  const read = (digest: string) => {
    const bytes = files.get(`blobs/${digest.replace(':', '/')}`) ?? assert.fail(`no ${digest}`);
    assert.equal(digestOf(bytes), digest);
    return bytes;
  };
  const index = parse<{ manifests: [{ digest: string }] }>(files.get('index.json'));
  const manifest = parse<{ config: Blob; layers: Blob[] }>(read(index.manifests[0].digest));
  for (const { digest, size } of [manifest.config, ...manifest.layers])
    assert.equal(read(digest).length, size);
  const config = parse<{ config: { Env: string[] }; rootfs: { diff_ids: string[] } }>(
    read(manifest.config.digest),
  );
  assert.deepEqual(
    config.rootfs.diff_ids,
    manifest.layers.map(({ digest }) => digestOf(gunzipSync(read(digest)))),
  );
  assert.deepEqual(config.config.Env, ['PATH=/bin', 'A=1']);
  const [forDocker] = parse<[{ Config: string; Layers: string[] }]>(files.get('manifest.json'));
  assert.deepEqual(
    [forDocker.Config, ...forDocker.Layers].map((path) => files.get(path)),
    [manifest.config, ...manifest.layers].map(({ digest }) => read(digest)),
  );
});

test('for a cluster that has the base, its layer is named and left out', async () => {
  const { descriptor, diffId } = BASE;
  const slim = await archive(anImage({ descriptor, diffId }));
  assert.ok((await archive(anImage())).includes(BASE.bytes));
  assert.ok(!slim.includes(BASE.bytes));
  assert.ok(slim.includes(descriptor.digest));
});

test('an image of two platforms names one for each, by the digest that a registry gives the whole', async () => {
  const images = [anImage(), { ...anImage(), architecture: 'arm64' }];
  const digest = digestOfImages(images);
  const files = await untar(await archive(...images));
  assert.equal(parse<{ manifests: [Blob] }>(files.get('index.json')).manifests[0].digest, digest);
  const read = (name: string) => files.get(`blobs/${name.replace(':', '/')}`);
  const { manifests } = parse<{ manifests: (Blob & { platform: object })[] }>(read(digest));
  assert.deepEqual(
    manifests.map(({ platform }) => platform),
    [
      { architecture: 'amd64', os: 'linux' },
      { architecture: 'arm64', os: 'linux' },
    ],
  );
  const [, second] = manifests;
  const { config } = parse<{ config: Blob }>(read(second?.digest ?? ''));
  assert.equal(parse<{ architecture: string }>(read(config.digest)).architecture, 'arm64');
});

test('the same code gives the same bytes, so nothing is imported twice', async (t) => {
  const earlier = await archive(anImage());
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 });
  assert.deepEqual(earlier, await archive(anImage(BASE, await aProgram())));
});

test('a layer lists its folders, which all may enter', () => {
  const listing = execFileSync('tar', ['-tzvf', '-'], { input: PROGRAM.bytes }).toString();
  assert.match(listing, /^drwxr-xr-x .* app\/?\ndrwxr-xr-x .* app\/lib\/?\n-rw-r--r-- /);
});

type Blob = { readonly digest: string; readonly size: number };

function parse<T>(bytes: Buffer | undefined): T {
  return JSON.parse(bytes?.toString() ?? '') as T;
}

function digestOf(bytes: Buffer): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}

const ENTRIES = [
  { path: 'app/empty', bytes: Buffer.alloc(0) },
  { path: 'app/block', bytes: Buffer.alloc(512, 'x') },
  { path: `blobs/sha256/${'0123456789abcdef'.repeat(4)}`, bytes: Buffer.from([0, 1, 2, 255]) },
];

test('what is packed is what comes out', async () => {
  const files = await untar(await tar(ENTRIES));
  assert.deepEqual(
    [...files],
    ENTRIES.map(({ path, bytes }) => [path, bytes]),
  );
});

test("the machine's tar reads it, with the files readable by all", async () => {
  const listing = execFileSync('tar', ['-tvf', '-'], { input: await tar(ENTRIES) })
    .toString()
    .trim()
    .split('\n');
  assert.deepEqual(
    listing.map((line) => [line.slice(0, 10), line.split(' ').at(-1)]),
    ENTRIES.map(({ path }) => ['-rw-r--r--', path]),
  );
});

test('a long path is not cut', async () => {
  const path = 'x'.repeat(101);
  const input = await tar([{ path, bytes: Buffer.alloc(0) }]);
  assert.equal(execFileSync('tar', ['-tf', '-'], { input }).toString(), `${path}\n`);
});
