/** Stores stable and the candidate as immutable copies, before any pod is given them. */

import { alwaysReplacesPods } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Progress, Source } from '../../lib/model/situation.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import type { Observed } from '../observe/observe.ts';
import { copyNames } from '../report/history/copy-references.ts';
import type { Context } from './context.ts';

/** The sources whose copy could not be stored, each with the API server's refusal. */
export type Unstored = ReadonlyMap<SourceContent, string>;

/** `planned` is the plan's progress. In a burst of edits, only the one that rolls out is stored. */
export async function keepRevisions(
  observed: Observed,
  planned: Progress,
  context: Pick<Context, 'revisions' | 'publishCa' | 'lead' | 'isLabelled' | 'cache'>,
): Promise<Unstored> {
  const { policy, contents, reading } = observed;
  const { namespace } = policy.metadata;
  const unstored = new Map<SourceContent, string>();
  // In a namespace that has not opted in, the operator may store nothing, and no new pod is pinned.
  // `mode: Leave` must still be able to finish there.
  if (!context.isLabelled(namespace)) return unstored;

  // A sidecar without the CA would keep its pod from starting. So if the CA cannot be published,
  // all sources are reported as not stored. The policy then gets no first stable revision, and the
  // webhook adds no sidecars.
  const needsCa = getsFirstSidecars(observed, planned) && context.lead.isLeading();
  const caRefusal = needsCa ? await context.publishCa(namespace, labelsOf(reading)) : null;

  const inUse = planned.hasLeft ? [] : [planned.stable, planned.candidate];
  const sourcesInUse = contents.flatMap(({ name, sources }) =>
    inUse.includes(name) ? sources : [],
  );
  for (const copy of copyNames(sourcesInUse))
    context.cache.unneededCopies.delete(`${namespace}/${copy}`);
  for (const source of sourcesInUse) {
    const refusal = caRefusal ?? (await context.revisions.store(namespace, source));
    if (refusal !== null) unstored.set(source, refusal);
  }
  return unstored;
}

function getsFirstSidecars({ policy, situation, selected }: Observed, planned: Progress): boolean {
  if (
    planned.stable === null ||
    planned.hasLeft ||
    alwaysReplacesPods(policy) ||
    situation.isObserving
  )
    return false;
  return situation.progress?.stable == null || !selected.some(hasSidecar);
}

/** Only sidecars need the CA. A pod may still have one from an earlier handle. */
export function usesSidecars({ policy, selected }: Observed): boolean {
  return !alwaysReplacesPods(policy) || selected.some(hasSidecar);
}

function hasSidecar(pod: Pod): boolean {
  return pod.managed || pod.sidecars !== undefined;
}

/** Describes a missing copy for the planner, as a fault of the sources. Null if all are stored. */
export function asSourceFault(
  { policy, contents, situation }: Observed,
  planned: Progress,
  [first]: Unstored,
): Source | null {
  if (first === undefined) return null;
  const [source, refusal] = first;
  const stable = contents.find(({ name }) => name === planned.stable);
  const needsCopyToStart = alwaysReplacesPods(policy) || situation.progress?.stable == null;
  const isUnprotected = needsCopyToStart && stable?.sources.includes(source);
  const message = isUnprotected
    ? `new pods read ${source.kind} ${source.name} itself, and are not protected: ${refusal}`
    : refusal;
  return { kind: 'held', reason: 'RevisionNotKept', message };
}

/**
 * Drops the sources that new pods must read live, so that neither the webhook nor the status offers
 * their copies. There are two cases:
 * - The copy could not be stored, or its content does not match its name.
 * - The app fills an empty Secret on its first start, and waits to see the result. An immutable
 *   copy would stay empty.
 */
export function withPinnableSources(
  observed: Observed,
  { stable, quarantined }: Progress,
  unstored: Unstored,
): Observed {
  // Sidecars get the whole revision from memory, so only the pins leave a source out.
  if (!alwaysReplacesPods(observed.policy))
    return { ...observed, withoutCopy: new Set(unstored.keys()) };
  const wasNeverReady = observed.selected.every(({ firstReadyAt }) => firstReadyAt === undefined);
  const isFirstStart = wasNeverReady && quarantined.length === 0;
  const contents = observed.contents.map((content) => {
    const mayAppFillSecret = isFirstStart && content.name === stable;
    const mustBeLive = (source: SourceContent) =>
      unstored.has(source) || (mayAppFillSecret && isEmptySecret(source));
    return { ...content, sources: content.sources.filter((source) => !mustBeLive(source)) };
  });
  return { ...observed, contents };
}

function isEmptySecret({ kind, digest, files }: SourceContent): boolean {
  return kind === 'Secret' && digest !== null && files.every(({ bytes }) => bytes.length === 0);
}

/**
 * The labels of the sources, for the ConfigMap with our CA. A cluster that requires certain labels
 * on ConfigMaps would otherwise reject it.
 */
export function labelsOf(reading: Reading): object {
  return reading.kind === 'present'
    ? Object.assign({}, ...reading.revision.sources.map(({ labels }) => labels))
    : {};
}
