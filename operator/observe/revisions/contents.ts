/**
 * Loads the content of the revisions that a reconcile needs, within the namespace's memory budget.
 * A revision is the content of a policy's ConfigMaps and Secrets at one moment. *Stable* is the
 * revision that serves, the *candidate* is rolling out, and the *live* one is in the sources now. A
 * *kept* revision is stored in immutable copies, so that pods can go back to it.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Revision } from '../../../lib/model/situation.ts';
import { listRevoked } from '../../../lib/model/source-table.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { containsContent, type RevisionContent, revisionOf } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { isDropped, type SourceRef } from '../../../lib/sources/revisions.ts';
import { KEY_BYTES, MAX_NAMESPACE_BYTES } from '../../../lib/sources/source-cache.ts';
import { Problem } from '../../../lib/text/problem.ts';
import type { ObserveContext } from '../observe-context.ts';
import { ownerOf } from './derived-revisions.ts';
import { findEarlierStable } from './earlier-stable.ts';
import type { Wanted } from './wanted-revisions.ts';

/**
 * Loads stable, the candidate and the `wanted` revisions, and adds the sources' revision. The
 * contents that fit the budget are cached.
 */
export async function loadContents(
  policy: ReloadPolicy,
  read: Reading,
  wanted: Wanted,
  context: ObserveContext,
) {
  const { metadata, status } = policy;
  const liveRevision = read.kind === 'present' ? read.revision : undefined;
  const activeNames = [status?.stableRevision, status?.candidateRevision].filter(
    (name) => name !== undefined,
  );
  const { loaded, missing } = await loadWithinBudget(
    policy,
    { activeNames, wanted, liveRevision },
    context,
  );

  // A policy that was recreated or restored has no stable revision in its status. Its former stable
  // content may still be in the cluster. That content is `bootable`: new pods can start on it.
  const stable = loaded.find(({ name }) => name === status?.stableRevision);
  const found = await findEarlierStable(policy, read, stable, context);
  const earlier = found instanceof Problem ? null : found;
  const hasStable = status?.stableRevision !== undefined;
  const bootable = hasStable ? null : (earlier?.content ?? null);
  const contents = withDistinct(loaded, [liveRevision, bootable]);

  const loadErrors = activeNames.flatMap((name) => missing.get(name) ?? []);
  if (found instanceof Problem) loadErrors.push(found.message);

  const fitsAsEdit = (revision: RevisionContent) =>
    fitsBudget(policy, revision, loaded, MAX_BYTES.edit, context);
  // A revision over the budget is visible in this reconcile. It is not cached, and its rollout does
  // not begin.
  // A dropped value leaves our memory, too.
  const hasDroppedValue = ({ sources }: RevisionContent) =>
    sources.some((it) => isDropped(listRevoked(status), it));
  const toCache = contents
    .filter((it) => !hasDroppedValue(it))
    .filter((it) =>
      it === bootable ? fitsAsEarlier(policy, it, loaded, context) : fitsAsEdit(it),
    );
  context.cache.keep(metadata.uid, toCache);
  return {
    reading:
      read.kind === 'present'
        ? { ...read, revision: findEqual(read.revision, contents) ?? read.revision }
        : read,
    /** The content of every revision that this reconcile may use. */
    contents,
    /** Why stable or the candidate cannot be loaded, or null. */
    gone: loadErrors.join('; ') || null,
    /** What was stable before the policy lost its status, or null. */
    earlier,
    /** The revision that pods start on, for a policy without a stable revision. */
    bootable: bootable === null ? null : (findEqual(bootable, contents)?.name ?? bootable.name),
    /** For each revision that cannot be loaded: the reason. */
    missing,
    /**
     * Whether the namespace lacks memory for a revision that the policy needs. `next`: the content
     * that would roll out next.
     */
    isOverBudget: (next: Reading): boolean => {
      const lacksWanted = [...missing.values()].includes(OVER_BUDGET);
      const lacksBootable = bootable !== null && findEqual(bootable, toCache) === undefined;
      if (lacksWanted || lacksBootable) return true;
      return next.kind === 'present' && !fitsAsEdit(next.revision);
    },
  };
}

/** Appends each of `others` whose bytes are not in the list yet. */
function withDistinct(
  contents: readonly RevisionContent[],
  others: readonly (RevisionContent | null | undefined)[],
): readonly RevisionContent[] {
  const all = [...contents];
  for (const other of others) {
    if (other && !findEqual(other, all)) all.push(other);
  }
  return all;
}

type RevisionsToLoad = {
  /** Stable and the candidate. They are loaded even if they exceed the budget. */
  readonly activeNames: readonly Revision[];
  readonly wanted: Wanted;
  readonly liveRevision: RevisionContent | undefined;
};

/** `missing` has the reason for each revision that is not in `loaded`. */
async function loadWithinBudget(
  policy: ReloadPolicy,
  { activeNames, wanted, liveRevision }: RevisionsToLoad,
  context: ObserveContext,
) {
  const { metadata } = policy;
  const loaded: RevisionContent[] = [];
  const missing = new Map<Revision, string>();
  let isFull = false;
  // Revisions load one by one, because each has to fit beside the earlier ones.
  for (const name of new Set([...activeNames, ...wanted.keys()])) {
    const known =
      name === liveRevision?.name ? liveRevision : context.cache.content(metadata.uid, name);
    const revision =
      known ??
      (isFull
        ? new Problem(OVER_BUDGET)
        : await loadRevision(policy, name, { wanted, liveRevision }, context));
    if (revision instanceof Problem) missing.set(name, revision.message);
    else if (activeNames.includes(name) || fitsAsEarlier(policy, revision, loaded, context))
      loaded.push(revision);
    else {
      missing.set(name, OVER_BUDGET);
      isFull = true;
    }
  }
  return { loaded, missing };
}

