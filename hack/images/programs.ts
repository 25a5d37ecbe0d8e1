/** The programs that have images: their source files, their paths in the image, and how node runs them there. */

import { join } from 'node:path';
import type { Base, Image } from './archive.ts';
import { type Bundle, buildBundle } from './bundle.ts';
import { OPERATOR_ENV, OPERATOR_FLAGS, SIDECAR_ENV, SIDECAR_FLAGS } from './node-flags.ts';

export type Program = {
  /** The bundles, by their paths in the image. */
  readonly files: Readonly<Record<string, () => Promise<Bundle>>>;
  /** The file that the image's entrypoint runs. */
  readonly path: string;
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
};

const source = (path: string) => join(import.meta.dirname, '../..', path);

export const PROGRAMS = {
  /** ESM needs less memory: 117 MB of RSS in a cluster of ten pods, and 119 MB as CommonJS. */
  operator: {
    files: {
      'app/operator.mjs': () => buildBundle(source('operator/main.ts'), 'esm'),
      'app/schema-program.mjs': () => buildBundle(source('lib/preflight/schema-program.ts'), 'esm'),
      'app/webhook.mjs': () => buildBundle(source('operator/webhook-main.ts'), 'esm'),
      'app/external.mjs': () => buildBundle(source('external/main.ts'), 'esm'),
      'app/broker-thread.mjs': () => buildBundle(source('external/events/broker-thread.ts'), 'esm'),
    },
    path: 'app/operator.mjs',
    flags: OPERATOR_FLAGS,
    env: OPERATOR_ENV,
  },
  sidecar: {
    files: { 'app/sidecar.cjs': () => buildBundle(source('sidecar/program.ts'), 'cjs') },
    path: 'app/sidecar.cjs',
    flags: SIDECAR_FLAGS,
    env: SIDECAR_ENV,
  },
} as const satisfies Readonly<Record<string, Program>>;

/** Builds the files that the image adds to its base. */
export async function bundledFiles({ files }: Program): Promise<readonly (Bundle & { readonly path: string })[]> {
  return await Promise.all(Object.entries(files).map(async ([path, build]) => ({ path, ...(await build()) })));
}

export function imageOf({ path, flags, env }: Program, files: Image['files'], ref: string, base: Base): Image {
  return {
    ref,
    base,
    files,
    // SIGUSR1 would open Node's inspector, which lets anyone who connects run code.
    entrypoint: ['/usr/bin/node', '--disable-sigusr1', ...flags, `/${path}`],
    env: Object.entries(env).map(([key, value]) => `${key}=${value}`),
    user: '65532',
    dir: '/app',
  };
}
