/**
 * Starts a try, moves it from step to step, and ends it with an ack. The functions are pure: they return the new state and the effects.
 * A "try" is one attempt to apply an assignment, which is the revision that the operator wants this pod to run.
 * - Success: stage → receive → precheck (find the app) → swap (switch the files) → fire (reload the app) → verify.
 * - Failure after the swap: back (restore the last good files) → precheckBack → fireBack → verifyBack.
 * - A newer assignment (`state.next`) after the swap: leave (restore the last good files, and send no ack).
 * `journal.booted` means that the app may have started. `journal.unsure` means that the app may not run the last good files.
 * `content` is the digest of a revision's files.
 */

import {
  type Journal,
  type DiskRevision,
  type Process,
  type AppProcesses,
  type Try,
  type TryAt,
  type StagedTry,
  isSameProcess,
  type LastGood,
  type FailedTry,
  storedRevisions,
} from '../state/journal.ts';
import type { Assign, Handle, Outcome, Proof } from '../../lib/protocol/protocol.ts';
import {
  enter,
  type Decision,
  type WorkResult,
  stay,
  type SidecarState,
  withEffects,
  type Effect,
} from '../state/work.ts';
import { runnerFor } from '../handles/index.ts';
import { pickFields } from '../../lib/text/json.ts';

/** Handles the result of a step's work: enters the next step, or ends the try with an ack. */
export function advance(
  state: SidecarState,
  currentTry: Try,
  result: WorkResult,
  now: number,
): Decision {
  if (result.kind === 'failed') {
    const isAppAbsent = result.absent && !currentTry.assign.appRuns;
    const absent = isAppAbsent ? onAppAbsent(state, currentTry, now) : null;
    return absent ?? failTry(state, currentTry, result.because, result.appReached, now);
  }
  const processes = result.kind === 'seen' ? separateDraining(state.journal, result.before) : null;
  switch (currentTry.step) {
    case 'stage':
      return receiveMissingFiles(state, currentTry, result, now);
    case 'receive':
      return afterStaging(state, currentTry.assign, currentTry.placed, now);
    case 'precheck':
      return afterPrecheck(state, currentTry, processes, now);
    case 'swap':
      return afterSwap(state, currentTry, now);
    case 'fire':
      return afterFire(state, currentTry, result, now);
    case 'verify': {
      const { before, firedAt, resumed, since } = currentTry;
      return endAsApplied(markDraining(state, before), currentTry, 'Confirmed', now, {
        firedAt,
        tookMs: resumed ? null : now - since,
      });
    }
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return advanceBack(state, currentTry, processes, now);
    case 'leave':
      return endLeaving(state, currentTry.fired, now);
  }
}

function receiveMissingFiles(
  state: SidecarState,
  currentTry: TryAt<'stage'>,
  result: WorkResult,
  now: number,
): Decision {
  if (result.kind !== 'staged') return stay(state);
  const { placed, missingFiles } = result;
  if (missingFiles.length === 0) return afterStaging(state, currentTry.assign, placed, now);
  return enter(state, { ...currentTry, step: 'receive', placed, missingFiles }, now);
}

function afterPrecheck(
  state: SidecarState,
  currentTry: TryAt<'precheck'>,
  processes: AppProcesses | null,
  now: number,
): Decision {
  const { journal } = state;
  const { assign } = currentTry;
  if (state.next !== null) return leaveTry(state, currentTry, false, now);
  const swap = {
    assign: shortenTimeout(assign, now - currentTry.since),
    placed: currentTry.placed,
    before: processes,
  };
  return enter(
    isReloadedBySwap(journal, assign) ? recordReload(state, assign) : state,
    { step: 'swap', ...swap },
    now,
  );
}

function afterSwap(state: SidecarState, currentTry: TryAt<'swap'>, now: number): Decision {
  const { journal } = state;
  const { assign } = currentTry;
  if (state.next !== null)
    return leaveTry(state, currentTry, isReloadedBySwap(journal, assign), now);
  if (!journal.booted || currentTry.absent) return endAsApplied(state, currentTry, 'Booted', now);
  return enter(recordReload(state, assign), { ...currentTry, step: 'fire', since: now }, now);
}

