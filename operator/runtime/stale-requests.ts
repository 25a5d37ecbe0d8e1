/**
 * The watch may show a request as open after it was answered. Handling it again could start a
 * rollout that was refused, or pause one that was resumed.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { ReloadRequest } from '../../crds/reload-request.ts';
import { findByName, POLICIES, pathIn, requestsAt } from '../../lib/kube/client.ts';
import { rememberedIn } from '../../lib/policy/policy-status.ts';
import type { Observed } from '../observe/observe.ts';
import { isOpen, readActions, requestName } from '../observe/policies/actions-and-requests.ts';
import type { Context } from './context.ts';

/**
 * Checks the observed requests against the API server. If a watch is behind, they wait for its next
 * event.
 */
export async function withoutStaleRequests(
  observed: Observed,
  { kube }: Pick<Context, 'kube'>,
): Promise<Observed> {
  if (observed.requests.length === 0) return observed;
  const { situation, policy } = observed;
  const [isCurrent, ...areOpen] = await Promise.all([
    isPolicyCurrent(policy, kube),
    ...observed.requests.map((request) => isStillOpen(request, kube)),
  ]);
  const requests = isCurrent ? observed.requests.filter((_, i) => areOpen[i]) : [];
  const names = requests.map(requestName);
  return {
    ...observed,
    requests,
    situation: {
      ...situation,
      actions: readActions(requests, situation.progress),
      requests: situation.requests.filter(({ reload }) => names.includes(reload)),
    },
  };
}

async function isStillOpen({ metadata }: ReloadRequest, kube: Context['kube']): Promise<boolean> {
  const live = await findByName<ReloadRequest>(kube, requestsAt(metadata.namespace), metadata.name);
  return live?.metadata.uid === metadata.uid && isOpen(live);
}

/**
 * Some answers need no write to the policy, so no conflict would reveal that they are based on an
 * old status.
 */
async function isPolicyCurrent(policy: ReloadPolicy, kube: Context['kube']): Promise<boolean> {
  const { namespace, name } = policy.metadata;
  const live = await findByName<ReloadPolicy>(kube, pathIn(POLICIES, namespace), name);
  return live !== undefined && isDeepStrictEqual(handledRequests(live), handledRequests(policy));
}

function handledRequests({ status }: ReloadPolicy) {
  const { actions, lastAnswer } = rememberedIn(status);
  return { rollout: status?.rollout, lastAnswer, actions: actions.map(({ id }) => id) };
}
