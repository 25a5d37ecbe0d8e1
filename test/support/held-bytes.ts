import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** The memory that this process still refers to, with its Buffers. */
export function heldBytes(): number {
  setFlagsFromString('--expose-gc');
  // Twice: the first collection frees Buffers in the background.
  runInNewContext('gc(); gc()');
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
