/**
 * The first phase of a reconcile. It collects all that the planner needs for one policy, in this order: the workloads, the sources, the stored
 * revisions, the problems that hold a rollout, and the pods.
 */

import { isDeepStrictEqual } from 'node:util';
import { millis } from '../../crds/duration.ts';
import type { Checker } from '../../crds/preflight.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { findCheckCommand } from '../../lib/delivery/delivery-fields.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { hasOtherDigestKey, progressOf } from '../../lib/policy/policy-status.ts';
import type { ObserveContext } from './observe-context.ts';
import type { Millis, Situation } from '../../lib/model/situation.ts';
import { keptRevisions, lastReloadOf } from '../../lib/policy/policy-reloads.ts';
import { readActions } from './actions-and-requests.ts';
import { maxFilesIn, type RevisionContent } from '../../lib/sources/content.ts';
import type { ObservedSource, Reading } from '../../lib/sources/read.ts';
import { followNames, type Names, namesOfSources, objectFor } from '../../lib/sources/names.ts';
import { missingOptIn, missingRight } from './rights.ts';
import { findBindingFault } from '../../lib/policy/read-policy.ts';
import { findConflict, waitForTurn } from './other-policies.ts';
import { loadContents, wantedByWorkloads, observeRequests, OVER_BUDGET } from './contents.ts';
import { withEarlierRefusal } from './earlier-stable.ts';
import { withOwnDigests, regroup } from './derived-revisions.ts';
import {
  changesTogether,
  findBroughtBack,
  findUrgentMarks,
  heldBy,
  heldByPreflight,
  isNewChange,
  type Judged,
  judgedSpec,
} from './edits.ts';
import { editedSince, restlessSources } from './edit-times.ts';
import { observePods } from './observe-pods.ts';
import { isChangingTemplate, observeWorkloads, type Workloads } from './observe-workloads.ts';
import { toPlannerPolicy, freezeOf, windowNow } from '../../lib/policy/planned-policy.ts';
import { isTargetPod, selectedPods } from './selected-pods.ts';
import { withSourceNames, withSources } from './list-sources.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { renewalFirst, type RenewalTraits } from './renewal-first.ts';
import { findUnwantedPods } from './unwanted-pods.ts';
import { observeStarts } from './observe-starts.ts';
import { findExpiries } from './expiries.ts';
import { observeRepin } from './observe-repin.ts';
import type { ReloadRequest } from '../../crds/reload-request.ts';

/** The whole input of a reconcile, collected before any decision. */
export type Observed = Pick<
  Workloads,
  'selected' | 'otherWorkloads' | 'templates' | 'workloadOf' | 'deliveries' | 'succession'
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
  /** The open ReloadRequests that this reconcile handles. */
  readonly requests: readonly ReloadRequest[];
  /** The content of stable, the candidate, the sources' revision, the bootable revision, and requested revisions. */
  readonly contents: readonly RevisionContent[];
};

/** A template counts as just applied for this long. */
const FRESH_MS = 3_000;

