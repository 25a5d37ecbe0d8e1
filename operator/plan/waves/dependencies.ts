/**
 * Workloads with new templates start together, so a replica's canary may start while its master is
 * away. A "dependency" is another workload that has one replica, and gets the same edit. A canary's
 * failures count only after each dependency is back.
 *
 * For example, the master is Ready after 60 s. The canary has exited four times by then, and starts
 * again at 80 s. That start decides.
 */

import type { Millis, TargetPod } from '../../../lib/model/situation.ts';
import { isCrashing, isSince, timeoutMs } from '../pods/index.ts';
import type { PodAnswer, Snapshot } from '../state/index.ts';

/** Services, DNS and the canary's probes need this long to notice that a dependency is Ready. */
const NOTICE_MS: Millis = 10_000;

/** The pods of another policy start no reconcile of this one. */
const POLL_MS: Millis = 5_000;

type Outage = { readonly name: string; readonly endsAt: Millis };

/** The answer of `judge`, without the failures that the restart of a dependency explains. */
export function excuseByDependencies<Canary extends TargetPod>(
  snapshot: Snapshot,
  pod: Canary,
  judge: (pod: Canary) => PodAnswer,
): PodAnswer {
  const { policy, now } = snapshot;
  const outage = pod.role === 'released' ? findLastOutage(snapshot) : undefined;
  if (outage === undefined) return judge(pod);
  const isYetToRecover = !pod.ready && (pod.unreadySince ?? Infinity) <= outage.endsAt;
  if (!isYetToRecover) return judge({ ...pod, startedAt: unexplainedRestarts(pod, outage) });

  const answer = judge(pod);
  const isOverdue = now >= outage.endsAt + timeoutMs(policy, pod.pin);
  if (answer.kind !== 'failed' || isOverdue || failsByItself(pod, outage)) return answer;
  const message = `${pod.name} may need ${outage.name}, which is restarting for the same edit`;
  return { kind: 'awaited', until: now + POLL_MS, message, isExcused: true };
}

/** The outage that ends last. Its `endsAt` is in the future while the dependency is starting. */
function findLastOutage({ dependencies = [], rollout, policy }: Snapshot): Outage | undefined {
  const beganAt = rollout.waves[0]?.openedAt ?? 0;
  const latestEnd = beganAt + timeoutMs(policy);
  return dependencies
    .filter(({ readyAt, hasCrashed }) =>
      readyAt === null ? !hasCrashed : isSince(readyAt + NOTICE_MS, beganAt),
    )
    .map(({ name, readyAt }) => ({
      name,
      endsAt: Math.min((readyAt ?? Infinity) + NOTICE_MS, latestEnd),
    }))
    .toSorted((a, b) => a.endsAt - b.endsAt)
    .at(-1);
}

/** A container cannot start at all, or has started after the outage and has ended again. */
function failsByItself(pod: TargetPod, { endsAt }: Outage): boolean {
  const cause = pod.pin?.trouble?.cause;
  if (cause === 'config' || cause === 'outside') return true;
  const laterStarts = pod.startedAt.filter((at) => at > endsAt).length;
  return laterStarts > 1 || (laterStarts === 1 && isCrashing(pod));
}

function unexplainedRestarts({ startedAt, pin }: TargetPod, { endsAt }: Outage): readonly Millis[] {
  const during = startedAt.filter((at) => at <= endsAt);
  const later = startedAt.filter((at) => at > endsAt).toSorted((a, b) => a - b);
  // The kubelet delays repeated restarts, so a pod that was Ready may get its last one afterwards.
  const wasInBackOff = during.some((at) => at > (pin?.firstReadyAt ?? Infinity));
  return wasInBackOff ? later.slice(1) : later;
}
