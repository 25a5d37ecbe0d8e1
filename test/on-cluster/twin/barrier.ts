/**
 * Synchronizes the stories (test cases) of `make suite NAME=twin` that play at the same time. An
 * outage, such as stopping the operator, affects the whole cluster. So the stories wait for each
 * other, and the outage happens once for all of them.
 */

export type Barrier = {
  /** When all stories have come, one `effect` runs, and all get its result. */
  readonly meet: (effect?: () => Promise<unknown>) => Promise<unknown>;
  /** The others no longer wait for this story. */
  readonly leave: () => void;
};

export function createBarrier(size: number): Barrier {
  let expected = size;
  let nextEffect: (() => Promise<unknown>) | undefined;
  const waiting: ((result: unknown) => void)[] = [];
  const openIfComplete = () => {
    if (waiting.length === 0 || waiting.length < expected) return;
    const result = nextEffect?.();
    for (const resolve of waiting.splice(0)) resolve(result);
  };
  return {
    meet: (effect) =>
      new Promise((resolve) => {
        nextEffect = effect;
        waiting.push(resolve);
        openIfComplete();
      }),
    leave: () => {
      expected--;
      openIfComplete();
    },
  };
}
