/** Finds the workloads that a release's canary may need: see plan/waves/dependencies.ts. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { hasReason } from '../../../lib/inject/claim.ts';
import type { Dependency, Progress } from '../../../lib/model/situation.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { containsContent } from '../../../lib/sources/content.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { ObserveContext } from '../observe-context.ts';
import { isTargetPod, selectedPods } from '../pods/selected-pods.ts';

/** Each policy costs a search through the namespace's pods. */
const MAX_POLICIES = 20;

/** One replica has this many pods during a surge. */
const MAX_PODS = 2;

/** The workloads with one replica whose policies have an edit of this policy's running release. */
export function observeDependencies(
  policy: ReloadPolicy,
  progress: Progress | null,
  context: Pick<ObserveContext, 'policies' | 'pods' | 'workloadOf'>,
): readonly Dependency[] {
  if (progress?.candidate == null || progress.releases.every(({ isPassed }) => isPassed)) return [];
  const { namespace, uid } = policy.metadata;
  const stable = sourcesIn(policy, progress.stable);
  const edits = sourcesIn(policy, progress.candidate).filter((it) => !containsContent(stable, it));
  const hasEdit = (other: ReloadPolicy) => {
    const { candidateRevision, stableRevision } = other.status ?? {};
    const sources = sourcesIn(other, candidateRevision ?? stableRevision);
    return edits.some((it) => containsContent(sources, it));
  };
  const isOnlyReplica = ({ owner }: Pod) =>
    owner !== null && context.workloadOf(namespace, owner)?.wanted === 1;

  return policiesIn(context.policies.list(namespace))
    .filter((it) => it.metadata.uid !== uid && (it.status?.pods?.managed ?? 0) <= MAX_PODS)
    .filter(hasEdit)
    .slice(0, MAX_POLICIES)
    .flatMap((other) => {
      const pods = selectedPods(other, context.pods.list(namespace)).filter((it) => !it.isJob);
      // Without a pod, the workload is between two pods of its rollout, or is scaled to zero.
      const isAtRest =
        other.status?.candidateRevision == null || hasReason(other, 'AwaitingScaleUp');
      const isAtZero = pods.length === 0 && isAtRest;
      if (isAtZero || !pods.every(isOnlyReplica)) return [];
      return describeDependency(other.metadata.name, pods);
    });
}

/** Only the newest pod counts: its predecessor may still be serving with the old password. */
export function describeDependency(name: string, pods: readonly Pod[]): Dependency {
  const [newest] = pods.filter(isTargetPod).toSorted((a, b) => b.bornAt - a.bornAt);
  const hasRestarted = newest?.containers.some(({ starts }) => starts.length > 1) ?? false;
  const cause = newest?.trouble?.cause;
  return {
    name,
    readyAt: newest?.firstReadyAt ?? null,
    hasCrashed: hasRestarted || cause === 'ended' || cause === 'config',
  };
}

function sourcesIn({ status }: ReloadPolicy, revision?: string | null): readonly SourceRef[] {
  return status?.revisions?.find(({ name }) => name === revision)?.sources ?? [];
}
