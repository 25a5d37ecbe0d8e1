/** How the other policies of the namespace affect this policy: they may select the same pods, or read the same sources. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import { conflictWith, isOlder, isReplacing, takesNoPods } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { selects } from '../../lib/kube/selector.ts';
import { inBatches } from '../../lib/limits/limiters.ts';
import { keptRevisions } from '../../lib/policy/policy-reloads.ts';
import type { Reading } from '../../lib/sources/read.ts';
import type { SourceRef } from '../../lib/sources/revisions.ts';
import type { Millis, Situation } from '../plan/situation.ts';
import type { Context } from '../runtime/context.ts';
import type { Turns } from '../runtime/leader-cache.ts';

/**
 * Returns the conflict with an older policy, or null. Several policies may select one pod if they claim different volumes. In a conflict the older policy wins,
 * and the younger one sends nothing.
 */
export async function findConflict(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { policies }: Pick<Context, 'policies'>,
): Promise<string | null> {
  // A namespace with 1,000 policies and 1,000 pods has a million pairs.
  for await (const entry of inBatches(policies.list(policy.metadata.namespace))) {
    if (entry.kind !== 'policy' || !isOlder(entry.policy, policy)) continue;
    const message = conflictWith(entry.policy, policy, pods);
    if (message !== null) return message;
  }
  return null;
}

/** The sources of younger policies that would replace these pods, too. A pod is made with one revision, so the oldest policy rolls out the sources of all. */
export async function sourcesOfYounger(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { policies }: Pick<Context, 'policies'>,
): Promise<readonly Source[]> {
  const found: Source[] = [];
  for await (const entry of inBatches(policies.list(policy.metadata.namespace))) {
    if (entry.kind !== 'policy' || !isReplacing(entry.policy) || takesNoPods(entry.policy) || !isOlder(policy, entry.policy)) continue;
    const { targets, sources } = entry.policy.spec;
    if (pods.some((pod) => selects(targets, pod))) found.push(...sourcesOf(sources));
  }
  return found;
}

/** The sources that other policies reload in these pods, such as `ConfigMap/web`. A policy that names no sources leaves these out. */
export async function reloadedIn(
  pods: readonly Pod[],
  namespace: string,
  { policies }: Pick<Context, 'policies'>,
): Promise<ReadonlySet<string>> {
  const reloaded = new Set<string>();
  for await (const entry of inBatches(policies.list(namespace))) {
    if (entry.kind !== 'policy' || isReplacing(entry.policy) || takesNoPods(entry.policy)) continue;
    const { metadata, spec } = entry.policy;
    if (metadata.deletionTimestamp !== undefined) continue;
    const { targets, sources } = spec;
    if (!pods.some((pod) => selects(targets, pod))) continue;
    for (const { kind, name } of sourcesOf(sources)) reloaded.add(`${kind}/${name}`);
  }
  return reloaded;
}

/**
 * A policy's claim to go first with an edit lasts this long, which covers the time until its status shows the rollout. A held policy does not begin, and
 * so loses its turn.
 */
const CLAIM_MS: Millis = 5_000;
/** A policy keeps its turn this long while it waits for a second try, or is held with a pod on the edit. */
const KEEPS_TURN_MS: Millis = 600_000;
/** Above this number, the oldest claims are dropped. A claim matters only for `CLAIM_MS`. */
const MAX_TURNS = 10_000;

/**
 * Policies that read the same source take turns with an edit of it. One begins, and the others follow when its first wave has passed. If it refused the edit, they wait
 * for another edit. Otherwise an edit of a ConfigMap that 50 apps read would begin 50 canaries at once. Null: the policy may begin.
 */
