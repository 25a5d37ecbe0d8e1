/** Loads the content of the revisions that a reconcile needs, within the memory budget of the namespace. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Reload } from '../../crds/reload.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import { sourcesOfOlder } from '../../lib/inject/claim.ts';
import { keptRevisions, knownStatus } from '../../lib/policy/policy-reloads.ts';
import { type RevisionContent, revisionOf } from '../../lib/sources/content.ts';
import type { Reading } from '../../lib/sources/read.ts';
import { digestIn, indexReferences, type SourceRef } from '../../lib/sources/revisions.ts';
import { KEY_BYTES, MAX_NAMESPACE_BYTES } from '../../lib/sources/source-cache.ts';
import type { StableOwner } from '../../lib/sources/stable.ts';
import { openRequests } from './actions-and-requests.ts';
import { withKnownContent } from './derived-revisions.ts';
import type { Workloads } from './observe-workloads.ts';
import { addressesIn, isThere, selectedPods } from './selected-pods.ts';
import type { RevisionRequest, Revision } from '../plan/situation.ts';
import type { Context } from '../runtime/context.ts';

type Contents = {
  readonly reading: Reading;
  /** What the revisions that a reconcile may name are made of. */
  readonly contents: readonly RevisionContent[];
  /** Why stable or the candidate is not to be had; null where they are. */
  readonly gone: string | null;
  /** What pods start on, for a policy that knows no stable. */
  readonly bootable: Revision | null;
  /** Of those that are wanted: why one is not to be had. */
  readonly missing: ReadonlyMap<Revision, string>;
  /** Whether the namespace has no memory for a revision that the policy needs. `next`: what would roll out next. */
  readonly isOverBudget: (next: Reading) => boolean;
};

/** Kept revisions that a reconcile may go to besides stable and the candidate, and what they are made of. */
export type Wanted = ReadonlyMap<Revision, readonly SourceRef[]>;

/** What the alive revisions are made of, what the sources say, and what is wanted besides. */
export async function loadContents(policy: ReloadPolicy, read: Reading, wanted: Wanted, context: Context): Promise<Contents> {
  const { metadata, status } = policy;
  const present = read.kind === 'present' ? read.revision : undefined;
  const alive = [status?.stableRevision, status?.candidateRevision].filter((name) => name !== undefined);
  const found: RevisionContent[] = [];
  const missing = new Map<Revision, string>();
  const fitsEarlier = (revision: RevisionContent) =>
    fitsBudget(policy, { kind: 'earlier', revision, beside: [...found, ...context.cache.contentsOf(metadata.uid)] }, context);
  let isFull = false;
  // One after the other: each revision needs room beside those before it.
  for (const name of new Set([...alive, ...wanted.keys()])) {
    const known = name === present?.name ? present : context.cache.content(metadata.uid, name);
    const revision = known ?? (isFull ? OVER_BUDGET : await loadRevision(policy, name, wanted, context));
    if (typeof revision === 'string') missing.set(name, revision);
    else if (alive.includes(name) || fitsEarlier(revision)) found.push(revision);
    else {
      missing.set(name, OVER_BUDGET);
      isFull = true;
    }
  }

  const bootable = status?.stableRevision === undefined ? await loadBootable(policy, read, context) : null;
  const others = [...(present ? [present] : []), ...(bootable ? [bootable] : [])];
  const contents = others.reduce((all, it) => (findEqual(it, all) ? all : [...all, it]), found);
  const fitsEdit = (revision: RevisionContent) => fitsBudget(policy, { kind: 'edit', revision, beside: found }, context);
  // This reconcile may look at a revision without room. It is not kept, and no rollout of it begins.
  const kept = contents.filter((it) => (it === bootable ? fitsEarlier(it) : fitsEdit(it)));
  context.cache.keep(metadata.uid, kept);
  return {
    reading: read.kind === 'present' ? { ...read, revision: findEqual(read.revision, contents) ?? read.revision } : read,
    contents,
    gone: alive.flatMap((name) => missing.get(name) ?? []).join('; ') || null,
    bootable: bootable === null ? null : (findEqual(bootable, contents)?.name ?? bootable.name),
    missing,
    isOverBudget: (next) =>
      [...missing.values()].includes(OVER_BUDGET) ||
      (bootable !== null && findEqual(bootable, kept) === undefined) ||
      (next.kind === 'present' && !fitsEdit(next.revision)),
  };
}

