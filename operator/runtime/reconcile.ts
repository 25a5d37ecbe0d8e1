/** One reconcile of a policy: observe, plan, record, act and report. ARCHITECTURE.md explains each step. */

import { isDeepStrictEqual } from 'node:util';
import { isGenerated } from '../../lib/inject/claim.ts';
import { earliest } from '../../lib/model/words.ts';
import { takeSnapshot } from '../report/metrics/policy-metrics.ts';
import { forgetKept } from '../report/history/forget-kept.ts';
import { keepHistory } from '../report/history/history.ts';
import { emitEvent } from '../../lib/kube/kube-events.ts';
import { type Observed, observe } from '../observe/observe.ts';
import { encryptFailedLog, keepFailedLog, withLogCommands } from './app-log.ts';
import { lookUpFailedProbe } from './probe-lookup.ts';
import { isTooEarlyToResume, plan } from '../plan/steps/index.ts';
import { codeOf, sayReasons } from '../../lib/model/reasons.ts';
import type { Millis, Plan, Progress } from '../../lib/model/situation.ts';
import {
  emitLeftOut,
  emitOnEditedSources,
  emitOnWorkloads,
  alarmEvents,
  madeLiveEvents,
  mistakeEvents,
  skippedStageEvents,
  newlyAcknowledged,
  transitionsOf,
} from '../report/events.ts';
import { checkHandles } from '../act/check-handles.ts';
import { publish } from '../act/publish.ts';
import { nextRenewalAt } from '../act/renew-holds.ts';
import { record } from '../act/record.ts';
import { policyIn } from '../../lib/policy/read-policy.ts';
import { RETRY_MS, writeSets } from '../act/write-bounds.ts';
import { removeFailed, restart } from '../act/restart.ts';
import { editorOfRevision } from '../../lib/sources/read.ts';
import { rolloutSpans, stageOf } from '../report/traces/spans.ts';
import {
  asSourceFault,
  keepRevisions,
  labelsOf,
  usesSidecars,
  withPinnableSources,
} from './keep-revisions.ts';
import { writeStableCopies } from './stable-copies.ts';
import { withoutStaleRequests } from './stale-requests.ts';
import { SecretsUnknownError } from '../observe/installation/rights.ts';
import { awaitSecrets, holdUnreadable, stayOff } from './unreadable-state.ts';
import type { Context } from './context.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { shieldPods } from '../act/shield-pods.ts';
import { answerRequests } from '../report/history/answer-requests.ts';
import { toProse } from '../../lib/policy/prose.ts';

/** A stored copy of a source cannot be deleted while a terminating pod refers to it. The deletion is tried again after this time. */
const CLEANUP_RETRY_MS: Millis = 2_000;

/**
 * Reconciles the policy `namespace/name`:
 * 1. Observe its sources and pods.
 * 2. Plan the next step of the rollout.
 * 3. Keep the revisions that the plan needs.
 * 4. Record the plan in the policy's status.
 * 5. Act: send revisions to sidecars, or replace pods.
 * 6. Report: metrics, traces, Events and history.
 *
 * Returns the time of the next reconcile in ms since 1970, or null if only a change needs one. The queue retries after an error.
 */
export async function reconcile(key: string, context: Context): Promise<Millis | null> {
  const entry = context.policies.get(key);
  if (entry?.kind === 'policy' && context.isOff(entry.policy.metadata.namespace)) {
    await stayOff(context.cache.newest(entry.policy), context);
    return null;
  }
  markUnfinished(key, context);
  if (entry?.kind === 'policy' && entry.stateFault !== undefined) {
    await holdUnreadable(entry.policy, entry.stateFault, context);
    return null;
  }
  // Only the workload's shape says whether its pods may be replaced. The analysis ends with a reconcile.
  const needsShape = entry?.kind === 'policy' && isGenerated(entry.policy);
  if (needsShape && context.isAnalysisPending(entry.policy.metadata.namespace)) return null;
  try {
    return await runSteps(key, context);
  } catch (error) {
    if (!(error instanceof SecretsUnknownError) || entry?.kind !== 'policy') throw error;
    return await awaitSecrets(context.cache.newest(entry.policy), error, context);
  } finally {
    if (entry?.kind === 'policy') context.fleets.release(entry.policy.metadata.uid);
  }
}

