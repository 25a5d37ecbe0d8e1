import type { Journal } from '../state/journal.ts';
import { appliedNow, refusedNow } from './end-try.ts';
import { swapTells } from './swap-tells.ts';
import { enter, type TargetPod, type Next } from '../state/work.ts';

/**
 * Takes up what the journal says was under way when the sidecar ended, without telling the app anything a second time:
 * no intent → fire; an intent without an outcome → only verify, and if that does not prove it, refuse as unknown.
 */
export function resume(journal: Journal, now: number): Next {
  const { try: t, good } = journal;
  const pod: TargetPod = { journal, next: null, ticket: 0 };
  // While nobody looked, the app may have started on the files that are to go.
  const unsure: TargetPod = { ...pod, journal: { ...journal, unsure: journal.unsure || journal.booted } };
  const idle: Next = { pod: { ...pod, journal: { ...journal, try: null } }, effects: [] };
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
      if (t.assign.handle.verify === null && swapTells(journal, t.assign)) return appliedNow(pod, t, 'Delivered', null, null, now);
      return enter(pod, { ...t, step: 'verify', firedAt: null, resumed: true }, now);
    case 'back':
    case 'lookBack':
      if (good === null) return refusedNow(pod, t, 'there was nothing to go back to', true, now);
      return enter(unsure, { ...t, step: 'back', fired: t.step === 'lookBack' || t.fired }, now);
    case 'fireBack':
    case 'verifyBack': {
      if (t.assign.handle.verify !== null) return enter(unsure, { ...t, step: 'verifyBack', since: now }, now);
      const after = `the sidecar was restarted on the way back to ${good?.revision ?? 'the files it booted on'}, so whether the app is back is unknown`;
      return refusedNow(pod, t, after, true, now);
    }
    case 'leave':
      if (good === null) return idle;
      return enter(unsure, t, now);
  }
}
