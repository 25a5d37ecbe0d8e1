import { isUnproved } from '../../../../lib/model/reasons.ts';
import { toPlannerPolicy } from '../../../../lib/policy/planned-policy.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import { requestName } from '../../../../operator/observe/policies/actions-and-requests.ts';
import { frameOf } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

const MAX_QUARANTINED = 20;

/**
 * A quarantined revision is not newly assigned to any pod, and does not become the candidate. It
 * leaves quarantine only if a person retries it, if its failure did not prove it bad, if the
 * sources have left it and come back to it, if the handle that could not deliver it has changed, or
 * if the list is full.
 */
export function quarantineLasts(judge: Judge): Partial<Hooks> {
  const { check } = judge;
  /** The failures after which an operator has read other content in the sources. */
  const left = new Set<string>();
  return {
    onAssignSend: (operator, pod, assign) => {
      const frame = frameOf(judge, operator, pod, assign);
      if (frame === null || !frame.isNew) return;
      const { quarantined, stableRevision } = frame.status;
      const hasFailed =
        quarantined?.some(({ revision }) => revision === assign.revision) &&
        assign.revision !== stableRevision;
      check(
        'a quarantined revision is not newly assigned to any pod',
        !hasFailed,
        () => `${pod.name} is assigned ${assign.revision}`,
      );
    },
    onStatusWritten: ({ observed }, { status: before = {} }, { status: after = {} }) => {
      const hasRevision = (list: typeof before.quarantined, revision: string | undefined) =>
        list?.some((it) => it.revision === revision) ?? false;
      for (const { revision, rollout } of after.quarantined ?? [])
        if (revision !== (after.sourceRevision ?? revision)) left.add(`${revision} ${rollout}`);
      const removed = (before.quarantined ?? []).filter(
        ({ revision }) => !hasRevision(after.quarantined, revision),
      );
      const { lastAnswer } = rememberedIn(after);
      const isNewAnswer = lastAnswer?.reload !== rememberedIn(before).lastAnswer?.reload;
      const accepted = isNewAnswer && lastAnswer?.refused === null ? lastAnswer.reload : null;
      const retried = observed.requests.find((request) => requestName(request) === accepted);
      const isOldHandle = (handle: string) =>
        observed.policy !== null && handle !== toPlannerPolicy(observed.policy.spec).handleDigest;
      const lifted = removed.filter(
        ({ revision, rollout, reason, handle }) =>
          (handle !== undefined && isOldHandle(handle)) ||
          (revision === after.sourceRevision && left.has(`${revision} ${rollout}`)) ||
          isUnproved(reason ?? '') ||
          (retried?.spec.action === 'Retry' && retried.spec.rollout === rollout),
      );
      check(
        'a revision leaves quarantine only if it is retried, unproved or applied again, or the list is full',
        removed.length === lifted.length || after.quarantined?.length === MAX_QUARANTINED,
        () => JSON.stringify(removed),
      );
      const isNew = after.candidateRevision !== undefined && after.rollout !== before.rollout;
      check(
        'a quarantined revision never becomes the candidate',
        !isNew || !hasRevision(after.quarantined, after.candidateRevision),
        () => `${after.candidateRevision} is a candidate again`,
      );
    },
  };
}
