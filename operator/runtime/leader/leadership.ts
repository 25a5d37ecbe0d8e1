/**
 * Creates and connects all that runs only in the leader: the queue of reconciles, its context, and
 * the background workers.
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { createHttpClient, withProxy } from '../../../lib/http/http-client.ts';
import { sidecarOf } from '../../../lib/inject/claim.ts';
import { keyOf, namespaceOf } from '../../../lib/kube/cache.ts';
import { createQueue } from '../../../lib/kube/queue.ts';
import { inBatches } from '../../../lib/limits/limiters.ts';
import { progressOf } from '../../../lib/policy/policy-status.ts';
import { policiesIn } from '../../../lib/policy/read-policy.ts';
import { machineClock } from '../../../lib/process/process.ts';
import type { Ack } from '../../../lib/protocol/protocol.ts';
import { SIDECAR_CONTAINER } from '../../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { selects } from '../../../lib/workloads/selector.ts';
import { createRoleBinder, listBoundWithoutLabel } from '../../act/bind-roles.ts';
import { createDetached } from '../../act/detached-queue.ts';
import { createPolicyGenerator } from '../../act/generate-policies.ts';
import { sweepBounds } from '../../act/sweep-bounds.ts';
import { wakeControllers } from '../../act/wake-controllers.ts';
import { partsOf } from '../../link/authenticate.ts';
import type { LinkPod } from '../../link/token-review.ts';
import { sidecarsIn } from '../../observe/pods/selected-pods.ts';
import { createCollector } from '../../report/history/collect.ts';
import { readAddress } from '../../report/messages/message.ts';
import { createMessenger } from '../../report/messages/messenger.ts';
import { countUnprotectedByNamespace } from '../../report/metrics/unprotected-workloads.ts';
import type { Listener } from '../watches/watch-tools.ts';
import type { Watches } from '../watches/watches.ts';
import { createDeferral } from './deferral.ts';
import {
  createLeaderContext,
  type LeaderContext,
  type LeadershipOptions,
} from './leader-context.ts';
import { createChangedPods, createLoop } from './loop.ts';
import { isRoutine } from './report-bursts.ts';

/**
 * Everything that one replica runs between taking the Lease and losing it. The next leader knows
 * only what is stored in the cluster.
 */
export type Leadership = ReturnType<typeof createLeadership>;

/**
 * The pause after pods were matched to policies again, for each policy of the namespace. An idle
 * policy's reconcile takes about 1 ms.
 */
const REST_MS_PER_POLICY = 5;

/** One check serves all policies that depend on their fleet, so that none of them has to poll. */
const FLEET_CHECK_MS = 500;

