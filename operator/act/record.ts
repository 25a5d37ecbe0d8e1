import { isDeepStrictEqual } from 'node:util';
import { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isReplacing } from '../../lib/inject/claim.ts';
import { usersOf } from '../../lib/inject/identity.ts';
import { joinBounds } from '../../lib/kube/namespace-limits.ts';
import { policiesAt } from '../../lib/kube/paths.ts';
import type { Observed } from '../observe/observe.ts';
import { maxFilesIn } from '../../lib/sources/content.ts';
import { countJobPods, whyLeftOut } from '../observe/selected-pods.ts';
import type { Exemption } from '../plan/exemptions.ts';
import type { Millis, Plan } from '../plan/situation.ts';
import { type StatusFacts, buildStatus } from '../../lib/policy/status.ts';
import type { Context } from '../runtime/context.ts';

/** `policy`: the policy after the write. `requeueAt`: when postponed counts are due to be written, or null. */
export type Recorded = { readonly policy: ReloadPolicy; readonly requeueAt: Millis | null };

type PatchedPolicy = { readonly metadata: { readonly resourceVersion: string }; readonly status: unknown };

/** Between rollouts, changed counts are written at most once in this time. During a rollout, they are written only with another change. */
const COUNTS_INTERVAL_MS: Millis = 10_000;

/**
 * Writes the plan's progress to the status, if it changed. Throws a KubeError if the spec or the status changed since it was read. The reconcile then ends, and
 * nothing is published.
 */
export async function record(
  observed: Observed,
  { progress, assignments, wakeAt, gates }: Plan,
  exemptions: readonly Exemption[],
  context: Context,
): Promise<Recorded> {
  const { policy, situation, contents } = observed;
  const before = policy.status;
  // The epoch is the Lease's count of leader changes. A higher one means that a newer leader wrote the status, or that the Lease was recreated.
  // Only the holder of the Lease can raise its count, so a deposed leader stops here.
  if (before?.epoch !== undefined && before.epoch > context.lead.transitions()) await context.lead.raiseAbove(before.epoch);

  const activeRevisions = [progress.stable, progress.candidate];
  const facts: StatusFacts = {
    progress,
    ...observed.judged,
    epoch: context.lead.transitions(),
    digestKey: context.revisions.digestKey,
    // An immediate requeue is not shown in the status.
    wakeAt: wakeAt !== null && wakeAt > situation.now ? wakeAt : null,
    revisions: activeRevisions.flatMap(
      (name) => contents.find((it) => it.name === name) ?? before?.revisions?.find((it) => it.name === name) ?? [],
    ),
    observed: observed.observedSources,
    files: maxFilesIn(contents),
    pods: situation.pods,
    leftOut: { jobs: countJobPods(observed.selected), whyOf: (pod) => whyLeftOut(pod, observed) },
    restless: observed.restless,
    unseen: unseenSecrets(observed, context.sees),
    otherWorkloads: observed.otherWorkloads,
    users: usersOf(policy, observed.selected),
    exemptions,
    containerBounds: isReplacing(policy) ? {} : joinBounds(context.limitRanges.list(policy.metadata.namespace)),
    assignments,
    gates,
    now: situation.now,
  };
  const status = buildStatus(facts, before);
  if (needsWrite(before, status)) return await write(status);
  const countsOf = (each: ReloadPolicyStatus | undefined) => JSON.stringify([each?.pods, each?.edits]);
  if (progress.candidate !== null || countsOf(before) === countsOf(status)) return { policy, requeueAt: null };
  const due = (context.cache.wroteAt(policy.metadata.uid) ?? 0) + COUNTS_INTERVAL_MS;
  return situation.now >= due ? await write(status) : { policy, requeueAt: due };

  async function write(next: ReloadPolicyStatus): Promise<Recorded> {
    const { metadata } = policy;
    const { namespace, name, uid, generation } = metadata;
    const tests = Object.entries({
      '/metadata/uid': uid,
      '/metadata/generation': generation,
      ...statusPreconditions(observed.statusRead),
    }).map(([path, value]) => ({ op: 'test', path, value }));
    const operations = [...tests, { op: 'add', path: '/status', value: next }];
    const answer = await context.kube.patch<PatchedPolicy>(policiesAt(namespace, name, 'status'), operations, 'json');
    const { resourceVersion } = answer.metadata;
    const written = { ...policy, metadata: { ...metadata, resourceVersion }, status: ReloadPolicyStatus.parse(answer.status) };
    context.cache.wrote(written, context.now());
    return { policy: written, requeueAt: null };
  }
}

/**
 * The fields that the patch tests, to detect a concurrent write. A test of resourceVersion would let frequent annotation writes block every status write. A test
 * of the whole status would fail on fields that another operator version wrote.
 */
function statusPreconditions(status: ReloadPolicyStatus | undefined): Readonly<Record<string, unknown>> {
  if (status === undefined) return { '/status': null };
  const { epoch, observedGeneration, phase, message, stableRevision, candidateRevision, rollout, wave } = status;
  const testedFields = { epoch, observedGeneration, phase, message, stableRevision, candidateRevision, rollout, wave };
  return Object.fromEntries(Object.entries(testedFields).map(([field, value]) => [`/status/${field}`, value ?? null]));
}

/** A policy that names no sources leaves out Secrets that the operator may not see. */
function unseenSecrets({ references, policy }: Observed, { secrets }: Context['sees']): readonly string[] {
  if (references === null || secrets(policy.metadata.namespace)) return [];
  return [...references].flatMap((ref) => (ref.startsWith('Secret/') ? [ref.slice('Secret/'.length)] : [])).toSorted();
}

/** Counts, wake times and the epoch do not cause a write by themselves. */
function needsWrite(before: ReloadPolicyStatus | undefined, after: ReloadPolicyStatus): boolean {
  // The comparison is by value, because the API server orders keys differently.
  return !isDeepStrictEqual(significantFields(before), significantFields(after));
}

/** The fields whose change is written at once. The grouping has no meaning. */
function significantFields(status: ReloadPolicyStatus | undefined) {
  if (status === undefined) return null;
  const { phase, reasons, stableRevision, candidateRevision, rollout, outcome, wave, startedAt, bakeStartedAt, trialStartedAt } = status;
  return [
    [
      status.observedGeneration,
      phase,
      reasons,
      stableRevision,
      candidateRevision,
      rollout,
      outcome,
      wave,
      startedAt,
      bakeStartedAt,
      trialStartedAt,
    ],
    [
      status.startedBy,
      status.failed,
      status.forgiven,
      status.heard,
      status.undone,
      status.templates,
      // How many pods started on an edit is a count.
      (status.edits ?? []).map(({ pods: _pods, ready: _ready, ...edit }) => edit),
      status.renewed,
      status.restless,
      status.request,
      status.digestKey,
      status.otherWorkloads,
    ],
    // A gate that compares errors has new rates every 10 s.
    (status.gates ?? []).filter(({ rates }) => rates !== undefined),
    status.users ?? [],
    status.containerBounds ?? {},
    (status.exemptions ?? []).map(({ template, handle, verdict }) => [template, handle, verdict]),
    (status.waves ?? []).map(({ upTo, openedAt, passedAt }) => [upTo, openedAt, passedAt]),
    (status.quarantined ?? []).map(({ revision }) => revision),
    (status.observedSources ?? []).map(({ kind, name, resourceVersion }) => [kind, name, resourceVersion]),
    (status.conditions ?? []).map(({ type, status: holds, message }) => [type, holds, message]),
  ];
}