function afterFire(
  state: SidecarState,
  currentTry: TryAt<'fire'>,
  result: WorkResult,
  now: number,
): Decision {
  const { assign } = currentTry;
  const firedAt = result.kind === 'fired' ? result.at : null;
  if (state.next !== null) return leaveTry(state, currentTry, true, now);
  if (assign.handle.verify !== null)
    return enter(state, { ...currentTry, step: 'verify', firedAt, resumed: false }, now);
  const proof = result.kind === 'fired' && result.proved ? 'Confirmed' : 'Delivered';
  return endAsApplied(state, currentTry, proof, now, {
    firedAt,
    tookMs: now - currentTry.since,
  });
}

/** Takes the next step on the way back to the last good files. */
function advanceBack(
  state: SidecarState,
  currentTry: TryAt<'back' | 'precheckBack' | 'fireBack' | 'verifyBack'>,
  processes: AppProcesses | null,
  now: number,
): Decision {
  const { journal } = state;
  const { assign } = currentTry;
  const lastGood = describeLastGood(journal);
  switch (currentTry.step) {
    case 'back':
      // If a newer assignment waits, the app is not reloaded here: that assignment reloads it anyway.
      if (currentTry.fired && state.next === null)
        return enter(state, { ...currentTry, step: 'precheckBack' }, now);
      return endAsRefused(
        state,
        currentTry,
        `the files are those of ${lastGood} again`,
        currentTry.fired || journal.unsure,
        now,
      );
    case 'precheckBack':
      return enter(state, { ...currentTry, step: 'fireBack', before: processes, since: now }, now);
    case 'fireBack':
      if (assign.handle.verify !== null)
        return enter(state, { ...currentTry, step: 'verifyBack' }, now);
      return endAsRefused(state, currentTry, `told the app to go back to ${lastGood}`, false, now);
    case 'verifyBack':
      return endAsRefused(
        markDraining(state, currentTry.before),
        currentTry,
        `back on ${lastGood}`,
        false,
        now,
      );
  }
}

/** The app is not running, and will start with the files that are in place. Returns null if the step has failed all the same. */
function onAppAbsent(state: SidecarState, currentTry: Try, now: number): Decision | null {
  const { assign } = currentTry;
  if (currentTry.step === 'precheck')
    return enter(
      state,
      { step: 'swap', assign, placed: currentTry.placed, before: null, absent: true },
      now,
    );
  // In the step `verify`, the app was down until the timeout.
  const isDone =
    currentTry.step === 'fire' ||
    (currentTry.step === 'verify' && isReloadedBySwap(state.journal, assign));
  return isDone ? endAsApplied(state, currentTry, 'Booted', now) : null;
}

/** Handles a failed step. Before the swap it only refuses the assignment. After the swap it also restores the last good files. */
export function failTry(
  state: SidecarState,
  currentTry: Try,
  because: string,
  appReached: boolean,
  now: number,
): Decision {
  const { assign } = currentTry;
  const swapReloads = isReloadedBySwap(state.journal, assign);
  const refuse = () =>
    endAsRefused(state, { assign, because, firedAt: null }, null, state.journal.unsure, now);
  switch (currentTry.step) {
    case 'stage':
    case 'receive':
      return refuse();
    case 'precheck':
      return currentTry.swapped
        ? goBack(state, currentTry, { because, firedAt: null, fired: swapReloads }, now)
        : refuse();
    case 'swap':
      // With several volumes, the first ones may already be swapped.
      return goBack(state, currentTry, { because, firedAt: null, fired: swapReloads }, now);
    case 'fire':
      return goBack(
        state,
        currentTry,
        { because, firedAt: null, fired: appReached || swapReloads },
        now,
      );
    case 'verify': {
      const isUnknown = currentTry.resumed && !swapReloads;
      const message = isUnknown
        ? `unknown: the sidecar was restarted while it told the app, and ${because}`
        : because;
      return goBack(
        state,
        currentTry,
        { because: message, firedAt: currentTry.firedAt, fired: true },
        now,
      );
    }
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return endAsRefused(
        state,
        currentTry,
        `going back to ${describeLastGood(state.journal)} failed: ${because}`,
        true,
        now,
      );
    case 'leave':
      return endLeaving(state, true, now);
  }
}

/** The sidecar checks the app before it changes any file. An app that has not started needs no check and no reload. */
function afterStaging(
  state: SidecarState,
  assign: Assign,
  placed: DiskRevision,
  now: number,
): Decision {
  if (!state.journal.booted)
    return enter(state, { step: 'swap', assign, placed, before: null }, now);
  return enter(state, { step: 'precheck', assign, placed, swapped: false, since: now }, now);
}

