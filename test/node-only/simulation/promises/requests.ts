import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import { readAnswer } from '../../../../lib/policy/request-answer.ts';
import { isOpen, requestName } from '../../../../operator/observe/policies/actions-and-requests.ts';
import { policyIn, sourceText } from '../api.ts';
import { isRequested } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/** A request, or a retry, begins at most one rollout, and is answered in the end. */
export function requestsAreAnswered({ context: contextOf, check }: Judge): Partial<Hooks> {
  /** These sets hold requests under the names that the policy's status uses for them. */
  const created = new Set<string>();
  const begun = new Set<string>();
  const refused = new Set<string>();
  return {
    onRequestCreated: (request) => void created.add(requestName(request)),
    onStatusWritten: (_, { status: before = {} }, { status: after = {} }) => {
      if (!isRequested(after) || after.rollout === before.rollout) return;
      const request = rememberedIn(after).lastAnswer?.reload ?? 'no request';
      check(
        'a request begins at most one rollout',
        !begun.has(request),
        () => `${request} begins another one`,
      );
      check(
        'a request that begins a rollout was created by a user',
        created.has(request),
        () => `${request} was not`,
      );
      check(
        'a refused request begins no rollout',
        !refused.has(request),
        () => `${request} begins rollout ${after.rollout}`,
      );
      begun.add(request);
    },
    onRequestAnswered: (_, before, after) => {
      if (readAnswer(after)?.refused) refused.add(requestName(after));
      check(
        'a request has one answer',
        isOpen(before),
        () => `${after.metadata.name}: ${JSON.stringify([before.status, after.status])}`,
      );
    },
    onSettled: () => {
      const { api } = contextOf();
      const policy = policyIn(api);
      if (policy?.status?.rollout === undefined || sourceText(api) === null) return;
      // A request may stay open until an unfinished rollback has ended.
      const { candidateRevision, outcome, rollout } = policy.status;
      if (candidateRevision === undefined && outcome === undefined && rollout > 0) return;
      for (const [name, request] of api.tables.requests)
        check('every request is answered in the end', !isOpen(request), () => `${name} is not`);
    },
  };
}
