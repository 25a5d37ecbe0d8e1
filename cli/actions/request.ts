import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadStatus } from '../../crds/reload.ts';
import { readReason, type ReasonCode, sayReasons } from '../../operator/plan/reasons.ts';
import { byUser, type Cluster, MANAGER } from '../cluster/cluster.ts';
import { policyOf, reloadOf, reloadPath } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { poll } from '../terminal/poll.ts';

export type Said = { readonly wave?: number; readonly reason?: string };
type Status = NonNullable<ReloadPolicy['status']>;
type Acknowledged = NonNullable<Status['heard']>[number];

/** An operator that is there hears an action at once. */
const HEARD_MS = 10_000;

/** Says an action to the Reload of the rollout that is under way, and tells what came of it; `is`: what it is then, such as `is paused`. */
export async function say(
  cluster: Cluster,
  policy: ReloadPolicy,
  action: Acknowledged['verb'],
  said: Said,
  is: string,
  withinMs = HEARD_MS,
): Promise<Outcome> {
  const reload = underWay(policy);
  if (reload === null) return refused(nothingUnderWay(policy));
  const value = { ...said, ...(await byUser(cluster)) };
  // Replaced as a whole: a merge would keep what the last one said beside it.
  await patch(cluster, reload, [{ op: 'add', path: `/spec/${action}`, value }]);
  const acknowledged = await poll(async () => answerTo(action, value, await statusOf(cluster, policy)), withinMs);
  if (acknowledged === null)
    return refused(
      `${reload} has your request, but no operator answered within ${withinMs / 1000}s: the operator handles the request when it has a leader`,
    );
  return acknowledged.refused === undefined
    ? done(`${reload} ${is}`)
    : refused(`${reload} refuses to ${action}: ${acknowledged.refused}; once that is mended, say it again with another --reason`);
}

/** The name of the Reload; null where none can be spoken to. */
export function underWay({ metadata, status }: ReloadPolicy): string | null {
  return status?.rollout && status.outcome === undefined ? `${metadata.name}-${status.rollout}` : null;
}

export function nothingUnderWay({ metadata: { name }, status }: ReloadPolicy): string {
  return status?.rollout
    ? `no rollout of ${name} is under way: ${name}-${status.rollout} ended ${status.outcome}`
    : `${name} had no rollout yet`;
}

export async function patch({ kube, namespace }: Cluster, reload: string, operations: readonly object[]): Promise<void> {
  await kube.patch(reloadPath(namespace, reload), operations, 'json', { query: MANAGER });
}

async function statusOf(cluster: Cluster, { metadata }: ReloadPolicy): Promise<Status> {
  return (await policyOf(cluster, metadata.name)).status ?? {};
}

/** What was said already in the same words is answered already. */
function answerTo(action: Acknowledged['verb'], { wave, reason, by }: Said & { by?: string }, { heard = [] }: Status): Acknowledged | null {
  const isIt = (it: Acknowledged) => it.verb === action && it.wave === wave && it.reason === reason && (by === undefined || it.by === by);
  return heard.find(isIt) ?? null;
}

type Answer = NonNullable<ReloadStatus['answer']>;

/** What came of a request, or of a retry, by its Reload. `is`: tells its own answer from an older one. */
export async function answered(cluster: Cluster, reload: string, is: (answer: Answer) => boolean = () => true): Promise<Outcome> {
  const answer = await poll(async () => {
    const it = (await reloadOf(cluster, reload))?.status?.answer;
    return it !== undefined && is(it) ? it : null;
  }, HEARD_MS);
  if (answer === null)
    return refused(
      `${reload} has your request, but no operator answered within 10s: the operator handles the request when it has a leader`,
    );
  if (answer.refused !== undefined) return refused(`${reload} is refused: ${answer.refused}`);
  return done(answer.rollout === undefined ? `${reload} was taken up` : `${reload} was taken up: rollout ${answer.rollout}`);
}

/** What an approval does not lift. */
const HOLDS: ReadonlySet<ReasonCode> = new Set(['PolicyPaused', 'RolloutPaused', 'Frozen', 'WindowClosed', 'WindowInvalid']);

/** `paused by admin`; null where nothing but the approval was missing. */
export function stillHeld({ status }: ReloadPolicy): string | null {
  const holds = (status?.reasons ?? []).flatMap((it) => readReason(it) ?? []).filter(({ reason }) => HOLDS.has(reason));
  return holds.length === 0 ? null : sayReasons(holds);
}
