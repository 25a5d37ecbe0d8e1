/**
 * A busy operator may take longer to generate a new workload's policy than an admission review can
 * wait. A pod that starts without its policy is unprotected until its next restart. So the webhook
 * defers the pod: its controller gets 429, and tries to create it again.
 * See docs/design/decisions/0015-first-pods-are-deferred.md.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { identify } from '../../lib/inject/claim.ts';
import { createExpiring, createReadCache } from '../../lib/limits/limiters.ts';
import type { Clock } from '../../lib/process/process.ts';
import { withoutAdditions } from '../../lib/workloads/pod-additions.ts';
import { controllerUid } from '../../lib/workloads/pod-marks.ts';
import { configIn, type PodManifest } from '../../lib/workloads/pod-spec.ts';
import { selects } from '../../lib/workloads/selector.ts';
import { awaitUntil } from './await-until.ts';
import { awaitsFirstReconcile } from './find-policies.ts';
import { ANSWER_MS, type AskDefer, DeferQuestion } from './slots/ask-slot.ts';

/** Called at the start of a review. Null if this pod is never deferred. */
export type BeginDeferral = (namespace: string, pod: PodManifest) => Deferral | null;

type Deferral = {
  /** Whether to defer the pod, after its review has neither pinned it nor added a sidecar. */
  readonly isDue: (timeLeftMs: number) => Promise<boolean>;
  /** Call after the review. Cancels the timer that asks the leader in advance. */
  readonly end: () => void;
};

type DeferralOptions = {
  /** The policies that the watch knows. */
  readonly known: (namespace: string) => readonly ReloadPolicy[];
  readonly askDefer: AskDefer;
  readonly clock: Pick<Clock, 'now' | 'after'>;
};

/**
 * A review that is still running after this time asks the leader in advance. The leader's watch has
 * seen the workload by then, and a busy leader still has time to answer.
 */
const ASK_AFTER_MS = 500;
/** A review that took this long has given up waiting for the leader. */
const SLOW_REVIEW_MS = 1_000;
const DEADLINE_CACHE = { max: 10_000, ttlMs: 3_600_000 };

export function createDeferrals({ known, askDefer, clock }: DeferralOptions): BeginDeferral {
  const deadlines = createReadCache<number>(DEADLINE_CACHE.max, DEADLINE_CACHE.ttlMs, clock.now);
  /** The controllers whose wait the leader has ended early, because their policy is failing. */
  const ended = createExpiring<true>(DEADLINE_CACHE.max, clock.now);
  return (namespace, pod) => {
    const identity = identify(pod.metadata);
    const question = DeferQuestion.safeParse({ namespace, workload: identity.owner?.key }).data;
    const controller = controllerUid(pod.metadata?.ownerReferences);
    if (question === undefined || controller === undefined) return null;

    const startedAt = clock.now();
    const key = `${namespace}/${controller}`;
    let isFirstTry = false;
    const readDeadline = () =>
      deadlines(key, () => {
        isFirstTry = true;
        return askDeadline(question);
      });
    let asking: Promise<void> | undefined;
    const askAgainOnce = () => (asking ??= askAgain(key, question));
    const isReconciled = (policy: ReloadPolicy) =>
      selects(policy.spec.targets, identity) && !awaitsFirstReconcile(policy);
    const askInAdvance = async () => {
      const deadline = await readDeadline();
      if (!isFirstTry && !ended.get(key) && clock.now() < deadline) await askAgainOnce();
    };
    return {
      end: clock.after(ASK_AFTER_MS, () => void askInAdvance()),
      isDue: async (timeLeftMs) => {
        const wasSlow = clock.now() - startedAt >= SLOW_REVIEW_MS;
        const isOperatorLate = wasSlow || !known(namespace).some(isReconciled);
        if (!isOperatorLate || configIn(withoutAdditions(pod)).length === 0) return false;
        if (ended.get(key)) return false;
        const answerBy = clock.now() + timeLeftMs - ANSWER_MS;
        const deadline = await awaitUntil(readDeadline(), answerBy, clock);
        if (deadline === null || clock.now() >= deadline) return false;
        // The leader may have ended the wait since this replica of the webhook last asked.
        if (!isFirstTry) await awaitUntil(askAgainOnce(), answerBy, clock);
        return !ended.get(key);
      },
    };
  };

  /**
   * The time until which the workload's pods are deferred. Without a leader it is 0, because no
   * policy will be generated.
   */
  async function askDeadline(question: DeferQuestion): Promise<number> {
    const answer = await askDefer(question);
    return answer === 'away' ? 0 : clock.now() + answer;
  }

  /** Without an answer, the deadline stays. */
  async function askAgain(key: string, question: DeferQuestion): Promise<void> {
    const answer = await askDefer(question);
    if (answer === 0) ended.set(key, true, clock.now() + DEADLINE_CACHE.ttlMs);
  }
}
