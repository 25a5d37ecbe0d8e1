/**
 * Says whether a pod runs the edit, lacks it, or is unknown. See also lib/model/verdicts.ts.
 *
 * | The pod  | if                                                                                |
 * | -------- | --------------------------------------------------------------------------------- |
 * | lacks it | it has another revision, an unread file, an old variable or a leftover pin        |
 * | runs it  | it started on the edit                                                            |
 * | runs it  | each changed file is covered by a confirmation, or was read and is known as valid |
 * | unknown  | anything else                                                                     |
 */

import { parseFileName, sourceOfFile } from '../../../lib/model/file-names.ts';
import { loadEndsAt } from '../../../lib/model/load-time.ts';
import type { AppReads } from '../../../lib/model/pod.ts';
import type { Millis, Pin, Running, TargetPod } from '../../../lib/model/situation.ts';
import { traitsOfVerdict, VERDICTS, type VerdictCode } from '../../../lib/model/verdicts.ts';
import type { KnownEdit } from './known-edit.ts';
import { listUnreadFiles } from './reloading.ts';
import { hasUnknownFiles, isCutOff, isUnreported } from './sidecar-reports.ts';
import type { Clock } from './state.ts';

/** What is known of the edit, and of the sources that pods read live. */
export type Edit = KnownEdit & {
  readonly hasLeftoverPin: (pod: TargetPod) => boolean;
  /** A Live source that the pod read at its start, and that has changed since. */
  readonly findOldVariable: (pod: TargetPod) => string | undefined;
  /** A mounted Live source whose edit is the newest change, and came after the pod's start. */
  readonly findLiveEdit: (pod: TargetPod) => string | undefined;
};

export type LoadClock = Pick<Clock, 'policy' | 'now'>;

export type PodVerdict = {
  readonly code: VerdictCode;
  readonly keys?: readonly string[];
  readonly source?: string;
  /** When the verdict changes without an event. */
  readonly changesAt?: Millis;
};

/** Null for a pod that cannot serve: its app has yet to start, or its node is lost. */
export function judgePod(pod: TargetPod, edit: Edit, clock: Clock): PodVerdict | null {
  if (pod.phase === 'booting' || pod.isLost) return null;
  const own = judgeRevision(pod, edit, clock);
  const { isPending, effect } = traitsOfVerdict({ reason: own.code, state: 'Unknown' });
  // An old variable may be accepted for months, and must not hide the doubts about a later edit.
  if (own.code === 'Unread' || isPending) return own;
  const source = edit.findOldVariable(pod);
  const liveEdit = VERDICTS[own.code].state === 'Lacks' ? undefined : edit.findLiveEdit(pod);
  const isUnknown = effect === 'Unconfirmed' || liveEdit !== undefined;
  if (source !== undefined)
    return { code: isUnknown ? 'OldVariableAndUnknown' : 'OldVariable', source };
  if (edit.hasLeftoverPin(pod)) return { code: 'LeftoverPin' };
  return liveEdit === undefined ? own : { code: 'LiveEdit', source: liveEdit };
}

/** Judges the sources that the policy follows. */
function judgeRevision(pod: TargetPod, edit: Edit, clock: Clock): PodVerdict {
  const { managed, pin, running, asked } = pod;
  if (!managed) return { code: 'Unmanaged' };
  if (isUnreported(clock, pod)) return { code: 'AwaitingReport' };
  if (hasUnknownFiles(pod) || isCutOff(clock, pod)) return { code: 'NoReport' };
  if (pin !== undefined) return { code: judgePin(pin, edit) };
  if (running === null) return { code: 'NoReport' };
  if (asked !== null || running.revision !== edit.revision) return { code: 'OtherRevision' };
  return judgeLoad(pod, running, edit, clock);
}

/** Judges a pod whose sidecar has the edit's files in place. */
export function judgeLoad(
  pod: TargetPod,
  running: Running,
  edit: KnownEdit,
  clock: LoadClock,
): PodVerdict {
  return judgeUnread(pod, clock) ?? judgeReload(running, edit, clock);
}

/** A pod without a sidecar has the content that it was created with. */
function judgePin({ on, blocked, mayBeOlder }: Pin, { revision }: Edit): VerdictCode {
  const hasOtherRevision = revision !== null && on !== null && !on.includes(revision);
  if (hasOtherRevision) return blocked === null ? 'OtherRevision' : 'NextStart';
  return mayBeOlder ? 'MayBeOlder' : 'Started';
}

