import { appliedNow, begin, refusedNow, swapTells } from './tries.ts';
import type { Journal, Placed, Process, Seen, Try } from '../state/journal.ts';
import type { Assign } from '../../lib/protocol/protocol.ts';
import { enter, type Next, type Result, stay, type TargetPod } from '../state/work.ts';

/** The work of a step has ended: the next step, or the answer. */
export function ended(pod: TargetPod, t: Try, result: Result, now: number): Next {
  if (result.kind === 'failed') {
    if (result.absent && !t.assign.appRuns) return absent(pod, t, result.because, now);
    return failed(pod, t, result.because, result.told, now);
  }
  const { journal } = pod;
  switch (t.step) {
    case 'stage':
      if (result.kind !== 'staged') return stay(pod);
      if (result.lacking.length > 0) return enter(pod, { ...t, step: 'receive', placed: result.placed, lacking: result.lacking }, now);
      return toLook(pod, t.assign, result.placed, now);
    case 'receive':
      return toLook(pod, t.assign, t.placed, now);
    case 'look':
      if (pod.next !== null) return leave(pod, t, false, now);
      return enter(
        swapTells(journal, t.assign) ? withFired(pod, t.assign) : pod,
        {
          step: 'swap',
          assign: lessTime(t.assign, now - t.since),
          placed: t.placed,
          before: result.kind === 'seen' ? servingIn(journal, result.before) : null,
        },
        now,
      );
    case 'swap':
      if (pod.next !== null) return leave(pod, t, swapTells(journal, t.assign), now);
      if (!journal.booted || t.absent) return then(appliedNow(pod, t, 'Booted', null, null, now), now);
      return enter(withFired(pod, t.assign), { ...t, step: 'fire', since: now }, now);
    case 'fire': {
      const firedAt = result.kind === 'fired' ? result.at : null;
      if (pod.next !== null) return leave(pod, t, true, now);
      if (t.assign.handle.verify === null) {
        const proof = result.kind === 'fired' && result.proved ? 'Confirmed' : 'Delivered';
        return then(appliedNow(pod, t, proof, firedAt, now - t.since, now), now);
      }
      return enter(pod, { ...t, step: 'verify', firedAt, resumed: false }, now);
    }
    case 'verify':
      return then(appliedNow(replaced(pod, t.before), t, 'Confirmed', t.firedAt, t.resumed ? null : now - t.since, now), now);
    case 'back':
      if (!t.fired) return then(refusedNow(pod, t, `the files are those of ${lastGood(journal)} again`, journal.unsure, now), now);
      // What comes next is fired anyway.
      if (pod.next !== null) return then(refusedNow(pod, t, `the files are those of ${lastGood(journal)} again`, true, now), now);
      return enter(pod, { ...t, step: 'lookBack' }, now);
    case 'lookBack':
      return enter(
        pod,
        { ...t, step: 'fireBack', before: result.kind === 'seen' ? servingIn(journal, result.before) : null, since: now },
        now,
      );
    case 'fireBack':
      if (t.assign.handle.verify !== null) return enter(pod, { ...t, step: 'verifyBack' }, now);
      return then(refusedNow(pod, t, `told the app to go back to ${lastGood(journal)}`, false, now), now);
    case 'verifyBack':
      return then(refusedNow(replaced(pod, t.before), t, `back on ${lastGood(journal)}`, false, now), now);
    case 'leave':
      return then(left(pod, t.fired), now);
  }
}

/** Nobody is there to be told, and the operator knows that the app does not run: it will start on whatever files are in place. */
function absent(pod: TargetPod, t: Try, because: string, now: number): Next {
  switch (t.step) {
    case 'look':
      return enter(pod, { step: 'swap', assign: t.assign, placed: t.placed, before: null, absent: true }, now);
    case 'fire':
      return then(appliedNow(pod, t, 'Booted', null, null, now), now);
    case 'verify':
      // It was down for the whole of its time.
      if (swapTells(pod.journal, t.assign)) return then(appliedNow(pod, t, 'Booted', null, null, now), now);
      return failed(pod, t, because, false, now);
    case 'stage':
    case 'receive':
    case 'swap':
    case 'back':
    case 'lookBack':
    case 'fireBack':
    case 'verifyBack':
    case 'leave':
      return failed(pod, t, because, false, now);
  }
}

