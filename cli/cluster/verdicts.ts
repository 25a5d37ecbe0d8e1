/** Reads `status.verdicts`: whether the pods run the edit. The operator decides that. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { traitsOfVerdict, type VerdictGroup } from '../../lib/model/verdicts.ts';
import { oneLine } from '../../lib/text/one-line.ts';

/** The pods that lack the edit, or are not known to run it. The most serious verdict is first. */
export function listDoubtedPods({ status = {} }: ReloadPolicy): readonly VerdictGroup[] {
  const { verdicts, pods, conditions = [] } = status;
  if (verdicts !== undefined) return verdicts.filter(({ state }) => state !== 'Runs');
  // An operator that writes no verdicts must not turn its doubts green.
  const hasDoubt = pods?.told || conditions.some(({ reason }) => reason === 'AwaitingNextStart');
  if (!pods?.total || !hasDoubt) return [];
  const message = 'the operator gives no verdict on the pods';
  return [
    { state: 'Unknown', reason: '', pods: pods.total, message, next: 'upgrade the operator' },
  ];
}

export function sayVerdict({ message, next }: VerdictGroup): string {
  return oneLine(next === undefined ? message : `${message}: ${next}`);
}

/** The verdicts that stay until a person acts. During a rollout, more evidence may come. */
export function listSettledVerdicts(
  policy: ReloadPolicy,
  effect: 'RestartNeeded' | 'Unconfirmed',
): readonly VerdictGroup[] {
  const isAtRest = policy.status?.conditions?.some(
    ({ type, status, reason }) =>
      type === 'Ready' && (status === 'True' || reason === 'RestartNeeded'),
  );
  return isAtRest
    ? listDoubtedPods(policy).filter((it) => traitsOfVerdict(it).effect === effect)
    : [];
}

/**
 * The verdict of one pod. Null if it runs the edit, or waits for its wave. `unlisted`: the status
 * names only some of the doubted pods, and not this one.
 */
export function findVerdict(
  { verdicts = [] }: ReloadPolicyStatus,
  pod: string,
): VerdictGroup | 'unlisted' | null {
  const named = verdicts.find(({ names }) => names?.includes(pod));
  if (named !== undefined) return named;
  const withUnnamed = verdicts.filter(({ names = [], pods }) => names.length < pods);
  const [doubted] = withUnnamed.filter(({ names }) => names !== undefined);
  if (doubted === undefined) return null;
  return withUnnamed.length === 1 ? doubted : 'unlisted';
}
