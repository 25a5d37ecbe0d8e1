/**
 * Adds what the sidecar has seen the app read. The sidecar knows neither which containers mount the
 * files, nor when they restart.
 */

import type { AppReads } from '../../../lib/model/pod.ts';
import type { Millis, Running, TargetPod } from '../../../lib/model/situation.ts';
import type { Container } from '../../../lib/workloads/containers.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Report, ReportedReads } from '../../link/report.ts';

/** A reload with an unread file is only `Delivered`, whatever new workers or a command say. */
export function withAppReads(
  converted: TargetPod,
  pod: Pod,
  report: Report | undefined,
  sidecar: string | null,
): TargetPod {
  const { running } = converted;
  if (running === null) return converted;
  const readers = listReaders(pod, sidecar);
  const hasRestarted =
    readers.length > 0 &&
    readers.every(({ starts }) => starts.length > 1 && startOf(starts) > running.at);
  const reported = report?.reads?.content === report?.running?.content ? report?.reads : undefined;
  const hasReads = reported !== undefined && hasNews(reported);
  if (!hasRestarted && !hasReads) return converted;
  return {
    ...converted,
    running: {
      ...running,
      ...(hasRestarted && { hasRestarted }),
      ...(hasReads && judgeReads(running, reported, readers)),
    },
  };
}

function hasNews({ files, startOnly, isSame, isBlind }: ReportedReads): boolean {
  return files.length + startOnly.length > 0 || isSame === true || isBlind === true;
}

function judgeReads(
  { proof }: Running,
  { files: reported, readAt, startOnly, isSame, isBlind }: ReportedReads,
  readers: readonly Container[],
): Partial<Running> {
  const files = reported.map((it) => ({
    file: it.file,
    state: judgeFile(it, readers),
    isEarlier: it.isEarlier,
  }));
  const isUnread = files.some(({ state }) => state === 'Unread');
  // inotify names no process, so a read may be that of another container.
  const isShared = readers.length > 1;
  return {
    ...(isUnread && proof === 'Confirmed' && { proof: 'Delivered' }),
    ...(readAt !== undefined && readers.length === 1 && { readAt }),
    reads: { files, startOnly, isSame, isBlind, ...(isShared && { isShared }) },
  };
}

function startOf(starts: readonly Millis[]): Millis {
  return starts.at(-1) ?? 0;
}

/** The running containers that mount the files of that sidecar. */
export function listReaders(pod: Pod, sidecar: string | null): readonly Container[] {
  const { containers, nativeSidecars = [], fileReaders } = pod;
  const names = fileReaders?.[sidecar ?? ''];
  if (names === undefined) return containers;
  return [...containers, ...nativeSidecars].filter(({ name }) => names.includes(name));
}

/** A container that starts reads the content that is in place at that moment. */
function judgeFile(
  { state, at, firstAt, same }: ReportedReads['files'][number],
  readers: readonly Container[],
): AppReads['files'][number]['state'] {
  if (state === 'Read') return state;
  const startedOnIt = ({ starts }: Container) =>
    startOf(starts) > at ||
    same.some(({ from, to }) => startOf(starts) > from && startOf(starts) <= to);
  // Without readers, only an init container has read the file, and it never runs again.
  const haveAll = (test: (it: Container) => boolean) => readers.length > 0 && readers.every(test);
  if (haveAll(startedOnIt)) return 'Read';
  if (haveAll((it) => startedOnIt(it) || it.endedAt !== null)) return 'Unknown';
  if (state !== 'Restored') return state;
  const hasOtherVersion = readers.some((it) => startOf(it.starts) > firstAt && !startedOnIt(it));
  return hasOtherVersion ? 'Unread' : 'Read';
}
