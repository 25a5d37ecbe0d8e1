/** An operator that goes is lost to the whole fleet at once: 10,000 pods are spread over two seconds before anybody dials, and not over a blink. */
const FIRST_MS = 2_000;
const LAST_MS = 10_000;
/** Another replica leads a second or two after the leader has ended, and the Service points at it a moment later: the first dials may well be too early. */
const EARLY_TRIES = 4;
/** A replica that does not lead says so; the Service points at the leader in a moment. */
const SOON_MS = 400;

/** Full jitter: anywhere up to a bound that doubles with each later try in vain, so that a fleet does not come back as one. `random` is in [0, 1). */
export function pauseBefore(triesInVain: number, random: number): number {
  return random * Math.min(LAST_MS, FIRST_MS * 2 ** Math.max(0, triesInVain - EARLY_TRIES));
}

/** The dial reached a replica that does not lead. */
export function pauseForLeader(random: number): number {
  return SOON_MS / 4 + random * SOON_MS;
}
