/** The operator observes its own pods, to take over at once when the leader's process has ended. */

import { writeFileSync } from 'node:fs';
import { type Kube, PODS, pathOf } from '../../../lib/kube/client.ts';
import { reflect } from '../../../lib/kube/reflector.ts';
import type { Log } from '../../../lib/process/process.ts';
import type { RawPod } from '../../../lib/workloads/pods.ts';

/**
 * When a container has ended, the kubelet copies this file into the pod's status: the termination
 * message.
 */
const TERMINATION_LOG = '/dev/termination-log';

/**
 * Writes the process's identity to its termination message. When the process ends, the next leader
 * need not wait for the Lease to expire. Call this before the process can lead. A later process in
 * the same pod has another identity.
 */
export function writeTerminationMessage(identity: string, file: string = TERMINATION_LOG): void {
  try {
    // Outside a pod there is no such file, and none is made.
    writeFileSync(file, identity, { flag: 'r+' });
  } catch {
    // Without the file, the next leader waits until the Lease expires.
  }
}

type EndedProcessesOptions = {
  readonly kube: Pick<Kube, 'list' | 'watch'>;
  /** The operator's own namespace. */
  readonly namespace: string;
  readonly onChange: () => void;
  readonly signal: AbortSignal;
  readonly log: Log;
};

const OPERATOR_PODS = { labelSelector: 'app.kubernetes.io/name=fleet-reload' };

/** Watches the operator's own pods, to learn early that the leader's process has ended. */
export function watchEndedProcesses({ namespace, ...options }: EndedProcessesOptions) {
  const pods = reflect<RawPod, readonly string[]>({
    ...options,
    path: pathOf(PODS, { namespace }),
    query: OPERATOR_PODS,
    strip: endedIn,
  });
  return {
    /**
     * Whether the kubelet reports that the container of this process has ended. False for a pod
     * that is cut off, frozen or deleted by force.
     */
    has: (identity: string) => pods.list().some((identities) => identities.includes(identity)),
  };
}

/** The identities of the pod's ended processes, from the termination messages of its containers. */
export function endedIn({ status }: RawPod): readonly string[] {
  const states = (status?.containerStatuses ?? []).flatMap(({ state, lastState }) => [
    state,
    lastState,
  ]);
  return states.flatMap((state) => state?.terminated?.message ?? []);
}
