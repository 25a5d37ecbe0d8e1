/**
 * Writes the result of a reconcile to the policy's status. The status is the operator's only
 * memory, so this comes before any action.
 */

import { isDeepStrictEqual } from 'node:util';
import { MEMORY_VERSION, readMemory } from '../../crds/memory.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { alwaysReplacesPods, hasChosenHandle, isGenerated } from '../../lib/inject/claim.ts';
import { usersOf } from '../../lib/inject/identity.ts';
import { policiesAt } from '../../lib/kube/client.ts';
import { nullIf } from '../../lib/kube/errors.ts';
import { FINDINGS } from '../../lib/model/public-status.ts';
import type { Millis, Plan, Progress } from '../../lib/model/situation.ts';
import { earliest, latest } from '../../lib/model/words.ts';
import { findFleetMistake } from '../../lib/policy/fleet-membership.ts';
import { hasPinOrSidecar } from '../../lib/policy/plan-role-binding.ts';
import { buildStatus, type StatusFacts } from '../../lib/policy/policy-status.ts';
import { FEW_FILES, maxFilesIn } from '../../lib/sources/content.ts';
import { joinBounds } from '../../lib/workloads/namespace-limits.ts';
import { isOtherOwner } from '../../lib/workloads/pod-owner.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { warnOfDeadline } from '../../lib/workloads/replica-sets.ts';
import { sayAutoscaling } from '../../lib/workloads/sidecar-share.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import type { Observed } from '../observe/observe.ts';
import { countJobPods, isTargetPod, whyLeftOut } from '../observe/pods/selected-pods.ts';
import { sayDifferentVerdicts } from '../observe/policies/other-policies.ts';
import { newestTemplates, templateOfPod } from '../observe/workloads/observe-workloads.ts';
import { liveRevision } from '../plan/state/index.ts';
import { judgeStatus, type StatusInput } from '../plan/status/index.ts';
import type { ActContext } from './act-context.ts';
import { acceptsUndo } from './advised-requests.ts';
import { findHandleFaults } from './check-handles.ts';
import { buildSourceTable, findRefusedChecksums } from './record-sources.ts';
import { renewFences } from './renew-fences.ts';
import { collectNotes } from './rollout-notes.ts';

export type Recorded = {
  /** The policy as the API server has it after the write. */
  readonly policy: ReloadPolicy;
  /** Newer than `policy.status` if the write was postponed. */
  readonly status: ReloadPolicyStatus;
  /** When the status next changes by itself, or a postponed write is due. */
  readonly requeueAt: Millis | null;
};

type PatchedPolicy = {
  readonly metadata: { readonly resourceVersion: string };
  readonly status: unknown;
};

/**
 * Counts, and messages that contain counts, are written at most once in this time. Otherwise the
 * number of writes would grow with the number of pods.
 */
const COUNTS_INTERVAL_MS: Millis = 10_000;
/** The most workloads, users and exemptions that the memory keeps. */
const LISTED_MAX = 20;
const EXEMPTIONS_MAX = 10;
const TEMPLATES_MAX = 50;

/**
 * Writes the plan's progress to the status, if it changed. Throws a KubeError if the spec or the
 * status changed since it was read. The reconcile then ends, and nothing is published. Returns null
 * if the policy is gone.
 */
export async function record(
  observed: Observed,
  planned: Plan,
  context: ActContext,
): Promise<Recorded | null> {
  const { policy, situation, contents, reading } = observed;
  const { progress, assignments, gates } = planned;
  const before = policy.status;
  // The epoch is the Lease's count of leader changes. A higher epoch in the status means that a
  // newer leader wrote it, or that the Lease was recreated. Only the holder of the Lease can raise
  // the count, so `raiseAbove` throws in a replica that is no longer the leader.
  const epoch = before?.memory?.epoch ?? 0;
  if (epoch > context.lead.transitions()) await context.lead.raiseAbove(epoch);

  const activeRevisions = [progress.stable, progress.candidate];
  const findRevision = (name: string | null) =>
    contents.find((it) => it.name === name) ?? before?.revisions?.find((it) => it.name === name);
  const input = collectStatusInput(observed, context);
  const wasWanted =
    (before?.candidateRevision ?? before?.stableRevision) ===
    (progress.candidate ?? progress.stable);

  const publicStatus = judgeStatus(situation, progress, {
    ...input,
    lastRead: reading.kind === 'unknown' ? situation.lastRead : undefined,
    lastVerdicts: wasWanted ? before?.verdicts : undefined,
    acceptsUndo: () =>
      acceptsUndo(observed, progress, context.reloads.list(policy.metadata.namespace)),
  });
  const facts: StatusFacts = {
    metadata: policy.metadata,
    progress,
    ...observed.judged,
    memory: buildMemory(observed, planned, input, context),
    revisions: activeRevisions.flatMap((name) => findRevision(name) ?? []),
    observed: observed.observedSources,
    deliveries: input.deliveries,
    pods: situation.pods,
    sourceRevision: situation.lastRead,
    departing: input.departing.length,
    publicStatus,
    assignments,
    gates,
    now: situation.now,
  };
  const status = buildStatus(facts, before);
  const { changesAt } = publicStatus;
  // A change of counts alone is written at most every 10 s. The comparison is by value: the API
  // server reorders keys.
  if (isDeepStrictEqual(urgentFields(observed.statusRead), urgentFields(status))) {
    if (isDeepStrictEqual(throttledFields(before), throttledFields(status)))
      return { policy, status, requeueAt: changesAt };
    const due = (context.cache.wroteAt(policy.metadata.uid) ?? 0) + COUNTS_INTERVAL_MS;
    if (situation.now < due) return { policy, status, requeueAt: earliest([due, changesAt]) };
  }
  // NotFound is expected: deleting a workload starts a reconcile, and also deletes its generated
  // policy.
  const updated = await writeStatus(status, observed, context).catch(nullIf('NotFound'));
  return updated && { policy: updated, status, requeueAt: changesAt };
}

