/** A new version may have migrated the data, so only a rollback may start the old one again. */

import type { Pod } from '../../../lib/kube/pods.ts';
import { templateOfPod } from '../../../operator/observe/observe-workloads.ts';
import type { Fleet } from '../fleet/index.ts';
import type { AssertPromise } from './fleet-report.ts';

/** Returns a check for after each second. */
export function checkOldCode(fleet: Fleet, promise: AssertPromise): () => void {
  const specOf = (pod: Pod) =>
    fleet.templates.find(({ name }) => name === templateOfPod(pod))?.spec;
  /** The pod specs that were applied since a release was last complete. Null after a failure. */
  let allowed: Set<string | undefined> | null = null;
  return () => {
    const { pods, serving, workload, progress, templates } = fleet;
    const newest = templates.at(-1)?.spec;
    const isFull = workload.wanted > 0 && serving.length === workload.wanted;
    const isComplete = isFull && pods.every((pod) => specOf(pod) === newest);
    // An only pod is still a canary before the last wave: see docs/guides/releases.md.
    const isCanary = progress?.candidate != null && progress.waves.at(-1)?.upTo !== '100%';
    if (isComplete && !isCanary) allowed = new Set();
    if (hasUnfinishedFailure(progress)) allowed = null;
    allowed?.add(newest);
    const revived = pods.filter((pod) => allowed?.has(specOf(pod)) === false);
    promise(
      revived.length === 0,
      'old code starts after a complete release only for a rollback',
      revived.map(({ name }) => name).join(', '),
    );
  };
}

/** The last rollout was given up, or has failed and waits. */
function hasUnfinishedFailure(progress: Fleet['progress']): boolean {
  if (progress === null || progress.rollout === 0) return false;
  return progress.candidate === null ? progress.outcome !== 'Succeeded' : progress.failed !== null;
}
