/**
 * Lets a listener empty the kernel's backlog before it spends time on handshakes.
 *
 * Node accepts one connection in each turn of its event loop, and handshakes make turns long. So
 * the backlog overflows, and the kernel ignores further clients. To a sidecar that looks like a
 * firewall.
 */

/**
 * After this many accepts in a row, only one handshake begins for each that many. So a flood slows
 * handshakes, but never stops them.
 */
const ACCEPTS_PER_HANDSHAKE = 16;

/** `afterTurn` calls its argument at the end of the event loop's next round of I/O. */
export function createAcceptFirst(afterTurn: (run: () => void) => unknown = setImmediate) {
  /** Accepts since the last turn that had none. */
  let streak = 0;
  let acceptsSinceHandshake = 0;

  const watchStreak = (before: number): void => {
    afterTurn(() => {
      if (streak === before) streak = 0;
      else watchStreak(streak);
    });
  };

  return {
    accepted: (): void => {
      if (streak === 0) watchStreak(0);
      streak += 1;
      acceptsSinceHandshake += 1;
    },
    /** True if one handshake may begin now. */
    takeTurn: (): boolean => {
      const isBacklogged = streak > ACCEPTS_PER_HANDSHAKE;
      if (isBacklogged && acceptsSinceHandshake < ACCEPTS_PER_HANDSHAKE) return false;
      acceptsSinceHandshake = 0;
      return true;
    },
  };
}
