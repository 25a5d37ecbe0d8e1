/**
 * Secrets only move forward. A Secret's old value is usually the way back until its new value is
 * stable. This file decides when it is "revoked" sooner, so that no further pod gets it. The
 * reconcile asks before the plan, because the answer says which copies are read.
 */

/** A value of a Secret that stable or the candidate has. */
export type OldSecret = {
  /** The Secret has this value now. */
  readonly isLive: boolean;
  /** An earlier reconcile has revoked the value for good. */
  readonly wasRevoked: boolean;
  /** The serving pods have left this version behind. Only this also applies to a ConfigMap. */
  readonly isLost: boolean;
  /** The policy has lost its status, and no record says that the new value was being held back. */
  readonly isRestored: boolean;
  /** The Secret has an edit with an unused annotation `fleetreload.dev/urgent`. */
  readonly hasUrgentEdit: boolean;
  /** The Secret was deleted, and the newest pod template still names it. */
  readonly isDeleted: boolean;
};

type UrgencyRules = { readonly needsApproval: boolean; readonly isExplicitlyAllowed: boolean };

/** `whileNamed`: the value is revoked only while the newest template names the deleted Secret. */
export function judgeOldSecret(
  { isLive, wasRevoked, isLost, isRestored, hasUrgentEdit, isDeleted }: OldSecret,
  urgency: UrgencyRules,
): 'valid' | 'revoked' | 'whileNamed' {
  // Only the user brings a value back, by writing it into the Secret.
  if (isLive) return 'valid';
  // A revocation gives new pods the edit at once. The editor's own mark must not replace an
  // approval.
  const mayRevokeByMark = urgency.isExplicitlyAllowed || !urgency.needsApproval;
  if (wasRevoked || isLost || isRestored || (hasUrgentEdit && mayRevokeByMark)) return 'revoked';
  // A tool may delete the old Secret just before it applies the template with the new one.
  return isDeleted ? 'whileNamed' : 'valid';
}
