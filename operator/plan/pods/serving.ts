/** A change is held back only to protect pods that serve on stable. Here are the cases without any. */

import type { View } from '../view.ts';

/** No pod runs, and none is wanted. The next pods should start on the present config. */
export function isScaledToZero({ situation }: View): boolean {
  const { pods, workloads } = situation;
  return pods.length === 0 && workloads.length > 0 && workloads.every(({ wanted }) => wanted === 0);
}