/** `key` is `namespace/name`. Null if the policy does not exist or is being deleted. Its pods then keep their revisions. */
export async function observe(key: string, context: ObserveContext): Promise<Observed | null> {
  const entry = context.policies.get(key);
  if (entry?.kind !== 'policy' || entry.policy.metadata.deletionTimestamp !== undefined)
    return null;
  const newest = context.cache.newest(entry.policy);
  const ownPolicy = resetStaleStatus(newest, context);

  const listed = await listWorkloadsAndSources(ownPolicy, context);
  const live = await readLiveContent(key, listed, entry.refused ?? null, context);
  const stored = await observeRevisions(listed, live.read, context);
  const { policy, workloads } = listed;
  const { reading, contents, progress } = stored;
  const { namespace } = policy.metadata;

  // The search for conflicts yields to the event loop.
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
  const pods = workloads.selected.filter(isTargetPod);
  const facts = { listed, live, stored, now };
  const classFault = entry.classFault ?? findBindingFault(entry, context.bindingClassIn(namespace));
  const { held, isHeldByPreflight } = findHold(facts, pods, { conflict, classFault }, context);
  const restless = restlessSources(context.cache.changes, policy, reading, now);
  const { newWorkload } = workloads.succession;
  const hasConflict = conflict !== null;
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
  const { addresses, isReplacing, situation: ofPods } = observePods(podInput, context);
  const situation: Situation = {
    ...ofPods,
    ...describePolicy(policy, contents, isReplacing),
    ...describeSources(facts, held, context),
    ...describeOperator(policy, now, context),
    ...describeSteering(facts, context),
    progress,
    now,
    kept: contents.map((it) => it.name),
    ...(reading.kind === 'present' && { expiries: findExpiries(contents, reading.revision) }),
    ...(workloads.isChanging && { isChanging: true }),
    ...(newWorkload && { newWorkload }),
    measured: context.gates.measured(policy),
    starts: observeStarts(policy, workloads, context),
    unwanted: findUnwantedPods(workloads, context.nodes.get),
    bootable: stored.loaded.bootable,
  };
  return {
    ...workloads,
    policy,
    statusRead: newest.status,
    judged: judgedSpec(policy, live.read),
    references: listed.found,
    names: listed.names,
    reading,
    contents,
    observedSources: reading.kind === 'unknown' ? live.lastObserved : reading.observed,
    restless,
    pods: new Map(pods.map((pod) => [pod.uid, pod])),
    addresses,
    requests: stored.openRequests,
    situation: {
      ...situation,
      repin: observeRepin(policy, situation, context),
    },
  };
}

/** The results of steps 1 to 3, and the time after them. */
type Facts = {
  readonly listed: Awaited<ReturnType<typeof listWorkloadsAndSources>>;
  readonly live: Awaited<ReturnType<typeof readLiveContent>>;
  readonly stored: Awaited<ReturnType<typeof observeRevisions>>;
  readonly now: Millis;
};

/** Step 1. The returned `policy` names its sources, also if they were discovered. */
async function listWorkloadsAndSources(ownPolicy: ReloadPolicy, context: ObserveContext) {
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
  return { policy, workloads, sources, names, found, tooManyMessage };
}

/** Step 2. Reads the sources, unless a problem prevents it. `refusal`: why the spec is not served. */
async function readLiveContent(
  key: string,
  { policy, workloads, sources, names, tooManyMessage }: Facts['listed'],
  refusal: string | null,
  context: ObserveContext,
) {
  const holdBeforeRead =
    heldBy('PolicyTooLarge', refusal) ??
    heldBy('SourceTooLarge', tooManyMessage) ??
    heldBy('RightMissing', missingRight(policy, context.sees));
  const changing = workloads.owners.filter(isChangingTemplate);
  // Config is applied before a new template or a new spec.change, but the watch of the sources may lag. So the sources are read fresh.
  const needsFreshRead =
    isNewChange(policy) ||
    workloads.succession.newWorkload !== undefined ||
    !isDeepStrictEqual(names, policy.status?.memory?.names ?? {}) ||
    changing.some(({ templates }) => context.now() < (templates[0]?.since ?? 0) + FRESH_MS);
  // Sources that are not read keep the versions that the status has.
  const lastObserved = policy.status?.observedSources ?? [];
  const read =
    holdBeforeRead === null
      ? await context.sources.read(key, sources, { isFresh: needsFreshRead })
      : { ...holdBeforeRead, observed: lastObserved };
  return { read, holdBeforeRead, lastObserved, hasNewTemplate: changing.length > 0 };
}