/** Builds `status.memory`, except for the planner's progress. crds/memory.ts has the schema. */
function buildMemory(
  observed: Observed,
  { progress, exempted, untriedTemplates, fencedTemplates, fleet }: Plan,
  input: StatusInput,
  context: ActContext,
): StatusFacts['memory'] {
  const { policy, situation, contents } = observed;
  const files = maxFilesIn(contents);
  const chosen = policy.status?.memory?.chosen;
  // A freeze must not cause a write for each policy that is at rest.
  const isHeldByClusterFreeze =
    context.freezes.get(context.namespace) != null &&
    progress.reasons.some(({ reason }) => reason === 'Frozen');
  const hasSidecarFailed =
    observed.deliveries?.isAutoAsked &&
    (exempted.hasSidecarFailed ?? policy.status?.memory?.hasSidecarFailed);
  return {
    // An operator of version 1 can work out the table again, unless a version is revoked or lost.
    version: observed.revoked.length > 0 ? MEMORY_VERSION : 1,
    ...(situation.blockedWebhookPort !== undefined && { isWebhookBlocked: true }),
    epoch: context.lead.transitions(),
    digestKey: context.revisions.keyFingerprint(policy.metadata.namespace),
    ...(files > FEW_FILES && { files }),
    sources: buildSourceTable(observed, progress, context.webhookToken),
    revoked: observed.revoked.filter(({ kind }) => kind !== 'ConfigMap'),
    ...(fleet && { fleet }),
    ...collectNotes(observed, progress, context.cache.probeLookups.get(policy.metadata.uid)),
    remarks: [input.otherVerdict, input.unreadEntry].filter((it) => it != null),
    ...(isHeldByClusterFreeze && { frozenNamespace: context.namespace }),
    ...(situation.harm && { harm: situation.harm }),
    ...(chosen && { chosen }),
    ...(observed.succession.remembered && { workloads: observed.succession.remembered }),
    holds: renewFences(observed, fencedTemplates, context.cache.unmoved.get(policy.metadata.uid)),
    templates: listKnownTemplates(observed).filter((name) => !untriedTemplates?.includes(name)),
    refusedChecksums: findRefusedChecksums(observed, progress),
    otherWorkloads: observed.otherWorkloads.toSorted().slice(0, LISTED_MAX),
    users: usersOf(policy, observed.selected).slice(0, LISTED_MAX),
    exemptions: exempted.exemptions.slice(0, EXEMPTIONS_MAX),
    ...(hasSidecarFailed && { hasSidecarFailed }),
    containerBounds: alwaysReplacesPods(policy)
      ? {}
      : joinBounds(context.limitRanges.list(policy.metadata.namespace)),
  };
}

/** Replaces the status. The patch fails if the policy has changed since it was read. */
async function writeStatus(
  next: ReloadPolicyStatus,
  observed: Observed,
  context: ActContext,
): Promise<ReloadPolicy> {
  const { policy } = observed;
  // Check that the memory can be read back. Throwing only causes a retry, while storing invalid
  // memory would stop the policy until a person repairs it.
  const { fault } = readMemory(next.memory ?? {});
  if (fault !== null) throw new Error(`the new status.memory is not valid: ${fault}`);
  const { metadata } = policy;
  const { namespace, name, uid, generation } = metadata;
  const expected = {
    '/metadata/uid': uid,
    '/metadata/generation': generation,
    ...statusPreconditions(observed.statusRead),
  };
  const tests = Object.entries(expected).map(([path, value]) => ({ op: 'test', path, value }));
  const writes = (observed.statusRead?.memory?.writes ?? 0) + 1;
  const statusToWrite = { ...next, memory: { ...next.memory, writes } };
  const operations = [...tests, { op: 'add', path: '/status', value: statusToWrite }];
  const answer = await context.kube.patch<PatchedPolicy>(
    policiesAt(namespace, name, 'status'),
    operations,
    'json',
  );
  const { resourceVersion } = answer.metadata;
  const written = {
    ...policy,
    metadata: { ...metadata, resourceVersion },
    status: ReloadPolicyStatus.parse(answer.status),
  };
  context.cache.wrote(written, context.now());
  return written;
}

