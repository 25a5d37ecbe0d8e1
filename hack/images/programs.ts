/** The programs that have images: their source files, their paths in the image, and the flags with which Node runs them. */

import { join } from 'node:path';
import type { Base, Image } from './archive.ts';
import { type Bundle, buildBundle } from './bundle.ts';

/** These variables make glibc's malloc return freed memory to the kernel. */
export const MALLOC_ENV = {
  // All threads share one pool. By default each thread gets a pool, and each pool keeps its freed memory.
  MALLOC_ARENA_MAX: '1',
  // A block of 64 KiB or more is mapped separately, so `free` unmaps it at once.
  MALLOC_MMAP_THRESHOLD_: '65536',
  // The pool shrinks when 64 KiB at its end are free.
  MALLOC_TRIM_THRESHOLD_: '65536',
} as const;

/** The values are tuned for 10,000 pods and 1,000 policies. The operator also calls `keepHeapSmall` after it starts. */
export const OPERATOR_FLAGS: readonly string[] = [
  // Limits each half of the heap for new objects to 16 MiB.
  '--max-semi-space-size=16',
  // Starts a full garbage collection when the heap has grown by 20%. With V8's default, half of the memory is garbage.
  // With 10%, garbage collection takes half of the CPU time.
  '--heap-growing-percent=20',
  // V8 counts 115 KB outside the heap for each TLS stream. By default it compares that growth with the limit of the heap alone,
  // and runs a full collection for every 100 new streams. With this flag, V8 compares it with a limit for all memory.
  '--external-memory-accounted-in-global-limit',
  // That limit for all memory is at most twice this value, in MiB. The default follows the pod's memory limit, and with 1 GiB
  // 10,000 streams would reach it. This flag reserves no memory, and the kernel still enforces the pod's limit.
  '--max-old-space-size=4096',
];

/** A sidecar runs in every pod of an app that reloads, so memory matters more than speed. */
export const SIDECAR_FLAGS: readonly string[] = [
  // Limit the heap, in MiB: new objects first, then old objects.
  '--max-semi-space-size=1',
  '--max-old-space-size=32',
  // Turns off the compiler for machine code, which needs memory of its own.
  '--jitless',
  // Lets the sidecar start a garbage collection after a reload.
  '--expose-gc',
];

export type Program = {
  /** The bundles, by their paths in the image. */
  readonly files: Readonly<Record<string, () => Promise<Bundle>>>;
  /** The file that the image's entrypoint runs. */
  readonly path: string;
  readonly flags: readonly string[];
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
  },
  sidecar: {
    files: { 'app/sidecar.cjs': () => buildBundle(source('sidecar/program.ts'), 'cjs') },
    path: 'app/sidecar.cjs',
    flags: SIDECAR_FLAGS,
  },
} as const satisfies Readonly<Record<string, Program>>;

/** Builds the files that the image adds to its base. */
export async function bundledFiles({ files }: Program): Promise<readonly (Bundle & { readonly path: string })[]> {
  return await Promise.all(Object.entries(files).map(async ([path, build]) => ({ path, ...(await build()) })));
}

export function imageOf({ path, flags }: Program, files: Image['files'], ref: string, base: Base): Image {
  return {
    ref,
    base,
    files,
    // SIGUSR1 would open Node's inspector, which lets anyone who connects run code.
    entrypoint: ['/usr/bin/node', '--disable-sigusr1', ...flags, `/${path}`],
    env: Object.entries(MALLOC_ENV).map(([key, value]) => `${key}=${value}`),
    user: '65532',
    dir: '/app',
  };
}
