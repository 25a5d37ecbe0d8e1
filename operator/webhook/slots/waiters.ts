/** Lets the webhook's questions wait for the next reconcile of their policy. */

/**
 * A controller can act on a change before our watches have it. They almost always have it after
 * this time.
 */
export const WATCH_LAG_MS = 250;

export function awaitWatches(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, WATCH_LAG_MS));
}

export class Waiters {
  readonly #checks = new Set<() => void>();

  /** Resolves at the first `wake` at which `isDone` is true, or after `timeoutMs`. */
  until(isDone: () => boolean, timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const end = () => {
        clearTimeout(timer);
        this.#checks.delete(check);
        resolve();
      };
      const check = () => {
        if (isDone()) end();
      };
      const timer = setTimeout(end, timeoutMs);
      this.#checks.add(check);
    });
  }

  wake(): void {
    for (const check of this.#checks) check();
  }
}
