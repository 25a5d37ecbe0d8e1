import type { Ack, Assign, Handle, Outcome, Proof } from '../../lib/protocol/protocol.ts';
import { type Effect, enter, type Decision, stay, type SidecarState } from '../state/work.ts';
import type { Journal, Placed } from '../state/journal.ts';
import { kindOf } from '../handles/index.ts';

/** Handles an assignment while the sidecar is idle: repeats an earlier ack, adopts the current files, or starts a try. */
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

/** The assigned files are already in place, so the app is not reloaded. Files from the bootstrap volume get their revision name. */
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

/** Ends a successful try. Its files become the last good files. */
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

/** Ends a try with a refusal. `after` describes what happened to the files and the app, or is null if nothing changed. */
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
  // The last good files may be back while the app runs others. `running: null` makes the operator send a new attempt.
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
 * True if the app has started and watches its files. Then each swap is a reload, including the swap back.
 * So the journal must record the intent to fire before the swap.
 */
export function isReloadedBySwap({ booted }: Journal, { handle }: Assign): boolean {
  return booted && kindOf(handle).swapTells === true;
}

/** The journal stores the handle only for kinds with `keep`, which need it after a restart of the app. */
export function handleToKeep({ handle }: Assign): { readonly handle?: Handle } {
  return kindOf(handle).keep === undefined ? {} : { handle };
}
