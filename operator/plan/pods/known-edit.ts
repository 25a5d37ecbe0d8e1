/** What is known of an edit, whichever pod has it. judge/edit-evidence.ts records it. */

import { findEvidence, hasStartedOn } from '../../../lib/model/progress.ts';
import type { Gate, Policy, Progress, Revision } from '../../../lib/model/situation.ts';

export type KnownEdit = {
  /** The candidate, or stable between rollouts. Null if the policy only observes. */
  readonly revision: Revision | null;
  /** `check` or `preflight.command` has passed the files, or a pod has started on them. */
  readonly isValid: boolean;
  /** The app has logged that it rejects the files, and the edit went on regardless. */
  readonly hasComplaint: boolean;
  /** The sources whose reload a profile has judged, such as `ConfigMap/web`. */
  readonly profiled: readonly string[];
};

export function describeEdit(
  progress: Pick<Progress, 'evidence' | 'started'>,
  policy: Policy,
  revision: Revision | null,
): KnownEdit {
  const evidence = findEvidence(progress, revision);
  const { hasComplaint = false, isAccepted } = evidence ?? {};
  const isValid = evidence?.isValid === true || hasStartedOn(progress, revision);
  // A log that nobody has read says nothing of a complaint.
  const isUnjudged = findRefusalGate(policy) !== undefined && !isAccepted && !isValid;
  return { revision, isValid, hasComplaint, profiled: isUnjudged ? [] : (policy.profiled ?? []) };
}

/** The gate that knows the phrases with which the program refuses a config. */
export function findRefusalGate({ gates }: Policy): Gate | undefined {
  return gates.find((it) => it.kind === 'answers' && it.isRejection);
}
