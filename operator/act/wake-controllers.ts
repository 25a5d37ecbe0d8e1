/**
 * A StatefulSet's or DaemonSet's controller backs off for up to 17 minutes after refused deletes.
 * Usually that does not matter, because the operator replaces the pods. But the controller must try
 * again when we allow its delete, and while a policy's reconciles fail. Any change of a pod ends
 * its backoff, so we annotate one.
 */

import { BY_NAMESPACE, createQueue, type Queue, type Time } from '../../lib/kube/queue.ts';
import type { Millis } from '../../lib/model/situation.ts';
import { policyWithUid } from '../../lib/policy/read-policy.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import { ownsPodsDirectly } from '../../lib/workloads/workload-id.ts';
import type { ActContext } from './act-context.ts';
import { annotatePod } from './shield-pods.ts';

/** Nothing reads this annotation. */
const WOKEN_ANNOTATION = 'fleetreload.dev/woken-at';
const POLL_MS: Millis = 2_000;
/** The key that finds the pods. All other keys are pods, as `namespace/name`. */
const SEARCH = '*';

type WakeContext = Pick<
  ActContext,
  'kube' | 'pods' | 'policies' | 'slots' | 'lead' | 'log' | 'now'
>;

/** Runs apart from the reconciles, because those may hang. */
export function wakeControllers(context: WakeContext, time?: Time): Pick<Queue, 'stop'> {
  const { kube, slots, lead, log, now } = context;
  const waiting = new Map<string, Pod>();
  const queue: Queue = createQueue({
    ...BY_NAMESPACE,
    time,
    work: async (key) => {
      if (key === SEARCH) return search();
      const pod = waiting.get(key);
      waiting.delete(key);
      if (pod !== undefined) await wake(pod).catch(warn);
    },
    onError: (_, error) => warn(error),
  });
  queue.add(SEARCH);
  return queue;

  function search(): void {
    for (const [policyUid, names] of slots.takeStalled())
      for (const pod of onePerWorkload(policyUid, names, context)) {
        const key = `${pod.namespace}/${pod.name}`;
        waiting.set(key, pod);
        queue.add(key);
      }
    queue.addAfter(SEARCH, POLL_MS);
  }

  async function wake(pod: Pod): Promise<void> {
    if (!lead.isLeading()) return;
    const fields = { namespace: pod.namespace, pod: pod.name };
    log.info(fields, "a refused delete may pass now: waking the pod's controller");
    await annotatePod(kube, pod, { [WOKEN_ANNOTATION]: new Date(now()).toISOString() });
  }

  /** The write is not repeated: the controller still tries again after its backoff. */
  function warn(error: unknown): void {
    log.warn({ message: String(error) }, 'the controller of a pod could not be woken');
  }
}

function onePerWorkload(
  policyUid: string,
  names: ReadonlySet<string>,
  { policies, pods }: WakeContext,
): readonly Pod[] {
  const policy = policyWithUid(policies.list(), policyUid);
  if (policy === undefined) return [];
  const named = pods
    .list(policy.metadata.namespace)
    .filter(({ name, owner }) => names.has(name) && owner !== null && ownsPodsDirectly(owner));
  return [...new Map(named.map((pod) => [pod.owner?.key, pod])).values()];
}
