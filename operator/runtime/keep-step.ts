/** The third step of a reconcile: it stores all that has to exist before the status is written. */

import { alwaysReplacesPods } from '../../lib/inject/claim.ts';
import { hasLeftPods, INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import type { Millis, Plan, Progress, Source } from '../../lib/model/situation.ts';
import type { SourceContent } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { isDropped } from '../../lib/sources/revisions.ts';
import type { Observed } from '../observe/observe.ts';
import { hasOurSidecar } from '../observe/pods/selected-pods.ts';
import { plan } from '../plan/steps/index.ts';
import { copyNames } from '../report/history/copy-references.ts';
import { forgetKept } from '../report/history/forget-kept.ts';
import { keepFailedLog } from './app-log.ts';
import type { Context } from './context.ts';
import { lookUpFailedProbe } from './probe-lookup.ts';

export type Proposal = { readonly observed: Observed; readonly planned: Plan };

/** The final plan of a reconcile. */
type KeptPlan = Proposal & {
  /** Like `observed`, but it also knows which sources have no copy for new pods. */
  readonly pinnable: Observed;
  /** When the probe that a canary has failed will be known, or null. */
  readonly probeKnownAt: Millis | null;
};

/**
 * Stores the copies that the plan needs. If one cannot be stored, the planner is told so and
 * decides again. It also keeps the evidence of a failure, which the rollback would remove.
 */
export async function keep(
  { observed, planned: proposed }: Proposal,
  context: Context,
): Promise<KeptPlan> {
  const unstored = await keepRevisions(observed, proposed.progress, context);
  const fault = asSourceFault(observed, proposed.progress, unstored);
  const planned = fault === null ? proposed : plan({ ...observed.situation, source: fault });
  const pinnable = withPinnableSources(observed, planned.progress, unstored);

  const probeKnownAt = lookUpFailedProbe(observed, planned.progress, context);
  await keepFailedLog(observed, planned.progress, context);
  await context.gates.keepBaseline(observed.policy, planned.baseline);
  return { observed, planned, pinnable, probeKnownAt };
}

/**
 * Makes the namespace fit the new status. Returns false if that has to be tried again.
 * - A policy that has left loses its stored objects. Nothing would delete them later.
 * - A policy with sidecars needs the CA, because its status lets new pods get their sidecar.
 */
export async function prepareNamespace(
  { observed, planned }: Proposal,
  context: Context,
): Promise<boolean> {
  const { policy, situation, reading } = observed;
  if (hasLeftPods(planned.progress))
    return (
      hasLeftPods(situation.progress ?? INITIAL_PROGRESS) || (await forgetKept(policy, context))
    );
  if (situation.isObserving !== true && usesSidecars(observed))
    await context.publishCa(policy.metadata.namespace, labelsOf(reading));
  return true;
}

/** The sources whose copy could not be stored, each with the API server's refusal. */
type Unstored = ReadonlyMap<SourceContent, string>;

/**
 * Stores stable and the candidate as immutable copies, before any pod is given them. In a burst of
 * edits, only the one that rolls out is stored.
 */
async function keepRevisions(
  observed: Observed,
  planned: Progress,
  context: Context,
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

  const inUse = hasLeftPods(planned) ? [] : [planned.stable, planned.candidate];
  const sourcesInUse = contents
    .flatMap(({ name, sources }) => (inUse.includes(name) ? sources : []))
    .filter((source) => !isDropped(observed.revoked, source));
  for (const copy of copyNames(sourcesInUse))
    context.cache.unneededCopies.delete(`${namespace}/${copy}`);
  for (const source of sourcesInUse) {
    const refusal = caRefusal ?? (await context.revisions.store(namespace, source));
    if (refusal !== null) unstored.set(source, refusal);
  }
  return unstored;
}

function getsFirstSidecars({ policy, situation, selected }: Observed, planned: Progress): boolean {
  if (planned.stable === null || hasLeftPods(planned)) return false;
  if (alwaysReplacesPods(policy) || situation.isObserving) return false;
  return situation.progress?.stable == null || !selected.some(hasOurSidecar);
}

/** Only sidecars need the CA. A pod may still have one from an earlier handle. */
function usesSidecars({ policy, selected }: Observed): boolean {
  return !alwaysReplacesPods(policy) || selected.some(hasOurSidecar);
}

/** Describes a missing copy for the planner, as a fault of the sources. Null if all are stored. */
function asSourceFault(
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
  return { kind: 'blocked', reason: 'RevisionNotKept', message };
}

/**
 * Drops the sources that new pods must read live, so that neither the webhook nor the status offers
 * their copies. There are two cases:
 * - The copy could not be stored, or its content does not match its name.
 * - The app fills an empty Secret on its first start, and waits to see the result. An immutable
 *   copy would stay empty.
 */
function withPinnableSources(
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
function labelsOf(reading: Reading): object {
  return reading.kind === 'present'
    ? Object.assign({}, ...reading.revision.sources.map(({ labels }) => labels))
    : {};
}
