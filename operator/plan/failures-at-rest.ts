/**
 * Describes the pods that fail while a policy is "at rest": Healthy or Paused. While it is
 * Progressing, failing pods do not change the phase, because the rollout may be the fix.
 */

import type { ReasonCode } from '../../lib/model/reasons.ts';
import type { Progress, Reason, Situation } from '../../lib/model/situation.ts';
import type { Finding } from '../../lib/model/verdict.ts';
import { causeOf } from './causes.ts';
import type { Health } from './pods/reported-health.ts';

/** One pod on a broken node does not make a large fleet Degraded. */
const FAILING_SHARE = 0.1;

/** With these reasons the policy looks after no pod. */
const INACTIVE: readonly ReasonCode[] = [
  'Observing',
  'Leaving',
  'Left',
  'PolicyConflict',
  'RightMissing',
  'PolicyTooLarge',
  'ClassUnusable',
];

export function failuresAtRest(
  situation: Situation,
  progress: Progress,
  failing: Health['failing'],
): readonly Finding[] {
  const isAtRest = progress.phase === 'Healthy' || progress.phase === 'Paused';
  const hasLeft = whyInactive(progress)[0]?.reason === 'Left';
  if (!isAtRest || hasLeft) return [];
  return [
    ...sayFailing(failing, situation.pods.length, progress),
    ...sayOutage(situation, progress),
  ];
}

function sayFailing(
  failing: Health['failing'],
  total: number,
  progress: Progress,
): readonly Finding[] {
  const { stable } = progress;
  const [first] = failing;
  if (first === undefined || failing.length < total * FAILING_SHARE) return [];
  const example = `${first.name}: ${first.message}`;
  const text = mayUndo(progress)
    ? `${failing.length} of ${total} pods have been failing since revision ${stable} (${example}). If that revision is the cause, kubectl reload undo goes back`
    : `${failing.length} of ${total} pods fail (${example})`;
  return [{ reason: 'PodsFailing', text }];
}

/** Reports a gate that has no verdict, because its last measurement failed on stable too. */
function sayOutage({ measured }: Situation, { reasons }: Progress): readonly Finding[] {
  const last = [...(measured?.measurements.values() ?? [])].map((measurements) =>
    measurements.at(-1),
  );
  const isOutage =
    reasons.some(({ reason }) => reason === 'GateUnknown') &&
    last.some((it) => it?.kind === 'unknown' && it.isOutage);
  return isOutage ? [{ reason: 'Outage', text: 'the app fails a gate on stable, too' }] : [];
}

/** The last rollout has succeeded. A restart keeps the revision, so it leaves nothing to undo. */
export function mayUndo(progress: Progress): boolean {
  const { candidate, outcome } = progress;
  return candidate === null && outcome === 'Succeeded' && causeOf(progress).restart === null;
}

export function whyInactive({ reasons }: Progress): readonly Reason[] {
  return reasons.filter(({ reason }) => INACTIVE.includes(reason));
}