/** No confirmation outweighs an unread file. A file whose value `verify` has seen is not unread. */
export function judgeUnread(pod: TargetPod, { policy, now }: LoadClock): PodVerdict | null {
  const { running } = pod;
  const unread = listUnreadFiles(pod);
  if (running === null || unread.length === 0) return null;
  const keys = listKeys(unread);
  const wasSkippedBefore = unread.some(
    ({ file, isEarlier }) => isEarlier || running.reads?.startOnly.includes(file),
  );
  // After a refusal, the sidecar has swapped the old files back.
  const changesAt = loadEndsAt(Math.max(running.at, pod.refused?.at ?? 0), policy);
  const mayStillRead = !wasSkippedBefore && now < changesAt;
  return mayStillRead ? { code: 'Loading', keys, changesAt } : { code: 'Unread', keys };
}

function judgeReload(running: Running, edit: KnownEdit, clock: LoadClock): PodVerdict {
  const { proof, reads: { files = [], isSame, isShared } = {}, logLine } = running;
  const hasChanged = files.some(({ isEarlier }) => !isEarlier);
  // A sidecar that was cut off may have passed on the files that it later adopts.
  const hadFilesAtStart = proof === 'Booted' || (proof === 'Adopted' && !hasChanged);
  if (hadFilesAtStart || running.hasRestarted) return { code: 'Started' };

  const isConfirmed = proof === 'Confirmed' || logLine === 'Found';
  const isCovered = createCoverage(isConfirmed, running, edit, clock);
  // The app may still hold what it read of a file before an earlier edit.
  const doubted = files.filter((it) => !it.isEarlier || it.state === 'Unknown');
  const uncovered = doubted.filter(({ file }) => !isCovered(sourceOfFile(file)));
  // An edit that only removes keys changes no file.
  const hasAnyConfirmation = isConfirmed || (edit.profiled.length > 0 && !edit.hasComplaint);
  if (uncovered.length === 0 && hasAnyConfirmation) return { code: 'Confirmed' };

  const notSeen = uncovered.filter(({ state }) => state !== 'Read');
  const isRead = (hasChanged || isSame) && notSeen.length === 0;
  if (!isRead)
    return explainByLog(running, edit) ?? { code: 'NotSeenRead', keys: listKeys(notSeen) };
  return judgeRead(running, edit, isShared);
}

/** The changed files were read. */
function judgeRead(running: Running, edit: KnownEdit, isShared = false): PodVerdict {
  if (!isShared && edit.isValid && !edit.hasComplaint) return { code: 'ReadAndValid' };
  return explainByLog(running, edit) ?? { code: isShared ? 'SharedMount' : 'Unchecked' };
}

/** Names the evidence that an unknown pod lacks in its log, if any. */
function explainByLog({ logLine }: Running, { hasComplaint }: KnownEdit): PodVerdict | null {
  if (logLine === 'Awaited') return { code: 'AwaitingLogLine' };
  if (hasComplaint) return { code: 'Complained' };
  if (logLine === 'Unreadable') return { code: 'LogUnreadable' };
  return logLine === 'Missing' ? { code: 'NoLogLine' } : null;
}

/**
 * Returns whether a confirmation covers a source. New workers or a command cover all sources. One
 * value or a log line covers only those that the app is known to have loaded: "settings reloaded"
 * says nothing of a password that nobody has read.
 */
function createCoverage(
  isConfirmed: boolean,
  { proof, reads }: Running,
  { profiled, hasComplaint }: KnownEdit,
  { policy: { verifiedSource, hasOneSource, isBlindToStart: runsCommand } }: LoadClock,
): (source: string) => boolean {
  if (!isConfirmed) return (source) => !hasComplaint && profiled.includes(source);
  if (proof === 'Confirmed' && verifiedSource === undefined) return () => true;
  const read = reads?.files.filter(({ state }) => state === 'Read') ?? [];
  const loaded = [verifiedSource ?? [], read.map(({ file }) => sourceOfFile(file))].flat();
  // The sidecar sees no reads without inotify, or while a command runs.
  const coversAll = hasOneSource || (loaded.length === 0 && (reads?.isBlind || runsCommand));
  return (source) => coversAll || loaded.includes(source);
}

function listKeys(files: AppReads['files']): readonly string[] {
  return files.map(({ file }) => parseFileName(file).key);
}