/** Step 3. Loads the stored revisions. `reading` is the revision that would roll out next. */
async function observeRevisions(
  { policy, workloads }: Facts['listed'],
  read: Reading,
  context: ObserveContext,
) {
  const reloads = context.reloads.list(policy.metadata.namespace);
  const { openRequests, requests, wanted } = observeRequests(policy, reloads, context);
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
  const regroupedPolicy = regrouped?.policy ?? policy;
  const { reading, contents } = regrouped ?? loaded;
  const now = context.now();
  const progress = withEarlierRefusal(
    progressOf(regroupedPolicy.status),
    loaded.earlier,
    reading,
    now,
  );
  const stored = {
    reloads,
    openRequests,
    requests,
    loaded,
    reading,
    contents,
    regroupedPolicy,
    progress,
  };
  const noTraits: RenewalTraits = {};
  // With NextStart there is only one next pod, and it has to get the renewal and the edit together.
  const isNextStart =
    workloads.deliveries?.harm != null && policy.spec.handle.restart !== undefined;
  if (reading.kind !== 'present' || read.kind !== 'present' || isNextStart)
    return { ...stored, traits: noTraits };

  let kept: ReturnType<typeof keptRevisions> | undefined;
  const { revision, ...traits } = renewalFirst({
    live: reading.revision,
    editedAt: reading.editedAt,
    renewed: read.revision.sources.filter(({ isRenewed }) => isRenewed),
    sourcesOf: (name) => (kept ??= keptRevisions(policy, reloads)).get(name),
    contents,
    progress,
    workloads: workloads.owners,
    now,
  });
  const isNewContent = traits.isRenewal && !contents.some(({ name }) => name === revision.name);
  return {
    ...stored,
    reading: { ...reading, revision },
    contents: isNewContent ? [...contents, revision] : contents,
    traits,
  };
}

/** Step 4. Finds the first problem that holds a rollout. Preflight runs only if there is no other. */
function findHold(
  { listed, live, stored }: Facts,
  pods: readonly Pod[],
  { conflict, classFault }: Record<'conflict' | 'classFault', string | null>,
  context: ObserveContext,
) {
  const { loaded, regroupedPolicy, reading, contents, traits } = stored;
  const holdBeforePreflight =
    heldBy('PolicyConflict', conflict) ??
    live.holdBeforeRead ??
    heldBy('RightMissing', missingOptIn(listed.policy, context.isLabelled)) ??
    heldBy('ClassUnusable', classFault) ??
    heldBy('RevisionGone', loaded.gone) ??
    heldBy('RevisionsTooLarge', loaded.isOverBudget(reading) ? OVER_BUDGET : null);
  const runsPreflight = holdBeforePreflight === null && listed.policy.spec.mode !== 'Observe';
  const edit = {
    policy: regroupedPolicy,
    reading,
    contents,
    pods,
    guessedCheck: findGuessedCheck(listed.workloads),
    isReleasing: live.hasNewTemplate || traits.isRenewal === true,
  };
  // Preflight checks an edit before any pod gets it. A call without an edit makes it drop the edit that it was checking.
  if (!runsPreflight) context.checks.verdictOn(regroupedPolicy, null, pods);
  const held = runsPreflight ? heldByPreflight(edit, context.checks) : holdBeforePreflight;
  return { held, isHeldByPreflight: runsPreflight && held !== null };
}

/** An only pod has no canary before it, so the check command of its profile runs first. */
function findGuessedCheck({ deliveries, owners }: Workloads): Checker | undefined {
  if (deliveries === null || owners[0]?.wanted !== 1) return undefined;
  // NextStart touches no pod, and a pod that is deleted during the check would miss the edit.
  const isNextStart = deliveries.sources.some(({ delivery }) => delivery === 'NextStart');
  return isNextStart ? undefined : findCheckCommand(deliveries);
}

/** `isReplacing`: the policy has `restartOn`, and this rollout replaces its pods. */
function describePolicy(
  policy: ReloadPolicy,
  contents: readonly RevisionContent[],
  isReplacing: boolean,
): Pick<Situation, 'policy' | 'isPinning'> {
  const plannerPolicy = toPlannerPolicy(policy.spec, maxFilesIn(contents));
  const { restart, restartOn } = policy.spec.handle;
  return {
    policy:
      isReplacing && restartOn
        ? { ...plannerPolicy, timeoutMs: millis(restartOn.timeout) }
        : plannerPolicy,
    ...(policy.spec.mode === 'Pin' && restart !== undefined && { isPinning: true }),
  };
}

