import { requestName } from '../../../../operator/observe/actions-and-requests.ts';
import { policyIn, sourceText } from '../api.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';

/** A request, or a retry, begins at most one rollout, and is answered in the end. */
export function requestsAreAnswered({ context: contextOf, check }: Judge): Partial<Hooks> {
  /** By what status calls them. */
  const said = new Set<string>();
  const begun = new Set<string>();
  const refused = new Set<string>();
  return {
    said: (reload) => void said.add(requestName(reload)),
    recorded: (_, { status: before = {} }, { status: after = {} }) => {
      const { request } = rememberedIn(after);
      if (request === null || after.rollout === before.rollout) return;
      check(
        'a request begins at most one rollout',
        !begun.has(request),
        () => `${request} begins another one`,
      );
      check('what begins a rollout was said', said.has(request), () => `${request} was not`);
      check(
        'a refused request begins no rollout',
        !refused.has(request),
        () => `${request} begins rollout ${after.rollout}`,
      );
      begun.add(request);
    },
    answered: (_, reload, { status: after }) => {
      const { metadata, spec, status: before } = reload;
      if (spec.rollout !== undefined) return;
      if (after?.answer?.refused !== undefined) refused.add(requestName(reload));
      if (before?.answer === undefined) return;
      // A leader that has not heard of the answer may refuse it once more, with what it knows.
      const isSame =
        (before.answer.refused === undefined) === (after?.answer?.refused === undefined) &&
        before.answer.rollout === after?.answer?.rollout;
      check(
        'a request has one answer',
        isSame,
        () =>
          `${metadata.name}: ${JSON.stringify(before.answer)}, then ${JSON.stringify(after?.answer)}`,
      );
    },
    atRest: () => {
      const { api } = contextOf();
      const policy = policyIn(api);
      if (policy?.status?.rollout === undefined || sourceText(api) === null) return;
      // First its pods come back, where nothing holds that.
      const { candidateRevision, outcome, rollout } = policy.status;
      if (candidateRevision === undefined && outcome === undefined && rollout > 0) return;
      for (const { metadata, spec, status } of api.tables.reloads.values()) {
        const isRequest = spec.rollout === undefined;
        if (spec.policy !== policy.metadata.name || !(isRequest || spec.retry)) continue;
        const isAnswered =
          status?.answer !== undefined &&
          (isRequest || status.answer.reason === spec.retry?.reason);
        check('every request is answered in the end', isAnswered, () => `${metadata.name} is not`);
      }
    },
  };
}