/** Digested again from the objects that keep it; a sentence where they are gone. */
async function loadRevision(
  { metadata, status }: ReloadPolicy,
  name: Revision,
  wanted: Wanted,
  context: Context,
): Promise<RevisionContent | string> {
  const recorded = status?.revisions?.find((revision) => revision.name === name)?.sources;
  const sources = recorded ?? wanted.get(name);
  if (sources === undefined) return `status.revisions does not say what ${name} is made of`;
  if (sources.some(({ kind }) => kind === 'Secret') && !context.sees.secrets(metadata.namespace))
    return `revision ${name} has Secrets, which the operator may not read in ${metadata.namespace}`;
  const content = await context.revisions.load(metadata.namespace, sources);
  if (typeof content === 'string') return content;
  // What status names we named ourselves; a history may be made up.
  if (recorded === undefined && content.name !== name)
    return `revision ${name} is not what it says: its content is that of ${content.name}`;
  // The same object, where it can be: several policies have it.
  return content.name === name ? content : { ...content, name };
}

async function loadBootable(policy: ReloadPolicy, read: Reading, context: Context): Promise<RevisionContent | null> {
  const isWritten = ({ kind, name }: Source) => !read.renewed?.some(({ source }) => source === `${kind}/${name}`);
  const written = await context.revisions.loadStable(ownerOf(policy, context), sourcesOf(policy.spec.sources).filter(isWritten));
  return written ?? (await loadPinnedEarlier(policy, read, context));
}

/**
 * What most pods that serve are pinned to: by an earlier policy, since this one knows no stable. Of two pods, the older one counts: the other one may be the canary of a
 * bad edit. Null where no pod is pinned.
 */
async function loadPinnedEarlier(policy: ReloadPolicy, read: Reading, context: Context): Promise<RevisionContent | null> {
  const { namespace } = policy.metadata;
  if (policy.spec.handle.restart === undefined || read.kind !== 'present') return null;
  const pods = selectedPods(policy, context.pods.list(namespace)).filter(isThere);
  const serving = pods.filter(({ readySince }) => readySince !== undefined);
  const refs = (serving.length > 0 ? serving : pods).toSorted((a, b) => a.bornAt - b.bornAt).flatMap(({ refersTo = [] }) => refersTo);
  const { pinsOf } = indexReferences(refs);
  const pins = read.revision.sources.flatMap(({ kind, name }): readonly SourceRef[] => {
    const [mostUsed] = [...Map.groupBy(pinsOf({ kind, name }), (ref) => ref).values()].toSorted((a, b) => b.length - a.length);
    return mostUsed?.[0] === undefined ? [] : [{ kind, name, digest: digestIn(mostUsed[0]) }];
  });
  if (pins.length === 0) return null;
  const kept = await context.revisions.load(namespace, pins);
  if (typeof kept === 'string') return null;
  // The pods read the other sources live.
  return revisionOf(withKnownContent(read.revision.sources, kept.sources));
}

/** Whose pods start on what is written. */
export function ownerOf(policy: ReloadPolicy, { policies }: Pick<Context, 'policies'>): StableOwner {
  const { namespace, name } = policy.metadata;
  const others = policies.list(namespace).flatMap((entry) => (entry.kind === 'policy' ? entry.policy : []));
  const isGone = (policyName: string) => !others.some(({ metadata }) => metadata.name === policyName);
  let ofOlder: ReadonlySet<string> | undefined;
  const isSecondOn: StableOwner['isSecondOn'] = (source) =>
    (ofOlder ??= sourcesOfOlder(policy, others)).has(`${source.kind}/${source.name}`);
  return { namespace, policy: name, isSecondOn, isGone };
}

