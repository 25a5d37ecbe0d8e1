/** The flags and variables with which Node runs our programs, in the images and in `make bench`. Most of them save memory. */

/** These variables make glibc's malloc return freed memory to the kernel. */
const MALLOC_ENV = {
  // All threads share one pool. By default each thread gets a pool, and each pool keeps its freed memory.
  MALLOC_ARENA_MAX: '1',
  // A block of 64 KiB or more is mapped separately, so `free` unmaps it at once.
  MALLOC_MMAP_THRESHOLD_: '65536',
  // The pool shrinks when 64 KiB at its end are free.
  MALLOC_TRIM_THRESHOLD_: '65536',
} as const;

export const OPERATOR_ENV = MALLOC_ENV;
export const SIDECAR_ENV = MALLOC_ENV;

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
