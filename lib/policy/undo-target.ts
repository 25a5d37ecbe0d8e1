/** Finds where an undo goes if it names no revision. The plugin and the status both ask this. */

import type { Reload } from '../../crds/reload.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';

/**
 * The revision that the pods ran before the current stable one. Null if no Reload records it.
 * `reloads` is oldest first.
 */
export function previousStable(
  { metadata, status }: ReloadPolicy,
  reloads: readonly Reload[],
): string | null {
  const rolloutOfStable = reloads
    .filter(({ spec }) => spec.policy === metadata.name)
    .findLast(
      (it) =>
        it.spec.revision === status?.stableRevision &&
        it.spec.revision !== it.spec.from &&
        it.status?.outcome === 'Succeeded',
    );
  return rolloutOfStable?.spec.from ?? null;
}

/**
 * Whether the rollout only replaced pods, as `kubectl reload pin` and `leave` do. Both the revision
 * and the pod templates stayed the same.
 */
function isRestart({ spec, status }: Reload): boolean {
  return spec.revision === spec.from && status?.templates === undefined;
}

/**
 * Says why the last rollout left nothing to undo, or returns null. For example, if r3 failed and
 * was rolled back to r2, an undo would go on to r1 and discard the good r2. `reloads` is oldest
 * first.
 */
export function whyNothingToUndo(
  { metadata: { name }, status = {} }: ReloadPolicy,
  reloads: readonly Reload[],
): string | null {
  const rollouts = reloads.filter(({ spec }) => spec.policy === name);
  const current = rollouts.find(({ spec }) => spec.rollout === status.rollout);
  // A restart changes no content, so the rollout before it counts.
  const last =
    current !== undefined && isRestart(current)
      ? rollouts.findLast((it) => !isRestart(it))
      : current;
  // The policy's status describes the current rollout. A Reload describes an earlier one.
  const { rollout = 0, outcome } =
    last === current ? status : { rollout: last?.spec.rollout, outcome: last?.status?.outcome };
  if (rollout === 0) return null;
  if (outcome !== 'Succeeded')
    return `${name}-${rollout} did not succeed, so its revision never became stable`;
  const isTemplateAlone = last !== undefined && last.spec.revision === last.spec.from;
  return isTemplateAlone
    ? `${name}-${rollout} changed only a pod template, which kubectl rollout undo takes back`
    : null;
}