export function createLeadership(options: LeadershipOptions) {
  const { log, metrics, watches, link, sources } = options;
  const enqueue = (key: string): void => loop.enqueue(key);
  const { context, epoch, gates, checks, webhook, markCaughtUp } = createLeaderContext(
    options,
    enqueue,
    () => enqueueAll(null),
  );
  const { cache, slots, fleets } = context;
  const fleetTimer = setInterval(() => fleets.takeOutdated().forEach(enqueue), FLEET_CHECK_MS);
  // The link needs the epoch before the first reconcile sends an assignment.
  link.lead(options.transitions);
  const loop = createLoop(context, forgetPolicy);
  enqueueAll(null);
  const podChanged = createChangedPods((pod) => watches.policiesOf(pod).forEach(enqueue));
  const podReported = createChangedPods((pod) =>
    watches.policiesOf(pod).forEach(loop.enqueueAfterBurst),
  );
  /**
   * The namespaces whose pods must be matched to policies again. Edits in a row share one run,
   * because a run is expensive.
   */
  const rematchQueue = createQueue({
    workers: 1,
    work: rematchPods,
    restMs: (namespace) => watches.policies.list(namespace).length * REST_MS_PER_POLICY,
    onError: (namespace, error) =>
      log.error({ namespace, err: error }, 'pods could not be matched to policies: trying again'),
  });
  const workers = startWorkers(options, context);
  const { roleBinder, policyGenerator, revisionCollector, detachedPods, messenger } = workers;
  metrics.boundWithoutLabel(() => listBoundWithoutLabel(watches.bindings, options.rights.role));
  metrics.unprotected(() => countUnprotectedByNamespace(context));

  const listener: Listener = {
    policyTouched: (key) => {
      enqueue(key);
      messenger.schedule();
    },
    policySelects: (key) => rematchQueue.add(namespaceOf(key)),
    policyGone: (key, uid) => {
      forgetPolicy(key, uid);
      rematchQueue.add(namespaceOf(key));
    },
    protectionChanged: policyGenerator.add,
    copiesChanged: revisionCollector.schedule,
    rightsChanged: (namespace) => {
      roleBinder.add(namespace);
      policyGenerator.add(namespace);
      enqueueAll(namespace);
    },
    podGone: (pod) => {
      // The last assignment must not reach the pod later.
      for (const { address } of sidecarsIn(pod)) link.forget(address);
      revisionCollector.podGone(pod);
    },
    podDetached: detachedPods.touch,
    // A freeze on the operator's own namespace applies to the whole cluster.
    freezeChanged: (namespace) => enqueueAll(namespace === options.namespace ? null : namespace),
  };

  return {
    ...listener,
    slots,
    enqueueAll,
    deferMs: createDeferral(policyGenerator, context),
    /** The pod watch has delivered every change that the previous leader made. */
    caughtUp: () => {
      markCaughtUp();
      enqueueAll(null);
    },
    /**
     * The state of a sidecar has changed. `address` is the pod's uid, followed by `/container` if
     * the pod has several sidecars.
     */
    linkChanged: (address: string) => {
      const pod = watches.podAt(address);
      if (pod === undefined) return;
      if (isRoutine(link.report(address))) podReported(pod);
      else podChanged(pod);
      epoch.checkPods();
    },
    /** A sidecar has applied or refused a revision. This updates metrics. */
    acked: (pod: LinkPod, ack: Ack) => countReload(pod, ack, options),
    end: async () => {
      epoch.stop();
      clearInterval(fleetTimer);
      link.follow();
      gates.stop();
      const keys = policiesIn(watches.policies.list()).map(keyOf);
      const parts = [loop, rematchQueue, checks, webhook, ...Object.values(workers)];
      await Promise.all(parts.map((part) => part.stop()));
      // A follower does not handle deleted policies, so their sources would stay in memory.
      for (const key of keys) forgetSources(key);
    },
  };

  function forgetPolicy(key: string, uid: string): void {
    for (const store of [cache, slots, gates, checks]) store.forget(uid);
    fleets.forget(key);
    forgetSources(key);
    revisionCollector.schedule(namespaceOf(key));
  }

  function forgetSources(key: string): void {
    sources.forget(key);
    options.revisions.forgetStable(key);
  }

  /**
   * Queues a reconcile of all policies of a namespace. Null means all namespaces. Rollouts and
   * edits do not wait for idle policies.
   */
  function enqueueAll(namespace: string | null): void {
    for (const policy of policiesIn(watches.policies.list(namespace ?? undefined))) {
      if (isIdle(policy, watches)) loop.enqueueInBackground(keyOf(policy));
      else enqueue(keyOf(policy));
    }
  }

  /**
   * Forgets sidecars that no policy claims any more, so that an old assignment does not reach them
   * later.
   */
  async function rematchPods(namespace: string): Promise<void> {
    for await (const pod of inBatches(watches.pods.list(namespace))) {
      const claimed = new Set(
        policiesSelecting(pod, watches).map((policy) => sidecarOf(policy)(pod)),
      );
      for (const { container, address } of sidecarsIn(pod))
        if (!claimed.has(container)) link.forget(address);
    }
    // A conflict with another policy may begin or end.
    enqueueAll(namespace);
  }
}

/** Starts the workers that run beside the reconciles. Each has a method `stop`. */
function startWorkers(options: LeadershipOptions, context: LeaderContext) {
  return {
    roleBinder: createRoleBinder(context.bindings, context),
    policyGenerator: createPolicyGenerator(context),
    revisionCollector: createCollector(context),
    detachedPods: createDetached(context),
    boundSweeper: sweepBounds(context),
    controllerWaker: wakeControllers(context),
    messenger: createMessenger({
      ...context,
      messages: options.messages,
      ask: withProxy(createHttpClient(machineClock), options.egress.proxy),
      addressOf: readAddress,
      onAnswer: context.metrics.messageSent,
    }),
  };
}

function countReload(
  { uid: address, namespace }: LinkPod,
  ack: Ack,
  { watches, metrics }: LeadershipOptions,
): void {
  const { outcome, firedAt, tookMs } = ack;
  // The pod already had the files, or got them before the app started. That is not a reload.
  if (outcome.kind === 'applied' && firedAt === null) return;
  const pod = watches.podAt(address);
  if (pod === undefined) return;
  const container = partsOf(address).container ?? SIDECAR_CONTAINER;
  const policy = policiesSelecting(pod, watches).find((it) => sidecarOf(it)(pod) === container);
  if (policy === undefined) return;
  const reason = outcome.kind === 'applied' ? outcome.proof : 'refused';
  metrics.reloaded(namespace, policy.metadata.name, reason, tookMs);
}

/** The policy is Healthy, and its status has seen its spec and its sources as they are. */
function isIdle(
  { metadata: { namespace, generation }, status }: ReloadPolicy,
  watches: Watches,
): boolean {
  if (status?.observedGeneration !== generation || progressOf(status)?.phase !== 'Healthy')
    return false;
  return (status?.observedSources ?? []).every(
    (it) => (watches.versionOf(it.kind, namespace, it.name) ?? '') === it.resourceVersion,
  );
}

function policiesSelecting(pod: Pod, watches: Watches): readonly ReloadPolicy[] {
  return policiesIn(watches.policies.list(pod.namespace)).filter(({ spec }) =>
    selects(spec.targets, pod),
  );
}
