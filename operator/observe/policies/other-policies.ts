/**
 * How the other policies of the namespace affect this policy: they may select the same pods, or
 * read the same sources.
 */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { stableIn } from '../../../crds/reload-policy-status.ts';
import { type Source, sourcesOf } from '../../../crds/source.ts';
import {
  alwaysReplacesPods,
  conflictWith,
  hasRefusedEdit,
  isOlder,
  takesNoPods,
} from '../../../lib/inject/claim.ts';
import { describeSource } from '../../../lib/inject/eligibility.ts';
import { inBatches } from '../../../lib/limits/limiters.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { Millis, Situation } from '../../../lib/model/situation.ts';
import { keptRevisions } from '../../../lib/policy/policy-reloads.ts';
import { progressOf } from '../../../lib/policy/policy-status.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { containsContent, findSource } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import { keyOfSource } from '../../../lib/sources/source-cache.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { selects } from '../../../lib/workloads/selector.ts';
import {
  claimsTurn,
  isStoppable,
  type OtherPolicy,
  stopsOthers,
  whoseTurn,
} from '../../plan/holds/index.ts';
import type { ObserveContext } from '../observe-context.ts';
import { editedSources } from '../sources/edits.ts';

type Policies = Pick<ObserveContext, 'policies'>;
type TurnContext = Pick<ObserveContext, 'policies' | 'reloads' | 'cache'>;

/**
 * Returns the conflict with an older policy, or null. Several policies may select one pod if they
 * claim different volumes. In a conflict the older policy wins, and the younger one sends nothing.
 */
export async function findConflict(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  { policies }: Policies,
): Promise<string | null> {
  // A namespace with 1,000 policies and 1,000 pods has a million pairs.
  for await (const entry of inBatches(policies.list(policy.metadata.namespace))) {
    if (entry.kind !== 'policy' || !isOlder(entry.policy, policy)) continue;
    const message = conflictWith(entry.policy, policy, pods);
    if (message !== null) return message;
  }
  return null;
}

/**
 * The sources of younger policies that would replace these pods, too. A pod is made with one
 * revision, so the oldest policy rolls out the sources of all.
 */
export function sourcesOfYounger(
  policy: ReloadPolicy,
  pods: readonly Pod[],
  context: Policies,
): Promise<readonly Source[]> {
  return sourcesOfSelectingPolicies(
    pods,
    policy.metadata.namespace,
    (other) => alwaysReplacesPods(other) && isOlder(policy, other),
    context,
  );
}

/**
 * The sources that other policies reload in these pods, such as `ConfigMap/web`. A policy that
 * names no sources leaves these out.
 */
export async function reloadedIn(
  pods: readonly Pod[],
  { namespace, uid }: Pick<ReloadPolicy['metadata'], 'namespace' | 'uid'>,
  context: Policies,
): Promise<ReadonlySet<string>> {
  // The watch may still show this policy with a handle that the operator chose earlier.
  const reloads = (other: ReloadPolicy) =>
    !alwaysReplacesPods(other) &&
    other.metadata.uid !== uid &&
    other.metadata.deletionTimestamp === undefined;
  return new Set(
    (await sourcesOfSelectingPolicies(pods, namespace, reloads, context)).map(keyOfSource),
  );
}

/** The sources of the policies that `isWanted` accepts, and that select one of the pods. */
async function sourcesOfSelectingPolicies(
  pods: readonly Pod[],
  namespace: string,
  isWanted: (other: ReloadPolicy) => boolean,
  { policies }: Policies,
) {
  const found: Source[] = [];
  for await (const entry of inBatches(policies.list(namespace))) {
    if (entry.kind !== 'policy' || takesNoPods(entry.policy) || !isWanted(entry.policy)) continue;
    const { targets, sources } = entry.policy.spec;
    if (pods.some((pod) => selects(targets, pod))) found.push(...sourcesOf(sources));
  }
  return found;
}

/**
 * A policy's claim to go first with an edit lasts this long, which covers the time until its status
 * shows the rollout. A held policy does not begin, and so loses its turn.
 */
const CLAIM_MS: Millis = 5_000;

/**
 * Policies that share a source take turns with an edit of it: see plan/holds/turns.ts. Returns null
 * if this policy need not wait. The turn is claimed in memory, because reconciles run concurrently,
 * and each writes its status only later.
 */
export function waitForTurn(
  policy: ReloadPolicy,
  reading: Reading,
  context: TurnContext,
  now: Millis,
): Situation['turn'] {
  const { uid, namespace } = policy.metadata;
  const edited = editedSources(policy, reading);
  const isLiveStable =
    reading.kind === 'present' && reading.revision.name === policy.status?.stableRevision;
  if (edited.length === 0 || isLiveStable) return null;

  const refuser = findRefuser(policy, edited, context, now);
  if (refuser !== undefined) return { kind: 'refused', policy: refuser };

  const { turns } = context.cache;
  const keys = edited.map(({ kind, name, digest }) => `${namespace}/${kind}/${name}/${digest}`);
  const claimants = keys.flatMap((key) => turns.get(key) ?? []);
  // The iterator is lazy, so the search ends at the first policy where the edit has passed.
  const others = listOthers(policy, context).flatMap(
    createDescriber(namespace, edited, claimants, context),
  );
  const turn = whoseTurn(others, now);
  if (turn !== null || !claimsTurn(policy.status?.pods?.total)) return turn;
  for (const key of keys) turns.set(key, uid, now + CLAIM_MS);
  return null;
}

