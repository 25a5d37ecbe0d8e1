import { durable, type Journal } from '../state/journal.ts';
import { withoutLists } from '../state/journal-file.ts';
import { type SidecarEvent, step } from '../decide/decide.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import type { Effect, SidecarState, Decision } from '../state/work.ts';

export type Driver = { post(event: SidecarEvent): void; pod(): SidecarState };

export type Machine = {
  /** A monotonic clock, in ms. */
  now(): number;
  /** Returns after the journal is synced to the disk. */
  write(journal: Journal): void;
  run(effect: Effect): void;
};

/** Runs the state machine, one event at a time. It writes the journal before it runs the effects. */
export function drive(start: Decision, machine: Machine): Driver {
  let pod = start.pod;
  let written = '';
  let busy = false;
  const queue: SidecarEvent[] = [];

  const record = ({ journal }: SidecarState): void => {
    const kept = durable(journal);
    const text = withoutLists(kept);
    if (text === written) return;
    machine.write(kept);
    written = text;
  };
  const act = (next: Decision): void => {
    pod = next.pod;
    for (const effect of next.effects) machine.run(effect);
  };
  const happen = (event: SidecarEvent): void => {
    const next = step(pod, event, machine.now());
    try {
      record(next.pod);
    } catch (error) {
      // The step is dropped, because it was not recorded. The replacement only undoes changes, so it may run without a record.
      const instead = step(pod, { kind: 'unwritable', because: errorSummary(error), lost: event }, machine.now());
      try {
        record(instead.pod);
      } catch {
        // The ack already reports the write error.
      }
      return act(instead);
    }
    act(next);
  };
  const post = (event: SidecarEvent): void => {
    queue.push(event);
    if (busy) return;
    busy = true;
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) happen(next);
    busy = false;
  };

  record(pod);
  act(start);
  return { post, pod: () => pod };
}
