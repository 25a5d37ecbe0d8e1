/** Tells a container's own metrics page from a page that it has forwarded from another server. */

/** Both times come from the node's clock. They are rounded, and a runtime needs time to start. */
const MAX_START_GAP_MS = 5_000;
/** The page is untrusted input, so each repetition is bounded. */
const START_TIME =
  /^\w{0,40}process_start_?time_seconds(?:\{.{0,2000}?\})? (\d[\d.eE+]{0,30})(?: |$)/gm;

/**
 * When the page's process started. Null unless it started with the container: a page that names no
 * start, or also the start of another process, proves nothing.
 */
export function findOwnStart(page: string, containerStartedAt: number | undefined): number | null {
  if (containerStartedAt === undefined) return null;
  const starts = listStartTimes(page);
  const isOwn = starts.every((at) => Math.abs(at - containerStartedAt) <= MAX_START_GAP_MS);
  return isOwn ? (starts[0] ?? null) : null;
}

/** The start of each process that the page names, in milliseconds since 1970. */
export function listStartTimes(page: string): readonly number[] {
  return Array.from(page.matchAll(START_TIME), ([, seconds]) => Number(seconds) * 1000);
}
