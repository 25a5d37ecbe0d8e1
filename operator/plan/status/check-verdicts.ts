/**
 * Checks a Healthy phase against the verdicts of the pods. The most serious effect wins:
 *
 * | Some pods                                  | Phase       | Reason          |
 * | ------------------------------------------ | ----------- | --------------- |
 * | lack the edit until they restart           | Paused      | `RestartNeeded` |
 * | lack it, and their user chose `NextStart`  | Healthy     | as proposed     |
 * | may still load the edit                    | Progressing | `Loading`       |
 * | are not known to run it                    | Healthy     | `Unconfirmed`   |
 */

import { isNextStartAsked } from '../../../lib/model/delivery.ts';
import { type Finding } from '../../../lib/model/public-status.ts';
import {
  countPodsIn,
  traitsOfVerdict,
  type VerdictEffect,
  type VerdictGroup,
} from '../../../lib/model/verdicts.ts';
import { type StatusFacts, type Summary, whyInactive, withFinding } from './check-phase.ts';
import { findOldVariable, hasChosenNextStart } from './live-source-edits.ts';

export function checkVerdicts(summary: Summary, facts: StatusFacts): Summary {
  const { verdicts, progress, situation } = facts;
  if (summary.phase !== 'Healthy' || whyInactive(progress).length > 0) return summary;
  const withEffect = (wanted: VerdictEffect) =>
    verdicts.filter((it) => traitsOfVerdict(it).effect === wanted);
  const report = (reason: Finding['reason'], groups: readonly VerdictGroup[]) =>
    withFinding(summary, { reason, text: groups.map(({ message }) => message).join('; ') });

  const lacking = withEffect('RestartNeeded');
  const isChosen = lacking.every(({ reason }) => isAsked(reason, facts));
  if (!isChosen) return { ...report('RestartNeeded', lacking), phase: 'Paused' };
  const loading = withEffect('Loading');
  if (loading.length > 0) return { ...report('Loading', loading), phase: 'Progressing' };
  // The planner's own reason says that an edit waits for the next pod.
  if (lacking.some(({ reason }) => reason === 'NextStart')) return summary;
  if (lacking.length > 0) return report('StartedBeforeEdit', lacking);

  // A gap says more than that its pods are unknown.
  const unknown = countPodsIn(withEffect('Unconfirmed'), 'Unknown');
  if (unknown === 0 || summary.findings.length > 0) return summary;
  const text = `${unknown} of ${situation.pods.length} pods are not known to run the edit`;
  return withFinding(summary, { reason: 'Unconfirmed', text });
}

/** With `NextStart`, a source is read live if another source rolls out at once. */
function isAsked(code: string, { input, progress }: StatusFacts): boolean {
  const waiting = (input.deliveries ?? []).filter(({ delivery }) => delivery === 'NextStart');
  if (code === 'NextStart') return waiting.length > 0 && waiting.every(isNextStartAsked);
  // A pod with an old variable has that verdict, even if an edit waits for its next start, too.
  const hasWaitingEdit = progress.reasons.some(({ reason }) => reason === 'AwaitingNextStart');
  if (hasWaitingEdit && !waiting.every(isNextStartAsked)) return false;
  const old = input.vitals.flatMap((pod) => findOldVariable(pod, input) ?? []);
  const isOfVariable = code === 'OldVariable' || code === 'OldVariableAndUnknown';
  return isOfVariable && old.every((source) => hasChosenNextStart(source, input));
}
