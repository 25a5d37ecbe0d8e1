/**
 * Turns ReloadRequests into the planner's input. A ReloadRequest is an object by which a user asks
 * for one thing, as with `kubectl reload pause`. It is *open* until the operator has answered it in
 * its status.
 *
 * A reconcile picks some open requests with `nextRequests`, and reads them in two groups:
 * - `readActions`: requests that steer the rollout in progress. Each sets or withdraws an *action*:
 *   abort, pause, promote or approve.
 * - `readRevisionRequests`: Retry and Undo, which ask for a certain revision.
 */

import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { ReloadRequest, type RequestAction } from '../../../crds/reload-request.ts';
import type {
  Actions,
  Attribution,
  Progress,
  RevisionRequest,
} from '../../../lib/model/situation.ts';
import { rememberedIn } from '../../../lib/policy/policy-status.ts';
import { CACHED_METADATA } from '../../../lib/policy/read-policy.ts';
import { readAnswer } from '../../../lib/policy/request-answer.ts';
import { whyNotKept } from '../../../lib/policy/undo-target.ts';
import { latestEdit } from '../../../lib/sources/source-cache.ts';
import { pickFields } from '../../../lib/text/json.ts';
import { oneLine } from '../../../lib/text/one-line.ts';

/** The name and the uid are cut to these lengths, so that they fit into the policy's status. */
const NAME_MAX = 200;
const UID_MAX = 8;
/** A request normally has one or two field managers, but its writer can list thousands. */
const MAX_MANAGERS = 32;

type Effect = {
  /** The action that the request changes, or `revision` for a Retry or an Undo. */
  readonly on: keyof Actions | 'revision';
  /** The request takes the action back. Otherwise it sets the action. */
  readonly withdraws?: true;
};

/** What each value of a request's `spec.action` does. */
export const EFFECTS: Readonly<Record<RequestAction, Effect>> = {
  Abort: { on: 'abort' },
  Pause: { on: 'pause' },
  Resume: { on: 'pause', withdraws: true },
  Promote: { on: 'promote' },
  RevokePromotion: { on: 'promote', withdraws: true },
  Approve: { on: 'approve' },
  RevokeApproval: { on: 'approve', withdraws: true },
  Retry: { on: 'revision' },
  Undo: { on: 'revision' },
};

/** Returns the requests that one reconcile handles: the oldest open one of each queue. */
export function nextRequests(
  policy: ReloadPolicy,
  requests: readonly ReloadRequest[],
): readonly ReloadRequest[] {
  const open = requestsOf(policy, requests).filter(isOpen);
  const queues = Map.groupBy(open, (request) => chooseQueue(request, policy));
  // A request that has taken effect needs its answer first, or it would take effect again later.
  const { actions, lastAnswer } = rememberedIn(policy.status);
  const isRecorded = (it: ReloadRequest) =>
    actions.some(({ id }) => id === requestId(it)) || requestName(it) === lastAnswer?.reload;
  const older = (a: ReloadRequest, b: ReloadRequest) => (byCreation(b, a) < 0 ? b : a);
  return [...queues.values()].map((queue) => queue.find(isRecorded) ?? queue.reduce(older));
}

/**
 * Requests that affect the same thing share a queue, so a Resume never overtakes its Pause.
 * An Abort never waits behind other actions, or behind requests for other rollouts.
 */
function chooseQueue({ spec }: ReloadRequest, policy: ReloadPolicy): Effect['on'] | 'otherRollout' {
  const affected = EFFECTS[spec.action].on;
  if (affected === 'revision') return 'revision';
  const isForLatestRollout = spec.rollout === policy.status?.rollout;
  return isForLatestRollout ? affected : 'otherRollout';
}

/** Returns the policy's requests, except those that are being deleted. */
export function requestsOf(
  { metadata: { namespace, name } }: ReloadPolicy,
  requests: readonly ReloadRequest[],
): readonly ReloadRequest[] {
  return requests.filter(
    ({ metadata, spec }) =>
      metadata.namespace === namespace &&
      spec.policy === name &&
      metadata.deletionTimestamp === undefined,
  );
}

export function isOpen(request: ReloadRequest): boolean {
  return readAnswer(request) === null;
}

/**
 * Sorts the oldest request first. Timestamps have whole seconds, so the resourceVersion breaks a
 * tie.
 */
export function byCreation({ metadata: a }: ReloadRequest, { metadata: b }: ReloadRequest): number {
  const [createdA, createdB] = [a.creationTimestamp ?? '', b.creationTimestamp ?? ''];
  if (createdA !== createdB) return createdA < createdB ? -1 : 1;
  return Number(a.resourceVersion) - Number(b.resourceVersion);
}

