/** How node runs the operator: in its image, and where `make bench` measures it. */

/**
 * Beside 10,000 pods and 1,000 policies half of its memory would be objects that nobody needs any more: so old ones are looked after early, with
 * `keepHeapSmall` beside these flags. Not earlier than this: with 10,000 streams, what looks through the heap at each tenth that it grows takes half of all CPU.
 *
 * V8 counts 115 KB for a TLS stream, and by itself compares what has come since it last looked with what the heap alone may grow: it would look
 * through all of it again for each hundred pods that dial. The third flag has it compare with all memory, streams included. That is also
 * bounded by twice the old space, which by itself follows the pod's limit: with 1 GiB, 10,000 pods would be at the bound, hence the last flag.
 * What the pod may have is the kernel's business.
 */
export const OPERATOR_FLAGS: readonly string[] = [
  '--max-semi-space-size=16',
  '--heap-growing-percent=20',
  '--external-memory-accounted-in-global-limit',
  '--max-old-space-size=4096',
];

/** Memory that was freed is given back. */
export const OPERATOR_ENV = { MALLOC_ARENA_MAX: '1', MALLOC_MMAP_THRESHOLD_: '65536', MALLOC_TRIM_THRESHOLD_: '65536' } as const;
