/**
 * The first phase of a reconcile. It collects all that the planner needs for one policy, in this order: the workloads, the sources, the stored
 * revisions, the problems that hold a rollout, and the pods.
 */

import { isDeepStrictEqual } from 'node:util';
import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { hasOtherDigestKey, progressOf } from '../../lib/policy/policy-status.ts';
import type { Context } from '../runtime/context.ts';
import type { Situation } from '../plan/situation.ts';
import { lastReloadOf } from '../../lib/policy/policy-reloads.ts';
import { readActions } from './actions-and-requests.ts';
import { maxFilesIn, type RevisionContent } from '../../lib/sources/content.ts';
import type { ObservedSource, Reading } from '../../lib/sources/read.ts';
import { followNames, type Names, namesOfSources, objectFor } from '../../lib/sources/names.ts';
import { missingRight } from './rights.ts';
import { findConflict, waitForTurn } from './other-policies.ts';
import { loadContents, wantedByWorkloads, observeRequests, OVER_BUDGET } from './contents.ts';
import { withEarlierRefusal, withOwnDigests, renewalFirst, regroup } from './derived-revisions.ts';
import {
  editedSince,
  restlessSources,
  changesTogether,
  findBroughtBack,
  heldBy,
  heldByPreflight,
  isNewChange,
  type Judged,
  judgedSpec,
} from './edits.ts';
import { observePods } from './observe-pods.ts';
import { isChangingTemplate, observeWorkloads, type Workloads } from './observe-workloads.ts';
import { toPlannerPolicy, freezeOf, windowNow } from '../../lib/policy/planned-policy.ts';
import { isTargetPod, selectedPods } from './selected-pods.ts';
import { withSourceNames, withSources } from './list-sources.ts';
import { hasReason } from '../../lib/inject/claim.ts';

/** The whole input of a reconcile, collected before any decision. */
export type Observed = Pick<
  Workloads,
  'selected' | 'otherWorkloads' | 'templates' | 'workloadOf' | 'harm'
> & {
  readonly policy: ReloadPolicy;
  /** The status as it was read, even if `policy` has a reset status. */
  readonly statusRead: ReloadPolicy['status'];
  /** The spec that the status will describe. */
  readonly judged: Judged;
  readonly situation: Situation;
  readonly reading: Reading;
  readonly observedSources: readonly ObservedSource[];
  /** Sources that change too often to be config. */
  readonly restless: readonly string[];
  readonly pods: ReadonlyMap<string, Pod>;
  /** The link address of the policy's sidecar, by pod uid. */
  readonly addresses: ReadonlyMap<string, string>;
  /** For a policy that names no sources: all objects that its pods refer to, such as `ConfigMap/web`. Otherwise null. */
  readonly references: ReadonlySet<string> | null;
  readonly names: Names;
  /** The content of stable, the candidate, the sources' revision, the bootable revision, and requested revisions. */
  readonly contents: readonly RevisionContent[];
};

/** A template counts as just applied for this long. */
const FRESH_MS = 3_000;