/** What the sources say, and whether it may roll out. */
function describeSources(
  { listed: { policy }, stored, now }: Facts,
  held: ReturnType<typeof findHold>['held'],
  context: ObserveContext,
): Pick<Situation, 'edited' | 'source' | 'turn' | 'broughtBack'> {
  const { regroupedPolicy, reading, contents, progress, traits } = stored;
  const { uid } = policy.metadata;
  const isObserving = policy.spec.mode === 'Observe';
  const needsTurn = held === null && !traits.isRenewal && !policy.spec.paused;
  return {
    edited: editedSince(context.cache.bursts, uid, reading, progress, now),
    source: (isObserving ? null : held) ?? sourceOf(regroupedPolicy, reading, traits),

    turn: needsTurn ? waitForTurn(regroupedPolicy, reading, context, now) : null,
    broughtBack: findBroughtBack(progress, reading, contents),
  };
}

/** Since when this leader watches the policy, and whether the webhook is there. */
function describeOperator(
  { metadata: { namespace, creationTimestamp } }: ReloadPolicy,
  now: Millis,
  context: ObserveContext,
): Pick<Situation, 'leaderSince' | 'isCaughtUp' | 'isWebhookAway'> {
  // A recreated policy, or a namespace that has just become visible, is treated like a leader change: its pods have not reported yet.
  const leaderSince = Math.max(
    context.lead.since,
    Date.parse(creationTimestamp ?? '') || 0,
    context.sees.policiesSince(namespace) ?? now,
  );
  return {
    ...(context.webhookPods.areDown() && { isWebhookAway: true }),
    leaderSince,
    ...(leaderSince === context.lead.since && context.lead.hasCaughtUp() && { isCaughtUp: true }),
  };
}

/** What people have asked for: by ReloadRequests, by a freeze, and by windows. */
function describeSteering(
  { listed: { policy }, stored, now }: Facts,
  context: ObserveContext,
): Pick<Situation, 'lastReload' | 'actions' | 'requests' | 'freeze' | 'window'> {
  const { namespace } = policy.metadata;
  const { reloads, openRequests, requests, progress } = stored;
  const { missing } = stored.loaded;
  return {
    lastReload: lastReloadOf(policy, reloads, progress?.rollout ?? null),
    actions: readActions(openRequests, progress),
    requests: requests.map((request) => ({
      ...request,
      missing: request.missing ?? missing.get(request.revision) ?? null,
    })),
    freeze: freezeOf(namespace, context.namespace, context.freezes.get),
    window: windowNow(context.cache.windows, policy, now),
  };
}

/** Converts the reading for the planner. */
function sourceOf(
  policy: ReloadPolicy,
  reading: Reading,
  traits: RenewalTraits,
): Situation['source'] {
  if (reading.kind === 'unknown') return { kind: 'unknown', message: reading.message };
  if (reading.kind === 'held')
    return { kind: 'held', reason: reading.reason, message: reading.message };
  return {
    kind: 'present',
    revision: reading.revision.name,
    ...traits,
    isTogether: changesTogether(policy, reading),
    urgentMarks: findUrgentMarks(policy, reading),
  };
}

/** Resets the status if it names revisions that are no longer kept. The policy then starts from the beginning. */
function resetStaleStatus(
  policy: ReloadPolicy,
  { revisions, log }: Pick<ObserveContext, 'revisions' | 'log'>,
): ReloadPolicy {
  const { status, spec, metadata } = policy;
  const hasOtherKey = status !== undefined && hasOtherDigestKey(status, revisions.digestKey);
  // The kept revisions of a policy are deleted when it has left.
  const isBack = spec.mode !== 'Leave' && hasReason(policy, 'Left');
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
