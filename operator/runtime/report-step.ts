/** The last step of a reconcile: it tells people and tools what has happened. */

import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { keyOf } from '../../lib/kube/cache.ts';
import { codeOf, sayReasons } from '../../lib/model/reasons.ts';
import type { Plan, Progress } from '../../lib/model/situation.ts';
import { toProse } from '../../lib/policy/prose.ts';
import { editorOfRevision } from '../../lib/sources/read.ts';
import type { Recorded } from '../act/record.ts';
import { removeFailed } from '../act/restart.ts';
import type { Observed } from '../observe/observe.ts';
import {
  emitLeftOut,
  emitOn,
  emitOnEditedSources,
  emitOnWorkloads,
  newlyAcknowledged,
  statusEvents,
  transitionsOf,
} from '../report/events.ts';
import { answerRequests } from '../report/history/answer-requests.ts';
import { keepHistory } from '../report/history/history.ts';
import { takeSnapshot } from '../report/metrics/policy-metrics.ts';
import { rolloutSpans, stageOf } from '../report/traces/spans.ts';
import { encryptFailedLog } from './app-log.ts';
import type { Context } from './context.ts';
import type { Proposal } from './keep-step.ts';
import { writeStableCopies } from './stable-copies.ts';

/** Passes the recorded change on. The next reconcile does not see it as a change any more. */
export async function reportChange(
  { observed, planned }: Proposal,
  { policy, status }: Recorded,
  context: Context,
): Promise<void> {
  context.gates.keep(policy, planned.measure);
  // If the policy was deleted meanwhile, nothing would remove its metrics again.
  if (context.policies.get(keyOf(policy)) !== undefined)
    updateMetrics(observed, planned, status, context);
  trace(observed, planned.progress, context);
  await emitEvents(observed, planned, status, context);
}

/**
 * Updates the objects that follow from the status. After an error, the next reconcile catches up.
 */
export async function reportState(
  { observed, planned }: Proposal,
  { policy }: Recorded,
  context: Context,
): Promise<void> {
  await removeFailed(observed, planned.exempted, context);
  await encryptFailedLog(observed, context);
  await answerRequests(observed, planned, context);
  await keepHistory(observed, policy, planned.progress, context);
  if (observed.situation.isObserving !== true && context.isLabelled(policy.metadata.namespace))
    await writeStableCopies(observed, planned.progress, context);
  await emitLeftOut(observed.policy, observed.selected, context);
}

function trace(
  { policy, situation }: Observed,
  after: Progress,
  { traces, cache, reloads }: Context,
): void {
  if (traces === null) return;
  const { uid, namespace, name } = policy.metadata;
  const reload = reloads.get(`${namespace}/${name}-${situation.progress?.rollout}`);
  const change = reload?.status?.change ?? reload?.spec.change;
  const stage = cache.stages.get(uid) ?? null;
  traces.add(rolloutSpans({ policy: policy.metadata, situation, after, stage, change }));
  cache.stages.set(uid, stageOf(after, stage, situation.now));
}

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
async function emitEvents(
  observed: Observed,
  { progress, answer }: Plan,
  status: ReloadPolicyStatus,
  context: Context,
): Promise<void> {
  const { log } = context;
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
  const editor = editorOfRevision(reading, candidate);
  const events = [
    ...transitionsOf(before, progress, answer, editor, status.memory?.summary).map((it) => ({
      ...it,
      message: toProse(it.message, progress, status.memory),
    })),
    ...statusEvents(policy.status ?? {}, status),
  ];
  // A new reason to wait gets no Event, so it is only logged.
  if (events.length === 0 && !isDeepStrictEqual(before?.reasons, reasons))
    log.info(fields, 'the reason changed');
  for (const event of events) {
    const level = event.type === 'Warning' ? 'warn' : 'info';
    log[level]({ ...fields, event: event.reason }, event.message);
    await emitOn(policy, event, context);
    await emitOnEditedSources(observed, rollout, event, context);
    await emitOnWorkloads(observed, event, context);
  }
}
