/** Renewals: content that a machine writes, such as a certificate. This file finds the pods with older content, and the content that goes out next. */

import { hasFailed, isSince } from './state.ts';
import { lastRenewal } from '../progress.ts';
import type { Millis, Reason, Snapshot, TargetPod } from '../situation.ts';
import { firstNames, sentence, formatTime } from '../words.ts';

/** A pod that was created within this time after a renewal, and was never Ready, may have failed because of the renewal. */
const BLAME_RENEWAL_MS: Millis = 600_000;

/** The state of the last renewal. Null if all pods started with the current content, and none failed on it. */
export function sayRenewal(snapshot: Snapshot): Reason | null {
  const outdated = snapshot.pods.flatMap((pod) => outdatedSources(snapshot, pod));
  const failed = podsFailedOnRenewal(snapshot);
  const sources =
    outdated.length > 0
      ? outdated.map(({ source }) => source)
      : failed.flatMap(({ pin }) => pin?.renewed ?? []).map(({ source }) => source);
  const names = firstNames([...new Set(sources)].map((source) => source.replace('/', ' ')).toSorted());
  if (failed.length > 0) return { reason: 'RenewalFailed', names, text: sentence(failed.map(sayFailure)) };
  if (outdated.length === 0) return null;
  if (outdated.some((content) => content.isDue)) return { reason: 'Renewing', names };
  return {
    reason: 'RenewalWaits',
    names,
    at: formatTime((lastRenewal(snapshot.progress) ?? 0) + snapshot.policy.trigger.renewalIntervalMs),
  };
}

/** Pods that started with the current content and failed, either while other pods have older content, or soon after a renewal. */
export function podsFailedOnRenewal(snapshot: Snapshot): readonly TargetPod[] {
  const { progress, pods } = snapshot;
  const isBehind = (pod: TargetPod) => outdatedSources(snapshot, pod).length > 0;
  const failed = renewalReaders(snapshot).pods.filter(
    (pod) => hasFailed(pod, snapshot) && pod.pin?.trouble?.cause !== 'outside' && !isOnCandidate(snapshot, pod) && !isBehind(pod),
  );
  if (failed.length === 0 || pods.some(isBehind)) return failed;
  const last = lastRenewal(progress);
  return failed.filter(
    ({ bornAt, pin }) => pin?.firstReadyAt === null && last !== null && isSince(bornAt, last) && bornAt < last + BLAME_RENEWAL_MS,
  );
}

/** The pod refers to the candidate's objects, and these differ from stable's for this pod. */
export function isOnCandidate({ progress: { candidate, stable } }: Snapshot, { pin }: TargetPod): boolean {
  return candidate !== null && pin?.on?.includes(candidate) === true && !pin.on.includes(stable ?? '');
}

function sayFailure({ name, pin }: TargetPod): string {
  return `${name} started with it and is not Ready${pin?.trouble ? `: ${pin.trouble.message}` : ''}`;
}

/** Narrows the snapshot to the pods that read renewed sources, and their workloads. */
export function renewalReaders(snapshot: Snapshot): Snapshot {
  const pods = snapshot.pods.filter(({ managed, pin }) => managed && pin?.renewed !== undefined);
  const reading = new Set(pods.map(({ pin }) => pin?.owner));
  const owners = (snapshot.owners ?? []).filter(({ name }) => reading.has(name));
  return { ...snapshot, pods, owners };
}

/** The pod has to be replaced for a renewal now. */
export function isDue(snapshot: Snapshot, pod: TargetPod): boolean {
  return outdatedSources(snapshot, pod).some((content) => content.isDue);
}

/** The renewed sources of which the pod has older content. `isDue`: the replacement for that source has begun. */
function outdatedSources({ renewed = [], progress }: Snapshot, { managed, pin, bornAt }: TargetPod) {
  return (managed ? (pin?.renewed ?? []) : []).flatMap(({ source, digest }) => {
    // `live` is the source's content now. `recorded` is the content in the status, which pods are being replaced for since `recorded.at`.
    const live = renewed.find((it) => it.source === source);
    const recorded = progress.renewed.find((it) => it.source === source);
    if (live === undefined || recorded === undefined) return [];
    // A pod without a recorded digest started with the content that existed when it was created.
    const isOlderThanRenewal = recorded.at !== null && !isSince(bornAt, recorded.at);
    const startedWith = digest ?? (isOlderThanRenewal ? null : recorded.digest);
    // A pod that is younger than the renewal may still have the earlier content. It may also have the content of a later renewal that has not begun yet.
    const isReplacementBegun = recorded.at === null || isOlderThanRenewal || recorded.digest === live.digest;
    return startedWith === live.digest ? [] : [{ source, isDue: isReplacementBegun && startedWith !== recorded.digest }];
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
export function nextContent(live: ContentParts, stable: ContentParts, failed: readonly FailedContent[]): ContentParts | null {
  const hasFailed = ({ written, renewed }: ContentParts) => failed.some((it) => it.written === written && it.renewed === renewed);
  const renewal = { written: stable.written, renewed: live.renewed };
  if (live.renewed !== stable.renewed && !hasFailed(renewal)) return renewal;
  const tries = failed.filter(({ written }) => written === live.written);
  const hasNoTryLeft = tries.length >= 2 || tries.some(({ isFinal }) => isFinal);
  return live.written === stable.written || hasFailed(live) || hasNoTryLeft ? null : live;
}
