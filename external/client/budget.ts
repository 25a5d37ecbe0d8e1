/** A memory budget for the answers of external config servers and message brokers. */

/** The limits for the bytes of all answers that are in memory at once, in total and for one namespace. */
const MAX_BYTES = 32 * 1024 * 1024;
const MAX_NAMESPACE_BYTES = MAX_BYTES / 4;
/** The first bytes of each answer do not count. Most answers are smaller than this. */
const UNCOUNTED_BYTES = 64 * 1024;

export const OVER_BUDGET = 'too much is read at this moment';

/** The part of the memory budget that one poll or one listener uses. */
export type Reservation = {
  /** Sets the reservation to the current size of the answer. Returns false if that exceeds the budget. */
  readonly fits: (bytes: number) => boolean;
  /** Releases the reservation. */
  readonly leave: () => void;
};

/** Limits the memory for answers. Without a limit, 2 MiB for each of a thousand ExternalConfigs would crash the program. */
export function createBudget(): (namespace: string) => Reservation {
  const bytesByNamespace = new Map<string, number>();
  let totalBytes = 0;
  return (namespace) => {
    let reservedBytes = 0;
    const setReserved = (bytes: number) => {
      totalBytes += bytes - reservedBytes;
      bytesByNamespace.set(namespace, (bytesByNamespace.get(namespace) ?? 0) + bytes - reservedBytes);
      reservedBytes = bytes;
    };
    return {
      fits: (bytes) => {
        const extraBytes = Math.max(0, bytes - UNCOUNTED_BYTES) - reservedBytes;
        if (extraBytes === 0) return true;
        if (
          extraBytes > 0 &&
          (totalBytes + extraBytes > MAX_BYTES || (bytesByNamespace.get(namespace) ?? 0) + extraBytes > MAX_NAMESPACE_BYTES)
        )
          return false;
        setReserved(reservedBytes + extraBytes);
        return true;
      },
      leave: () => {
        setReserved(0);
        if (bytesByNamespace.get(namespace) === 0) bytesByNamespace.delete(namespace);
      },
    };
  };
}
