/**
 * A renewal is content that a machine writes, such as a certificate or a password. It rolls out as
 * a revision like any other: the new Secret with the last good edit (see choose-content.ts). This
 * file says when it may begin, so that a busy machine does not keep replacing pods. It also says
 * which templates roll out with it.
 *
 * If the sources also have a person's edit, the renewal "hides" it: `source.revision` leaves the
 * edit out, and `source.hidesEdit` says whether that edit is untried or has failed.
 */

import type { Millis, Revision, Source } from '../../../lib/model/situation.ts';
import { isFailing } from '../pods/index.ts';
import {
  currentCause,
  type Facts,
  hasExpiredCertificate,
  isActive,
  type Release,
  type Snapshot,
} from '../state/index.ts';
import { hasTemplateFailed, hasUntriedTemplate } from './release-stages.ts';

/** Several objects may be renewed one after another. Within this time they form one renewal. */
const JOIN_MS: Millis = 60_000;

export function isRenewal({ source }: Facts): boolean {
  return source.kind === 'present' && source.isRenewal === true;
}

/** A machine has renewed a source, alone or together with an edit. */
export function hasRenewedSource(source: Source): boolean {
  return (
    source.kind === 'present' && (source.isRenewal === true || source.includesRenewal === true)
  );
}

/** If so, no pod may read a renewed Secret directly: not in a freeze, and not without a leader. */
export function doRenewalsNeedApproval({ waves, renewalsSkipApproval }: Facts['policy']): boolean {
  return !renewalsSkipApproval && waves.some(({ approval }) => approval);
}

/**
 * Whether a renewal lets the rollout of an edit finish first. Otherwise pods would be replaced back
 * and forth. A rollout that stands still is superseded, and begins again afterwards.
 */
export function waitsForEdit(snapshot: Snapshot): boolean {
  const { rollout, replacesPods } = snapshot;
  const { renews, restart } = currentCause(rollout);
  const isRolloutOfEdit = !renews && restart === null;
  const isEditMoving = isActive(rollout) && rollout.pace === 'Moving' && isRolloutOfEdit;
  return replacesPods && isEditMoving && isEditHidden(snapshot) && !isNeededNow(snapshot);
}

/** The time from which `trigger.renewalInterval` lets a renewal begin. Null if it need not wait. */
export function nextRenewalAt(snapshot: Snapshot): Millis | null {
  const { state, source, rollout, replacesPods, isReplacingNext, policy } = snapshot;
  const { renewedAt } = state;
  if (renewedAt === null || !(replacesPods || isReplacingNext)) return null;
  // An edit is rolling out, a Secret is renewed, and then the edit is reverted. The sources now
  // look like a mere renewal. If that waited, the reverted edit would go on to all pods.
  const endsOtherRollout = isActive(rollout) && !currentCause(rollout).renews;
  if (joinsRunningRenewal(snapshot) || endsOtherRollout) return null;
  // A person's edit comes after the renewal, and must not wait for the interval.
  const hidesUntriedEdit = source.kind === 'present' && source.hidesEdit === 'untried';
  if ((hidesUntriedEdit && !isActive(rollout)) || isNeededNow(snapshot)) return null;
  return renewedAt + policy.trigger.renewalIntervalMs;
}

/** A renewal that begins now is a part of the one that is rolling out. */
export function joinsRunningRenewal({ state, rollout, now }: Snapshot): boolean {
  return currentCause(rollout).renews && now < (state.renewedAt ?? 0) + JOIN_MS;
}

/**
 * The renewal cannot wait: stable's certificate has expired, a new template may be waiting for the
 * renewal, or the renewal may be the fix for pods that fail.
 */
export function isNeededNow(snapshot: Snapshot): boolean {
  if (hasExpiredCertificate(snapshot, snapshot.stable)) return true;
  return hasUntriedTemplate(snapshot) || snapshot.pods.some((pod) => isFailing(pod, snapshot));
}

/** The sources have an edit, too, which the renewal leaves out. */
export function isEditHidden({ source }: Facts): boolean {
  return source.kind === 'present' && source.hidesEdit !== undefined;
}

/**
 * Whether the template joins the rollout of `revision`. It always does, unless that revision is a
 * renewal, or Secrets alone (see secrets-alone.ts). Then it depends on the edit that is hidden.
 */
export function rollsOutWith({ source }: Facts, revision: Revision, release: Release): boolean {
  const isOfRenewal =
    source.kind === 'present' &&
    (source.isRenewal || source.hidesEdit) &&
    source.revision === revision;
  if (!isOfRenewal) return true;
  // The template belongs to an untried edit, and rolls out with it afterwards.
  if (source.hidesEdit === 'untried') return false;
  // Only a later `kubectl rollout restart` joins. Other templates may need the failed edit.
  if (source.hidesEdit === 'failed') return release.isSameSpec && !hasTemplateFailed(release);
  // The template joins, unless it has a new pod spec that failed and would fail the renewal.
  return release.isSameSpec || !hasTemplateFailed(release);
}
