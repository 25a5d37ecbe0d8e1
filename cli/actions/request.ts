// A user steers a rollout by writing an action (approve, pause, promote, abort) into the rollout's Reload object.
// The operator acknowledges the action in the policy's status, and may refuse it there.

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadStatus, Reload } from '../../crds/reload.ts';
import { readReason, type ReasonCode, sayReasons } from '../../lib/model/reasons.ts';
import { readUserField, type Cluster, MANAGER, poll } from '../cluster/cluster.ts';
import { getPolicy, findReload, rolloutsOf } from '../cluster/objects.ts';
import { done, type Outcome, refused } from '../terminal/outcome.ts';
import { reloadsAt } from '../../lib/kube/client.ts';
import type { ReloadPolicyStatus } from '../../crds/reload-policy-status.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import type { Acknowledged } from '../../lib/model/situation.ts';

export type ActionFields = { readonly wave?: number; readonly reason?: string };

/** A running operator acknowledges an action at once. */
const ACK_TIMEOUT_MS = 10_000;

/**
 * Writes an action into the Reload of the open rollout, and waits for the operator to acknowledge it. A rollout is open until it has
 * an outcome. `successText` ends the success message, such as `is paused`.
 */
export async function requestAction(
  cluster: Cluster,
  policy: ReloadPolicy,
  action: Acknowledged['verb'],
  fields: ActionFields,
  successText: string,
  timeoutMs = ACK_TIMEOUT_MS,
): Promise<Outcome> {
  const reloadName = openReloadName(policy);
  if (reloadName === null) return refused(describeNoRollout(policy));
  const request = { ...fields, ...(await readUserField(cluster)) };
  // The patch replaces the whole field. A merge would keep parts of the previous request.
  await patchReload(cluster, reloadName, [{ op: 'add', path: `/spec/${action}`, value: request }]);
  const readStatus = async () => (await getPolicy(cluster, policy.metadata.name)).status ?? {};
  const acknowledgement = await poll(
    async () => findAcknowledgement(action, request, await readStatus()),
    timeoutMs,
  );
  if (acknowledgement === null) return notAnswered(reloadName, timeoutMs);
  return acknowledgement.refused === null
    ? done(`${reloadName} ${successText}`)
    : refused(
        `${reloadName} refuses to ${action}: ${acknowledgement.refused}; fix that, and run the command again with a different --reason`,
      );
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

/** `operations` is a JSON Patch. */
export async function patchReload(
  { kube, namespace }: Cluster,
  reloadName: string,
  operations: readonly object[],
): Promise<void> {
  await kube.patch(reloadsAt(namespace, reloadName), operations, 'json', { query: MANAGER });
}

/**
 * Finds the acknowledgement with the same action, wave, reason and user (`by`). Requests have no ID, so a repeated request finds the
 * acknowledgement of the first one.
 */
function findAcknowledgement(
  action: Acknowledged['verb'],
  { wave, reason, by }: ActionFields & { by?: string },
  status: ReloadPolicyStatus,
): Acknowledged | null {
  const isMatch = (it: Acknowledged) =>
    it.verb === action &&
    it.wave === (wave ?? null) &&
    it.reason === (reason ?? null) &&
    (by === undefined || it.by === by);
  // `heard` lists the actions that the operator has acknowledged.
  return rememberedIn(status).heard.find(isMatch) ?? null;
}

type ReloadAnswer = NonNullable<ReloadStatus['answer']>;

/**
 * Waits for the operator's answer to an undo or a retry. These two are answered in `status.answer` of the Reload, and not in the policy.
 * `isOwnAnswer` must reject answers to older requests.
 */
export async function awaitAnswer(
  cluster: Cluster,
  reloadName: string,
  isOwnAnswer: (answer: ReloadAnswer) => boolean = () => true,
): Promise<Outcome> {
  const answer = await poll(async () => {
    const latest = (await findReload(cluster, reloadName))?.status?.answer;
    return latest !== undefined && isOwnAnswer(latest) ? latest : null;
  }, ACK_TIMEOUT_MS);
  if (answer === null) return notAnswered(reloadName, ACK_TIMEOUT_MS);
  if (answer.refused !== undefined) return refused(`${reloadName} is refused: ${answer.refused}`);
  return done(
    answer.rollout === undefined
      ? `${reloadName} was accepted`
      : `${reloadName} was accepted: rollout ${answer.rollout}`,
  );
}

function notAnswered(reloadName: string, timeoutMs: number): Outcome {
  const advice = 'the operator handles the request when it has a leader';
  return refused(
    `${reloadName} has your request, but no operator answered within ${timeoutMs / 1000}s: ${advice}`,
  );
}

/** A hold is a reason for a rollout to wait. These holds stay after an approval. */
const HOLD_REASONS: ReadonlySet<ReasonCode> = new Set([
  'PolicyPaused',
  'RolloutPaused',
  'Frozen',
  'WindowClosed',
  'WindowInvalid',
]);

/** The holds that remain after an approval, such as `paused by admin`. Null if there are none. */
export function describeRemainingHolds({ status }: ReloadPolicy): string | null {
  const holds = (status?.reasons ?? [])
    .flatMap((it) => readReason(it) ?? [])
    .filter(({ reason }) => HOLD_REASONS.has(reason));
  return holds.length === 0 ? null : sayReasons(holds);
}

/** The revision that the pods ran before the current stable one. Null if no Reload records it. `reloads` is oldest first. */
export function previousStable(
  { metadata, status }: ReloadPolicy,
  reloads: readonly Reload[],
): string | null {
  const rolloutOfStable = rolloutsOf(metadata.name, reloads).findLast(
    (it) =>
      it.spec.revision === status?.stableRevision &&
      it.spec.revision !== it.spec.from &&
      it.status?.outcome === 'Succeeded',
  );
  return rolloutOfStable?.spec.from ?? null;
}

/** A pin or a leave: pods were replaced, and both the revision and the pod templates stayed the same. */
function isRestart({ spec, status }: Reload): boolean {
  return spec.revision === spec.from && status?.templates === undefined;
}

/** Says why the last rollout left nothing to undo, or returns null. An undo would then remove a good config. `reloads` is oldest first. */
export function whyNothingToUndo(
  { metadata: { name }, status = {} }: ReloadPolicy,
  reloads: readonly Reload[],
): string | null {
  const rollouts = rolloutsOf(name, reloads);
  const current = rollouts.find(({ spec }) => spec.rollout === status.rollout);
  // A restart changes no content, so the rollout before it counts.
  const last =
    current !== undefined && isRestart(current)
      ? rollouts.findLast((it) => !isRestart(it))
      : current;
  const { rollout = 0, outcome } =
    last === current ? status : { rollout: last?.spec.rollout, outcome: last?.status?.outcome };
  if (rollout === 0) return null;
  if (outcome !== 'Succeeded')
    return `${name}-${rollout} did not succeed, so its revision never became stable`;
  const isTemplateAlone = last !== undefined && last.spec.revision === last.spec.from;
  return isTemplateAlone
    ? `${name}-${rollout} changed only a pod template, which kubectl rollout undo takes back`
    : null;
}

/** A failed revision. A retry is written into the Reload of `rollout`. */
export type Retryable = {
  readonly revision: string;
  readonly rollout?: number | undefined;
  readonly message: string;
};

/**
 * The revisions that can be retried, oldest first. Under `onFailure: Pause`, the failed revision is still the candidate, and is not in
 * quarantine.
 */
export function retryableRevisions(status: ReloadPolicyStatus = {}): readonly Retryable[] {
  const { quarantined = [], candidateRevision: revision, rollout } = status;
  const message = rememberedIn(status).failed?.message;
  return message === undefined || revision === undefined
    ? quarantined
    : [...quarantined, { revision, rollout, message }];
}
