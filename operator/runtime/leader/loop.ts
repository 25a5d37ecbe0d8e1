import { setImmediate } from 'node:timers/promises';
import { isKube, KubeError } from '../../../lib/kube/errors.ts';
import { openQueue, type Queue } from '../../../lib/kube/queue.ts';
import { reconcile } from '../reconcile.ts';
import type { World } from '../context.ts';

/** After a pass over so many members, by a leader of that age. */
export function restMs(members: number, reignMs: number): number {
  return members * REST_MS_A_MEMBER * (reignMs < RETURN_MS ? 2 : 1);
}

export type Loop = {
  readonly touch: (key: string) => void;
  /** Resolves when the passes under way have ended. */
  readonly stop: () => Promise<void>;
};

/** Policies that are passed over at the same time: a pass waits for the API server most of its time. */
const WORKERS = 8;
/** Of one namespace: whoever edits there without end keeps neither the other workers nor the API server busy, which all wait for. */
const WORKERS_A_NAMESPACE = 2;
/** Both of them for 20 s, and half of one after that. A pass makes some six requests, and the API server is everybody's. */
const ALLOWANCE = { share: 0.5, burstMs: 60_000 };
/** What comes at once is looked at together. */
const TOGETHER_MS = 20;
/** A pass over 10,000 members takes some 100 ms: without a rest, one would follow the other for as long as their acks come. */
const REST_MS_A_MEMBER = 0.1;
/** While a fleet comes back to a new leader, which decides little before all have reported, it rests twice as long: what a pass takes, a handshake lacks. */
const RETURN_MS = 60_000;

/** Level-triggered: whatever happened, the policy is looked at as a whole, once however often it was touched meanwhile. */
export function openLoop(world: World, forgetPolicy: (key: string, uid: string) => void): Loop {
  const { log, metrics, now } = world;
  const uidOf = (key: string) => {
    const entry = world.policies.get(key);
    return entry?.kind === 'policy' ? entry.policy.metadata.uid : null;
  };
  const queue: Queue = openQueue({
    workers: WORKERS,
    groups: { of: (key) => key.slice(0, key.indexOf('/')), most: WORKERS_A_NAMESPACE, allowance: ALLOWANCE },
    onStart: metrics.waited,
    work: async (key) => {
      const startedAt = performance.now();
      const uid = uidOf(key);
      try {
        const wakeAt = await reconcile(key, world);
        metrics.passed('done', performance.now() - startedAt);
        if (wakeAt !== null) queue.addAfter(key, wakeAt - now());
      } catch (error) {
        metrics.passed('failed', performance.now() - startedAt);
        throw error;
      } finally {
        // If the policy was deleted during the pass, the pass has stored things that nothing else would remove.
        if (uid !== null && uid !== uidOf(key)) forgetPolicy(key, uid);
      }
    },
    restMs: (key) => {
      const entry = world.policies.get(key);
      if (entry?.kind !== 'policy') return 0;
      const { metadata, status } = entry.policy;
      return Math.max(restMs(status?.members?.total ?? 0, now() - world.lead.since), world.recall.cpuCosts.awayMs(metadata.uid));
    },
    onError: (key, error, awayMs) => {
      const [namespace, policy] = key.split('/');
      const fields = { namespace, policy, retryInMs: Math.round(awayMs) };
      // Ordinary: another writer was faster, or the API server is away for a moment.
      if (isKube(error, 'Conflict')) log.debug(fields, 'status was changed meanwhile: looking again');
      else if (isKube(error, 'NamespaceTerminating'))
        log.info(fields, 'its namespace is being deleted: nothing can be made there any more');
      else if (error instanceof KubeError && error.kind === 'outage')
        log.warn({ ...fields, because: error.message }, 'the API server does not answer: looking again');
      else log.error({ ...fields, err: error }, 'the pass failed: looking again');
    },
  });
  metrics.queue(queue.depth);
  for (const entry of world.policies.list()) {
    if (entry.kind === 'policy') queue.add(`${entry.policy.metadata.namespace}/${entry.policy.metadata.name}`);
  }
  return { touch: (key) => queue.addAfter(key, TOGETHER_MS), stop: queue.stop };
}

/** So long a loop over what others wrote has the thread to itself: the Lease is renewed, sidecars are answered, and other namespaces have their pass in between. */
const TURN_MS = 10;

/** To be awaited in each round of such a loop: it lets others go first when our turn is over. */
export function openTurns(now: () => number = () => performance.now(), next: () => Promise<void> = setImmediate): () => Promise<void> {
  let since = now();
  return async () => {
    if (now() - since < TURN_MS) return;
    await next();
    since = now();
  };
}
