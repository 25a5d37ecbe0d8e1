/**
 * Adds what the sidecar has seen the app read. The sidecar knows neither which containers mount the
 * files, nor when they restart.
 */

import type { AppReads } from '../../../lib/model/pod.ts';
import type { TargetPod } from '../../../lib/model/situation.ts';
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
  const reported = report?.reads;
  if (running === null || reported === undefined) return converted;
  if (reported.content !== report?.running?.content) return converted;
  const { readAt, startOnly, isBlind } = reported;
  if (reported.files.length === 0 && startOnly.length === 0 && !isBlind) return converted;

  const readers = listReaders(pod, sidecar);
  const files = reported.files.map((it) => ({
    file: it.file,
    state: judgeFile(it, readers),
    isEarlier: it.isEarlier,
  }));
  const isUnread = files.some(({ state }) => state === 'Unread');
  return {
    ...converted,
    running: {
      ...running,
      ...(isUnread && running.proof === 'Confirmed' && { proof: 'Delivered' }),
      // inotify names no process, so a read may be that of another container.
      ...(readAt !== undefined && readers.length === 1 && { readAt }),
      reads: { files, startOnly, isBlind },
    },
  };
}

function listReaders(pod: Pod, sidecar: string | null): readonly Container[] {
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
  if (state === 'Read' || state === 'Unknown') return state;
  const startOf = ({ starts }: Container) => starts.at(-1) ?? 0;
  const startedOnIt = (it: Container) =>
    startOf(it) > at || same.some(({ from, to }) => startOf(it) > from && startOf(it) <= to);
  // Without readers, only an init container has read the file, and it never runs again.
  const haveAll = (test: (it: Container) => boolean) => readers.length > 0 && readers.every(test);
  if (haveAll(startedOnIt)) return 'Read';
  if (haveAll((it) => startedOnIt(it) || it.endedAt !== null)) return 'Unknown';
  if (state === 'Unread') return state;
  const hasOtherVersion = readers.some((it) => startOf(it) > firstAt && !startedOnIt(it));
  return hasOtherVersion ? 'Unread' : 'Read';
}
