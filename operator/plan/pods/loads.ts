/** Tells `restartOn.auto` what a pod lacks after its reload. steps/auto-restart.ts acts on that. */

import { loadEndsAt } from '../../../lib/model/load-time.ts';
import type {
  Millis,
  Progress,
  Revision,
  Running,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { VERDICTS } from '../../../lib/model/verdicts.ts';
import { describeEdit, type KnownEdit } from './known-edit.ts';
import { hasReloaded } from './reloading.ts';
import { judgeLoad, type LoadClock } from './verdict.ts';

export type Load =
  /** The pod runs the edit, or has not reloaded it. */
  | { readonly kind: 'settled' }
  /** The app may yet read the files, or log its line. `until` is null if an event ends the wait. */
  | { readonly kind: 'pending'; readonly until: Millis | null }
  /** The app has read the files, and nothing shows that they are valid. */
  | { readonly kind: 'unproved' }
  /** Even valid files would not show that the app runs them. */
  | { readonly kind: 'unread' };

/** `pod` has a sidecar, and no pin. */
export function classifyLoad(pod: TargetPod, edit: KnownEdit, clock: LoadClock): Load {
  const { running, asked, pin } = pod;
  if (pin !== undefined || asked !== null || running?.revision !== edit.revision)
    return { kind: 'settled' };
  const { code, changesAt = null } = judgeLoad(pod, running, edit, clock);
  if (VERDICTS[code].state === 'Runs') return { kind: 'settled' };
  if (VERDICTS[code].effect === 'Loading') return { kind: 'pending', until: changesAt };
  const ifValid = judgeLoad(pod, running, { ...edit, isValid: true }, clock);
  if (VERDICTS[ifValid.code].state === 'Runs') return { kind: 'unproved' };
  const until = loadEndsAt(running.at, clock.policy);
  return code === 'Unread' || clock.now >= until ? { kind: 'unread' } : { kind: 'pending', until };
}

/**
 * While pods are replaced, some have the candidate's files from a reload. `replaced` and `reloaded`
 * are the same pods, as each of the two drivers sees them.
 */
export function withLoads(
  replaced: readonly TargetPod[],
  reloaded: readonly TargetPod[],
  progress: Progress,
  clock: LoadClock,
): readonly TargetPod[] {
  const known = describeEdit(progress, clock.policy, progress.candidate);
  const hasCandidate = ({ running }: TargetPod) => running?.revision === progress.candidate;
  // One new pod proves the files for all. The wave waits for it, and fails with it.
  const isBeingProved = reloaded.some((pod) => hasCandidate(pod) && !hasReloaded(pod));
  const edit = { ...known, isValid: known.isValid || isBeingProved };
  return replaced.map((pod, i) => {
    const own = reloaded[i];
    if (!pod.pin || !own?.running || !hasCandidate(own) || !hasReloaded(own)) return pod;
    // A pod that fits no revision is replaced first.
    if (classifyLoad(own, edit, clock).kind !== 'settled')
      return { ...pod, pin: { ...pod.pin, on: [] } };
    // A restart before the reload says nothing of the edit.
    const reloadedAt = own.running.at;
    return { ...pod, startedAt: pod.startedAt.filter((at) => at > reloadedAt) };
  });
}

/** A detached pod that has reloaded the candidate is no canary: it goes because it may lack it. */
export function revisionOfDetached(
  { revision, proof }: Pick<Running, 'proof'> & { readonly revision: Revision },
  progress: Progress | null,
): Revision {
  const hasReloadedCandidate = revision === progress?.candidate && proof !== 'Booted';
  return hasReloadedCandidate ? (progress.stable ?? revision) : revision;
}