async function runSteps(key: string, context: Context): Promise<Millis | null> {
  const seen = await observe(key, context);
  if (seen === null) return null;
  // A new status would forget that we were off, before the planner could look for a fix.
  if (isTooEarlyToResume(seen.situation)) return context.now() + RETRY_MS;
  const current = await withoutStaleRequests(withLogCommands(seen), context);
  const { observed, planned, unstored } = await planAndKeep(current, context);
  const pinnable = withPinnableSources(observed, planned.progress, unstored);
  const hasLeft = hasPolicyLeft(planned);

  const probeKnownAt = lookUpFailedProbe(observed, planned.progress, context);
  await keepFailedLog(observed, planned.progress, context);
  await context.gates.keepBaseline(observed.policy, planned.baseline);

  // This process may have been frozen since the reconcile began, and another replica may lead by now.
  if (!context.lead.isLeading()) return null;
  // When `mode: Leave` completes, the policy's stored objects are deleted before the status says
  // so. An unfinished cleanup is therefore repeated by the next reconcile.
  const wasActiveBefore = !hasPolicyLeft(observed.situation);
  if (hasLeft && wasActiveBefore && !(await forgetKept(observed.policy, context)))
    return observed.situation.now + CLEANUP_RETRY_MS;
  // The CA comes before the status: once the status is written, new pods get their sidecar, and the sidecar needs the CA.
  const isObserving = observed.situation.isObserving === true;
  if (!hasLeft && !isObserving && usesSidecars(observed))
    await context.publishCa(observed.policy.metadata.namespace, labelsOf(observed.reading));
  // The status is written before pods get anything: a crash between them repeats an assignment, and never forgets a wave.
  const recorded = await record(pinnable, planned, context);
  if (recorded === null) return null;
  if (!context.lead.isLeading()) return null;
  const { policy, status, requeueAt } = recorded;

  // Acting comes before reporting, because a rollback must not wait for an Event. An error is thrown
  // only after the report: the next reconcile acts again, but would not report this change.
  const [actResult] = await Promise.allSettled([act(pinnable, planned, context)]);
  if (!context.lead.isLeading()) return null;

  context.gates.keep(policy, planned.measure);
  // If the policy was deleted meanwhile, nothing would remove its metrics again.
  if (context.policies.get(key) !== undefined) updateMetrics(observed, planned, status, context);
  trace(observed, planned, context);
  await reportChange(observed, planned, status, context);
  if (actResult.status === 'rejected') throw actResult.reason;
  const tryAgainAt = actResult.value;
  // After a policy has left, nothing is kept for it.
  if (hasLeft) return null;

  await removeFailed(observed, planned.exempted, context);
  await encryptFailedLog(observed, context);
  await answerRequests(observed, planned, context);
  await keepHistory(observed, policy, planned.progress, context);
  if (!isObserving && context.isLabelled(policy.metadata.namespace))
    await writeStableCopies(observed, planned.progress, context);
  await emitLeftOut(observed.policy, observed.selected, context);
  const renewAt = nextRenewalAt(status, observed.situation.now);
  return earliest([planned.wakeAt, requeueAt, tryAgainAt, renewAt, probeKnownAt]);
}

/** `act` removes the mark. If it stays, the webhook stops relying on the leader for this policy. */
function markUnfinished(key: string, { policies, cache, now }: Context): void {
  const uid = policyIn(policies.get(key))?.metadata.uid;
  if (uid !== undefined && !cache.unfinishedSince.has(uid)) cache.unfinishedSince.set(uid, now());
}

/** A refused write to a ReplicaSet counts only against its own Deployment. */
function markFinished(uid: string, unsized: ReadonlySet<string>, { cache, now }: Context): void {
  const before = cache.unsizedSince.get(uid);
  cache.unsizedSince.set(uid, new Map([...unsized].map((it) => [it, before?.get(it) ?? now()])));
  cache.unfinishedSince.delete(uid);
}

function trace(
  { policy, situation }: Observed,
  planned: Plan,
  { traces, cache, reloads }: Context,
): void {
  if (traces === null) return;
  const { uid, namespace, name } = policy.metadata;
  const reload = reloads.get(`${namespace}/${name}-${situation.progress?.rollout}`);
  const change = reload?.status?.change ?? reload?.spec.change;
  const stage = cache.stages.get(uid) ?? null;
  traces.add(
    rolloutSpans({
      policy: policy.metadata,
      situation,
      after: planned.progress,
      stage,
      change,
    }),
  );
  cache.stages.set(uid, stageOf(planned.progress, stage, situation.now));
}