const TESTED_FIELDS = [
  'observedGeneration',
  'phase',
  'message',
  'stableRevision',
  'candidateRevision',
  'rollout',
  'wave',
] as const;

/**
 * The fields that the patch tests, to detect a concurrent write. A test of resourceVersion would
 * let frequent annotation writes block every status write. A test of the whole status would fail on
 * fields that another operator version wrote.
 */
function statusPreconditions(
  status: ReloadPolicyStatus | undefined,
): Readonly<Record<string, unknown>> {
  if (status === undefined) return { '/status': null };
  const { memory, message = '' } = status;
  // The API server compares JSON as text, and escapes some characters only in its own copy. A test
  // of such a message would never hold.
  const mayBeEscaped = /[^ -~]|[<>&]/.test(message);
  const tested = TESTED_FIELDS.filter((field) => field !== 'message' || !mayBeEscaped);
  // The API server cannot test a field of an object that is absent.
  const counters =
    memory === undefined
      ? { memory }
      : { 'memory/epoch': memory.epoch, 'memory/writes': memory.writes };
  const values = [...tested.map((field) => [field, status[field]]), ...Object.entries(counters)];
  return Object.fromEntries(values.map(([field, value]) => [`/status/${field}`, value ?? null]));
}

/**
 * Collects what the status says beside the rollout: which pods serve, which of them the policy
 * protects, and why not the others.
 */
function collectStatusInput(observed: Observed, context: ActContext): StatusInput {
  const { sees, policies, gates } = context;
  const { policy, situation, selected, addresses, references, restless, reading } = observed;
  // A policy with a conflict has no pods.
  const vitals = situation.pods.length === 0 ? [] : selected.filter(isTargetPod);
  const departing = selected.filter(isBeingRemoved);
  const unmanaged = new Set(situation.pods.filter((pod) => !pod.managed).map(({ uid }) => uid));
  // A pod that has only inline config needs no pin.
  const needsNoPin = isGenerated(policy) && policy.spec.sources.length === 0;
  const isGuarded = (pod: Pod) => {
    if (unmanaged.has(pod.uid)) return false;
    const hasSidecar = addresses.has(pod.uid);
    const isPinned = pod.slot !== undefined;
    const isManagedAndBeingRemoved = pod.managed && isBeingRemoved(pod);
    return needsNoPin || hasSidecar || isPinned || isManagedAndBeingRemoved;
  };
  // A policy that names no sources leaves out Secrets that the operator may not see.
  const unseen = [...(references ?? [])].filter(
    (ref) => ref.startsWith('Secret/') && !sees.secrets(policy.metadata.namespace),
  );
  const fleetLabels = context.fleetLabelsOf(policy.metadata.namespace);
  const fleetMistake = findFleetMistake(fleetLabels, context.classOf);
  return {
    vitals,
    departing,
    unguarded: new Set(
      [...vitals, ...departing].filter((pod) => !isGuarded(pod)).map(({ uid }) => uid),
    ),
    handleFaults: findHandleFaults(observed, context),
    unprobed: new Set(vitals.filter(({ isUnprobed }) => isUnprobed).map(({ uid }) => uid)),
    withOldCommand: observed.withOldCommand,
    awaitingSidecar: observed.awaitingSidecar,
    unsafeToRestart: observed.unsafeToRestart,
    leftoverPins: observed.leftoverPins,
    startupSources: observed.startupSources,
    editedAt: reading.kind === 'present' ? latest([...reading.editedAt.values()]) : undefined,
    signal: policy.spec.handle.signal?.signal,
    hasAskedForReloads: !hasChosenHandle(policy) && !alwaysReplacesPods(policy),
    namespace: policy.metadata.namespace,
    pinCommand: `kubectl reload pin ${policy.metadata.name} -n ${policy.metadata.namespace}`,
    whyLeftOut: (pod) => whyLeftOut(pod, observed),
    missingTarget: findMissingTarget(observed, context),
    jobs: countJobPods(selected),
    autoscaling: sayAutoscaling(
      vitals,
      context.autoscalers.list(policy.metadata.namespace),
      joinBounds(context.limitRanges.list(policy.metadata.namespace)),
    ),
    unreadEntry: context.fleets.sayUnreadEntry(fleetLabels.name),
    otherVerdict: sayDifferentVerdicts(policy, { policies }),
    unseen: unseen.map((ref) => ref.slice('Secret/'.length)).toSorted(),
    restless,
    deliveries: observed.deliveries?.sources ?? [],
    hasSources: policy.spec.sources.length > 0,
    mistake: observed.deliveries?.mistake ?? observed.ignoredLive,
    warnings: [
      ...(fleetMistake === null ? [] : [fleetMistake]),
      ...(observed.ignoredUrgency ? [`the edit is not urgent: ${observed.ignoredUrgency}`] : []),
      ...gates.warnOfServers(policy),
      ...situation.workloads.flatMap(({ name }) =>
        warnOfDeadline(policy.spec, name, observed.workloadOf(name)?.deadlineSeconds ?? Infinity, {
          isInFleet: fleetLabels.name !== '',
        }),
      ),
    ],
  };
}