export function failed(pod: TargetPod, t: Try, because: string, told: boolean, now: number): Next {
  switch (t.step) {
    case 'stage':
    case 'receive':
      return then(refusedNow(pod, { assign: t.assign, because, firedAt: null }, null, pod.journal.unsure, now), now);
    case 'look':
      if (t.swapped) return back(pod, t, { because, firedAt: null, fired: swapTells(pod.journal, t.assign) }, now);
      return then(refusedNow(pod, { assign: t.assign, because, firedAt: null }, null, pod.journal.unsure, now), now);
    case 'swap':
      // Of several sources, the first ones may have been swapped.
      return back(pod, t, { because, firedAt: null, fired: swapTells(pod.journal, t.assign) }, now);
    case 'fire':
      return back(pod, t, { because, firedAt: null, fired: told || swapTells(pod.journal, t.assign) }, now);
    case 'verify': {
      const isUnknown = t.resumed && !swapTells(pod.journal, t.assign);
      const unknown = `unknown: the sidecar was restarted while it told the app, and ${because}`;
      return back(pod, t, { because: isUnknown ? unknown : because, firedAt: t.firedAt, fired: true }, now);
    }
    case 'back':
    case 'lookBack':
    case 'fireBack':
    case 'verifyBack':
      return then(refusedNow(pod, t, `going back to ${lastGood(pod.journal)} failed: ${because}`, true, now), now);
    case 'leave':
      return then(left(pod, true), now);
  }
}

/** The app is looked for before its files are touched; one that has not started yet needs no telling. */
function toLook(pod: TargetPod, assign: Assign, placed: Placed, now: number): Next {
  if (!pod.journal.booted) return enter(pod, { step: 'swap', assign, placed, before: null }, now);
  return enter(pod, { step: 'look', assign, placed, swapped: false, since: now }, now);
}

/** To look may take long, such as for a model that is loaded: what follows has the rest of the time. */
function lessTime(assign: Assign, tookMs: number): Assign {
  return tookMs < LONG_MS ? assign : { ...assign, timeoutMs: Math.max(LONG_MS, assign.timeoutMs - tookMs) };
}

const LONG_MS = 1000;
const FIRED_KEPT = 64;

function withFired(pod: TargetPod, { content, attempt }: Assign): TargetPod {
  const { fired } = pod.journal;
  const told = `${content} ${attempt}`;
  if (fired.includes(told)) return pod;
  return { ...pod, journal: { ...pod.journal, fired: [...fired, told].slice(-FIRED_KEPT) } };
}

type Swapped = { readonly assign: Assign; readonly placed: Placed };
type Refusal = { readonly because: string; readonly firedAt: number | null; readonly fired: boolean };

function back(pod: TargetPod, { assign, placed }: Swapped, refusal: Refusal, now: number): Next {
  const { good } = pod.journal;
  const t = { ...refusal, assign };
  if (good === null) return then(refusedNow(pod, t, 'there was nothing to go back to', refusal.fired, now), now);
  if (good.content !== assign.content) return enter(pod, { ...t, step: 'back' }, now);
  // It was the last good itself that the app would not take: telling it once more would be ping-pong.
  if (!swapTells(pod.journal, assign)) return enter(pod, { ...t, step: 'back', fired: false }, now);
  const journal = { ...pod.journal, good: { ...good, ...placed } };
  return then(refusedNow({ ...pod, journal }, t, 'its files stay in place', true, now), now);
}

/** Superseded with its files in place: back to the last good, and on to the next. The app may have been told. */
export function leave(pod: TargetPod, { assign }: Try, fired: boolean, now: number): Next {
  if (pod.journal.good === null) return then(left(pod, fired), now);
  const next = enter(pod, { step: 'leave', assign, fired }, now);
  return { ...next, effects: [{ do: 'abandon' }, ...next.effects] };
}

function left(pod: TargetPod, fired: boolean): Next {
  return stay({ ...pod, journal: { ...pod.journal, try: null, unsure: pod.journal.unsure || fired } });
}

/** A try has ended: on to the assignment that came meanwhile. */
function then(ending: Next, now: number): Next {
  const { next } = ending.pod;
  if (next === null) return ending;
  const begun = begin({ ...ending.pod, next: null }, next, now);
  return { pod: begun.pod, effects: [...ending.effects, ...begun.effects] };
}

function lastGood({ good }: Journal): string {
  return good?.revision ?? 'the files it booted on';
}

/*
 * A worker that was told to quit stays until its last connection ends, which may take days. Of all masters alike only this is known: who worked before a
 * proved reload drains after it.
 */

/** The process as it was found, with those apart that drain. */
export function servingIn({ draining }: Journal, found: Seen | null): Seen | null {
  if (found === null) return null;
  const drains = (worker: Process) => draining.some(({ pid, startTime }) => pid === worker.pid && startTime === worker.startTime);
  return {
    ...found,
    workers: found.workers.filter((worker) => !drains(worker)),
    draining: [...(found.draining ?? []), ...found.workers.filter(drains)],
  };
}

/** The reload is proved. */
export function replaced(pod: TargetPod, before: Seen | null): TargetPod {
  if (before === null) return pod;
  return { ...pod, journal: { ...pod.journal, draining: [...before.workers, ...(before.draining ?? [])] } };
}
