/** Collects what the pods have read without us. plan/sources/lost-versions.ts judges it. */

import { isQuarantined } from '../../../lib/model/progress.ts';
import type { Millis, Progress } from '../../../lib/model/situation.ts';
import { containsContent, findSource, type RevisionContent } from '../../../lib/sources/content.ts';
import { type Names, sourceFor } from '../../../lib/sources/names.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Report } from '../../link/report.ts';
import { listLostSources } from '../../plan/sources/index.ts';
import { firstSeenAt } from '../../plan/steps/index.ts';
import { hasOurSidecar, isAlive } from '../pods/selected-pods.ts';
import { templateOfPod } from '../workloads/observe-workloads.ts';

type LostInput = {
  readonly progress: Progress | null;
  readonly contents: readonly RevisionContent[];
  readonly live: {
    readonly revision: RevisionContent;
    readonly editedAt: ReadonlyMap<string, Millis>;
  };
  readonly pods: readonly Pod[];
  readonly names: Names;
  readonly knownTemplates: readonly string[] | undefined;
  /** What a generated policy's sidecar has reported. Undefined for any other pod. */
  readonly reportOf: (pod: Pod) => Report | 'unreported' | undefined;
  readonly leaderSince: Millis;
  readonly now: Millis;
};

/** The stable versions that the serving pods have left behind. */
export function findLostVersions(input: LostInput): readonly SourceRef[] {
  const { progress, contents, live, names, knownTemplates, now } = input;
  const { name, sources } = live.revision;
  if (progress === null || name === progress.stable || isQuarantined(progress, name)) return [];
  const stable = contents.find((it) => it.name === progress.stable);
  const changed = (stable?.sources ?? []).filter(
    (it) => findSource(sources, it) !== undefined && !containsContent(sources, it),
  );
  const editedAt = new Map(
    changed.map(keyOfSource).map((it) => [it, live.editedAt.get(it) ?? now]),
  );
  const pods = input.pods.filter(isAlive).map((pod) => ({ pod, report: input.reportOf(pod) }));
  if (pods.every(({ pod, report }) => report === 'unreported' || pod.readySince === undefined))
    return [];
  const hasAnyCopied = pods.some(
    ({ report }) => typeof report === 'object' && hasCopiedEdit(report),
  );
  const readers = pods.map(({ pod, report }) => {
    // The first sidecar to report must not be sent back while the others are still reporting. So a
    // silent one counts as cut off: it has started on the live files, and copies when its peers do.
    const isSilent = report === 'unreported';
    const files = isSilent ? undefined : report?.running;
    const hasCopied = isSilent ? hasAnyCopied : report !== undefined && hasCopiedEdit(report);
    const hasLiveFiles =
      hasCopied || (files?.revision === null && files.content !== stable?.content);
    const hasUnknownFiles = hasLiveFiles && !contents.some((it) => it.content === files?.content);
    const template = templateOfPod(pod);
    return {
      isServing: pod.readySince !== undefined,
      isFailing: pod.trouble !== undefined && pod.trouble.cause !== 'outside',
      gotAt: hasCopied ? null : (files?.at ?? pod.begunAt ?? now),
      readsLive: (source: string) =>
        isSilent ||
        hasLiveFiles ||
        listReadDirectly(pod).some((it) => sourceFor(names, it) === source),
      isUnknown:
        hasUnknownFiles || (template !== undefined && knownTemplates?.includes(template) === false),
    };
  });
  const seenAt = firstSeenAt({ progress, oldestEditAt: Math.min(...editedAt.values()), now }, name);
  const lost = listLostSources(readers, editedAt, Math.min(seenAt, input.leaderSince));
  return changed.filter((it) => lost.includes(keyOfSource(it)));
}

/** A sidecar may mount a source that it keeps from its app. */
function listReadDirectly(pod: Pod): readonly string[] {
  return (hasOurSidecar(pod) ? pod.startsOn : pod.refersTo) ?? [];
}

/** A sidecar names no files after it has copied an edit, because it has not told the app. */
function hasCopiedEdit({ booted, running, asked, refused }: Report): boolean {
  return booted && running === null && asked === null && refused === null;
}
