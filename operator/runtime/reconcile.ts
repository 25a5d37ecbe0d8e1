/**
 * One reconcile of a policy: observe, plan, keep, record, act and report. ARCHITECTURE.md explains
 * each step.
 */

import { isKube } from '../../lib/kube/errors.ts';
import { hasLeftPods } from '../../lib/model/progress.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { earliest } from '../../lib/model/words.ts';
import { dependsOnWorkloads } from '../../lib/policy/read-policy.ts';
import { record } from '../act/record.ts';
import { nextRenewalAt } from '../act/renew-fences.ts';
import { limitSlots } from '../act/restart.ts';
import { tellSeen } from '../act/tell-seen.ts';
import { findShrunkSets, writeSets } from '../act/write-bounds.ts';
import { SecretsUnknownError } from '../observe/installation/rights.ts';
import { type Observed, observe } from '../observe/observe.ts';
import { liveRevision } from '../plan/state/index.ts';
import { isTooEarlyToResume, plan } from '../plan/steps/index.ts';
import { act, markUnfinished } from './act-step.ts';
import { withLogCommands } from './app-log.ts';
import type { Context } from './context.ts';
import { keep, type Proposal, prepareNamespace } from './keep-step.ts';
import { reportChange, reportState } from './report-step.ts';
import { withoutStaleRequests } from './stale-requests.ts';
import { awaitSecrets, holdUnreadable, stayOff } from './unreadable-state.ts';

/**
 * A stored copy of a source cannot be deleted while a terminating pod refers to it. The deletion is
 * tried again after this time.
 */
const CLEANUP_RETRY_MS: Millis = 2_000;
/** The pause while it is too early to resume after `kubectl reload on`. */
const RESUME_RETRY_MS: Millis = 2_000;
/** The pause while a watch is interrupted. */
const WATCH_RETRY_MS: Millis = 1_000;

/**
 * Reconciles the policy `namespace/name`.
 *
 * Returns the time of the next reconcile in ms since 1970, or null if only a change needs one. The
 * queue retries after an error.
 */
export async function reconcile(key: string, context: Context): Promise<Millis | null> {
  const entry = context.policies.get(key);
  if (entry?.kind !== 'policy') return null;
  const { policy, stateFault } = entry;
  const { namespace, uid } = policy.metadata;
  if (context.isOff(namespace)) {
    await stayOff(context.cache.newest(policy), context);
    return null;
  }
  markUnfinished(uid, context);
  if (stateFault !== undefined) {
    await holdUnreadable(policy, stateFault, context);
    return null;
  }
  // Only the workload's shape says whether its pods may be replaced. The analysis ends with a
  // reconcile.
  if (dependsOnWorkloads(entry) && context.isAnalysisPending(namespace)) return null;
  // A canary may have failed while the watch was away, so its bake must not pass on the cached
  // pods. After a restore of etcd, the other caches are wrong, too.
  if (!context.sees.isCurrent(namespace)) return context.now() + WATCH_RETRY_MS;
  try {
    return await runSteps(key, context);
  } catch (error) {
    if (!(error instanceof SecretsUnknownError)) throw error;
    return await awaitSecrets(context.cache.newest(policy), error, context);
  } finally {
    context.fleets.release(uid);
  }
}

/** This process may freeze at any `await`, and another replica may lead by then. */
async function runSteps(key: string, context: Context): Promise<Millis | null> {
  const { lead } = context;

  // 1. Observe the sources and the pods.
  const seen = await observe(key, context);
  if (seen === null) return null;
  // This comes before any write, because the API server may fail at each of them.
  await tellSeen(seen, context);
  if (isTooEarlyToResume(seen.situation)) return context.now() + RESUME_RETRY_MS;
  const observed = await withoutStaleRequests(withLogCommands(seen), context);
  const { now } = observed.situation;

  // 2. Plan the next step of the rollout.
  const proposal = propose(observed, context);
  context.cache.hasFreeEdit.set(observed.policy.metadata.uid, hasFreeEdit(proposal));

  // 3. Keep the revisions that the plan needs.
  const kept = await keep(proposal, context);
  const { pinnable, planned } = kept;
  if (!lead.isLeading()) return null;
  if (!(await prepareNamespace(kept, context))) return now + CLEANUP_RETRY_MS;

  // 4. Record the plan. A crash after this repeats an assignment, and never forgets a wave.
  const recorded = await record(pinnable, planned, context).catch(async (error: unknown) => {
    limitSlots(pinnable.policy.metadata.uid, pinnable, planned, context);
    // A conflict means that the observed status was outdated, so no ReplicaSet is sized by it.
    if (!isKube(error, 'Conflict'))
      await writeSets(pinnable, findShrunkSets(pinnable.situation), context);
    throw error;
  });
  if (recorded === null || !lead.isLeading()) return null;

  // 5. Act. A rollback must not wait for an Event.
  const [acted] = await Promise.allSettled([act(pinnable, planned, context)]);
  if (!lead.isLeading()) return null;

  // 6. Report, even if acting has failed. The next reconcile would not report this change.
  await reportChange(kept, recorded, context);
  if (acted.status === 'rejected') throw acted.reason;
  if (hasLeftPods(planned.progress)) return null;
  await reportState(kept, recorded, context);

  const renewAt = nextRenewalAt(recorded.status, now);
  return earliest([planned.wakeAt, recorded.requeueAt, acted.value, renewAt, kept.probeKnownAt]);
}

/** This does not yield, so two reconciles never take the same room in their fleet. */
function propose(seen: Observed, { fleets }: Context): Proposal {
  const observed = { ...seen, situation: fleets.withAnswers(seen.policy, seen.situation) };
  const planned = plan(observed.situation);
  fleets.claim(observed.policy, planned);
  return { observed, planned };
}

/**
 * The sources have a free edit that the status does not know yet. For example, the status says that
 * r2 is refused, web-config has r3, and the status cannot be written. New pods may read r3.
 */
function hasFreeEdit({ observed, planned }: Proposal): boolean {
  const sourceRevision = liveRevision(observed.situation.source);
  if (sourceRevision === null || sourceRevision === observed.policy.status?.sourceRevision)
    return false;
  return (planned.progress.edit?.verdict ?? 'free') === 'free';
}
