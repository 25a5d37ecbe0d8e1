import { isSameTry } from '../decide/begin-try.ts';
import type { Assign, Step, StepsMs } from '../../lib/protocol/protocol.ts';
import type { Effect, Work } from '../state/work.ts';

type Timed = { readonly assign: Assign; readonly step: Step; readonly since: number; readonly ended: StepsMs };

/**
 * Adds to the ack of a try how long its steps took, for traces. It is handed every effect, in order. Nothing of it is on the disk: a try that is taken up after a
 * restart of the sidecar has no steps. `now`: monotonic ms.
 */
export function createStopwatch(now: () => number): (effect: Effect) => Effect {
  let timed: Timed | null = null;
  const stepsUntil = (at: number, { step, since, ended }: Timed): StepsMs => ({ ...ended, [step]: Math.round(at - since) });
  const start = (work: Work): Timed | null => {
    const since = now();
    if (work.kind === 'stage') return { assign: work.assign, step: 'assign', since, ended: {} };
    if (timed === null || timed.step === 'back' || timed.step === stepOf(work)) return timed;
    return { ...timed, step: stepOf(work), since, ended: stepsUntil(since, timed) };
  };
  return (effect) => {
    if (effect.do === 'work') timed = start(effect.work);
    if (effect.do === 'abandon') timed = null;
    if (effect.do !== 'ack' || timed === null) return effect;
    const { ack } = effect;
    // An answer to an earlier leader does not end the try.
    if (!isSameTry(timed.assign, ack) || (ack.outcome.kind === 'refused' && ack.outcome.seen !== undefined)) return effect;
    const stepsMs = stepsUntil(now(), timed);
    timed = null;
    return { do: 'ack', ack: { ...ack, stepsMs } };
  };
}

function stepOf(work: Work): Step {
  switch (work.kind) {
    case 'stage':
    case 'receive':
    case 'look':
      return 'assign';
    case 'swap':
      // Only a swap to the last good has files that were not checked just now.
      return work.checked ? 'swap' : 'back';
    case 'fire':
    case 'verify':
      return work.kind;
  }
}
