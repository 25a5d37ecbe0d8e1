/**
 * The watch may show a request as open after it was answered: an earlier leader wrote the answer, or
 * the response to our own write was lost. A request that was refused must not start a rollout later.
 */

import type { Reload } from '../../crds/reload.ts';
import { findByName, reloadsAt } from '../../lib/kube/client.ts';
import { isAnswered, requestName } from '../observe/actions-and-requests.ts';
import type { Observed } from '../observe/observe.ts';
import { plan } from '../plan/plan.ts';
import type { Context } from './context.ts';

/**
 * Reads a request from the API server before the planner accepts it. If the watch is behind, all
 * requests wait for its next event. A refusal needs no read: its write tests the resourceVersion.
 */
export async function withoutStaleRequests(
  observed: Observed,
  { kube, reloads }: Pick<Context, 'kube' | 'reloads'>,
): Promise<Observed> {
  const { situation, policy } = observed;
  if (situation.requests.length === 0) return observed;
  const { answer } = plan(situation);
  const isNewlyAccepted = answer?.refused === null && answer.reload !== situation.progress?.request;
  if (!isNewlyAccepted) return observed;

  const { namespace } = policy.metadata;
  const isTheRequest = (reload: Reload) => requestName(reload) === answer.reload;
  const watched = reloads.list(namespace).find(isTheRequest);
  const live =
    watched && (await findByName<Reload>(kube, reloadsAt(namespace), watched.metadata.name));
  const isOpen = live !== undefined && isTheRequest(live) && !isAnswered(live, live.status ?? {});
  return isOpen ? observed : { ...observed, situation: { ...situation, requests: [] } };
}
