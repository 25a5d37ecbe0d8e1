/**
 * A renewal is content that a machine writes, such as a certificate or a password. It rolls out as a
 * revision like any other: the new Secret together with the last good edit. This file orders renewals
 * and edits, so that no edit lets a certificate expire, and a failure has only one possible cause.
 */

import type { Millis, Owner } from '../../lib/model/situation.ts';
import { currentCause } from './causes.ts';
import { isFailing } from './pods/state.ts';
import { waitingReleases } from './releases/find-releases.ts';
import { isActive } from './rollout.ts';
import { type Facts, hasExpiredCertificate, type Snapshot } from './snapshot.ts';

/** A template that is younger than this came together with the live content. */
const NEW_TEMPLATE_MS: Millis = 300_000;
/** Machines renew several objects one after another. Within this time they form one renewal. */
const JOIN_MS: Millis = 60_000;
/** A failed edit may have needed a new password, so it is tried once more after a renewal. */
const MAX_TRIES = 2;

/** The two parts of a revision, each as one digest: what people write, and what machines renew. */
export type ContentParts = { readonly written: string; readonly renewed: string };

export type ContentChoice = {
  readonly live: ContentParts;
  readonly stable: ContentParts;
  /** `isFinal`: a person took the content back, so it is not tried again. */
  readonly failed: readonly (ContentParts & { readonly isFinal?: boolean })[];
  /** The live content is the candidate of a rollout that is moving. */
  readonly isLiveRollingOut: boolean;
  /** A renewal stands still, and a person has edited the sources since it began. */
  readonly isEditedWhileStuck: boolean;
  readonly workloads: readonly Owner[];
  readonly now: Millis;
};

/**
 * Picks the content that the planner gets as the sources' revision:
 * - `renewal`: the renewed sources with the last good edit.
 * - `live`: all sources as they are.
 * - `spent`: nothing new, because the edit has no try left.
 */
export function chooseContent(choice: ContentChoice): 'renewal' | 'live' | 'spent' {
  const { live, stable, failed, isLiveRollingOut, isEditedWhileStuck } = choice;
  if (live.written === stable.written) return 'renewal';
  const hasFailedWithLiveSecrets = (written: string) =>
    failed.some((it) => it.written === written && it.renewed === live.renewed);
  const hasLiveFailed = hasFailedWithLiveSecrets(live.written);
  const tries = failed.filter(({ written }) => written === live.written);
  if (isLiveRollingOut) return 'live';
  // A stuck renewal holds no edit, because the edit may be the fix.
  if (isEditedWhileStuck && tries.length === 0) return 'live';
  if (!hasLiveFailed && belongsToTemplate(choice, tries.length)) return 'live';

  const isRenewed = live.renewed !== stable.renewed;
  if (isRenewed && !hasFailedWithLiveSecrets(stable.written)) return 'renewal';
  const hasNoTryLeft = tries.length >= MAX_TRIES || tries.some(({ isFinal }) => isFinal);
  return hasNoTryLeft && !hasLiveFailed ? 'spent' : 'live';
}

/** A release may need both its edit and its Secret. A mere restart brings no failed edit back. */
function belongsToTemplate({ workloads, now }: ContentChoice, failedTries: number): boolean {
  return workloads.some(({ templates: [newest, ...older] }) => {
    if (newest === undefined || newest.isBack || now >= newest.since + NEW_TEMPLATE_MS)
      return false;
    const serving = older.filter(({ hasPods }) => hasPods);
    return serving.some(({ spec }) => failedTries === 0 || spec !== newest.spec);
  });
}

export function isRenewal({ source }: Facts): boolean {
  return source.kind === 'present' && source.isRenewal === true;
}

/**
 * Whether a renewal lets the rollout of an edit finish first. Otherwise pods would be replaced back
 * and forth. A rollout that stands still is superseded, and begins again afterwards.
 */
export function waitsForEdit(snapshot: Snapshot): boolean {
  const { rollout, driver } = snapshot;
  const { renews, restart } = currentCause(rollout);
  const isEditMoving =
    isActive(rollout) && rollout.pace === 'Moving' && !renews && restart === null;
  return driver.replacesPods && isEditMoving && isEditHidden(snapshot) && !isUrgent(snapshot);
}

/** The time from which `trigger.renewalInterval` lets a renewal begin. 0 if it need not wait. */
export function nextRenewalAt(snapshot: Snapshot): Millis {
  const { state, rollout, driver, policy } = snapshot;
  const { renewedAt } = state;
  if (renewedAt === null || !driver.replacesPods) return 0;
  // The sources may have gone back, so the rollout of an edit must not go on meanwhile.
  const endsOtherRollout = isActive(rollout) && !currentCause(rollout).renews;
  if (isJoining(snapshot) || endsOtherRollout) return 0;
  if (holdsUntriedEdit(snapshot) || isUrgent(snapshot)) return 0;
  return renewedAt + policy.trigger.renewalIntervalMs;
}

/** A renewal that begins now is a part of the one that is rolling out. */
export function isJoining({ state, rollout, now }: Snapshot): boolean {
  return currentCause(rollout).renews && now < (state.renewedAt ?? 0) + JOIN_MS;
}

function holdsUntriedEdit({ source, rollout }: Snapshot): boolean {
  return source.kind === 'present' && source.hidesEdit === 'untried' && !isActive(rollout);
}

/** The renewal may be the fix for pods that fail, or a restart may be waiting for it. */
function isUrgent(snapshot: Snapshot): boolean {
  if (hasExpiredCertificate(snapshot, snapshot.stable)) return true;
  const hasNewTemplate = waitingReleases(snapshot).some(({ triedWith }) => triedWith === null);
  return hasNewTemplate || snapshot.pods.some((pod) => isFailing(pod, snapshot));
}

export function isEditHidden({ source }: Facts): boolean {
  return source.kind === 'present' && source.hidesEdit !== undefined;
}