/** `key` is `namespace/name`. Null if the policy does not exist or is being deleted. Its pods then keep their revisions. */
export async function observe(key: string, context: Context): Promise<Observed | null> {
  const entry = context.policies.get(key);
  if (entry?.kind !== 'policy' || entry.policy.metadata.deletionTimestamp !== undefined)
    return null;
  const newest = context.cache.newest(entry.policy);
  const ownPolicy = resetStaleStatus(newest, context);

  // 1. The workloads, and the list of sources.
  const seen = await observeWorkloads(ownPolicy, context);
  const allNames = followNames(ownPolicy, seen.templates);
  const workloads = {
    ...seen,
    selected: withSourceNames(
      await withOwnDigests(ownPolicy.metadata.namespace, seen.selected, context),
      allNames,
    ),
  };
  const { policy, found, tooManyMessage } = await withSources(ownPolicy, seen, allNames, context);
  const sources = sourcesOf(policy.spec.sources).map((source) => ({
    ...source,
    object: objectFor(allNames, source),
  }));
  const names = namesOfSources(allNames, sources);
  const { uid, name, namespace, creationTimestamp } = policy.metadata;

  // 2. The live content of the sources, unless a problem keeps them from being read.
  const holdBeforeRead =
    heldBy('PolicyTooLarge', entry.refused ?? null) ??
    heldBy('SourceTooLarge', tooManyMessage) ??
    heldBy('RightMissing', missingRight(policy, context.sees));
  const changing = workloads.owners.filter(isChangingTemplate);
  // Config is applied before a new template or a new spec.change, but the watch of the sources may lag. So the sources are read fresh.
  const needsFreshRead =
    isNewChange(policy) ||
    !isDeepStrictEqual(names, policy.status?.memory?.names ?? {}) ||
    changing.some(({ templates }) => context.now() < (templates[0]?.since ?? 0) + FRESH_MS);
  const readOptions = {
    isRenewedApart: policy.spec.handle.restart !== undefined,
    isFresh: needsFreshRead,
  };
  // Sources that are not read keep the versions that the status has.
  const lastObserved = policy.status?.observedSources ?? [];
  const read =
    holdBeforeRead === null
      ? await context.sources.read(key, sources, readOptions)
      : { ...holdBeforeRead, observed: lastObserved };

  // 3. The stored revisions, and the revision that would roll out next.
  const reloads = context.reloads.list(namespace);
  const { requests, wanted } = observeRequests(policy, reloads, context);
  const neededByWorkloads = wantedByWorkloads(policy, workloads, reloads, read, context);
  const loaded = await loadContents(
    policy,
    read,
    new Map([...wanted, ...neededByWorkloads]),
    context,
  );
  const regrouped =
    loaded.gone === null
      ? regroup(policy, read, loaded.contents, loaded.earlier?.content.sources)
      : null;
  const {
    reading,
    contents,
    isRenewal,
    hidesEdit = false,
  } = renewalFirst(policy, reloads, read, regrouped ?? loaded);
  const { gone, bootable, missing } = loaded;
  const regroupedPolicy = regrouped?.policy ?? policy;
  const progress = withEarlierRefusal(
    progressOf(regroupedPolicy.status),
    loaded.earlier,
    reading,
    context.now(),
  );

  // 4. The problems that hold a rollout. The search for conflicts yields to the event loop.
  // The code after it is synchronous, so it sees one consistent state.
  const isObserving = policy.spec.mode === 'Observe';
  const conflict = isObserving
    ? null
    : await findConflict(
        policy,
        selectedPods(policy, context.pods.list(namespace)).filter(isTargetPod),
        context,
      );

  const now = context.now();
  // A recreated policy, or a namespace that has just become visible, is treated like a leader change: its pods have not reported yet.
  const leaderSince = Math.max(
    context.lead.since,
    Date.parse(creationTimestamp ?? '') || 0,
    context.sees.policiesSince(namespace) ?? now,
  );
  const plannerPolicy = toPlannerPolicy(policy.spec, maxFilesIn(contents));
  const pods = workloads.selected.filter(isTargetPod);
  const holdBeforePreflight =
    heldBy('PolicyConflict', conflict) ??
    holdBeforeRead ??
    heldBy('ClassUnusable', entry.classFault ?? null) ??
    heldBy('RevisionGone', gone) ??
    heldBy('RevisionsTooLarge', loaded.isOverBudget(reading) ? OVER_BUDGET : null);
  const runsPreflight = holdBeforePreflight === null && !isObserving;
  const edit = {
    policy: regroupedPolicy,
    reading,
    contents,
    pods,
    isReleasing: changing.length > 0 || isRenewal,
  };
  // Preflight checks an edit before any pod gets it. A call without an edit makes it drop the edit that it was checking.
  if (!runsPreflight) context.checks.verdictOn(regroupedPolicy, null, pods);
  const held = runsPreflight ? heldByPreflight(edit, context.checks) : holdBeforePreflight;
  const restless = restlessSources(context.cache.changes, policy, reading, now);
  // Restless sources are left out, because each of their changes would replace all pods.
  const renewed = reading.renewed?.filter(
    ({ source }) => !restless.includes(source.replace('/', ' ')),
  );

  // 5. The pods, as the planner sees them.
  const hasConflict = conflict !== null;
  const isHeldByPreflight = runsPreflight && held !== null;
  const podInput = {
    policy,
    progress,
    workloads,
    reading,
    contents,
    hasConflict,
    isHeldByPreflight,
    now,
  };
  const { addresses, isReplacing, situation } = observePods(podInput, context);
  const { restart, restartOn } = policy.spec.handle;
  return {
    ...workloads,
    policy,
    statusRead: newest.status,
    judged: judgedSpec(policy, read),
    references: found,
    names,
    reading,
    contents,
    observedSources: reading.kind === 'unknown' ? lastObserved : reading.observed,
    restless,
    pods: new Map(pods.map((pod) => [pod.uid, pod])),
    addresses,
    situation: {
      ...situation,
      policy:
        isReplacing && restartOn
          ? { ...plannerPolicy, timeoutMs: millis(restartOn.timeout) }
          : plannerPolicy,
      edited: editedSince(context.cache.bursts, uid, reading, progress, now),
      source:
        (isObserving ? null : held) ?? sourceOf(regroupedPolicy, reading, { isRenewal, hidesEdit }),
      ...(renewed !== undefined && { renewed }),
      ...(policy.spec.pin === true && restart !== undefined && { isPinning: true }),
      ...(context.webhookPods.areDown() && { isWebhookAway: true }),
      progress,
      lastReload: lastReloadOf(policy, reloads, progress?.rollout ?? null),
      leaderSince,
      ...(leaderSince === context.lead.since && context.lead.hasCaughtUp() && { isCaughtUp: true }),
      now,
      actions: readActions(
        context.reloads.get(`${namespace}/${name}-${progress?.rollout ?? 0}`),
        name,
      ),
      requests: requests.map((request) => ({
        ...request,
        missing: request.missing ?? missing.get(request.revision) ?? null,
      })),
      freeze: freezeOf(namespace, context.namespace, context.freezes.get),
      window: windowNow(context.cache.windows, policy, now),
      turn:
        held === null && !isRenewal ? waitForTurn(regroupedPolicy, reading, context, now) : null,
      kept: contents.map((it) => it.name),
      ...(workloads.isChanging && { isChanging: true }),
      broughtBack: findBroughtBack(progress, reading, contents),
      measured: context.gates.measured(policy),
      bootable,
    },
  };
}

