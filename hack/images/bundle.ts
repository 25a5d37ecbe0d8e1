/** The programs in one file each, so that an image needs no node_modules and a process loads only what it uses. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';

const ROOT = join(import.meta.dirname, '../..');

export type Bundle = {
  readonly bytes: Buffer;
  /** The npm packages that are in it, such as `ws@8.23.0`. */
  readonly packages: readonly string[];
};

export async function bundle(...given: Parameters<typeof bundled>): Promise<Buffer> {
  return (await bundled(...given)).bytes;
}

/** Throws esbuild's own message, with file and line, where the code does not build. `variables`: of the environment, with their values from now on. */
export async function bundled(entry: string, format: 'cjs' | 'esm', variables: Readonly<Record<string, string>> = {}): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    entryPoints: [entry],
    // Modules are named by their paths from here: the same bytes, wherever it is run.
    absWorkingDir: ROOT,
    bundle: true,
    write: false,
    metafile: true,
    platform: 'node',
    target: 'node24',
    format,
    legalComments: 'none',
    // A process keeps the text of its program, and in two bytes a character where one comment has an ellipsis. Names stay: stack traces tell them.
    minifyWhitespace: true,
    minifySyntax: true,
    logLevel: 'silent',
    // The main file of this package reads its WebAssembly from a file beside it.
    alias: { '@platformatic/wasm-utils': '@platformatic/wasm-utils/bundled' },
    // client-node's files ask for `require` and `import.meta.url` by turns: each format lacks one of them.
    ...(format === 'esm'
      ? { banner: { js: "import { createRequire as $require } from 'node:module'; const require = $require(import.meta.url);" } }
      : { banner: { js: "const $url = require('node:url').pathToFileURL(__filename).href;" } }),
    define: {
      ...(format === 'cjs' && { 'import.meta.url': '$url' }),
      // No release dies at a failpoint: the code is left out.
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
