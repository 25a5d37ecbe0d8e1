import { type Driver, drive, type Machine } from './drive.ts';
import type { Effect, Decision } from '../state/work.ts';

/**
 * For tests only: hack/images/bundle.ts removes it from releases. Kills the sidecar with SIGKILL at a failpoint.
 * A failpoint names a moment, a step and an attempt: `before swap of 2.1`, `in verify of 2.1`, `after fireBack of 2.1`, `before ack of
 * 2.1`.
 * `after` means that the work is done, but not yet in the journal.
 */
export function dyingAt(failpoint: string): typeof drive {
  const die = (here: string): void => {
    if (here === failpoint) process.kill(process.pid, 'SIGKILL');
  };
  return (start: Decision, machine: Machine): Driver => {
    let driver: Driver | null = null;
    const step = (): string => {
      const t = (driver?.pod() ?? start.pod).journal.try;
      return `${t?.step} of ${t?.assign.attempt}`;
    };
    const run = (effect: Effect): void => {
      const what = effect.do === 'ack' ? `ack of ${effect.ack.attempt}` : step();
      die(`before ${what}`);
      machine.run(effect);
      die(`${effect.do === 'work' ? 'in' : 'after'} ${what}`);
    };
    const inner = drive(start, { ...machine, run });
    driver = inner;
    const post: Driver['post'] = (event) => {
      if (event.kind === 'done') die(`after ${step()}`);
      inner.post(event);
    };
    return { ...inner, post };
  };
}
