/**
 * Lists the earlier revisions that a reconcile has to load: the target of an undo, those around an
 * undone change, the one before an adopted change, the fallbacks of a failed start, and those that
 * pods still run. contents.ts loads them.
 */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { alwaysReplacesPods } from '../../../lib/inject/claim.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { keptRevisions } from '../../../lib/policy/policy-reloads.ts';
import { progressOf, rememberedIn } from '../../../lib/policy/policy-status.ts';
import { findUndoTarget, withStableSecrets } from '../../../lib/policy/undo-target.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { isTrialOpen } from '../../plan/pods/index.ts';
import { listFallbacks } from '../../plan/state/index.ts';
import type { ObserveContext } from '../observe-context.ts';
import { addressesIn } from '../pods/selected-pods.ts';
import { nextRequests, readRevisionRequests } from '../policies/actions-and-requests.ts';
import type { Workloads } from '../workloads/observe-workloads.ts';

/** Kept revisions that a reconcile needs besides stable and the candidate, with their sources. */
export type Wanted = ReadonlyMap<Revision, readonly SourceRef[]>;

/**
 * Returns the next open ReloadRequests, the retry or undo among them, and the kept revision that an
 * undo needs.
 */
export function observeRequests(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  context: Pick<ObserveContext, 'requests'>,
) {
  const openRequests = nextRequests(policy, context.requests.list(policy.metadata.namespace));
  const requests = readRevisionRequests(openRequests, policy, reloads);
  const [first] = requests;
  const undo = first?.kind === 'goTo' ? findUndoTarget(first, policy, reloads) : null;
  return {
    openRequests,
    requests: undo ? requests.with(0, undo.request) : requests,
    wanted: new Map(undo ? [[undo.request.revision, undo.sources]] : []),
  };
}

/**
 * At most this many running revisions are loaded, because each sidecar may report another one. A
 * pod on any other revision is replaced, not reloaded.
 */
const MAX_RUNNING = 8;

/**
 * The kept revisions that the workloads' pods run. Only `restartOn` needs these: whether an edit
 * replaces a pod depends on the revision that the pod runs.
 */
export function wantedByWorkloads(
  policy: ReloadPolicy,
  { selected }: Workloads,
  reloads: readonly Reload[],
  { link }: Pick<ObserveContext, 'link'>,
): Wanted {
  if (policy.spec.handle.restartOn === undefined) return new Map();
  const addresses = [...addressesIn(selected, policy).values()];
  const running = [...new Set(addresses.flatMap((it) => link.report(it)?.running?.revision ?? []))];
  if (running.length === 0) return new Map();

  const kept = keptRevisions(policy, reloads);
  const names = new Set(running.filter((name) => kept.has(name)).slice(0, MAX_RUNNING));
  return new Map([...kept].filter(([name]) => names.has(name)));
}

/**
 * If the sources are edited during a catch-up: the revision before the adopted change. The planner
 * makes it stable again, but only if it knows which pods run it. Old Secrets are not read again.
 */
export function wantedByCatchUp(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  read: Reading,
): Wanted {
  const { stableRevision, candidateRevision } = policy.status ?? {};
  const hasEdit = read.kind === 'present' && read.revision.name !== stableRevision;
  if (!hasEdit || candidateRevision === undefined) return new Map();
  const { startedBy, earlier } = rememberedIn(policy.status);
  const name = earlier[0]?.revision;
  if (startedBy?.kind !== 'CatchUp' || name === undefined) return new Map();
  const sources = keptRevisions(policy, reloads).get(name);
  const hasSameSecrets = sources !== undefined && withStableSecrets(policy, sources).name === name;
  return new Map(hasSameSecrets ? [[name, sources]] : []);
}

/** The fallbacks of stable, while a pod may need them: see operator/plan/steps/first-start.ts. */
export function wantedByTrial(
  policy: ReloadPolicy,
  { selected }: Workloads,
  reloads: readonly Reload[],
): Wanted {
  const hasExited = ({ readySince, containers, initializing }: Pod) =>
    readySince === undefined &&
    (initializing !== undefined || containers.some((it) => it.lastExit));
  const mayNeedThem = isTrialOpen(rememberedIn(policy.status)) || selected.some(hasExited);
  return mayNeedThem && !alwaysReplacesPods(policy) ? findFallbacks(policy, reloads) : new Map();
}

/** The kept fallbacks that have the sources of stable, and its values of Secrets. */
export function findFallbacks(policy: ReloadPolicy, reloads: readonly Reload[]): Wanted {
  const progress = progressOf(policy.status);
  const fallbacks = progress === null ? [] : listFallbacks(progress);
  if (fallbacks.length === 0) return new Map();
  const kept = keptRevisions(policy, reloads);
  const listKeys = (sources: readonly SourceRef[] = []) =>
    sources.map(keyOfSource).toSorted().join();
  const stableKeys = listKeys(kept.get(progress?.stable ?? ''));
  return new Map(
    [...kept].filter(
      ([name, sources]) =>
        fallbacks.some(({ revision }) => revision === name) &&
        listKeys(sources) === stableKeys &&
        withStableSecrets(policy, sources).name === name,
    ),
  );
}

/**
 * If the sources are edited: the ConfigMaps before and after each change that a person has undone.
 * `findBroughtBack` in edits.ts compares the edit with them.
 */
export function observeUndoneChanges(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  read: Reading,
) {
  const hasEdit = read.kind === 'present' && read.revision.name !== policy.status?.stableRevision;
  const changes = hasEdit ? rememberedIn(policy.status).takenBack : [];
  const wanted = new Map<Revision, readonly SourceRef[]>();
  if (changes.length === 0) return { takenBack: [], wanted };

  const kept = keptRevisions(policy, reloads);
  const want = (revision: Revision) => {
    const earlier = kept.get(revision);
    if (earlier === undefined) return revision;
    const { name, sources } = withStableSecrets(policy, earlier);
    wanted.set(name, sources);
    return name;
  };
  const takenBack = changes.map((it) => ({ base: want(it.base), revision: want(it.revision) }));
  return { takenBack, wanted };
}
