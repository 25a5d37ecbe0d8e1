import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadStatus } from '../../crds/reload.ts';
import { readReason, type ReasonCode, sayReasons } from '../../operator/plan/reasons.ts';
import { readUserField, type Cluster, MANAGER } from '../cluster/cluster.ts';
import { getPolicy, findReload, reloadPath } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { poll } from '../terminal/poll.ts';

export type ActionFields = { readonly wave?: number; readonly reason?: string };
type Status = NonNullable<ReloadPolicy['status']>;
type Acknowledged = NonNullable<Status['heard']>[number];

/** A running operator acknowledges an action at once. */
const ACK_TIMEOUT_MS = 10_000;

/**
 * Writes an action into the Reload of the open rollout, and waits for the operator to acknowledge it. `result` ends the success message,
 * such as `is paused`.
 */
export async function requestAction(
  cluster: Cluster,
  policy: ReloadPolicy,
  action: Acknowledged['verb'],
  fields: ActionFields,
  result: string,
  timeoutMs = ACK_TIMEOUT_MS,
): Promise<Outcome> {
  const reload = openReloadName(policy);
  if (reload === null) return refused(describeNoRollout(policy));
  const value = { ...fields, ...(await readUserField(cluster)) };
  // The patch replaces the whole field. A merge would keep parts of the previous request.
  await patchReload(cluster, reload, [{ op: 'add', path: `/spec/${action}`, value }]);
  const acknowledged = await poll(async () => findAcknowledgement(action, value, await readStatus(cluster, policy)), timeoutMs);
  if (acknowledged === null)
    return refused(
      `${reload} has your request, but no operator answered within ${timeoutMs / 1000}s: the operator handles the request when it has a leader`,
    );
  return acknowledged.refused === undefined
    ? done(`${reload} ${result}`)
    : refused(`${reload} refuses to ${action}: ${acknowledged.refused}; once that is mended, say it again with another --reason`);
}

/** The name of the open rollout's Reload, such as `web-7`. Null if no rollout is open. */
export function openReloadName({ metadata, status }: ReloadPolicy): string | null {
  return status?.rollout && status.outcome === undefined ? `${metadata.name}-${status.rollout}` : null;
}

export function describeNoRollout({ metadata: { name }, status }: ReloadPolicy): string {
  return status?.rollout
    ? `no rollout of ${name} is under way: ${name}-${status.rollout} ended ${status.outcome}`
    : `${name} had no rollout yet`;
}

export async function patchReload({ kube, namespace }: Cluster, reload: string, operations: readonly object[]): Promise<void> {
  await kube.patch(reloadPath(namespace, reload), operations, 'json', { query: MANAGER });
}

async function readStatus(cluster: Cluster, { metadata }: ReloadPolicy): Promise<Status> {
  return (await getPolicy(cluster, metadata.name)).status ?? {};
}

/** A request that equals an earlier one matches the earlier acknowledgement. */
function findAcknowledgement(
  action: Acknowledged['verb'],
  { wave, reason, by }: ActionFields & { by?: string },
  { heard = [] }: Status,
): Acknowledged | null {
  const isMatch = (it: Acknowledged) =>
    it.verb === action && it.wave === wave && it.reason === reason && (by === undefined || it.by === by);
  return heard.find(isMatch) ?? null;
}

type ReloadAnswer = NonNullable<ReloadStatus['answer']>;

/** Waits for `status.answer` of the Reload of an undo or a retry. `isOwnAnswer` must reject answers to older requests. */
export async function awaitAnswer(
  cluster: Cluster,
  reload: string,
  isOwnAnswer: (answer: ReloadAnswer) => boolean = () => true,
): Promise<Outcome> {
  const answer = await poll(async () => {
    const it = (await findReload(cluster, reload))?.status?.answer;
    return it !== undefined && isOwnAnswer(it) ? it : null;
  }, ACK_TIMEOUT_MS);
  if (answer === null)
    return refused(
      `${reload} has your request, but no operator answered within 10s: the operator handles the request when it has a leader`,
    );
  if (answer.refused !== undefined) return refused(`${reload} is refused: ${answer.refused}`);
  return done(answer.rollout === undefined ? `${reload} was taken up` : `${reload} was taken up: rollout ${answer.rollout}`);
}

/** An approval does not lift these holds. */
const HOLDS: ReadonlySet<ReasonCode> = new Set(['PolicyPaused', 'RolloutPaused', 'Frozen', 'WindowClosed', 'WindowInvalid']);

/** The holds that remain after an approval, such as `paused by admin`. Null if there are none. */
export function describeRemainingHolds({ status }: ReloadPolicy): string | null {
  const holds = (status?.reasons ?? []).flatMap((it) => readReason(it) ?? []).filter(({ reason }) => HOLDS.has(reason));
  return holds.length === 0 ? null : sayReasons(holds);
}
