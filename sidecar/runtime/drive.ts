import { durable, type Journal } from '../state/journal.ts';
import { withoutLists } from '../state/journal-file.ts';
import { type SidecarEvent, step } from '../decide/decide.ts';
import { errorSummary } from '../../lib/text/one-line.ts';
import type { Effect, SidecarState, Decision } from '../state/work.ts';

export type Driver = { post(event: SidecarEvent): void; pod(): SidecarState };

export type Machine = {
  /** Monotonic ms. */
  now(): number;
  /** On the disk when it returns. */
  write(journal: Journal): void;
  run(effect: Effect): void;
};

/** Feeds events to the pod one at a time: decide, record, and only then act. */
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
      // What should have been recorded did not happen: the answer to that only takes back, so it goes on without a record.
      const instead = step(pod, { kind: 'unwritable', because: errorSummary(error), lost: event }, machine.now());
      try {
        record(instead.pod);
      } catch {
        // It was said in the answer.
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