/** The step `precheck` may take long, for example to load a model. Later steps get the rest of the timeout. */
function shortenTimeout(assign: Assign, tookMs: number): Assign {
  return tookMs < MIN_TIMEOUT_MS
    ? assign
    : { ...assign, timeoutMs: Math.max(MIN_TIMEOUT_MS, assign.timeoutMs - tookMs) };
}

const MIN_TIMEOUT_MS = 1000;
const MAX_FIRED_TRIES = 64;

/** Records that this try reloads the app, so that the same try never reloads it twice. */
function recordReload(state: SidecarState, { content, attempt }: Assign): SidecarState {
  const { fired } = state.journal;
  const tryId = `${content} ${attempt}`;
  if (fired.includes(tryId)) return state;
  return {
    ...state,
    journal: { ...state.journal, fired: [...fired, tryId].slice(-MAX_FIRED_TRIES) },
  };
}

type Refusal = {
  readonly because: string;
  readonly firedAt: number | null;
  readonly fired: boolean;
};

/** Starts to restore the last good files. `refusal.fired`: the app may have loaded the refused files. */
function goBack(
  state: SidecarState,
  { assign, placed }: StagedTry,
  refusal: Refusal,
  now: number,
): Decision {
  const { good: lastGood } = state.journal;
  const refusedTry = { ...refusal, assign };
  if (lastGood === null)
    return endAsRefused(state, refusedTry, 'there was nothing to go back to', refusal.fired, now);
  if (lastGood.content !== assign.content)
    return enter(state, { ...refusedTry, step: 'back' }, now);
  // The app refused the last good config itself. Another reload would only repeat the failure.
  if (!isReloadedBySwap(state.journal, assign))
    return enter(state, { ...refusedTry, step: 'back', fired: false }, now);
  const journal = { ...state.journal, good: { ...lastGood, ...placed } };
  return endAsRefused({ ...state, journal }, refusedTry, 'its files stay in place', true, now);
}

/**
 * A newer assignment came after the swap. Restores the last good files, and then starts the newer one.
 * `fired`: the app may have reloaded.
 */
export function leaveTry(
  state: SidecarState,
  { assign }: Try,
  fired: boolean,
  now: number,
): Decision {
  if (state.journal.good === null) return endLeaving(state, fired, now);
  return withEffects([{ do: 'abandon' }], enter(state, { step: 'leave', assign, fired }, now));
}

function endLeaving(state: SidecarState, fired: boolean, now: number): Decision {
  return startNext(
    { ...state, journal: { ...state.journal, try: null, unsure: state.journal.unsure || fired } },
    now,
  );
}

export function describeLastGood({ good: lastGood }: Journal): string {
  return lastGood?.revision ?? 'the files it booted on';
}

/*
 * An old worker stays until its last connection ends, which may take days.
 * Not every server renames such workers. So the journal records the workers from before a verified reload as draining.
 */

/** Moves the workers that the journal knows as draining from `workers` to `draining`. */
export function separateDraining(
  { draining }: Journal,
  found: AppProcesses | null,
): AppProcesses | null {
  if (found === null) return null;
  const isDraining = (worker: Process) => draining.some((known) => isSameProcess(known, worker));
  return {
    ...found,
    workers: found.workers.filter((worker) => !isDraining(worker)),
    draining: [...(found.draining ?? []), ...found.workers.filter(isDraining)],
  };
}

/** After a verified reload, all earlier workers count as draining. */
export function markDraining(state: SidecarState, before: AppProcesses | null): SidecarState {
  if (before === null) return state;
  return {
    ...state,
    journal: { ...state.journal, draining: [...before.workers, ...(before.draining ?? [])] },
  };
}

/** Handles an assignment while the sidecar is idle: repeats an earlier ack, adopts the current files, or starts a try. */
export function beginTry(state: SidecarState, assign: Assign, now: number): Decision {
  const { journal } = state;
  const { good: lastGood, refused, unsure } = journal;
  if (refused !== null && isSameTry(refused, assign)) {
    const outcome = { kind: 'refused', because: refused.because, agoMs: now - refused.at } as const;
    return { state, effects: [ack(journal, assign, outcome, refused.firedAt)] };
  }
  if (lastGood !== null && lastGood.content === assign.content && !unsure)
    return adopt(state, lastGood, assign, now);
  // This try has reloaded the app before, and must not reload it twice.
  if (journal.fired.includes(`${assign.content} ${assign.attempt}`)) {
    const because = `attempt ${assign.attempt} of revision ${assign.revision} was made before, and it is not what runs: ask with a new attempt`;
    return { state, effects: [ack(journal, assign, { kind: 'refused', because, agoMs: 0 })] };
  }
  return enter(state, { step: 'stage', assign }, now);
}

