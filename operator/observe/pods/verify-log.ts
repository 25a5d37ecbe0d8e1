/** Adds whether a reloaded app has logged the line of `verify.log`. */

import { targetContainer } from '../../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { sidecarOf } from '../../../lib/inject/claim.ts';
import { loadEndsAt } from '../../../lib/model/load-time.ts';
import { findEvidence } from '../../../lib/model/progress.ts';
import type { Progress, TargetPod } from '../../../lib/model/situation.ts';
import { toPlannerPolicy } from '../../../lib/policy/planned-policy.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { ObserveContext } from '../observe-context.ts';
import { listReaders } from './app-reads.ts';

export function createLogLineReader(
  policy: ReloadPolicy,
  progress: Progress | null,
  { gates }: Pick<ObserveContext, 'gates'>,
): (converted: TargetPod, pod: Pod) => TargetPod {
  const pattern = policy.spec.handle.verify?.log;
  if (pattern === undefined || progress === null) return (converted) => converted;
  const planned = toPlannerPolicy(policy.spec);
  const named = targetContainer(policy.spec.handle);
  const findSidecar = sidecarOf(policy);

  return (converted, pod) => {
    const { running } = converted;
    if (running?.proof !== 'Delivered' || running.revision === null) return converted;
    const { revision, at, readAt = 0 } = running;
    const wasFound = at <= (findEvidence(progress, revision)?.loggedUntil ?? 0);
    const readers = listReaders(pod, findSidecar(pod)).map(({ name }) => name);
    const logLine = wasFound
      ? 'Found'
      : gates.findLogLine(policy, pod.uid, {
          pattern,
          containers: named === undefined ? readers : [named],
          revision,
          swappedAt: at,
          endsAt: Math.max(loadEndsAt(at, planned), readAt + planned.timeoutMs),
        });
    return { ...converted, running: { ...running, logLine } };
  };
}
