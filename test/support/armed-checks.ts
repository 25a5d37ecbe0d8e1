/**
 * Counts how often each check of a suite was armed, which means that no excuse switched it off.
 * A check that is rarely armed passes without proving much, so each check has a floor.
 */

export type ArmedChecks<Check extends string> = {
  /** Counts one occasion for the check. Returns `isArmed`, so that the call can guard the check. */
  readonly count: (check: Check, isArmed: boolean) => boolean;
  /** Runs `replay`, whose occasions are not counted. No other story may run meanwhile. */
  readonly withoutCounting: <T>(replay: () => Promise<T>) => Promise<T>;
  /** A line for each check, such as `one pod: armed 45 of 50 times (90%, floor 80%)`. */
  readonly report: () => string[];
  /** The lines of the checks that are below their floor, or that were never armed. */
  readonly belowFloor: () => string[];
};

/** `floors` has the percentage of its occasions at which each check must be armed. */
export function createArmedChecks<Check extends string>(
  floors: Readonly<Record<Check, number>>,
): ArmedChecks<Check> {
  const tallies = new Map(
    Object.entries<number>(floors).map(([check, floor]) => [
      check,
      { check, floor, armed: 0, occasions: 0 },
    ]),
  );
  let isCounting = true;
  return {
    count: (check, isArmed) => {
      const tally = tallies.get(check);
      if (tally === undefined) throw new Error(`the check "${check}" has no floor`);
      if (!isCounting) return isArmed;
      tally.occasions++;
      if (isArmed) tally.armed++;
      return isArmed;
    },
    withoutCounting: async (replay) => {
      isCounting = false;
      try {
        return await replay();
      } finally {
        isCounting = true;
      }
    },
    report: () => [...tallies.values()].map(sayTally),
    belowFloor: () => [...tallies.values()].filter(isBelowFloor).map(sayTally),
  };
}

type Tally = { check: string; floor: number; armed: number; occasions: number };

function percentArmed({ armed, occasions }: Tally): number {
  return occasions === 0 ? 0 : Math.floor((100 * armed) / occasions);
}

function isBelowFloor(tally: Tally): boolean {
  return tally.armed === 0 || percentArmed(tally) < tally.floor;
}

function sayTally(tally: Tally): string {
  const { check, floor, armed, occasions } = tally;
  return `${check}: armed ${armed} of ${occasions} times (${percentArmed(tally)}%, floor ${floor}%)`;
}
