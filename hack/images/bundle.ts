/** Bundles a program into one file, so that an image needs no node_modules and a process loads only the code that it uses. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

const ROOT = join(import.meta.dirname, '../..');

export type Bundle = {
  readonly bytes: Buffer;
  /** The npm packages in the bundle, such as `ws@8.23.0`. */
  readonly packages: readonly string[];
};

export async function bundle(...args: Parameters<typeof buildBundle>): Promise<Buffer> {
  return (await buildBundle(...args)).bytes;
}

/** `variables` replace `process.env.NAME` in the code. Throws esbuild's error, with file and line, if the build fails. */
export async function buildBundle(entry: string, format: 'cjs' | 'esm', variables: Readonly<Record<string, string>> = {}): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    entryPoints: [entry],
    // The bundle names modules by their paths from ROOT, so its bytes do not depend on the current directory.
    absWorkingDir: ROOT,
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    target: 'node24',
    format,
    legalComments: 'none',
    // Node keeps the source text in memory, with two bytes for each character if any character is not Latin-1.
    // So comments and spaces are removed. Names stay, because stack traces show them.
    minifyWhitespace: true,
    minifySyntax: true,
    logLevel: 'silent',
    // The main file of this package reads its WebAssembly from a file beside it.
    alias: { '@platformatic/wasm-utils': '@platformatic/wasm-utils/bundled' },
    // Some files of client-node use `require`, and others use `import.meta.url`. Each format lacks one of the two.
    ...(format === 'esm'
      ? { banner: { js: "import { createRequire as $require } from 'node:module'; const require = $require(import.meta.url);" } }
      : { banner: { js: "const $url = require('node:url').pathToFileURL(__filename).href;" } }),
    define: {
      ...(format === 'cjs' && { 'import.meta.url': '$url' }),
      // Failpoints are only for tests. With this constant, esbuild removes their code.
      'process.env.FLEETRELOAD_FAILPOINT': '""',
      ...Object.fromEntries(Object.entries(variables).map(([name, value]) => [`process.env.${name}`, JSON.stringify(value)])),
    },
  });
  const [file] = outputFiles;
  if (!file) throw new Error(`esbuild made nothing of ${entry}`);
  return { bytes: Buffer.from(file.contents), packages: packagesOf(Object.keys(metafile.inputs)) };
}

function packagesOf(files: readonly string[]): readonly string[] {
  const folders = new Set(files.flatMap((file) => /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0] ?? []));
  const named = [...folders].map((folder) => {
    const { name, version } = JSON.parse(readFileSync(join(ROOT, folder, 'package.json'), 'utf8')) as { name: string; version: string };
    return `${name}@${version}`;
  });
  return named.toSorted();
}