/** Converts the reading for the planner. */
function sourceOf(
  policy: ReloadPolicy,
  reading: Reading,
  traits: Record<'isRenewal' | 'hidesEdit', boolean>,
): Situation['source'] {
  if (reading.kind === 'unknown') return { kind: 'unknown', message: reading.message };
  if (reading.kind === 'held')
    return { kind: 'held', reason: reading.reason, message: reading.message };
  return {
    kind: 'present',
    revision: reading.revision.name,
    ...traits,
    isTogether: changesTogether(policy, reading),
  };
}

/** Resets the status if it names revisions that are no longer kept. The policy then starts from the beginning. */
function resetStaleStatus(
  policy: ReloadPolicy,
  { revisions, log }: Pick<Context, 'revisions' | 'log'>,
): ReloadPolicy {
  const { status, spec, metadata } = policy;
  const hasOtherKey = status !== undefined && hasOtherDigestKey(status, revisions.digestKey);
  // The kept revisions of a policy are deleted when it has left.
  const isBack = spec.leave !== true && hasReason(policy, 'Left');
  if (!hasOtherKey && !isBack) return policy;
  const why = hasOtherKey
    ? 'the revisions of the policy were named with another digest key'
    : 'the policy had left and is active again';
  log.warn(
    { namespace: metadata.namespace, policy: metadata.name },
    `${why}: the operator resets the status of the policy`,
  );
  return { ...policy, status: { memory: { epoch: status?.memory?.epoch ?? 0 } } };
}
