/**
 * Describes the pods that fail while a policy is "at rest": Healthy or Paused. While it is
 * Progressing, failing pods do not change the phase, because the rollout may be the fix.
 */

import type { Finding } from '../../../lib/model/public-status.ts';
import type { ReasonCode } from '../../../lib/model/reasons.ts';
import type { Progress, Reason, Situation } from '../../../lib/model/situation.ts';
import { causeOf } from '../state/index.ts';
import type { Gap, StatusInput } from './protection-gaps.ts';
import type { Health } from './reported-health.ts';

/** This share of the pods must fail, so that one broken node does not degrade a large fleet. */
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

/** All that the checks of the phase read. `progress` is the result of this plan. */
export type StatusFacts = {
  readonly situation: Situation;
  readonly progress: Progress;
  readonly input: StatusInput;
  readonly health: Health;
  readonly gaps: readonly Gap[];
};

/** The findings are for check-phase.ts. There are none for a policy that has left its pods. */
export function failuresAtRest(facts: StatusFacts, failing: Health['failing']): readonly Finding[] {
  const { situation, progress } = facts;
  const isAtRest = progress.phase === 'Healthy' || progress.phase === 'Paused';
  const hasLeft = whyInactive(progress)[0]?.reason === 'Left';
  if (!isAtRest || hasLeft) return [];
  return [
    ...sayFailing(facts, withoutPodsBehind(facts, failing)),
    ...sayOutage(situation, progress),
  ];
}

/** In a Healthy policy, a pod on another revision is about to get stable, which may cure it. */
function withoutPodsBehind({ situation, progress }: StatusFacts, failing: Health['failing']) {
  const isCatchingUp = progress.phase === 'Healthy' && whyInactive(progress).length === 0;
  if (failing.length === 0 || !isCatchingUp) return failing;
  const behind = situation.pods.filter(
    ({ running, link }) =>
      running?.revision && running.revision !== progress.stable && link.kind === 'connected',
  );
  const names = new Set(behind.map(({ name }) => name));
  return failing.filter(({ name }) => !names.has(name));
}

/** Reports the pods that their present revision may yet cure, if there are enough of them. */
export function sayRestarting({ situation, progress, health }: StatusFacts): readonly Finding[] {
  const { restarting, failing } = health;
  const [first] = restarting;
  const isEnough = restarting.length + failing.length >= situation.pods.length * FAILING_SHARE;
  if (first === undefined || !isEnough || whyInactive(progress).length > 0) return [];
  const text = `${first.name} exited before it got its present files: waiting until it has restarted and is Ready`;
  return [{ reason: 'AwaitingRestart', text }];
}

/** Reports the failing pods if there are enough of them. Suggests an undo if one is possible. */
function sayFailing(facts: StatusFacts, failing: Health['failing']): readonly Finding[] {
  const { situation, progress, input } = facts;
  const { stable } = progress;
  const total = situation.pods.length;
  const [first] = failing;
  if (first === undefined || failing.length < total * FAILING_SHARE) return [];
  const sinceStable = failing.filter(({ predatesRevision }) => !predatesRevision);
  // After an undo, pods may still be recovering from the undone revision.
  const isStableSuspect =
    sinceStable.length > 0 && hasChangeSucceeded(progress) && progress.startedBy?.kind !== 'Undo';
  const { name, message } = sinceStable[0] ?? first;
  const example = `${name}: ${message}`;
  const advisesUndo = isStableSuspect && input.acceptsUndo?.() === true;
  const text = isStableSuspect
    ? `${sinceStable.length} of ${total} pods have been failing since revision ${stable} (${example}). If that revision is the cause, ${sayWayBack(advisesUndo)}`
    : `${failing.length} of ${total} pods fail (${example})`;
  return [{ reason: 'PodsFailing', text, hasCommand: advisesUndo }];
}

function sayWayBack(isUndoAccepted: boolean): string {
  return isUndoAccepted ? 'kubectl reload undo goes back' : 'revert the change in your own objects';
}

/** Reports an outage: a gate has no verdict, because its last measurement failed on stable too. */
function sayOutage({ measured }: Situation, { reasons }: Progress): readonly Finding[] {
  const hasUnknownGate = reasons.some(({ reason }) => reason === 'GateUnknown');
  const lastOfEachGate = [...(measured?.measurements.values() ?? [])].map((all) => all.at(-1));
  const failsOnStable = lastOfEachGate.some((it) => it?.kind === 'unknown' && it.isOutage);
  if (!hasUnknownGate || !failsOnStable) return [];
  return [{ reason: 'Outage', text: 'the app fails a gate on stable, too' }];
}

/** The last rollout has succeeded, and was not just a restart. */
export function hasChangeSucceeded(progress: Progress): boolean {
  const { candidate, outcome } = progress;
  return candidate === null && outcome === 'Succeeded' && causeOf(progress).restart === null;
}

/** The reasons why the policy looks after no pod. Empty for a policy that is in force. */
export function whyInactive({ reasons }: Progress): readonly Reason[] {
  return reasons.filter(({ reason }) => INACTIVE.includes(reason));
}
