import { advance, failTry, leaveTry } from './advance.ts';
import { ack, endAsApplied, beginTry, isSameTry, endAsRefused, isReloadedBySwap } from './tries.ts';
import { isUntouched, type Journal, type Placed } from '../state/journal.ts';
import type { Assign, Epoch } from '../../lib/protocol/protocol.ts';
import { enter, type Decision, type WorkResult, stay, type SidecarState } from '../state/work.ts';

/** An input of `step`. */
export type SidecarEvent =
  | { readonly kind: 'assign'; readonly assign: Assign }
  /** The work with this ticket has ended. */
  | { readonly kind: 'done'; readonly ticket: number; readonly result: WorkResult }
  | { readonly kind: 'linkLost' }
  /** The startup probe has passed, so the app may be running from now on. */
  | { readonly kind: 'started' }
  /** No assignment came, so the files of the bootstrap volume were put in place. */
  | { readonly kind: 'bootstrapped'; readonly placed: Placed }
  /** The journal could not be written, so the effects of the event `lost` were not run. */
  | { readonly kind: 'unwritable'; readonly because: string; readonly lost: SidecarEvent };

/**
 * The sidecar's state machine: returns the new state and the effects for an event. `now` is monotonic, in ms.
 * The caller writes the new journal to the disk before it runs the effects.
 * A try has these steps: stage → receive → precheck (find the app) → swap → fire (reload the app) → verify → ack.
 * A refusal after the swap restores the last good files, and reloads the app once more.
 */
export function step(pod: SidecarState, event: SidecarEvent, now: number): Decision {
  switch (event.kind) {
    case 'assign':
      return onAssign(pod, event.assign, now);
    case 'done':
      return event.ticket === pod.ticket && pod.journal.try !== null ? advance(pod, pod.journal.try, event.result, now) : stay(pod);
    case 'linkLost':
      // No files can arrive without the link. The operator sends the assignment again after the reconnect.
      return pod.journal.try?.step === 'receive' ? dropTry(pod, null, now) : stay(pod);
    case 'started':
      return stay({ ...pod, journal: { ...pod.journal, booted: true } });
    case 'bootstrapped':
      return stay(onBootstrapped(pod, event.placed, now));
    case 'unwritable':
      return onUnwritable(pod, event.because, event.lost, now);
  }
}

/** The startup probe may pass if files are in place. Before the app's first start, it also waits for a running swap. */
export function mayStart({ good, booted, try: t }: Journal): boolean {
  return good !== null && (booted || t === null || isUntouched(t));
}

function onAssign(pod: SidecarState, assign: Assign, now: number): Decision {
  const { epoch, try: t } = pod.journal;
  if (epoch !== null && isLower(assign.epoch, epoch)) {
    const because = `epoch ${assign.epoch.join('.')} is lower than ${epoch.join('.')}, which this pod has seen: the assignment is from a former leader`;
    return { pod, effects: [ack(pod.journal, assign, { kind: 'refused', because, agoMs: 0, seen: epoch })] };
  }
  const seen: SidecarState = { ...pod, next: null, journal: { ...pod.journal, epoch: assign.epoch } };
  if (t === null) return beginTry(seen, assign, now);
  if (isUntouched(t)) return dropTry(seen, assign, now);
  if (t.step !== 'leave' && isSameTry(t.assign, assign)) {
    return stay({ ...seen, journal: { ...seen.journal, try: { ...t, assign: { ...t.assign, epoch: assign.epoch } } } });
  }
  // The step `verify` changes nothing, so it can stop at any time. Other steps must end first.
  if (t.step === 'verify') return leaveTry({ ...seen, next: assign }, t, true, now);
  return stay({ ...seen, next: assign });
}

function isLower(a: Epoch, b: Epoch): boolean {
  return a[0] < b[0] || (a[0] === b[0] && a[1] < b[1]);
}

/** Drops a try that has changed nothing, and starts the next assignment. */
function dropTry(pod: SidecarState, next: Assign | null, now: number): Decision {
  const idle: SidecarState = { ...pod, ticket: pod.ticket + 1, journal: { ...pod.journal, try: null } };
  const after = next === null ? stay(idle) : beginTry(idle, next, now);
  return { ...after, effects: [{ do: 'abandon' }, ...after.effects] };
}

function onBootstrapped(pod: SidecarState, placed: Placed, now: number): SidecarState {
  const { journal } = pod;
  if (journal.good !== null || journal.try !== null) return pod;
  const good = { ...placed, proof: 'Booted', at: now, attempt: null, firedAt: null, tookMs: null } as const;
  return { ...pod, journal: { ...journal, good, unsure: journal.booted } };
}

function onUnwritable(pod: SidecarState, because: string, lost: SidecarEvent, now: number): Decision {
  const sentence = `the sidecar could not write its journal: ${because}`;
  if (lost.kind === 'assign') return { pod, effects: [ack(pod.journal, lost.assign, { kind: 'refused', because: sentence, agoMs: 0 })] };
  const t = pod.journal.try;
  if (lost.kind !== 'done' || lost.ticket !== pod.ticket || t === null) return stay(pod);
  return failTry(pod, t, sentence, lost.result.kind === 'fired' || (lost.result.kind === 'failed' && lost.result.appReached), now);
}

/**
 * Continues the try that was running when the sidecar ended. It never reloads the app twice for one try.
 * If the journal has no intent to fire, the app is reloaded. If it has an intent but no outcome, the sidecar only verifies. If that fails,
 * the try is refused as unknown.
 */
export function resume(journal: Journal, now: number): Decision {
  const { try: t, good } = journal;
  const pod: SidecarState = { journal, next: null, ticket: 0 };
  // While the sidecar was down, the app may have started with the files that must be replaced.
  const unsure: SidecarState = { ...pod, journal: { ...journal, unsure: journal.unsure || journal.booted } };
  const idle: Decision = { pod: { ...pod, journal: { ...journal, try: null } }, effects: [] };
  if (t === null) return idle;
  switch (t.step) {
    case 'stage':
    case 'receive':
    case 'precheck':
      return idle;
    case 'swap':
      // The app may have restarted with the old or the new files. Check it again, and complete the swap.
      if (!journal.booted) return enter(pod, t, now);
      return enter(unsure, { step: 'precheck', assign: t.assign, placed: t.placed, swapped: true, since: now }, now);
    case 'fire':
    case 'verify':
      // The swap was done, and this policy has nothing to verify.
      if (t.assign.handle.verify === null && isReloadedBySwap(journal, t.assign)) return endAsApplied(pod, t, 'Delivered', null, null, now);
      return enter(pod, { ...t, step: 'verify', firedAt: null, resumed: true }, now);
    case 'back':
    case 'precheckBack':
      if (good === null) return endAsRefused(pod, t, 'there was nothing to go back to', true, now);
      return enter(unsure, { ...t, step: 'back', fired: t.step === 'precheckBack' || t.fired }, now);
    case 'fireBack':
    case 'verifyBack': {
      if (t.assign.handle.verify !== null) return enter(unsure, { ...t, step: 'verifyBack', since: now }, now);
      const after = `the sidecar was restarted on the way back to ${good?.revision ?? 'the files it booted on'}, so whether the app is back is unknown`;
      return endAsRefused(pod, t, after, true, now);
    }
    case 'leave':
      if (good === null) return idle;
      return enter(unsure, t, now);
  }
}
