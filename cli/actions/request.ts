// A user steers a rollout by creating a ReloadRequest, and the operator accepts or refuses it in
// the request's status. This file submits these requests. It also has the checks that the commands
// and the dashboard use to decide whether an action, such as a retry, is possible.

import { API_VERSION, GROUP } from '../../crds/kind.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import type { ReloadRequest, ReloadRequestSpec, RequestAction } from '../../crds/reload-request.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { requestsAt } from '../../lib/kube/client.ts';
import { type Reason, readReason, sayReasons, traitsOf } from '../../lib/model/reasons.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import { readAnswer } from '../../lib/policy/request-answer.ts';
import { type Cluster, isAllowed, MANAGER, poll, readUserField } from '../cluster/cluster.ts';
import { requireSwitchedOn } from '../cluster/service-state.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';

export type ActionFields = { readonly wave?: number; readonly reason?: string };

/** A running operator acknowledges an action at once. */
const ACK_TIMEOUT_MS = 10_000;

/**
 * Requests an action for the open rollout. A rollout is open until it has an outcome. `successText`
 * ends the success message, such as `is paused`.
 */
export async function requestAction(
  cluster: Cluster,
  policy: ReloadPolicy,
  action: RequestAction,
  fields: ActionFields,
  successText: string,
  timeoutMs = ACK_TIMEOUT_MS,
): Promise<Outcome> {
  const reloadName = openReloadName(policy);
  if (reloadName === null) {
    const advice = `pause holds no later edit. For that, set the policy's spec.paused, or run kubectl reload freeze ${policy.metadata.namespace}`;
    return refused([describeNoRollout(policy), ...(action === 'Pause' ? [advice] : [])]);
  }
  const spec = { action, rollout: policy.status?.rollout, ...fields };
  const { name, answer } = await submitRequest(cluster, policy, spec, timeoutMs);
  if (answer === null) return notAnswered(name, timeoutMs);
  return answer.refused === null
    ? done(`${reloadName} ${successText}`)
    : refused(`cannot ${action.toLowerCase()} ${reloadName}: ${answer.refused}`);
}

/** Requests a retry, an undo, or a step of a shared change. */
export async function requestRevision(
  cluster: Cluster,
  policy: ReloadPolicy,
  spec: RequestFields,
): Promise<Outcome> {
  const { name, answer } = await submitRequest(cluster, policy, spec, ACK_TIMEOUT_MS);
  if (answer === null) return notAnswered(name, ACK_TIMEOUT_MS);
  if (answer.refused !== null) return refused(`${name} is refused: ${answer.refused}`);
  const rollout = answer.rollout === undefined ? '' : `: rollout ${answer.rollout}`;
  return done(`${name} was accepted${rollout}`);
}

export type RequestFields = Omit<ReloadRequestSpec, 'policy' | 'by'>;

/**
 * Creates a ReloadRequest in the user's name, and waits for the answer. The answer is null after a
 * timeout.
 */
async function submitRequest(
  cluster: Cluster,
  target: ReloadPolicy,
  fields: RequestFields,
  timeoutMs: number,
) {
  await requireSwitchedOn(cluster, [target]);
  // The label is gone, but the operator has not resumed yet.
  if (hasReason(target, 'SwitchedOff')) throw new Error(target.status?.message);
  const { metadata: policy } = target;
  const { kube, namespace } = cluster;
  const request = {
    apiVersion: API_VERSION,
    kind: 'ReloadRequest',
    metadata: {
      generateName: `${policy.name}-${fields.action.toLowerCase()}-`,
      ownerReferences: [
        { apiVersion: API_VERSION, kind: 'ReloadPolicy', name: policy.name, uid: policy.uid },
      ],
    },
    spec: { policy: policy.name, ...fields, ...(await readUserField(cluster)) },
  };
  const created = await kube.create<ReloadRequest>(requestsAt(namespace), request, {
    query: MANAGER,
  });
  const { name } = created.metadata;
  const answer = await poll(async () => {
    const latest = await kube.get<ReloadRequest>(requestsAt(namespace, name));
    return latest && readAnswer(latest);
  }, timeoutMs);
  return { name, answer };
}

export function mayCreateRequests({ kube, namespace }: Cluster): Promise<boolean> {
  return isAllowed(kube, { namespace, verb: 'create', group: GROUP, resource: 'reloadrequests' });
}

function notAnswered(requestName: string, timeoutMs: number): Outcome {
  return refused(
    `ReloadRequest ${requestName} was created, but no operator answered within ${timeoutMs / 1000}s: the operator handles the request when it has a leader`,
  );
}

/** The wave that a person has to approve now, or null. */
export function findWaveToApprove({ reasons = [] }: ReloadPolicyStatus): number | null {
  return reasons.find(({ reason }) => reason === 'AwaitingApproval')?.wave ?? null;
}

/** Whether a user has paused the open rollout. */
export function isRolloutPaused(policy: ReloadPolicy): boolean {
  const pause = rememberedIn(policy.status).actions.find(({ verb }) => verb === 'pause');
  return openReloadName(policy) !== null && pause?.refused === null;
}

/** The name of the open rollout's Reload, such as `web-7`. Null if no rollout is open. */
export function openReloadName({ metadata, status }: ReloadPolicy): string | null {
  return status?.rollout && status.outcome === undefined
    ? `${metadata.name}-${status.rollout}`
    : null;
}

export function describeNoRollout({ metadata: { name }, status }: ReloadPolicy): string {
  return status?.rollout
    ? `no rollout of ${name} is under way: ${name}-${status.rollout} ended ${status.outcome}`
    : `${name} has had no rollout yet`;
}

/**
 * The holds that no approval or promotion ends, such as `paused by admin`. Null if there are none.
 */
export function describeRemainingHolds(policy: ReloadPolicy): string | null {
  return describeHolds(policy, isStop);
}

/** A failed rollout waits for a decision, with or without the pause. */
export function describeHoldsAfterResume(policy: ReloadPolicy): string | null {
  const stays = (it: Reason) => isStop(it) || traitsOf(it)?.kind === 'decision';
  return describeHolds(policy, (it) => it.reason !== 'RolloutPaused' && stays(it));
}

function describeHolds({ status }: ReloadPolicy, counts: (it: Reason) => boolean): string | null {
  const holds = (status?.reasons ?? []).flatMap((it) => readReason(it) ?? []).filter(counts);
  return holds.length === 0 ? null : sayReasons(holds);
}

function isStop(reason: Reason): boolean {
  return traitsOf(reason)?.kind === 'stop' || traitsOf(reason)?.kind === 'fleetStop';
}

/**
 * A failed revision. A retry request identifies it by `rollout`, the rollout in which it failed.
 */
export type Retryable = {
  readonly revision: string;
  /** 0 if the revision was undone before the first rollout. */
  readonly rollout: number;
  readonly reason: string;
  readonly message: string;
};

/**
 * The revisions that can be retried, oldest first. Under `onFailure: Pause`, the failed revision is
 * still the candidate, and is not in quarantine.
 */
export function retryableRevisions(status: ReloadPolicyStatus = {}): readonly Retryable[] {
  const { candidateRevision: revision, rollout = 0 } = status;
  const quarantined = (status.quarantined ?? []).map((it) => ({ ...it, rollout: it.rollout ?? 0 }));
  const { failed } = rememberedIn(status);
  return failed === null || revision === undefined
    ? quarantined
    : [...quarantined, { revision, rollout, reason: failed.reason, message: failed.message }];
}
