/** The limits for the bytes of all answers that are in memory at once, in total and for one namespace. */
const MAX_BYTES = 32 * 1024 * 1024;
const MAX_NAMESPACE_BYTES = MAX_BYTES / 4;
/** The first bytes of each answer do not count. Most answers are smaller than this. */
const SMALL_BYTES = 64 * 1024;

export const OVER_BUDGET = 'too much is read at this moment';

/** The part of the memory budget that one poll or one listener uses. */
export type Reservation = {
  /** Sets the reservation to the current size of the answer. Returns false if that exceeds the budget. */
  readonly fits: (bytes: number) => boolean;
  readonly leave: () => void;
};

/** Limits the memory for answers. Without a limit, 2 MiB for each of a thousand ExternalConfigs would crash the program. */
export function createBudget(): (namespace: string) => Reservation {
  const taken = new Map<string, number>();
  let all = 0;
  return (namespace) => {
    let ours = 0;
    const take = (bytes: number) => {
      all += bytes - ours;
      taken.set(namespace, (taken.get(namespace) ?? 0) + bytes - ours);
      ours = bytes;
    };
    return {
      fits: (bytes) => {
        const more = Math.max(0, bytes - SMALL_BYTES) - ours;
        if (more === 0) return true;
        if (more > 0 && (all + more > MAX_BYTES || (taken.get(namespace) ?? 0) + more > MAX_NAMESPACE_BYTES)) return false;
        take(ours + more);
        return true;
      },
      leave: () => {
        take(0);
        if (taken.get(namespace) === 0) taken.delete(namespace);
      },
    };
  };
}