/** A workload at zero replicas is not missing. We know other owners only by their pods. */
function findMissingTarget(
  { policy, situation }: Observed,
  context: ActContext,
): StatusInput['missingTarget'] {
  // Kubernetes deletes a generated policy with its workload.
  if (situation.workloads.length > 0 || isGenerated(policy)) return undefined;
  const { workload } = policy.spec.targets;
  if (workload === undefined || isOtherOwner(workload)) return {};
  const id = workloadId(workload.kind, workload.name);
  return context.workloadOf(policy.metadata.namespace, id) ? undefined : { workload: id.key };
}

/** The pod still serves, though it is detached or terminating. */
function isBeingRemoved(pod: Pod): boolean {
  return pod.readySince !== undefined && pod.isJob !== true && !isTargetPod(pod);
}

/** The fields whose changes are written at most once in COUNTS_INTERVAL_MS. */
function throttledFields(status: ReloadPolicyStatus = {}) {
  const { pods, verdicts, reads, failedPods, conditions, gates, memory } = status;
  return [pods, verdicts, reads, failedPods, conditions, gates, memory?.progress?.['edits']];
}

/**
 * The status without the fields that cause no write by themselves: counts, measurements, the epoch,
 * and the time of the last progress.
 */
function urgentFields(status: ReloadPolicyStatus | undefined) {
  const {
    pods: _pods,
    reads: _reads,
    verdicts = [],
    failedPods: _failedPods,
    message: _message,
    ...uncounted
  } = status ?? {};
  const {
    reasons = [],
    conditions = [],
    gates = [],
    waves = [],
    memory = {},
    ...others
  } = uncounted;
  const { epoch: _epoch, writes: _writes, progress = {}, exemptions = [], ...otherMemory } = memory;
  const { progressedAt: _at, edits = [], ...otherProgress } = progress as Partial<Progress>;
  return [
    others,
    otherMemory,
    // `wait` reads the verdicts between rollouts. In a rollout, they change with each pod.
    others.candidateRevision === undefined && verdicts.map(({ reason }) => reason),
    // A finding is compared by its code alone, because its text may contain counts.
    reasons.map((it) => FINDINGS.find((code) => code === it.reason) ?? it),
    conditions.map(({ message: _text, ...condition }) => condition),
    otherProgress,
    // Only gates that compare error rates are written at once. Their rates change every 10 s.
    gates.filter(({ rates }) => rates !== undefined),
    waves.map(({ pods: _reached, ...wave }) => wave),
    edits.map(({ pods: _started, ready: _ready, ...edit }) => edit),
    exemptions.map(({ template, handle, verdict }) => [template, handle, verdict]),
  ];
}

/**
 * The webhook takes any other template for new while no leader answers. That includes an old one
 * without pods, which `helm rollback` may bring back with its config. If there are too many, none
 * is stored: with a partial list, the webhook would mistake the omitted ones for new.
 */
export function listKnownTemplates({
  templates,
  selected,
  situation,
}: Pick<Observed, 'templates' | 'selected' | 'situation'>): readonly string[] {
  const newest = [...newestTemplates(templates).values()].map(({ name }) => name);
  const names = new Set([...newest, ...selected.flatMap((pod) => templateOfPod(pod) ?? [])]);
  // A template whose pods all came without us stays new, until its edit is adopted.
  const { knownTemplates, source, progress } = situation;
  if (knownTemplates !== undefined && liveRevision(source) !== progress?.stable)
    for (const [name = '', pods] of Map.groupBy(selected, templateOfPod))
      if (!knownTemplates.includes(name) && !pods.some(hasPinOrSidecar)) names.delete(name);
  return names.size <= TEMPLATES_MAX ? [...names].toSorted() : [];
}
