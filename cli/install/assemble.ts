/**
 * Assembles our images, for `kubectl reload install`, `make images` and `make release`. An image is
 * a base, a layer with Node.js, and a layer with the program. Both images share the first two.
 */

import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import {
  addProgram,
  type Base,
  createLayer,
  type Image,
  type Process,
  readLayer,
  untar,
} from './archive.ts';
import { type Machine, withAdvice } from './machine.ts';
import { SetupError } from './setup-error.ts';

export const ARCHITECTURES: readonly string[] = ['amd64', 'arm64'];
export const IMAGE_NAMES = ['operator', 'sidecar'] as const;
export type ImageName = (typeof IMAGE_NAMES)[number];

/** An npm package, as our lockfile pins it. */
export type LockedPackage = {
  readonly name: string;
  readonly version: string;
  readonly integrity: string;
};

/** What the images of one architecture are made of. `layer` is a file beside {@link PARTS_FILE}. */
export type Parts = { readonly node: LockedPackage } & Readonly<
  Record<ImageName, { readonly layer: string; readonly process: Process }>
>;

/** The {@link Parts} of each architecture. The npm package has it, and `make` writes it. */
export const PARTS_FILE = 'dist/image-parts/parts.json';

/** Without these entries, our user would be in the group root. */
const ACCOUNTS = {
  'etc/passwd': 'root:x:0:0:root:/:/sbin/nologin\nnonroot:x:65532:65532::/tmp:/sbin/nologin\n',
  'etc/group': 'root:x:0:\nnonroot:x:65532:\n',
};

export function readParts({ root }: Pick<Machine, 'root'>, architecture: string): Parts {
  const file = join(root, PARTS_FILE);
  if (!existsSync(file))
    throw new SetupError(
      'This copy of the plugin cannot build images. Use the npm package, or `make install` in a checkout. To keep the installed images, add --no-build.',
    );
  const parts = (JSON.parse(readFileSync(file, 'utf8')) as Record<string, Parts>)[architecture];
  if (parts !== undefined) return parts;
  throw new SetupError(`Our images run on ${ARCHITECTURES.join(' and ')}, not ${architecture}.`);
}

/** Returns each image once for each base. */
export async function assembleImages(
  machine: Machine,
  bases: readonly Base[],
): Promise<Readonly<Record<ImageName, readonly Image[]>>> {
  const runtimes = await Promise.all(bases.map((base) => addNode(machine, base)));
  const assemble = (name: ImageName) =>
    runtimes.map((runtime) => {
      const { layer, process } = readParts(machine, runtime.architecture)[name];
      const bytes = readFileSync(join(machine.root, PARTS_FILE, '..', layer));
      return addProgram(runtime, readLayer(bytes), process);
    });
  return { operator: assemble('operator'), sidecar: assemble('sidecar') };
}

async function addNode(machine: Machine, base: Base): Promise<Base> {
  const { node } = readParts(machine, base.architecture);
  const files = await untar(gunzipSync(fetchPackage(machine, node)));
  const read = (path: string) => {
    const bytes = files.get(`package/${path}`);
    if (bytes === undefined) throw new Error(`${node.name} has no ${path}`);
    return bytes;
  };
  const layer = await createLayer([
    ...Object.entries(ACCOUNTS).map(([path, text]) => ({ path, bytes: Buffer.from(text) })),
    // Mode 711 hides the sidecar's token and memory from the pod's other containers: SECURITY.md.
    { path: 'usr/bin/node', bytes: stripSymbols(read('bin/node')), mode: 0o711 },
    { path: 'usr/share/doc/node/LICENSE', bytes: read('LICENSE') },
  ]);
  return { ...base, env: [...base.env, 'NODE_ENV=production'], layers: [...base.layers, layer] };
}

/** Returns the package's archive. npm knows the user's mirror, login and CAs, and has a cache. */
export function fetchPackage(machine: Machine, locked: LockedPackage): Buffer {
  const { name, version, integrity } = locked;
  const flags = ['--ignore-scripts', '--prefer-offline', '--loglevel=error'];
  withAdvice('The images take their Node.js from npm. Check npm and its registry.', () =>
    machine.runQuietly(
      'npm',
      'pack',
      `${name}@${version}`,
      `--pack-destination=${machine.folder}`,
      ...flags,
    ),
  );
  const archive = readFileSync(join(machine.folder, `${name}-${version}.tgz`));
  if (`sha512-${hash('sha512', archive, 'base64')}` === integrity) return archive;
  throw new SetupError(`${name}@${version} does not match its hash. Check your npm registry.`);
}

/**
 * Cuts a 64-bit ELF program after the last segment that Linux loads. The rest is for debuggers, and
 * would add 4 MB to each pull. The numbers are offsets in the headers: see `man 5 elf`.
 */
function stripSymbols(program: Buffer): Buffer {
  const readOffset = (at: number) => Number(program.readBigUInt64LE(at));
  const segmentEnds = Array.from({ length: program.readUInt16LE(0x38) }, (_, i) => {
    const header = readOffset(0x20) + i * program.readUInt16LE(0x36);
    return readOffset(header + 0x08) + readOffset(header + 0x20);
  });
  // The table of sections is gone, so clear its offset, its length, and the index of its names.
  return program
    .subarray(0, Math.max(...segmentEnds))
    .fill(0, 0x28, 0x30)
    .fill(0, 0x3c, 0x40);
}
