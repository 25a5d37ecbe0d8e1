import { advance, failTry, leaveTry } from './advance.ts';
import { ack, endAsApplied, beginTry, isSameTry, endAsRefused, isReloadedBySwap } from './tries.ts';
import { isUntouched, type Journal, type Placed } from '../state/journal.ts';
import type { Assign, Epoch } from '../../lib/protocol/protocol.ts';
import { enter, type Decision, type WorkResult, stay, type SidecarState } from '../state/work.ts';

/** What happened. `now` of `step` is the machine's monotonic clock in ms. */
export type SidecarEvent =
  | { readonly kind: 'assign'; readonly assign: Assign }
  /** The work with that ticket ended. */
  | { readonly kind: 'done'; readonly ticket: number; readonly result: WorkResult }
  | { readonly kind: 'linkLost' }
  /** The startup probe passes: from here on the app may run. */
  | { readonly kind: 'started' }
  /** Nobody answered, so the bootstrap volume's files were put in place. */
  | { readonly kind: 'bootstrapped'; readonly placed: Placed }
  /** The journal could not be written, so that what should follow on `lost` was not done. */
  | { readonly kind: 'unwritable'; readonly because: string; readonly lost: SidecarEvent };

/**
 * The pod's one decision: what to do about an event. The caller writes the new journal to the disk before it does the effects.
 * stage → receive → look → swap → fire → verify → ack; a refusal after the swap goes back to the last good and tells the app once.
 */
export function step(pod: SidecarState, event: SidecarEvent, now: number): Decision {
  switch (event.kind) {
    case 'assign':
      return onAssign(pod, event.assign, now);
    case 'done':
      return event.ticket === pod.ticket && pod.journal.try !== null ? advance(pod, pod.journal.try, event.result, now) : stay(pod);
    case 'linkLost':
      // The operator sends the assignment again; until then there is nobody to receive from.
      return pod.journal.try?.step === 'receive' ? dropTry(pod, null, now) : stay(pod);
    case 'started':
      return stay({ ...pod, journal: { ...pod.journal, booted: true } });
    case 'bootstrapped':
      return stay(onBootstrapped(pod, event.placed, now));
    case 'unwritable':
      return onUnwritable(pod, event.because, event.lost, now);
  }
}

/** May the startup probe pass? Files are in place, and not just being swapped before an app that could not be told. */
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
  // To verify only looks: it can be left at any moment. Other steps end first.
  if (t.step === 'verify') return leaveTry({ ...seen, next: assign }, t, true, now);
  return stay({ ...seen, next: assign });
}

function isLower(a: Epoch, b: Epoch): boolean {
  return a[0] < b[0] || (a[0] === b[0] && a[1] < b[1]);
}

/** Leaves a try that touched nothing, and goes to the next assignment. */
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
 * Takes up what the journal says was under way when the sidecar ended, without telling the app anything a second time:
 * no intent → fire; an intent without an outcome → only verify, and if that does not prove it, refuse as unknown.
 */
export function resume(journal: Journal, now: number): Decision {
  const { try: t, good } = journal;
  const pod: SidecarState = { journal, next: null, ticket: 0 };
  // While nobody looked, the app may have started on the files that are to go.
  const unsure: SidecarState = { ...pod, journal: { ...journal, unsure: journal.unsure || journal.booted } };
  const idle: Decision = { pod: { ...pod, journal: { ...journal, try: null } }, effects: [] };
  if (t === null) return idle;
  switch (t.step) {
    case 'stage':
    case 'receive':
    case 'look':
      return idle;
    case 'swap':
      // The app may have started anew, and on either files: it is looked at again, and the swap is made whole.
      if (!journal.booted) return enter(pod, t, now);
      return enter(unsure, { step: 'look', assign: t.assign, placed: t.placed, swapped: true, since: now }, now);
    case 'fire':
    case 'verify':
      // Its swap was made, and is all that there is to know.
      if (t.assign.handle.verify === null && isReloadedBySwap(journal, t.assign)) return endAsApplied(pod, t, 'Delivered', null, null, now);
      return enter(pod, { ...t, step: 'verify', firedAt: null, resumed: true }, now);
    case 'back':
    case 'lookBack':
      if (good === null) return endAsRefused(pod, t, 'there was nothing to go back to', true, now);
      return enter(unsure, { ...t, step: 'back', fired: t.step === 'lookBack' || t.fired }, now);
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