/**
 * Identifies a request in the policy's status. A request that is recreated under the same name is a
 * new one.
 */
export function requestId({ metadata }: ReloadRequest): string {
  return metadata.uid.slice(0, UID_MAX);
}

/** The name by which the planner knows a retry or an undo, such as `web-undo-x7k2p (5c1b2c3d)`. */
export function requestName(request: ReloadRequest): string {
  return `${request.metadata.name.slice(0, NAME_MAX)} (${requestId(request)})`;
}

/** Renders a `requestName` for people: `ReloadRequest web-undo-x7k2p`. */
export function sayRequest(name: string): string {
  return `ReloadRequest ${name.split(' ')[0]}`;
}

/** Whether the request names the rollout that is in progress. */
export function isForOpenRollout({ spec }: ReloadRequest, progress: Progress | null): boolean {
  return progress !== null && progress.rollout === spec.rollout && progress.outcome === null;
}

/**
 * Returns the rollout's recorded actions, with the changes that `requests` ask for. Null if there
 * is no such request. An accepted action lives in the policy's status, so deleting its request
 * reverses nothing.
 */
export function readActions(
  requests: readonly ReloadRequest[],
  progress: Progress | null,
): Actions | null {
  const current = requests.filter((request) => isForOpenRollout(request, progress));
  if (current.length === 0) return null;
  const read = (action: keyof Actions) => readAction(action, current, progress);
  const approve = read('approve');
  return {
    abort: read('abort'),
    pause: read('pause'),
    promote: read('promote'),
    approve: approve?.wave ? { ...approve, wave: approve.wave } : null,
  };
}

/**
 * Who wants this action, and for which wave. Null if nobody does. A new request overrides the
 * record in `progress`.
 */
function readAction(
  action: keyof Actions,
  requests: readonly ReloadRequest[],
  progress: Progress | null,
) {
  const recorded = progress?.actions.findLast(({ verb }) => verb === action) ?? null;
  const request = requests.find(({ spec }) => EFFECTS[spec.action].on === action);
  if (request === undefined) return recorded;
  if (EFFECTS[request.spec.action].withdraws) return null;
  return { ...readAttribution(request), wave: request.spec.wave ?? null, id: requestId(request) };
}

/** Returns the retries and undos among `requests`. `reloads` is the history of rollouts. */
export function readRevisionRequests(
  requests: readonly ReloadRequest[],
  policy: ReloadPolicy,
  reloads: readonly Reload[],
): readonly RevisionRequest[] {
  const retriesAndUndos = requests.filter(({ spec }) => EFFECTS[spec.action].on === 'revision');
  return retriesAndUndos.map((request): RevisionRequest => {
    const { action, revision = '', rollout = null, queue } = request.spec;
    const { by, reason } = readAttribution(request);
    const common = { reload: requestName(request), revision, rollout, by, reason: reason ?? '' };
    if (action === 'Retry')
      return { ...common, kind: 'retry', missing: null, ...(queue && { queue }) };
    return { ...common, kind: 'goTo', missing: whyNotKept(revision, policy, reloads) };
  });
}

/**
 * The author is `spec.by`, which admission has verified. Without it, the author is the field
 * manager.
 */
function readAttribution(request: ReloadRequest): Attribution {
  const { by = '', reason = '' } = request.spec;
  const manager = findSpecManager(request);
  const tool = manager === undefined ? 'unknown' : `field manager ${oneLine(manager)}`;
  return { by: oneLine(by) || tool, reason: oneLine(reason) || null };
}

/** The tool that last wrote the request's spec, such as `kubectl-create`. */
function findSpecManager({ metadata: { managedFields = [] } }: ReloadRequest): string | undefined {
  const writes = managedFields
    .slice(-MAX_MANAGERS)
    .filter(({ fieldsV1 }) => fieldsV1?.['f:spec'] !== undefined);
  return latestEdit(writes)?.manager;
}

/**
 * Parses a ReloadRequest, and keeps only the metadata that the operator reads. Throws if the object
 * does not match the schema.
 */
export function stripRequest(raw: unknown): ReloadRequest {
  const request = ReloadRequest.parse(raw);
  const managedFields = [{ manager: findSpecManager(request), fieldsV1: { 'f:spec': {} } }];
  return {
    ...request,
    metadata: { ...pickFields(request.metadata, CACHED_METADATA), managedFields },
  };
}