/** Sends assignments to sidecars, or replaces pods. Returns when to try again if the API server refused, or null. */
async function act(observed: Observed, planned: Plan, context: Context): Promise<Millis | null> {
  const { policy, situation } = observed;
  const { progress, restarts, forSidecars } = planned;
  const { restart: replacesAlways, restartOn } = policy.spec.handle;
  // The sources had no preflight, and the pods were compared with a stable that may be outdated.
  if (situation.wasOff) return null;
  // With `restartOn`, whether an edit replaces pods is known only for revisions that this reconcile has observed. A new revision waits for the
  // next reconcile, which comes at once. So does an edit that interrupts the adding of sidecars.
  const { stable = null, candidate = null } = situation.progress ?? {};
  const mayChangeDriver = restartOn !== undefined || observed.isAddingSidecars;
  const hasNewRevision = progress.stable !== stable || progress.candidate !== candidate;
  if (mayChangeDriver && hasNewRevision) return null;
  const { uid } = policy.metadata;
  const { cache } = context;
  context.slots.hold(uid, planned.deletions);
  // `restarts` is null only for a policy that observes. A policy with sidecars has it too.
  if (restarts === null) {
    markFinished(uid, new Set(), context);
    return null;
  }
  // If one of the next steps throws, no hold is renewed.
  cache.unmoved.set(uid, new Set(planned.heldTemplates?.map(({ owner }) => owner)));
  const tryAgainAt = await restart(observed, planned, restarts, context);
  // A ReplicaSet grows only after the webhook has the offer, which says what its pods start with.
  const unsized = await writeSets(observed, planned.sets, context);
  const sizeAgainAt = unsized.size === 0 ? null : context.now() + RETRY_MS;
  cache.unmoved.set(uid, unsized.union(findUnreplacedOwners(observed, planned, context)));
  markFinished(uid, unsized, context);
  cache.failingSince.delete(uid);
  if (replacesAlways === undefined && situation.isLeaving !== true) {
    await publish(observed, { progress, assignments: forSidecars }, context);
    checkHandles(observed, context);
  }
  const shieldAgainAt = await shieldPods(observed, planned.shielded, context);
  return earliest([tryAgainAt, sizeAgainAt, shieldAgainAt]);
}

/** The workloads that may not delete a pod, although our own delete of that pod was refused. */
function findUnreplacedOwners(
  { policy, selected }: Observed,
  { deletions }: Plan,
  { cache }: Context,
): ReadonlySet<string> {
  const unreplaced = cache.unreplaced.get(policy.metadata.uid);
  const pods = selected.filter(
    ({ uid, name }) => unreplaced?.has(uid) && deletions.get(name) === 'refused',
  );
  return new Set(pods.flatMap(({ owner }) => owner?.key ?? []));
}

/** Whether `mode: Leave` is complete: no pod has a sidecar or a pinned revision of the policy any more. */
function hasPolicyLeft({ progress }: { readonly progress: Progress | null }): boolean {
  return progress?.hasLeft ?? false;
}

/** If the plan needs a copy that cannot be stored, the planner is told so and decides again. */
async function planAndKeep(seen: Observed, context: Context) {
  const { fleets } = context;
  const observed = { ...seen, situation: fleets.withAnswers(seen.policy, seen.situation) };
  const firstPlan = plan(observed.situation);
  fleets.claim(observed.policy, firstPlan);
  const unstored = await keepRevisions(observed, firstPlan.progress, context);
  const fault = asSourceFault(observed, firstPlan.progress, unstored);
  const planned = fault === null ? firstPlan : plan({ ...observed.situation, source: fault });
  return { observed, planned, unstored };
}

/** Called after each record: the next reconcile does not see this change any more, and so would not count it. */
function updateMetrics(
  { policy, situation }: Observed,
  planned: Plan,
  status: ReloadPolicyStatus,
  { metrics }: Context,
): void {
  const { namespace, name } = policy.metadata;
  const before = situation.progress;
  const { progress } = planned;
  metrics.setPolicy(namespace, name, takeSnapshot(situation, planned, status));
  if (before !== null && before.candidate !== null && progress.rollout > before.rollout)
    metrics.rolledOut(namespace, name, 'Superseded');
  if (progress.outcome !== null && before?.outcome === null && before.rollout === progress.rollout)
    metrics.rolledOut(namespace, name, progress.outcome);
  for (const action of newlyAcknowledged(before, progress))
    metrics.acknowledged(namespace, name, action);
}

/** Writes the changes of this reconcile to the log, and as Events. */
async function reportChange(
  observed: Observed,
  { progress, answer }: Plan,
  status: ReloadPolicyStatus,
  context: Context,
): Promise<void> {
  const { kube, log, now, lead } = context;
  const { policy, reading, situation } = observed;
  const { namespace, name } = policy.metadata;
  const before = situation.progress;
  const { rollout, candidate, stable, reasons } = progress;
  const fields = {
    namespace,
    policy: name,
    rollout,
    candidate,
    stable,
    reason: codeOf(reasons),
    message: toProse(sayReasons(reasons), progress, status.memory),
  };
  const events = [
    ...transitionsOf(before, progress, answer, editorOfRevision(reading, candidate)).map((it) => ({
      ...it,
      message: toProse(it.message, progress, status.memory),
    })),
    ...alarmEvents(policy.status, status),
    ...madeLiveEvents(policy.status, status),
    ...mistakeEvents(policy.status, status),
    ...skippedStageEvents(policy.status, status),
  ];
  // A new reason to wait gets no Event, so it is only logged.
  if (events.length === 0 && !isDeepStrictEqual(before?.reasons, reasons))
    log.info(fields, 'the reason changed');
  for (const event of events) {
    log.info({ ...fields, event: event.reason }, event.message);
    await emitEvent(kube, policy, event, now(), `epoch-${lead.transitions()}`);
    await emitOnEditedSources(observed, rollout, event, context);
    await emitOnWorkloads(observed, event, context);
  }
}
