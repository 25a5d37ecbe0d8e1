import type { Ack, Assign, Handle, Outcome, Proof } from '../../lib/protocol/protocol.ts';
import { type Effect, enter, type Decision, stay, type SidecarState } from '../state/work.ts';
import type { Journal, Placed } from '../state/journal.ts';
import { kindOf } from '../handles/index.ts';

/** What an idle pod does about an assignment: repeat its answer, adopt what runs, or try. */
export function beginTry(pod: SidecarState, assign: Assign, now: number): Decision {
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
function adopt(pod: SidecarState, assign: Assign, now: number): Decision {
  const { good } = pod.journal;
  if (good === null) return stay(pod);
  const { handle: _before, ...bare } = good;
  const kept = { ...bare, ...handleToKeep(assign) };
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

type Applying = { readonly assign: Assign; readonly placed: Placed };

/** The try has ended well: its files are the last good from now on. */
export function endAsApplied(
  pod: SidecarState,
  t: Applying,
  proof: Proof,
  firedAt: number | null,
  tookMs: number | null,
  now: number,
): Decision {
  const { assign, placed } = t;
  const { good, previous } = pod.journal;
  const journal: Journal = {
    ...pod.journal,
    good: { ...placed, proof, at: now, attempt: assign.attempt, firedAt, tookMs, ...handleToKeep(assign) },
    previous: good === null || good.content === placed.content ? previous : toPlaced(good),
    unsure: false,
    try: null,
    refused: null,
  };
  return end(pod, journal, ack(journal, assign, { kind: 'applied', proof, agoMs: 0 }, firedAt, tookMs));
}

type Refusing = { readonly assign: Assign; readonly because: string; readonly firedAt: number | null };

/** The try has ended in a refusal. `after`: what became of the files and the app, null where nothing was touched. */
export function endAsRefused(pod: SidecarState, t: Refusing, after: string | null, unsure: boolean, now: number): Decision {
  const { assign, firedAt } = t;
  const because = after === null ? t.because : `${t.because}; ${after}`;
  const { content, revision, attempt } = assign;
  const journal: Journal = { ...pod.journal, try: null, unsure, refused: { content, revision, attempt, because, at: now, firedAt } };
  return end(pod, journal, ack(journal, assign, { kind: 'refused', because, agoMs: 0 }, firedAt));
}

export function ack(
  journal: Journal,
  assign: Assign,
  outcome: Outcome,
  firedAt: number | null = null,
  tookMs: number | null = null,
): Effect {
  const { epoch, revision, content, attempt } = assign;
  // The files may be the last good's again, and the app not: then it is to be told once more, by a new attempt.
  const running = journal.unsure ? null : (journal.good?.content ?? null);
  const message: Ack = { type: 'ack', epoch, revision, content, attempt, outcome, running, firedAt, tookMs };
  return { do: 'ack', ack: message };
}

function end(pod: SidecarState, journal: Journal, answer: Effect): Decision {
  const keep = [journal.good, journal.previous].filter((placed) => placed !== null);
  return { pod: { ...pod, journal }, effects: [answer, { do: 'collect', keep }] };
}

function toPlaced({ content, revision, files, folders }: Placed): Placed {
  return { content, revision, files, folders };
}

/**
 * An app that watches its files is told by the swap itself, once it may run: to swap is to it what to fire is to another.
 * So the intent is written before the swap, and whoever swaps back tells it again.
 */
export function isReloadedBySwap({ booted }: Journal, { handle }: Assign): boolean {
  return booted && kindOf(handle).swapTells === true;
}

/** For the journal: how an app is told that forgets it when it starts again. */
export function handleToKeep({ handle }: Assign): { readonly handle?: Handle } {
  return kindOf(handle).keep === undefined ? {} : { handle };
}
