import { ack } from './end-try.ts';
import type { Assign } from '../../lib/protocol/protocol.ts';
import { toKeep } from './swap-tells.ts';
import { enter, type TargetPod, type Next, stay } from '../state/work.ts';

/** What an idle pod does about an assignment: repeat its answer, adopt what runs, or try. */
export function begin(pod: TargetPod, assign: Assign, now: number): Next {
  const { journal } = pod;
  const { good, refused, unsure } = journal;
  if (refused !== null && isSameTry(refused, assign)) {
    const outcome = { kind: 'refused', because: refused.because, agoMs: now - refused.at } as const;
    return { pod, effects: [ack(journal, assign, outcome, refused.firedAt)] };
  }
  if (good !== null && good.content === assign.content && !unsure) return adopt(pod, assign, now);
  if (journal.fired.includes(`${assign.content} ${assign.attempt}`)) {
    const because = `attempt ${assign.attempt} of revision ${assign.revision} was made before, and it is not what runs: ask with a new attempt`;
    return { pod, effects: [ack(journal, assign, { kind: 'refused', because, agoMs: 0 })] };
  }
  return enter(pod, { step: 'stage', assign }, now);
}

/** The files are these already: nothing is fired. Those of the bootstrap volume get their name. */
function adopt(pod: TargetPod, assign: Assign, now: number): Next {
  const { good } = pod.journal;
  if (good === null) return stay(pod);
  const { handle: _before, ...bare } = good;
  const kept = { ...bare, ...toKeep(assign) };
  const named = good.revision === null ? { ...kept, revision: assign.revision, proof: 'Adopted' as const } : kept;
  const journal = { ...pod.journal, good: named };
  const { firedAt, tookMs } = named.attempt === assign.attempt ? named : { firedAt: null, tookMs: null };
  const outcome = { kind: 'applied', proof: named.proof, agoMs: Math.max(0, now - named.at) } as const;
  return { pod: { ...pod, journal }, effects: [ack(journal, assign, outcome, firedAt, tookMs)] };
}

type Tried = Pick<Assign, 'content' | 'attempt'>;

export function isSameTry(a: Tried, b: Tried): boolean {
  return a.content === b.content && a.attempt === b.attempt;
}
