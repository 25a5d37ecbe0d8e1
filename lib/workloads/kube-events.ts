/** Writes Events, and reads FailedCreate Events to learn why a workload has too few pods. */

import type { CoreV1Event, V1ObjectMeta } from '@kubernetes/client-node';
import type { ApiFields } from '../kube/api-types.ts';
import { EVENTS, type Kube, pathIn } from '../kube/client.ts';
import { KubeError } from '../kube/errors.ts';
import { createReadCache } from '../limits/limiters.ts';
import type { Pod } from './pods.ts';
import { ownsPodsDirectly } from './workload-id.ts';
import { stuckFor, type Workload } from './workloads.ts';

/**
 * Finds out why the API server refuses a workload's new pods, for example because of a quota.
 * A Deployment has the reason in its status. For a StatefulSet or DaemonSet, only FailedCreate
 * Events have it.
 */
export type Refusals = ReturnType<typeof createRefusals>;

type FailedCreateEvent = ApiFields<CoreV1Event, 'message' | 'firstTimestamp' | 'lastTimestamp'>;

/** The time and the reason of the newest Event. */
type NewestEvent = { readonly at: number; readonly why: ReturnType<typeof stuckFor> };

export const EVENT_POLL_MS = 10_000;
/**
 * Older Events are ignored. A controller retries with backoff, and a repeated Event is written only
 * every 5 minutes.
 */
const MAX_EVENT_AGE_MS = 600_000;
const MAX_CACHED = 1_000;
/**
 * A controller repeats one Event, so a small list is enough. A tenant could write thousands, of a
 * megabyte each.
 */
const MAX_EVENTS = 50;
const MAX_EVENTS_SIZE = 1 << 20;

/**
 * Whether a StatefulSet or DaemonSet should have created another pod by now. A StatefulSet waits
 * until its other pods are Ready.
 */
export function lacksPods({ owner, wanted }: Workload, pods: readonly Pod[]): boolean {
  if (!ownsPodsDirectly(owner) || pods.length >= wanted) return false;
  return pods.every(({ readySince }) => readySince !== undefined);
}

export function createRefusals(kube: Pick<Kube, 'list'>, now: () => number = Date.now) {
  const cache = createReadCache<NewestEvent | null>(MAX_CACHED, EVENT_POLL_MS, now);
  return {
    /**
     * Returns the workload, with `stuck` and `stuckSince` set if a recent Event is newer than all
     * of its `pods`. It asks the API server at most every 10 s for each workload.
     */
    withStuckReason: async (workload: Workload, pods: readonly Pod[]): Promise<Workload> => {
      const newest = await cache(`${workload.namespace}/${workload.owner.key}`, () =>
        readNewest(workload),
      );
      const newestPodAt = Math.max(0, ...pods.map(({ bornAt }) => bornAt));
      return newest !== null && newest.at > Math.max(newestPodAt, now() - MAX_EVENT_AGE_MS)
        ? { ...workload, ...newest.why }
        : workload;
    },
  };

  async function readNewest({ namespace, owner }: Workload): Promise<NewestEvent | null> {
    const { kind, name } = owner;
    const fieldSelector = `involvedObject.kind=${kind},involvedObject.name=${name},reason=FailedCreate`;
    const options = { query: { fieldSelector, limit: MAX_EVENTS }, maxSize: MAX_EVENTS_SIZE };
    try {
      const { items } = await kube.list<FailedCreateEvent>(pathIn(EVENTS, namespace), options);
      const all = items.map((it) => ({
        at: Date.parse(it.lastTimestamp ?? '') || 0,
        why: stuckFor(it.message, it.firstTimestamp),
      }));
      return all.toSorted((a, b) => b.at - a.at)[0] ?? null;
    } catch (error) {
      // A missing explanation must not fail the reconcile, which may be a rollback.
      if (error instanceof KubeError) return null;
      throw error;
    }
  }
}

export type Event = {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly message: string;
};

type InvolvedObject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ApiFields<V1ObjectMeta, never, 'name' | 'namespace' | 'uid'>;
};

/** Writes an Event. Events are for people, so there are few: never one for each pod. */
export async function emitEvent(
  kube: Pick<Kube, 'create'>,
  { apiVersion, kind, metadata }: InvolvedObject,
  event: Event,
  now: number,
  reporter: string,
): Promise<void> {
  const { name, namespace, uid } = metadata;
  const at = new Date(now).toISOString();
  await kube.create(pathIn(EVENTS, namespace), {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: { generateName: `${name.slice(0, 200)}.` },
    involvedObject: { apiVersion, kind, name, namespace, uid },
    type: event.type,
    reason: event.reason,
    message: event.message.slice(0, 1000),
    source: { component: 'fleet-reload' },
    reportingComponent: 'fleetreload.dev/operator',
    reportingInstance: reporter,
    firstTimestamp: at,
    lastTimestamp: at,
    count: 1,
  });
}