/** Whether a revision to go back to fits in memory. It has a higher limit than a new edit. */
function fitsAsEarlier(
  policy: ReloadPolicy,
  revision: RevisionContent,
  loaded: readonly RevisionContent[],
  context: ObserveContext,
): boolean {
  const inMemory = [...loaded, ...context.cache.contentsOf(policy.metadata.uid)];
  return fitsBudget(policy, revision, inMemory, MAX_BYTES.earlier, context);
}

/** Loads a revision from the objects that keep it. Returns a Problem if that is not possible. */
async function loadRevision(
  policy: ReloadPolicy,
  name: Revision,
  { wanted, liveRevision }: Omit<RevisionsToLoad, 'activeNames'>,
  context: ObserveContext,
): Promise<RevisionContent | Problem> {
  const { metadata, status } = policy;
  const recorded = status?.revisions?.find((revision) => revision.name === name)?.sources;
  const sources = recorded ?? wanted.get(name);
  if (sources === undefined)
    return new Problem(`status.revisions does not say what ${name} is made of`);
  if (sources.some(({ kind }) => kind === 'Secret') && !context.sees.secrets(metadata.namespace))
    return new Problem(
      `revision ${name} has Secrets, which the operator may not read in ${metadata.namespace}`,
    );
  const content = await loadCopies(policy, sources, liveRevision, context);
  if (content instanceof Problem) {
    // Somebody deleted a copy. If `<source>-stable` has the same content, the reconcile stores the
    // copy again.
    const optionalSources = sources.map((it) => ({ ...it, keys: null, optional: true }));
    const stableCopy = await context.revisions.loadStable(
      ownerOf(policy, context),
      optionalSources,
    );
    return stableCopy?.content.name === name ? stableCopy.content : content;
  }
  // The operator wrote the names in the status. A name from a Reload may be forged, so it is
  // verified.
  if (recorded === undefined && content.name !== name)
    return new Problem(
      `revision ${name} does not match its name: its content is that of ${content.name}`,
    );
  // The object is reused if possible, because several policies share it.
  return content.name === name ? content : { ...content, name };
}

/** A dropped value of a Secret has no copy, and no files unless the Secret has it again. */
async function loadCopies(
  { metadata, status }: ReloadPolicy,
  sources: readonly SourceRef[],
  live: RevisionContent | undefined,
  { revisions }: ObserveContext,
): Promise<RevisionContent | Problem> {
  const withCopy = sources.filter((it) => !isDropped(listRevoked(status), it));
  const loaded = await revisions.load(metadata.namespace, withCopy);
  if (loaded instanceof Problem || withCopy.length === sources.length) return loaded;
  const known = [...loaded.sources, ...(live?.sources ?? [])];
  return revisionOf(
    sources.map(({ kind, name, digest = null }) => {
      const withoutFiles = { kind, name, digest, files: [] };
      return known.find((it) => containsContent([it], withoutFiles)) ?? withoutFiles;
    }),
  );
}

/**
 * Finds a revision with equal bytes. The names may differ: an optional source may be empty in one
 * revision and absent in the other.
 */
function findEqual(
  { content }: RevisionContent,
  contents: readonly RevisionContent[],
): RevisionContent | undefined {
  return contents.find((it) => it.content === content);
}

/**
 * The memory limits for all revisions of a namespace. A policy usually has up to three revisions:
 * stable, the candidate, and the newest edit. Loading an earlier revision has a higher limit, so
 * that an undo still works when new edits no longer fit.
 */
const MAX_BYTES = { edit: 3 * MAX_NAMESPACE_BYTES, earlier: 4 * MAX_NAMESPACE_BYTES };

export const OVER_BUDGET = `the revisions of this namespace need more than ${MAX_BYTES.edit >> 20} MiB of memory: make sources smaller, or remove policies`;

/**
 * Whether the policy may keep the revision in memory. A revision that it already has always fits.
 * `beside`: the other revisions that the policy keeps. Stable and the candidate are exempt from the
 * budget, so that pods can always go back.
 */
function fitsBudget(
  { metadata }: ReloadPolicy,
  revision: RevisionContent,
  beside: readonly RevisionContent[],
  maxBytes: number,
  { policies, cache }: ObserveContext,
): boolean {
  const inMemory = [...beside, ...cache.contentsOf(metadata.uid)];
  if (findEqual(revision, inMemory)) return true;
  const otherPolicies = policiesIn(policies.list(metadata.namespace)).filter(
    (it) => it.metadata.uid !== metadata.uid,
  );
  const otherPoliciesRevisions = otherPolicies.flatMap((it) => cache.contentsOf(it.metadata.uid));
  return fitTogether([revision, ...beside, ...otherPoliciesRevisions], maxBytes);
}

/** Bytes that several revisions share count once. */
function fitTogether(revisions: readonly RevisionContent[], maxBytes: number): boolean {
  const counted = new Set<Buffer>();
  let total = 0;
  for (const sources of new Set(revisions.map((it) => it.sources))) {
    for (const { bytes } of sources.flatMap(({ files }) => files)) {
      total += KEY_BYTES + (counted.has(bytes) ? 0 : bytes.length);
      counted.add(bytes);
    }
    if (total > maxBytes) return false;
  }
  return true;
}
