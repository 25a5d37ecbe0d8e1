import { writeFileSync } from 'node:fs';
import type { Kube } from '../../../lib/kube/client.ts';
import { pathOf } from '../../../lib/kube/paths.ts';
import { reflect } from '../../../lib/kube/reflector.ts';
import type { KubeObject } from '../../../lib/kube/watch-events.ts';
import type { Log } from '../../../lib/process/process.ts';

/** When a container has ended, the kubelet copies this file into the pod's status: the termination message. */
const TERMINATION_LOG = '/dev/termination-log';

/** To be called before the process can lead. A later process in the same pod has another identity. */
export function signProcess(identity: string, file: string = TERMINATION_LOG): void {
  try {
    // Outside a pod there is no such file, and none is made.
    writeFileSync(file, identity, { flag: 'r+' });
  } catch {
    // The next leader waits until the Lease runs out.
  }
}

export type EndedProcesses = {
  /** The kubelet says that the container with this process has ended. A pod that is cut off, frozen or deleted by force proves nothing. */
  readonly has: (identity: string) => boolean;
};

type Ended = { readonly terminated?: { readonly message?: string } };
type RawPod = KubeObject & {
  readonly status?: { readonly containerStatuses?: readonly { readonly state?: Ended; readonly lastState?: Ended }[] };
};

type Options = {
  readonly kube: Pick<Kube, 'list' | 'watch'>;
  /** The operator's own. */
  readonly namespace: string;
  readonly onChange: () => void;
  readonly signal: AbortSignal;
  readonly log: Log;
};

const LABELS = { labelSelector: 'app.kubernetes.io/name=fleet-reload' };

/** Follows the operator's own pods. */
export function watchEndedProcesses({ namespace, ...options }: Options): EndedProcesses {
  const pods = reflect<RawPod, readonly string[]>({
    ...options,
    path: pathOf({ apiVersion: 'v1', plural: 'pods' }, { namespace }),
    query: LABELS,
    strip: endedIn,
  });
  return { has: (identity) => pods.list().some((ended) => ended.includes(identity)) };
}

export function endedIn({ status }: RawPod): readonly string[] {
  const states = (status?.containerStatuses ?? []).flatMap(({ state, lastState }) => [state, lastState]);
  return states.flatMap((state) => state?.terminated?.message ?? []);
}
