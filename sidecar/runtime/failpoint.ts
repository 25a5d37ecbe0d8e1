import { type Driver, drive, type DriverDependencies } from './drive.ts';
import type { Effect, Decision } from '../state/work.ts';

/**
 * For tests only: hack/images/bundle.ts removes it from releases. Kills the sidecar with SIGKILL at a failpoint.
 * A failpoint names a moment, a step and an attempt: `before swap of 2.1`, `in verify of 2.1`, `after fireBack of 2.1`, `before ack of
 * 2.1`.
 * `after` means that the work is done, but not yet in the journal.
 */
export function dyingAt(failpoint: string): typeof drive {
  const killIfAt = (position: string): void => {
    if (position === failpoint) process.kill(process.pid, 'SIGKILL');
  };
  return (start: Decision, dependencies: DriverDependencies): Driver => {
    let driver: Driver | null = null;
    const describeStep = (): string => {
      const currentTry = (driver?.pod() ?? start.pod).journal.try;
      return `${currentTry?.step} of ${currentTry?.assign.attempt}`;
    };
    const run = (effect: Effect): void => {
      const action = effect.do === 'ack' ? `ack of ${effect.ack.attempt}` : describeStep();
      killIfAt(`before ${action}`);
      dependencies.run(effect);
      killIfAt(`${effect.do === 'work' ? 'in' : 'after'} ${action}`);
    };
    const inner = drive(start, { ...dependencies, run });
    driver = inner;
    const post: Driver['post'] = (event) => {
      if (event.kind === 'done') killIfAt(`after ${describeStep()}`);
      inner.post(event);
    };
    return { ...inner, post };
  };
}
