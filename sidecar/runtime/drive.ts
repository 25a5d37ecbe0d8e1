/**
 * The event loop of the sidecar. The pure function `step` turns an event into a new state and a
 * list of effects, such as a file swap. This file saves the journal (the persistent part of the
 * state) first, and then runs the effects. So a restarted sidecar can continue.
 */

import { errorSummary } from '../../lib/text/one-line.ts';
import { type SidecarEvent, step } from '../decide/decide.ts';
import { nullIfFails } from '../files/folder.ts';
import { type Journal, toDurable, withoutLists } from '../state/journal.ts';
import type { Decision, Effect, SidecarState } from '../state/work.ts';

export type Driver = ReturnType<typeof createDriver>;

type DriverDependencies = {
  /** A monotonic clock, in ms. */
  now(): number;
  /** Returns after the journal is synced to the disk. */
  write(journal: Journal): void;
  run(effect: Effect): void;
};

/**
 * Saves the initial decision, and throws if the journal cannot be written. Call `start` before
 * posting events. The driver then handles one event at a time.
 */
export function createDriver(initialDecision: Decision, dependencies: DriverDependencies) {
  let state = initialDecision.state;
  let lastWrittenText = '';
  let isHandlingEvents = false;
  const queue: SidecarEvent[] = [];

  const saveJournal = ({ journal }: SidecarState): void => {
    const durableJournal = toDurable(journal);
    // The comparison skips the long lists of files, because the digests in the journal identify
    // them.
    const text = withoutLists(durableJournal);
    if (text === lastWrittenText) return;
    dependencies.write(durableJournal);
    lastWrittenText = text;
  };
  const applyDecision = (decision: Decision): void => {
    state = decision.state;
    for (const effect of decision.effects) dependencies.run(effect);
  };
  const handleEvent = (event: SidecarEvent): void => {
    const decision = step(state, event, dependencies.now());
    try {
      saveJournal(decision.state);
    } catch (error) {
      // The decision was not saved, so its effects must not run. The state machine gets the event
      // `unwritable` instead. The fallback only refuses the assignment and undoes changes, so it is
      // safe even if it cannot be saved.
      const fallback = step(
        state,
        { kind: 'unwritable', message: errorSummary(error), lost: event },
        dependencies.now(),
      );
      // The refusal that goes to the operator already reports the first write error.
      nullIfFails(() => saveJournal(fallback.state));
      return applyDecision(fallback);
    }
    applyDecision(decision);
  };
  const handleQueuedEvents = (): void => {
    isHandlingEvents = true;
    for (let event = queue.shift(); event !== undefined; event = queue.shift()) handleEvent(event);
    isHandlingEvents = false;
  };
  /** Handles the event. An event that an effect posts waits until the current event is handled. */
  const post = (event: SidecarEvent): void => {
    queue.push(event);
    if (!isHandlingEvents) handleQueuedEvents();
  };
  /**
   * Runs the initial effects. They may call back into the driver, so the caller must have it first.
   */
  const start = (): void => {
    isHandlingEvents = true;
    applyDecision(initialDecision);
    handleQueuedEvents();
  };

  saveJournal(state);
  return { start, post, state: () => state };
}

/**
 * For tests only: hack/images/programs.ts removes it from releases. Kills the sidecar with SIGKILL
 * at a failpoint. A failpoint names a moment, a step and an attempt: `before swap of 2.1`,
 * `in verify of 2.1`, `after fireBack of 2.1`, `before ack of 2.1`. `after` means that the work is
 * done, but not yet in the journal.
 */
export function withFailpoint(failpoint: string): typeof createDriver {
  const killIfAt = (position: string): void => {
    if (position === failpoint) process.kill(process.pid, 'SIGKILL');
  };
  return (initialDecision: Decision, dependencies: DriverDependencies): Driver => {
    const describeStep = (): string => {
      const currentTry = inner.state().journal.try;
      return `${currentTry?.step} of ${currentTry?.assign.attempt}`;
    };
    const run = (effect: Effect): void => {
      const action = effect.do === 'ack' ? `ack of ${effect.ack.attempt}` : describeStep();
      killIfAt(`before ${action}`);
      dependencies.run(effect);
      killIfAt(`${effect.do === 'work' ? 'in' : 'after'} ${action}`);
    };
    const inner = createDriver(initialDecision, { ...dependencies, run });
    const post: Driver['post'] = (event) => {
      if (event.kind === 'done') killIfAt(`after ${describeStep()}`);
      inner.post(event);
    };
    return { ...inner, post };
  };
}
