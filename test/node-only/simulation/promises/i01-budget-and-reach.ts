import { REPORT_MS } from '../../../../operator/plan/pods/sidecar-reports.ts';
import type { Pod as KubePod } from '../../../../lib/kube/pods.ts';
import type { Assign } from '../../../../lib/protocol/protocol.ts';
import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import type { Operator } from '../operator.ts';
import type { Pod } from '../pod.ts';
import { type Frame, frameOf, holds, isAllReady, isLive, openReach, timeoutOf } from './facts.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';
import { allowedUnavailable } from '../../../../operator/plan/pods/shares.ts';

/**
 * I1: a candidate is never newly assigned beyond the open wave's reach, nor while pods mid-reload plus pods that stopped being Ready since the rollout
 * began would exceed `maxUnavailable`. Who catches up with stable takes the same budget.
 */
export function budgetAndReach(judge: Judge): Partial<Hooks> {
  const { check } = judge;
  return {
    passes: ({ stated, asked }) => {
      stated.clear();
      asked.clear();
    },
    sends: (operator, pod, assign) => {
      const frame = frameOf(judge, operator, pod, assign);
      if (frame === null) return;
      if (frame.isForward && frame.isAsk && !frame.isLate) forward(operator, pod, assign, frame);
      // What it runs anyway costs it nothing.
      const isSame = frame.report.running?.content === assign.content;
      // Finding 5: who is sent back in the same reconcile is not counted yet.
      if (frame.isForward && frame.isAsk && !frame.isLate && !isSame)
        operator.asked.set(pod.uid, assign.content);
    },
  };

  function forward(operator: Operator, pod: Pod, assign: Assign, frame: Frame): void {
    const { policy, status, isNew, isAgain } = frame;
    const { pods, reports, at } = operator.observed;
    const { maxUnavailable } = policy.spec;
    const live = pods.filter(isLive);
    const timeoutMs = timeoutOf(policy);
    if (isNew && assign.revision === status.candidateRevision) {
      const since = Math.max(operator.since, Date.parse(policy.metadata.creationTimestamp ?? ''));
      const mayHold = at < since + Math.max(timeoutMs, REPORT_MS);
      // A pod that was in a crash loop gets the candidate first, and gives its slot up if it fails on that, too.
      const { unhealthy } = rememberedIn(status);
      const held = live.filter(({ uid, name }) => {
        if (uid !== pod.uid && unhealthy.includes(name)) return false;
        const report = reports.get(uid);
        return (
          uid === pod.uid ||
          operator.asked.get(uid) === assign.content ||
          (report ? holds(report, assign.content, status) : mayHold)
        );
      });
      const max = openReach(status, live.length);
      check(
        'a candidate is never newly assigned beyond the open wave (I1)',
        held.length <= max,
        () =>
          `${pod.name} is the ${held.length}th of ${live.length} for ${assign.revision}, and the open wave reaches ${max}`,
      );
    }
    if (!isNew && !isAgain) return;
    const told = pods.find(({ uid }) => uid === pod.uid);
    const startedAt = Math.min(...(told?.containers ?? []).flatMap(({ starts }) => starts));
    check(
      'nobody is asked before its app has had time to start (I1)',
      isAgain ||
        told === undefined ||
        rememberedIn(status).unhealthy.includes(pod.name) ||
        isAllReady(told) ||
        at >= startedAt + timeoutMs ||
        assign.revision !== status.candidateRevision,
      () => `${pod.name} started ${at - startedAt} ms ago, and is not Ready`,
    );
    // One that is not Ready is unavailable as it is: it is asked in spite of others that are not, or that are sent back in the same reconcile.
    const isReady = told !== undefined && isAllReady(told);
    const isMidReload = (uid: string) => {
      const asked = reports.get(uid)?.asked ?? null;
      // Who was away then, and is back by now, could not be counted.
      const isAsked =
        isReady && operator.asked.has(uid) && reports.get(uid)?.link.kind === 'connected';
      return uid === pod.uid || isAsked || (asked !== null && at < asked.at + timeoutMs);
    };
    // Told to the second: one that stopped in the second in which the rollout began may have done so before.
    const isLost = ({ managed, unreadySince, containers }: KubePod) =>
      managed &&
      (unreadySince ?? 0) >
        Math.max(Date.parse(status.startTime ?? ''), containers[0]?.starts[0] ?? Infinity);
    const away = pods.filter(
      (it) => (isLive(it) && isMidReload(it.uid)) || (isReady && !isAllReady(it) && isLost(it)),
    );
    check(
      'pods mid-reload, and those that stopped being Ready, never exceed maxUnavailable (I1)',
      away.length <= allowedUnavailable(maxUnavailable, live.length),
      () =>
        `${pod.name} is asked as number ${away.length} of ${live.length}, and maxUnavailable is ${maxUnavailable}`,
    );
  }
}
