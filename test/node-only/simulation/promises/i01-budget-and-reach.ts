import { rememberedIn } from '../../../../lib/policy/policy-status.ts';
import type { Assign } from '../../../../lib/protocol/protocol.ts';
import type { Pod as KubePod } from '../../../../lib/workloads/pods.ts';
import { allowedUnavailable, REPORT_MS } from '../../../../operator/plan/pods/index.ts';
import type { Operator } from '../operator.ts';
import { isAnswering, isServing, type Pod } from '../pod.ts';
import {
  type Frame,
  frameOf,
  holds,
  isAllReady,
  isLive,
  openReach,
  seesPodsAsTheyAre,
  timeoutOf,
} from './facts.ts';
import { armed, FEW_RELOAD } from './floors.ts';
import type { Hooks } from './hooks.ts';
import type { Judge } from './judge.ts';

/**
 * I1: a candidate is never newly assigned beyond the open wave's reach. Nor may an assignment
 * exceed `maxUnavailable`, which counts the pods that are reloading or became unready in the
 * rollout. A pod that catches up with stable counts against the same budget.
 */
export function budgetAndReach(judge: Judge): Partial<Hooks> {
  const { check } = judge;
  return {
    // A reconcile begins, so the operator has assigned nothing yet.
    onReconcileStart: ({ assignedRevisions, asked }) => {
      assignedRevisions.clear();
      asked.clear();
    },
    onAssignSend: (operator, pod, assign) => {
      const frame = frameOf(judge, operator, pod, assign);
      // Pods that the same reconcile rolls back are not counted.
      if (frame === null || !frame.isForward || !frame.startsAttempt || frame.isLate) return;
      if (frame.isNew && assign.revision === frame.status.candidateRevision)
        checkReach(operator, pod, assign, frame);
      if (frame.isNew || frame.isRetry) {
        checkStartupTime(operator, pod, assign, frame);
        checkBudget(operator, pod, frame);
        checkAppsThatLoad(operator, pod, frame);
      }
      // A pod that already runs the content does not reload, so it takes no budget.
      const isSame = frame.report.running?.content === assign.content;
      if (!isSame) operator.asked.set(pod.uid, assign.content);
    },
  };

  function checkReach(operator: Operator, pod: Pod, assign: Assign, frame: Frame): void {
    const { policy, status } = frame;
    const { pods, reports, at } = operator.observed;
    const live = pods.filter(isLive);
    const since = Math.max(operator.since, Date.parse(policy.metadata.creationTimestamp ?? ''));
    // Until sidecars have had time to report, a pod without a report may hold a slot.
    const mayHold = at < since + Math.max(timeoutOf(policy), REPORT_MS);
    // A pod that was in a crash loop gets the candidate first, and gives its slot up if it fails on
    // that, too.
    const { unhealthy } = rememberedIn(status);
    const slotHolders = live.filter(({ uid, name }) => {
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
      slotHolders.length <= max,
      () =>
        `${pod.name} is the ${slotHolders.length}th of ${live.length} for ${assign.revision}, and the open wave reaches ${max}`,
    );
  }

  function checkStartupTime(operator: Operator, pod: Pod, assign: Assign, frame: Frame): void {
    const { policy, status, isRetry } = frame;
    const { pods, at } = operator.observed;
    const observedPod = pods.find(({ uid }) => uid === pod.uid);
    const starts = (observedPod?.containers ?? []).flatMap((container) => container.starts);
    const startedAt = Math.min(...starts);
    // The app has finished its start, and something else, such as a reload, has made it unready.
    const wasReadySinceStart =
      starts.length > 0 && (observedPod?.unreadySince ?? 0) > Math.max(...starts);
    check(
      'no pod is assigned the candidate before its app has had time to start (I1)',
      isRetry ||
        observedPod === undefined ||
        rememberedIn(status).unhealthy.includes(pod.name) ||
        isAllReady(observedPod) ||
        wasReadySinceStart ||
        at >= startedAt + timeoutOf(policy) ||
        assign.revision !== status.candidateRevision,
      () => `${pod.name} started ${at - startedAt} ms ago, and is not Ready`,
    );
  }

  /** Counts the apps that are really down, even if they have answered and are still Ready. */
  function checkAppsThatLoad(operator: Operator, pod: Pod, { policy }: Frame): void {
    const context = judge.context();
    if (context.lag === null || !isServing(pod.app)) return;
    if (!armed.count(FEW_RELOAD, seesPodsAsTheyAre(context, operator))) return;
    const live = operator.observed.pods.filter(isLive);
    // The reloads from before this leader have ended by now. Only a deposed leader that outlives
    // its Lease can start another on a pod that has not reported, and no operator can see that.
    const { at, reports } = operator.observed;
    const areReportsOverdue = at >= operator.since + Math.max(timeoutOf(policy), REPORT_MS);
    const down = live.filter((observedPod) => {
      const { name, uid } = observedPod;
      if (areReportsOverdue && !reports.has(uid)) return false;
      // A sidecar may act on an assignment at any time after it was sent. So no wait is long enough
      // for a silent pod, and only its readiness can show that it is down.
      const hasTimedOut = at >= (reports.get(uid)?.asked?.at ?? Infinity) + timeoutOf(policy);
      if (hasTimedOut && isAllReady(observedPod)) return false;
      const app = context.pods.get(name)?.app;
      return app?.loading?.wasServing === true && !isAnswering(app);
    });
    check(
      FEW_RELOAD,
      down.length < allowedUnavailable(policy.spec.maxUnavailable, live.length),
      () => `${pod.name} is asked while these are down: ${down.map(({ name }) => name).join(', ')}`,
    );
  }

  function checkBudget(operator: Operator, pod: Pod, { policy, status }: Frame): void {
    const { pods, reports, at } = operator.observed;
    const { maxUnavailable } = policy.spec;
    const live = pods.filter(isLive);
    const timeoutMs = timeoutOf(policy);
    const observedPod = pods.find(({ uid }) => uid === pod.uid);
    // An unready pod is unavailable already. So other unready pods, and pods that were asked in the
    // same reconcile, do not count against it.
    const isReady = observedPod !== undefined && isAllReady(observedPod);
    const isMidReload = (uid: string) => {
      const asked = reports.get(uid)?.asked ?? null;
      // The reconcile could not count a pod that was disconnected when it was observed.
      const isAsked =
        isReady && operator.asked.has(uid) && reports.get(uid)?.link.kind === 'connected';
      return uid === pod.uid || isAsked || (asked !== null && at < asked.at + timeoutMs);
    };
    // Times are in whole seconds, so a pod that became unready in the rollout's first second may
    // have done so before the rollout.
    const becameUnready = ({ managed, unreadySince, containers }: KubePod) =>
      managed &&
      (unreadySince ?? 0) >
        Math.max(Date.parse(status.startTime ?? ''), containers[0]?.starts[0] ?? Infinity);
    const unavailable = pods.filter(
      (it) =>
        (isLive(it) && isMidReload(it.uid)) || (isReady && !isAllReady(it) && becameUnready(it)),
    );
    check(
      'pods mid-reload, and those that stopped being Ready, never exceed maxUnavailable (I1)',
      unavailable.length <= allowedUnavailable(maxUnavailable, live.length),
      () =>
        `${pod.name} is asked as number ${unavailable.length} of ${live.length}, and maxUnavailable is ${maxUnavailable}`,
    );
  }
}
