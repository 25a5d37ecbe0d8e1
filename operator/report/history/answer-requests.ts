/** Writes the answers to ReloadRequests, and deletes old requests. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../../crds/reload-request.ts';
import { requestsAt } from '../../../lib/kube/client.ts';
import { nullIf } from '../../../lib/kube/errors.ts';
import type { Plan, Progress } from '../../../lib/model/situation.ts';
import { type RequestAnswer, toRequestStatus } from '../../../lib/policy/request-answer.ts';
import { shortenDigests } from '../../../lib/text/cut.ts';
import type { Observed } from '../../observe/observe.ts';
import {
  byCreation,
  EFFECTS,
  isForOpenRollout,
  isOpen,
  requestId,
  requestName,
  requestsOf,
} from '../../observe/policies/actions-and-requests.ts';
import type { ReportContext } from '../report-context.ts';

/**
 * The number of answered requests that are kept for each policy. Reloads are the lasting record.
 */
export const MAX_ANSWERED_REQUESTS = 20;

type Decision = Pick<Plan, 'progress' | 'answer'>;
type AnswerContext = Pick<ReportContext, 'kube' | 'requests' | 'now'>;

/**
 * Call this after the plan is recorded. If the operator crashes in between, the next reconcile
 * finds the answer in the policy's status.
 */
export async function answerRequests(
  { policy, requests, situation }: Observed,
  decision: Decision,
  context: AnswerContext,
): Promise<void> {
  for (const request of requests) {
    const answer =
      EFFECTS[request.spec.action].on === 'revision'
        ? answerRevisionRequest(request, situation.progress, decision)
        : answerAction(request, situation.progress, decision.progress);
    if (answer !== null) await writeAnswer(request, answer, context);
  }
  await deleteOldRequests(policy, context);
}

/** Returns null if the planner has not handled the retry or undo yet. */
function answerRevisionRequest(
  request: ReloadRequest,
  before: Progress | null,
  { progress: { rollout }, answer }: Decision,
): RequestAnswer | null {
  // `answer.reload` names the request that the planner has answered.
  if (answer?.reload !== requestName(request)) return null;
  if (answer.refused !== null) return { refused: shortenDigests(answer.refused) };
  // A retry that only lifts a quarantine needs no rollout. Neither does an undo that stays on the
  // adopted revision.
  const hasRollout =
    request.spec.action === 'Undo' ? rollout > 0 : rollout > (before?.rollout ?? 0);
  return { refused: null, ...(hasRollout && { rollout }) };
}

/** Returns null if the planner has not handled the action yet. */
function answerAction(
  request: ReloadRequest,
  before: Progress | null,
  after: Progress,
): RequestAnswer | null {
  const recorded = [...after.actions, ...(before?.actions ?? [])].find(
    ({ id }) => id === requestId(request),
  );
  if (recorded !== undefined) return { refused: recorded.refused };
  if (!isForOpenRollout(request, before))
    return { refused: `rollout ${request.spec.rollout} is not in progress` };
  const { on, withdraws = false } = EFFECTS[request.spec.action];
  const isWithdrawn = withdraws && !after.actions.some(({ verb }) => verb === on);
  return isWithdrawn ? { refused: null } : null;
}

export async function writeAnswer(
  { metadata: { namespace, name, resourceVersion } }: ReloadRequest,
  answer: RequestAnswer,
  { kube, now }: AnswerContext,
): Promise<void> {
  // The resourceVersion prevents overwriting an earlier answer.
  const body = { metadata: { resourceVersion }, status: toRequestStatus(answer, now()) };
  await kube.patch(requestsAt(namespace, name, 'status'), body, 'merge').catch(nullIf('NotFound'));
}

async function deleteOldRequests(
  policy: ReloadPolicy,
  { kube, requests }: AnswerContext,
): Promise<void> {
  const { namespace } = policy.metadata;
  const answered = requestsOf(policy, requests.list(namespace)).filter((it) => !isOpen(it));
  for (const { metadata } of answered.toSorted(byCreation).slice(0, -MAX_ANSWERED_REQUESTS))
    await kube.remove(requestsAt(namespace, metadata.name), {
      preconditions: { uid: metadata.uid },
    });
}
