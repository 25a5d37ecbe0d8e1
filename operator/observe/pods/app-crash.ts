/** Finds the crash that a pod's files may have caused, for operator/plan/steps/first-start.ts. */

import type { TargetPod } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { listReaders } from './app-reads.ts';

/** An init container counts, because it may render or check the files. */
export function withCrash(converted: TargetPod, pod: Pod, sidecar: string | null): TargetPod {
  const { initializing, trouble } = pod;
  if (converted.ready || sidecar === null || trouble?.cause === 'outside') return converted;
  const readers = listReaders(pod, sidecar);
  const down = [initializing ?? [], readers].flat().find(({ endedAt }) => endedAt !== null);
  if (down === undefined) return converted;
  const message = `container ${down.name} ended with exit code ${down.lastExit?.code ?? 0}`;
  return { ...converted, crash: { starts: down.starts, message } };
}