/** The name of another policy that has refused an edit in this policy's candidate. */
export function findCandidateRefuser(policy: ReloadPolicy, context: TurnContext, now: Millis) {
  const { revisions, candidateRevision } = policy.status ?? {};
  const stable = stableIn(policy.status)?.sources;
  const candidate = revisions?.find(({ name }) => name === candidateRevision)?.sources ?? [];
  const edited = candidate.filter((it) => it.digest != null && !containsContent(stable, it));
  return edited.length === 0 ? undefined : findRefuser(policy, edited, context, now);
}

function findRefuser(
  policy: ReloadPolicy,
  edited: readonly SourceRef[],
  context: TurnContext,
  now: Millis,
): string | undefined {
  if (!isStoppable(edited)) return undefined;
  const hasFailures = ({ status }: ReloadPolicy) =>
    status?.memory?.progress?.failed != null || (status?.quarantined?.length ?? 0) > 0;
  return listOthers(policy, context)
    .filter(hasFailures)
    .flatMap(createDescriber(policy.metadata.namespace, edited, [], context))
    .find((other) => stopsOthers(other, now))?.name;
}

function listOthers({ metadata }: ReloadPolicy, { policies, cache }: TurnContext) {
  return policiesIn(policies.list(metadata.namespace))
    .values()
    .filter((other) => other.metadata.uid !== metadata.uid)
    .map((other) => cache.newest(other));
}

/**
 * The returned function describes a policy that has tried or claimed the edit, and skips any other.
 */
function createDescriber(
  namespace: string,
  edited: readonly SourceRef[],
  claimants: readonly string[],
  { policies, reloads }: TurnContext,
): (other: ReloadPolicy) => readonly OtherPolicy[] {
  let readers: number | undefined;
  const countReaders = () =>
    (readers ??= countPodsThatRead(edited, policiesIn(policies.list(namespace))));
  let history: ReadonlyMap<string, readonly Reload[]> | undefined;
  const historyOf = (name: string) =>
    (history ??= Map.groupBy(reloads.list(namespace), ({ spec }) => spec.policy)).get(name) ?? [];
  return (other) => {
    const { name, uid } = other.metadata;
    let kept: ReadonlyMap<string, readonly SourceRef[]> | undefined;
    const sourcesIn = (revision: string) =>
      other.status?.revisions?.find((it) => it.name === revision)?.sources ??
      (kept ??= keptRevisions(other, historyOf(name))).get(revision);
    const containsEdit = (revision?: string | null) =>
      revision != null && edited.some((source) => containsContent(sourcesIn(revision), source));
    const { stableRevision, candidateRevision, quarantined = [], pods } = other.status ?? {};
    const tried = [stableRevision, candidateRevision, ...quarantined.map((it) => it.revision)];
    const hasClaimed = claimants.includes(uid);
    // Most policies have not tried the edit, and reading their progress is costly.
    if (!hasClaimed && !tried.some(containsEdit)) return [];

    const progress = progressOf(other.status) ?? INITIAL_PROGRESS;
    const hasPods = (pods?.managed ?? 0) > 0;
    return [{ name, progress, hasPods, hasClaimed, containsEdit, countReaders }];
  };
}

function countPodsThatRead(
  sources: readonly SourceRef[],
  policies: readonly ReloadPolicy[],
): number {
  return policies
    .filter(({ status }) => sources.some((it) => findSource(stableIn(status)?.sources, it)))
    .reduce((sum, { status }) => sum + (status?.pods?.managed ?? 0), 0);
}

/**
 * Policies that share a source judge its edits separately. Returns a message if one of them has
 * refused an edit, and so runs different content than the other.
 */
export function sayDifferentVerdicts(policy: ReloadPolicy, { policies }: Policies): string | null {
  const own = stableIn(policy.status)?.sources ?? [];
  const hasRefused = hasRefusedEdit(policy);

  for (const other of policiesIn(policies.list(policy.metadata.namespace))) {
    if (other.metadata.uid === policy.metadata.uid || hasRefusedEdit(other) === hasRefused)
      continue;
    const differing = stableIn(other.status)?.sources.find(
      (it) => (findSource(own, it) ?? it).digest !== it.digest,
    );
    if (differing === undefined) continue;

    const verdict = hasRefused ? 'accepted' : 'refused';
    return `policy ${other.metadata.name} has ${verdict} an edit, and runs different content of ${describeSource(differing)}`;
  }
  return null;
}