/** Equal bytes are an equal revision, whatever names them: an optional source may be there and empty, or not there. */
function findEqual({ content }: RevisionContent, contents: readonly RevisionContent[]): RevisionContent | undefined {
  return contents.find((it) => it.content === content);
}

/** What people ask for on Reloads and have no answer to, and the kept revision that the first of them needs: one is taken up at a time. */
export function observeRequests(
  policy: ReloadPolicy,
  reloads: readonly Reload[],
  { cache }: Pick<Context, 'cache'>,
): { readonly requests: readonly RevisionRequest[]; readonly wanted: Wanted } {
  const requests = openRequests(policy, reloads, (reload) => knownStatus(reload, cache.reloads));
  const [first] = requests;
  const sources = first?.kind === 'goTo' ? keptRevisions(policy, reloads).get(first.revision) : undefined;
  return { requests, wanted: new Map(first && sources ? [[first.revision, sources]] : []) };
}

/** Each sidecar may name another revision. A pod on a further one is replaced, and not reloaded. */
const MAX_RUNNING = 8;

/**
 * Kept revisions that the reconcile may name though they are neither stable nor the candidate: what a template ran on to which a workload goes back, and, with
 * `restartOn`, what pods run. Whether an edit replaces a pod depends on what the pod has.
 */
export function wantedByWorkloads(
  policy: ReloadPolicy,
  { selected, newest }: Workloads,
  reloads: readonly Reload[],
  { link }: Pick<Context, 'link'>,
): Wanted {
  const before = newest.flatMap(({ isBack, ranOn }) => (isBack && ranOn !== null ? [ranOn] : []));
  const addresses = policy.spec.handle.restartOn === undefined ? [] : [...addressesIn(selected, policy).values()];
  const running = new Set(addresses.flatMap((address) => link.report(address)?.running?.revision ?? []));
  if (before.length === 0 && running.size === 0) return new Map();
  const kept = keptRevisions(policy, reloads);
  const names = new Set([...before, ...[...running].filter((name) => kept.has(name)).slice(0, MAX_RUNNING)]);
  return new Map([...kept].filter(([name]) => names.has(name)));
}

/**
 * The memory limits for all revisions of a namespace. A policy usually has up to three revisions: stable, the candidate, and the newest edit.
 * An earlier revision has a reserve, so that people can still go back when edits wait.
 */
const MAX_BYTES = { edit: 3 * MAX_NAMESPACE_BYTES, earlier: 4 * MAX_NAMESPACE_BYTES };

export const OVER_BUDGET = `the revisions of this namespace need more than ${MAX_BYTES.edit >> 20} MiB of memory: make sources smaller, or remove policies`;

/** `beside`: the other revisions that the policy keeps. Stable and the candidate are never asked about, so that pods can always go back. */
type BudgetRequest = {
  readonly kind: keyof typeof MAX_BYTES;
  readonly revision: RevisionContent;
  readonly beside: readonly RevisionContent[];
};

/** Whether the policy may keep the revision in memory. A revision that it has already takes no room. Bytes that several revisions share count once. */
export function fitsBudget(
  { metadata }: ReloadPolicy,
  { kind, revision, beside }: BudgetRequest,
  { policies, cache }: Pick<Context, 'policies' | 'cache'>,
): boolean {
  if ([...beside, ...cache.contentsOf(metadata.uid)].some(({ content }) => content === revision.content)) return true;
  const ofOthers = policies
    .list(metadata.namespace)
    .flatMap((entry) =>
      entry.kind === 'policy' && entry.policy.metadata.uid !== metadata.uid ? cache.contentsOf(entry.policy.metadata.uid) : [],
    );
  const counted = new Set<Buffer>();
  let total = 0;
  for (const sources of new Set([revision, ...beside, ...ofOthers].map((it) => it.sources))) {
    for (const { bytes } of sources.flatMap(({ files }) => files)) {
      total += KEY_BYTES + (counted.has(bytes) ? 0 : bytes.length);
      counted.add(bytes);
    }
    if (total > MAX_BYTES[kind]) return false;
  }
  return true;
}
