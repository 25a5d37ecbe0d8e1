/** Of large answers, so much is read and written at once, and so much of one namespace. */
const MAX_BYTES = 32 * 1024 * 1024;
const MAX_NAMESPACE_BYTES = MAX_BYTES / 4;
/** What each answer may have besides: most have no more. */
const SMALL_BYTES = 64 * 1024;

export const OVER_BUDGET = 'too much is read at this moment';

/** The place of one look, or of one listener. */
export type Reservation = {
  /** Whether an answer that has so many bytes by now may be read on. Fewer bytes than before give room back. */
  readonly fits: (bytes: number) => boolean;
  readonly leave: () => void;
};

/** A server may answer 2 MiB to each of a thousand ExternalConfigs at once, and that would end the program. */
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
