/** Renewals: content that a machine writes, such as a certificate. This file finds the pods with older content, and the content that goes out next. */

import { isDeepStrictEqual } from 'node:util';
import { lastRenewal } from '../../../lib/model/progress.ts';
import type {
  Millis,
  Progress,
  Reason,
  Renewed,
  Situation,
  Snapshot,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { firstNames, formatTime } from '../../../lib/model/words.ts';
import { isFailing, isSince } from './state.ts';

/** The number of deleted renewed sources that are remembered. A machine usually creates such an object again. */
const MAX_DELETED_SOURCES = 16;
/** Machines renew several objects one after another. No rollout begins before this time is over. */
export const RENEWAL_DELAY_MS: Millis = 5_000;
/** Another object that is renewed a little later joins the same renewal. Few pods have been replaced by then. */
const JOIN_MS: Millis = 60_000;

/**
 * Records new digests of renewed sources, which pods always read live. A renewal waits for `renewalIntervalMs` after the previous one, unless
 * pods fail: the new content may be the fix.
 */
export function followRenewals(situation: Situation, progress: Progress): Progress {
  const { renewed: liveDigests, now, policy, pods } = situation;
  if (liveDigests === undefined) return progress;
  const lastRenewalAt = lastRenewal(progress);
  const isUrgent = pods.some((pod) => pod.pin?.renewed !== undefined && isFailing(pod, situation));
  const mayBegin =
    lastRenewalAt === null || now >= lastRenewalAt + policy.trigger.renewalIntervalMs || isUrgent;
  const renewed = liveDigests.map(({ source, digest }): Renewed => {
    const before = progress.renewed.find((it) => it.source === source);
    if (before === undefined) return { source, digest, at: null };
    if (before.digest === digest) return before;
    if (
      lastRenewalAt !== null &&
      now < lastRenewalAt + (before.at === lastRenewalAt ? RENEWAL_DELAY_MS : JOIN_MS)
    )
      return { source, digest, at: lastRenewalAt };
    return mayBegin ? { source, digest, at: now } : before;
  });
  const deleted = progress.renewed
    .filter(({ source }) => !liveDigests.some((it) => it.source === source))
    .slice(-MAX_DELETED_SOURCES);
  const all = [...deleted, ...renewed];
  return isDeepStrictEqual(all, progress.renewed) ? progress : { ...progress, renewed: all };
}

/** Names the sources of which pods have older content. Null if all pods started with the current content. */
export function sayRenewal(snapshot: Snapshot): Reason | null {
  const outdated = snapshot.pods.flatMap((pod) => outdatedSources(snapshot, pod));
  if (outdated.length === 0) return null;
  const names = firstNames([...new Set(outdated.map(({ source }) => source.replace('/', ' ')))]);
  if (outdated.some((content) => content.isDue)) return { reason: 'Renewing', names };
  return { reason: 'RenewalWaits', names, at: formatTime(nextRenewalAt(snapshot)) };
}

export function nextRenewalAt({ progress, policy }: Snapshot): Millis {
  return (lastRenewal(progress) ?? 0) + policy.trigger.renewalIntervalMs;
}

/** The pod has to be replaced for a renewal now. */
export function isDue(snapshot: Snapshot, pod: TargetPod): boolean {
  return outdatedSources(snapshot, pod).some((content) => content.isDue);
}

/** The renewed sources of which the pod has older content. `isDue`: the replacement for that source has begun. */
function outdatedSources(
  { renewed = [], progress }: Snapshot,
  { managed, pin, bornAt }: TargetPod,
) {
  return (managed ? (pin?.renewed ?? []) : []).flatMap(({ source, digest }) => {
    // `live` is the source's content now. `recorded` is the content in the status, which pods are being replaced for since `recorded.at`.
    const live = renewed.find((it) => it.source === source);
    const recorded = progress.renewed.find((it) => it.source === source);
    if (live === undefined || recorded === undefined) return [];
    // A pod without a recorded digest started with the content that existed when it was created.
    const isOlderThanRenewal = recorded.at !== null && !isSince(bornAt, recorded.at);
    const startedWith = digest ?? (isOlderThanRenewal ? null : recorded.digest);
    // A pod that is younger than the renewal may still have the earlier content. It may also have the content of a later renewal that has not begun yet.
    const isReplacementBegun =
      recorded.at === null || isOlderThanRenewal || recorded.digest === live.digest;
    return startedWith === live.digest
      ? []
      : [{ source, isDue: isReplacementBegun && startedWith !== recorded.digest }];
  });
}

/** The two parts of a revision, each as one digest: the sources that people write, and the sources that machines renew. */
export type ContentParts = { readonly written: string; readonly renewed: string };

/** `isFinal`: a person took the content back, so it is not tried again. */
type FailedContent = ContentParts & { readonly isFinal?: boolean };

/**
 * Picks the content that rolls out next, or null. A renewal goes first, together with the last good edit. A failed edit is tried once more with a newer renewal,
 * because the edit may have needed that renewal.
 */
export function nextContent(
  live: ContentParts,
  stable: ContentParts,
  failed: readonly FailedContent[],
): ContentParts | null {
  const hasFailed = ({ written, renewed }: ContentParts) =>
    failed.some((it) => it.written === written && it.renewed === renewed);
  const renewal = { written: stable.written, renewed: live.renewed };
  if (live.renewed !== stable.renewed && !hasFailed(renewal)) return renewal;
  const tries = failed.filter(({ written }) => written === live.written);
  const hasNoTryLeft = tries.length >= 2 || tries.some(({ isFinal }) => isFinal);
  return live.written === stable.written || hasFailed(live) || hasNoTryLeft ? null : live;
}