/** The assigned files are already in place, so the app is not reloaded. Files from the bootstrap volume get their revision name. */
function adopt(state: SidecarState, lastGood: LastGood, assign: Assign, now: number): Decision {
  const { handle: _oldHandle, ...withoutHandle } = lastGood;
  const withCurrentHandle = { ...withoutHandle, ...handleToKeep(assign) };
  const adopted =
    lastGood.revision === null
      ? { ...withCurrentHandle, revision: assign.revision, proof: 'Adopted' as const }
      : withCurrentHandle;
  const journal = { ...state.journal, good: adopted };
  const { firedAt, tookMs } =
    adopted.attempt === assign.attempt ? adopted : { firedAt: null, tookMs: null };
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

/** Ends a successful try. Its files become the last good files. `firedAt` and `tookMs` are null if the app was not reloaded. */
export function endAsApplied(
  state: SidecarState,
  { assign, placed }: StagedTry,
  proof: Proof,
  now: number,
  { firedAt, tookMs }: Pick<LastGood, 'firedAt' | 'tookMs'> = { firedAt: null, tookMs: null },
): Decision {
  const { good: lastGood, previous } = state.journal;
  const journal: Journal = {
    ...state.journal,
    good: {
      ...placed,
      proof,
      at: now,
      attempt: assign.attempt,
      firedAt,
      tookMs,
      ...handleToKeep(assign),
    },
    previous:
      lastGood === null || lastGood.content === placed.content
        ? previous
        : pickFields(lastGood, ['content', 'revision', 'files', 'folders']),
    unsure: false,
    try: null,
    refused: null,
  };
  return endTry(
    { ...state, journal },
    ack(journal, assign, { kind: 'applied', proof, agoMs: 0 }, firedAt, tookMs),
    now,
  );
}

/** Ends a try with a refusal. `after` describes what happened to the files and the app, or is null if nothing changed. */
export function endAsRefused(
  state: SidecarState,
  currentTry: FailedTry,
  after: string | null,
  unsure: boolean,
  now: number,
): Decision {
  const { assign, firedAt } = currentTry;
  const because = after === null ? currentTry.because : `${currentTry.because}; ${after}`;
  const { content, revision, attempt } = assign;
  const journal: Journal = {
    ...state.journal,
    try: null,
    unsure,
    refused: { content, revision, attempt, because, at: now, firedAt },
  };
  return endTry(
    { ...state, journal },
    ack(journal, assign, { kind: 'refused', because, agoMs: 0 }, firedAt),
    now,
  );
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
  // The last good files may be back while the app runs others. `running: null` makes the operator send a new attempt.
  const running = journal.unsure ? null : (journal.good?.content ?? null);
  return {
    do: 'ack',
    ack: { type: 'ack', epoch, revision, content, attempt, outcome, running, firedAt, tookMs },
  };
}

/** Sends the ack, deletes all files but those of the last two applied revisions, and starts the next assignment. */
function endTry(state: SidecarState, ackEffect: Effect, now: number): Decision {
  return withEffects(
    [ackEffect, { do: 'collect', keep: storedRevisions(state.journal) }],
    startNext(state, now),
  );
}

/** Starts the assignment that arrived during the last try, if there is one. */
function startNext(state: SidecarState, now: number): Decision {
  return state.next === null ? stay(state) : beginTry({ ...state, next: null }, state.next, now);
}

/**
 * True if the app has started and watches its files. Then each swap is a reload, including the swap back.
 * So the journal must record the intent to fire before the swap.
 */
export function isReloadedBySwap({ booted }: Journal, { handle }: Assign): boolean {
  return booted && runnerFor(handle).reloadsOnSwap === true;
}

/** The journal stores the handle only for kinds with `keep`, which need it after a restart of the app. */
function handleToKeep({ handle }: Assign): { readonly handle?: Handle } {
  return runnerFor(handle).keep === undefined ? {} : { handle };
}
