import { endAsApplied, beginTry, endAsRefused, isReloadedBySwap } from './tries.ts';
import type { Journal, Placed, Process, Seen, Try } from '../state/journal.ts';
import type { Assign } from '../../lib/protocol/protocol.ts';
import { enter, type Decision, type WorkResult, stay, type SidecarState } from '../state/work.ts';

/** Handles the result of a step's work: enters the next step, or ends the try with an ack. */
export function advance(pod: SidecarState, t: Try, result: WorkResult, now: number): Decision {
  if (result.kind === 'failed') {
    if (result.absent && !t.assign.appRuns) return onAppAbsent(pod, t, result.because, now);
    return failTry(pod, t, result.because, result.appReached, now);
  }
  const { journal } = pod;
  switch (t.step) {
    case 'stage':
      if (result.kind !== 'staged') return stay(pod);
      if (result.lacking.length > 0) return enter(pod, { ...t, step: 'receive', placed: result.placed, lacking: result.lacking }, now);
      return afterStaging(pod, t.assign, result.placed, now);
    case 'receive':
      return afterStaging(pod, t.assign, t.placed, now);
    case 'precheck':
      if (pod.next !== null) return leaveTry(pod, t, false, now);
      return enter(
        isReloadedBySwap(journal, t.assign) ? withFired(pod, t.assign) : pod,
        {
          step: 'swap',
          assign: shortenTimeout(t.assign, now - t.since),
          placed: t.placed,
          before: result.kind === 'seen' ? separateDraining(journal, result.before) : null,
        },
        now,
      );
    case 'swap':
      if (pod.next !== null) return leaveTry(pod, t, isReloadedBySwap(journal, t.assign), now);
      if (!journal.booted || t.absent) return startNext(endAsApplied(pod, t, 'Booted', null, null, now), now);
      return enter(withFired(pod, t.assign), { ...t, step: 'fire', since: now }, now);
    case 'fire': {
      const firedAt = result.kind === 'fired' ? result.at : null;
      if (pod.next !== null) return leaveTry(pod, t, true, now);
      if (t.assign.handle.verify === null) {
        const proof = result.kind === 'fired' && result.proved ? 'Confirmed' : 'Delivered';
        return startNext(endAsApplied(pod, t, proof, firedAt, now - t.since, now), now);
      }
      return enter(pod, { ...t, step: 'verify', firedAt, resumed: false }, now);
    }
    case 'verify':
      return startNext(endAsApplied(markDraining(pod, t.before), t, 'Confirmed', t.firedAt, t.resumed ? null : now - t.since, now), now);
    case 'back':
      if (!t.fired) return startNext(endAsRefused(pod, t, `the files are those of ${lastGood(journal)} again`, journal.unsure, now), now);
      // The next assignment reloads the app anyway.
      if (pod.next !== null) return startNext(endAsRefused(pod, t, `the files are those of ${lastGood(journal)} again`, true, now), now);
      return enter(pod, { ...t, step: 'precheckBack' }, now);
    case 'precheckBack':
      return enter(
        pod,
        { ...t, step: 'fireBack', before: result.kind === 'seen' ? separateDraining(journal, result.before) : null, since: now },
        now,
      );
    case 'fireBack':
      if (t.assign.handle.verify !== null) return enter(pod, { ...t, step: 'verifyBack' }, now);
      return startNext(endAsRefused(pod, t, `told the app to go back to ${lastGood(journal)}`, false, now), now);
    case 'verifyBack':
      return startNext(endAsRefused(markDraining(pod, t.before), t, `back on ${lastGood(journal)}`, false, now), now);
    case 'leave':
      return startNext(endLeaving(pod, t.fired), now);
  }
}

/** The app was not found, and the operator knows that it is not running. It will start with the files that are in place. */
function onAppAbsent(pod: SidecarState, t: Try, because: string, now: number): Decision {
  switch (t.step) {
    case 'precheck':
      return enter(pod, { step: 'swap', assign: t.assign, placed: t.placed, before: null, absent: true }, now);
    case 'fire':
      return startNext(endAsApplied(pod, t, 'Booted', null, null, now), now);
    case 'verify':
      // The app was down until the timeout.
      if (isReloadedBySwap(pod.journal, t.assign)) return startNext(endAsApplied(pod, t, 'Booted', null, null, now), now);
      return failTry(pod, t, because, false, now);
    case 'stage':
    case 'receive':
    case 'swap':
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
    case 'leave':
      return failTry(pod, t, because, false, now);
  }
}

