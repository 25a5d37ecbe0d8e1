/**
 * Begins and ends a try: the sidecar's attempt to apply one assignment. advance.ts has the steps in
 * between. The journal is the sidecar's persistent state. Its `good` has the last files that were
 * applied, and `unsure` means that the app may be running other files. A `content` is the digest of
 * a revision's files, and to "fire" is to tell the app to reload.
 */

import { joinMessages, type Message } from '../../lib/model/clauses.ts';
import {
  type Assign,
  type Handle,
  type Outcome,
  type Proof,
  pickRefusal,
} from '../../lib/protocol/protocol.ts';
import { pickFields } from '../../lib/text/json.ts';
import { closeQuote } from '../../lib/text/quote.ts';
import { runnerFor } from '../handles/index.ts';
import {
  type DiskRevision,
  type FailedTry,
  type Journal,
  type LastGood,
  type StagedTry,
  storedRevisions,
  type Untold,
} from '../state/journal.ts';
import { type Decision, type Effect, type SidecarState, stay, withEffects } from '../state/work.ts';
import { enterStep, hasFired } from './enter-step.ts';

/**
 * Handles an assignment while the sidecar is idle: repeats an earlier ack, adopts the current
 * files, or starts a try.
 */
export function beginTry(state: SidecarState, assign: Assign, now: number): Decision {
  const { journal } = state;
  const { good: lastGood, refused, unsure } = journal;
  if (refused !== null && isSameTry(refused, assign)) {
    const outcome = {
      kind: 'refused',
      agoMs: now - refused.at,
      ...pickRefusal(refused),
    } as const;
    return { state, effects: [ack(journal, assign, outcome, refused.firedAt)] };
  }
  if (lastGood !== null && lastGood.content === assign.content && !unsure)
    return adopt(state, lastGood, assign, now);
  // This try has reloaded the app before, and must not reload it twice.
  if (hasFired(journal, assign)) {
    const message = `attempt ${assign.attempt} of revision ${assign.revision} was already made, and is not what is running: send a new attempt`;
    return { state, effects: [ack(journal, assign, { kind: 'refused', message, agoMs: 0 })] };
  }
  return enterStep(state, { step: 'stage', assign }, now);
}

/**
 * The assigned files are already in place, so the app is not reloaded. Files from the bootstrap
 * volume get their revision name.
 */
function adopt(state: SidecarState, lastGood: LastGood, assign: Assign, now: number): Decision {
  const { handle: _oldHandle, ...withoutHandle } = lastGood;
  const withCurrentHandle = { ...withoutHandle, ...handleToKeep(assign) };
  const adopted =
    lastGood.revision === null
      ? { ...withCurrentHandle, revision: assign.revision, proof: 'Adopted' as const }
      : withCurrentHandle;
  const journal = { ...state.journal, good: adopted };
  const { firedAt, tookMs } = adopted.attempt === assign.attempt ? adopted : NOT_FIRED;
  const outcome = {
    kind: 'applied',
    proof: adopted.proof,
    agoMs: Math.max(0, now - adopted.at),
  } as const;
  return {
    state: { ...state, journal },
    effects: [ack(journal, assign, outcome, firedAt, tookMs)],
  };
}

type TryId = Pick<Assign, 'content' | 'attempt'>;

export function isSameTry(a: TryId, b: TryId): boolean {
  return a.content === b.content && a.attempt === b.attempt;
}

/**
 * Ends a successful try. Its files become the last good files. `firedAt` and `tookMs` are null if
 * the app was not reloaded.
 */
export function endAsApplied(
  state: SidecarState,
  currentTry: StagedTry,
  proof: Proof,
  now: number,
  times: ReloadTimes = NOT_FIRED,
): Decision {
  const journal = withLastGood(state.journal, currentTry, proof, now, times);
  const outcome = { kind: 'applied', proof, agoMs: 0 } as const;
  const applied = ack(journal, currentTry.assign, outcome, times.firedAt, times.tookMs);
  return endTry({ ...state, journal }, applied, now);
}

type ReloadTimes = Pick<LastGood, 'firedAt' | 'tookMs'>;
const NOT_FIRED: ReloadTimes = { firedAt: null, tookMs: null };

/** The journal after a try whose files stay in place. */
function withLastGood(
  journal: Journal,
  { assign, onDisk }: StagedTry,
  proof: Proof,
  now: number,
  { firedAt, tookMs }: ReloadTimes,
): Journal {
  const { good: lastGood, previous } = journal;
  return {
    ...journal,
    good: {
      ...onDisk,
      proof,
      at: now,
      attempt: assign.attempt,
      firedAt,
      tookMs,
      ...handleToKeep(assign),
    },
    previous:
      lastGood === null || lastGood.content === onDisk.content
        ? previous
        : pickFields(lastGood, ['content', 'revision', 'files', 'folders']),
    unsure: false,
    try: null,
    refused: null,
  };
}

