/**
 * Reach (I1) and availability (I15) in releases. Each function returns a check for after each
 * second. A check judges what changed in that second, so it also holds after a drain or a scaling.
 */

import type { Fleet } from '../fleet/index.ts';
import type { AssertPromise } from './fleet-report.ts';
import { countReached } from '../../operator/plan/pods/shares.ts';

export function checkReach(fleet: Fleet, promise: AssertPromise): () => void {
  const textsByUid = () => new Map(fleet.pods.map((pod) => [pod.uid, fleet.textOf(pod)]));
  let before = textsByUid();
  /** Configs that were rolling out at zero replicas. They go to all new pods, as without us. */
  const unguarded = new Set<string | undefined>();
  return () => {
    const { progress, workload } = fleet;
    const changed = fleet.pods.filter((pod) => fleet.textOf(pod) !== before.get(pod.uid));
    before = textsByUid();
    const stable = fleet.contents.get(progress?.stable ?? '')?.text;
    const candidate = fleet.contents.get(progress?.candidate ?? '')?.text;
    const reach = countReached(progress?.waves.at(-1)?.upTo ?? 0, workload.wanted);
    if (workload.wanted === 0) unguarded.add(candidate);
    for (const pod of changed) {
      const text = fleet.textOf(pod);
      if (unguarded.has(text)) continue;
      const count = fleet.with(text);
      if (text === candidate && text !== stable)
        promise(count <= reach, 'no pod gets the candidate beyond the open wave (I1)', text);
      if (text.startsWith('bad'))
        promise(count <= 1, 'a revision that every pod refuses reaches one (I1)', text);
    }
  };
}

export function checkAvailability(fleet: Fleet, promise: AssertPromise): () => void {
  let before = fleet.serving;
  return () => {
    const { serving, workload } = fleet;
    const lost = before.filter(({ uid }) => !serving.some((pod) => pod.uid === uid));
    before = serving;
    const taken = lost.filter(({ uid }) => !fleet.drained.has(uid));
    // A reload that goes wrong costs its one pod, whatever the strategy allows.
    const allowed = workload.unavailable + Number(fleet.onlyReloads);
    promise(
      taken.length === 0 || serving.length >= workload.wanted - allowed,
      'no Ready pod is taken while too few serve (I15)',
      `taken: ${taken.map(({ name }) => name).join(', ')}`,
    );
  };
}