export function failTry(pod: SidecarState, t: Try, because: string, appReached: boolean, now: number): Decision {
  switch (t.step) {
    case 'stage':
    case 'receive':
      return startNext(endAsRefused(pod, { assign: t.assign, because, firedAt: null }, null, pod.journal.unsure, now), now);
    case 'precheck':
      if (t.swapped) return goBack(pod, t, { because, firedAt: null, fired: isReloadedBySwap(pod.journal, t.assign) }, now);
      return startNext(endAsRefused(pod, { assign: t.assign, because, firedAt: null }, null, pod.journal.unsure, now), now);
    case 'swap':
      // With several volumes, the first ones may already be swapped.
      return goBack(pod, t, { because, firedAt: null, fired: isReloadedBySwap(pod.journal, t.assign) }, now);
    case 'fire':
      return goBack(pod, t, { because, firedAt: null, fired: appReached || isReloadedBySwap(pod.journal, t.assign) }, now);
    case 'verify': {
      const isUnknown = t.resumed && !isReloadedBySwap(pod.journal, t.assign);
      const unknown = `unknown: the sidecar was restarted while it told the app, and ${because}`;
      return goBack(pod, t, { because: isUnknown ? unknown : because, firedAt: t.firedAt, fired: true }, now);
    }
    case 'back':
    case 'precheckBack':
    case 'fireBack':
    case 'verifyBack':
      return startNext(endAsRefused(pod, t, `going back to ${lastGood(pod.journal)} failed: ${because}`, true, now), now);
    case 'leave':
      return startNext(endLeaving(pod, true), now);
  }
}

/** The sidecar checks the app before it changes any file. An app that has not started needs no check and no reload. */
function afterStaging(pod: SidecarState, assign: Assign, placed: Placed, now: number): Decision {
  if (!pod.journal.booted) return enter(pod, { step: 'swap', assign, placed, before: null }, now);
  return enter(pod, { step: 'precheck', assign, placed, swapped: false, since: now }, now);
}

/** The step `precheck` may take long, for example to load a model. Later steps get the rest of the timeout. */
function shortenTimeout(assign: Assign, tookMs: number): Assign {
  return tookMs < LONG_MS ? assign : { ...assign, timeoutMs: Math.max(LONG_MS, assign.timeoutMs - tookMs) };
}

const LONG_MS = 1000;
const FIRED_KEPT = 64;

function withFired(pod: SidecarState, { content, attempt }: Assign): SidecarState {
  const { fired } = pod.journal;
  const tryId = `${content} ${attempt}`;
  if (fired.includes(tryId)) return pod;
  return { ...pod, journal: { ...pod.journal, fired: [...fired, tryId].slice(-FIRED_KEPT) } };
}

type Swapped = { readonly assign: Assign; readonly placed: Placed };
type Refusal = { readonly because: string; readonly firedAt: number | null; readonly fired: boolean };

function goBack(pod: SidecarState, { assign, placed }: Swapped, refusal: Refusal, now: number): Decision {
  const { good } = pod.journal;
  const t = { ...refusal, assign };
  if (good === null) return startNext(endAsRefused(pod, t, 'there was nothing to go back to', refusal.fired, now), now);
  if (good.content !== assign.content) return enter(pod, { ...t, step: 'back' }, now);
  // The app refused the last good config itself. Another reload would only repeat the failure.
  if (!isReloadedBySwap(pod.journal, assign)) return enter(pod, { ...t, step: 'back', fired: false }, now);
  const journal = { ...pod.journal, good: { ...good, ...placed } };
  return startNext(endAsRefused({ ...pod, journal }, t, 'its files stay in place', true, now), now);
}

/** A newer assignment came after the swap. Restores the last good files, and then starts it. `fired`: the app may have reloaded. */
export function leaveTry(pod: SidecarState, { assign }: Try, fired: boolean, now: number): Decision {
  if (pod.journal.good === null) return startNext(endLeaving(pod, fired), now);
  const next = enter(pod, { step: 'leave', assign, fired }, now);
  return { ...next, effects: [{ do: 'abandon' }, ...next.effects] };
}

function endLeaving(pod: SidecarState, fired: boolean): Decision {
  return stay({ ...pod, journal: { ...pod.journal, try: null, unsure: pod.journal.unsure || fired } });
}

/** After a try has ended, starts the assignment that arrived in the meantime. */
function startNext(ending: Decision, now: number): Decision {
  const { next } = ending.pod;
  if (next === null) return ending;
  const begun = beginTry({ ...ending.pod, next: null }, next, now);
  return { pod: begun.pod, effects: [...ending.effects, ...begun.effects] };
}

function lastGood({ good }: Journal): string {
  return good?.revision ?? 'the files it booted on';
}

/*
 * An old worker stays until its last connection ends, which may take days.
 * Not every server renames such workers. So the journal records the workers from before a verified reload as draining.
 */

/** Moves the workers that the journal knows as draining from `workers` to `draining`. */
export function separateDraining({ draining }: Journal, found: Seen | null): Seen | null {
  if (found === null) return null;
  const drains = (worker: Process) => draining.some(({ pid, startTime }) => pid === worker.pid && startTime === worker.startTime);
  return {
    ...found,
    workers: found.workers.filter((worker) => !drains(worker)),
    draining: [...(found.draining ?? []), ...found.workers.filter(drains)],
  };
}

/** After a verified reload, all earlier workers count as draining. */
export function markDraining(pod: SidecarState, before: Seen | null): SidecarState {
  if (before === null) return pod;
  return { ...pod, journal: { ...pod.journal, draining: [...before.workers, ...(before.draining ?? [])] } };
}