export function waitForTurn(
  policy: ReloadPolicy,
  reading: Reading,
  context: Pick<Context, 'policies' | 'reloads' | 'cache'>,
  now: Millis,
): Situation['turn'] {
  const { uid, namespace } = policy.metadata;
  const { stableRevision, revisions = [] } = policy.status ?? {};
  const stable = revisions.find(({ name }) => name === stableRevision);
  if (reading.kind !== 'present' || stable === undefined || reading.revision.name === stableRevision) return null;
  const edited = reading.revision.sources.filter((source) => source.digest !== null && !stable.sources.some((it) => isSame(it, source)));
  if (edited.length === 0) return null;

  const reloads = context.reloads.list(namespace);
  const others = context.policies
    .list(namespace)
    .flatMap((entry) => (entry.kind === 'policy' && entry.policy.metadata.uid !== uid ? [context.cache.newest(entry.policy)] : []));
  const containsEdit = (sources: readonly SourceRef[] = []) => edited.some((source) => sources.some((it) => isSame(it, source)));
  const readers = others.map((other) => ({ other, standing: editStateOf(other, containsEdit, () => keptRevisions(other, reloads), now) }));
  if (readers.some(({ standing }) => standing === 'passed')) return null;
  const refused = readers.find(({ standing }) => standing === 'refused');
  if (refused !== undefined) return { kind: 'refused', policy: refused.other.metadata.name };
  const first = readers.find(({ standing }) => standing === 'begun');
  if (first !== undefined) return { kind: 'begun', policy: first.other.metadata.name };
  return claimTurn(policy, edited, others, context.cache.turns, now);
}

/** The policy's state for the edit. `begun`: its first wave has not passed. `away`: it has not begun, has been held for long, or has no pods. */
function editStateOf(
  { status }: ReloadPolicy,
  containsEdit: (sources: readonly SourceRef[] | undefined) => boolean,
  loadHistory: () => ReadonlyMap<string, readonly SourceRef[]>,
  now: Millis,
): 'passed' | 'refused' | 'begun' | 'away' {
  const { stableRevision, candidateRevision, revisions = [], quarantined = [], waves = [], phase, pods } = status ?? {};
  const sourcesOf = (revision: string | undefined) =>
    revisions.find(({ name }) => name === revision)?.sources as readonly SourceRef[] | undefined;
  const hasPods = (pods?.managed ?? 0) > 0;
  if (hasPods && containsEdit(sourcesOf(stableRevision))) return 'passed';
  if (containsEdit(sourcesOf(candidateRevision))) {
    if (waves[0]?.passedAt !== undefined) return 'passed';
    // A held pod that has the edit may still start, for example when a node becomes available.
    const isRecent = now < Date.parse(waves[0]?.openedAt ?? '') + KEEPS_TURN_MS;
    return hasPods && (phase === 'Progressing' || isRecent) ? 'begun' : 'away';
  }
  if (quarantined.length === 0) return 'away';
  const history = loadHistory();
  const failed = quarantined.filter(
    // Stable is in the list if a pod template failed with it.
    ({ reason, revision }) =>
      reason !== 'Undone' && reason !== 'ReleaseUndone' && revision !== stableRevision && containsEdit(history.get(revision)),
  );
  if (failed.some(({ reason }) => reason !== 'Undecided')) return 'refused';
  return failed.some(({ at }) => now < Date.parse(at) + KEEPS_TURN_MS) ? 'begun' : 'away';
}

/** Claims the turn in memory. Reconciles run concurrently, and each writes its status only at its end. */
function claimTurn(
  { metadata: { uid } }: ReloadPolicy,
  edited: readonly SourceRef[],
  others: readonly ReloadPolicy[],
  turns: Turns,
  now: Millis,
): Situation['turn'] {
  const keys = edited.map(({ kind, name, digest }) => `${kind}/${name}/${digest}`);
  const otherClaim = keys.flatMap((key) => turns.get(key) ?? []).find((turn) => turn.uid !== uid && now < turn.until);
  const holder = others.find((other) => other.metadata.uid === otherClaim?.uid);
  if (holder !== undefined) return { kind: 'begun', policy: holder.metadata.name };
  for (const key of keys) {
    turns.delete(key);
    turns.set(key, { uid, until: now + CLAIM_MS });
  }
  for (const [key] of turns) if (turns.size > MAX_TURNS) turns.delete(key);
  return null;
}

function isSame(a: Pick<SourceRef, 'kind' | 'name'> & { readonly digest?: string | null | undefined }, b: SourceRef): boolean {
  return a.kind === b.kind && a.name === b.name && a.digest === b.digest;
}