/**
 * Ends a try with a refusal. `after` describes what happened to the files and the app, or is null
 * if nothing changed. A string continues the clause of the failure.
 */
export function endAsRefused(
  state: SidecarState,
  currentTry: FailedTry,
  after: Message | string | null,
  unsure: boolean,
  now: number,
): Decision {
  const { assign } = currentTry;
  const { content, revision, attempt } = assign;
  const failure = after === null ? currentTry.message : closeQuote(currentTry.message);
  const own =
    typeof after === 'string'
      ? { message: `${failure}; ${after}` }
      : joinMessages(after === null ? [failure] : [failure, after]);
  const cause = findEarlierCause(state.journal, currentTry) ?? { ...currentTry, ...own };
  const { firedAt } = cause;
  const journal: Journal = {
    ...state.journal,
    try: null,
    unsure,
    refused: { content, revision, attempt, at: now, firedAt, ...pickRefusal(cause) },
  };
  const outcome = { kind: 'refused', agoMs: 0, ...pickRefusal(cause) } as const;
  return endTry({ ...state, journal }, ack(journal, assign, outcome, firedAt), now);
}

/** A retry that does not reach the app repeats the refusal of the try that took the app down. */
function findEarlierCause(
  { refused, unsure }: Journal,
  { assign, hasMissedApp }: FailedTry,
): Journal['refused'] {
  const isStillDown = unsure && hasMissedApp;
  return isStillDown && refused?.isAppDown && refused.content === assign.content ? refused : null;
}

/**
 * Refuses the assignment, and leaves its files in place. An app that is stuck on its config finds
 * them when it reads its config again, or restarts. The next attempt still reloads the app.
 */
export function endAsUntold(
  state: SidecarState,
  currentTry: StagedTry,
  untold: Untold,
  now: number,
): Decision {
  const journal =
    state.journal.good === null
      ? withLastGood(state.journal, currentTry, 'Booted', now, NOT_FIRED)
      : withUntold(state.journal, currentTry.onDisk);
  const refusedTry = { ...untold, assign: currentTry.assign, firedAt: null };
  return endAsRefused({ ...state, journal }, refusedTry, null, true, now);
}

/** The journal after files were put in place, of which the app knows nothing. */
export function withUntold(journal: Journal, onDisk: DiskRevision): Journal {
  const { good: lastGood } = journal;
  if (lastGood?.content === onDisk.content)
    return { ...journal, good: { ...lastGood, ...onDisk }, untold: null, unsure: true };
  // The volume has room for two stored revisions.
  return { ...journal, untold: onDisk, previous: null, unsure: true };
}

/** The effect that sends the result of an assignment to the operator. */
export function ack(
  journal: Journal,
  assign: Assign,
  outcome: Outcome,
  firedAt: number | null = null,
  tookMs: number | null = null,
): Effect {
  const { epoch, revision, content, attempt } = assign;
  // The last good files may be back while the app runs others. `running: null` makes the operator
  // send a new attempt.
  const running = journal.unsure ? null : (journal.good?.content ?? null);
  return {
    do: 'ack',
    ack: { type: 'ack', epoch, revision, content, attempt, outcome, running, firedAt, tookMs },
  };
}

/**
 * Sends the ack, deletes all files but those of the last two applied revisions, and starts the next
 * assignment.
 */
function endTry(state: SidecarState, ackEffect: Effect, now: number): Decision {
  const collect: Effect = { do: 'collect', keep: storedRevisions(state.journal) };
  return withEffects([ackEffect, collect], startNext(state, now));
}

/** Ends the try without an ack. The operator sends the assignment again. */
export function forgetTry(state: SidecarState): Decision {
  return stay({ ...state, journal: { ...state.journal, try: null } });
}

/**
 * The sidecar was down while the files were changing, so a started app may have read either
 * version.
 */
export function markUnsure(state: SidecarState): SidecarState {
  const { journal } = state;
  return { ...state, journal: { ...journal, unsure: journal.unsure || journal.booted } };
}

/** Starts the assignment that arrived during the last try, if there is one. */
export function startNext(state: SidecarState, now: number): Decision {
  return state.next === null ? stay(state) : beginTry({ ...state, next: null }, state.next, now);
}

/**
 * The journal stores a handle only if it has a `keep` task, which runs between reloads. For
 * example, the handle `model` loads the model again after its server has restarted.
 */
function handleToKeep({ handle }: Assign): { readonly handle?: Handle } {
  return runnerFor(handle).keep === undefined ? {} : { handle };
}
