/** Creates and connects all that runs only in the leader: the queue of reconciles, its context, and the background workers. */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Ack } from '../../../lib/protocol/protocol.ts';
import { createHttpClient, withProxy } from '../../../lib/http/http-client.ts';
import type { EgressLists } from '../../../lib/http/egress.ts';
import { createGates } from '../../gates/measuring.ts';
import { hasReason, sidecarOf } from '../../../lib/inject/claim.ts';
import { keyOf, namespaceOf } from '../../../lib/kube/cache.ts';
import type { Election } from '../../../lib/kube/lease.ts';
import { SIDECAR_CONTAINER } from '../../../lib/kube/pod-marks.ts';
import type { Pod } from '../../../lib/kube/pods.ts';
import { createQueue } from '../../../lib/kube/queue.ts';
import { inBatches } from '../../../lib/limits/limiters.ts';
import { partsOf } from '../../link/authenticate.ts';
import type { LinkPod } from '../../link/token-review.ts';
import { machineClock } from '../../../lib/process/process.ts';
import type { Link } from '../../link/link.ts';
import { createMessenger } from '../../report/messages/messenger.ts';
import { follows, type Messages, readAddress } from '../../report/messages/message.ts';
import { sidecarsIn } from '../../observe/pods/selected-pods.ts';
import { type Context, createLeaderCache } from '../context.ts';
import { createChecks } from '../../../lib/preflight/preflight.ts';
import { createCollector } from '../../report/history/collect.ts';
import { createDiscovery } from '../../observe/sources/discover.ts';
import { createFleets } from '../../observe/policies/fleets.ts';
import { createSlots } from '../../webhook/slots/slots.ts';
import { createRoleBinder, listBoundWithoutLabel } from '../../act/bind-roles.ts';
import { createPolicyGenerator } from '../../act/generate-policies.ts';
import { countUnprotectedByNamespace } from '../../report/metrics/unprotected-workloads.ts';
import { createDeferral } from './deferral.ts';
import { sweepBounds } from '../../act/sweep-bounds.ts';
import { wakeControllers } from '../../act/wake-controllers.ts';
import { createDetached } from '../../act/detached-queue.ts';
import { createRefusals } from '../../../lib/kube/kube-events.ts';
import { createScales } from '../../../lib/kube/scales.ts';
import type { SourceReader } from '../../../lib/sources/read.ts';
import { selects } from '../../../lib/kube/selector.ts';
import { policyWithUid, policiesIn } from '../../../lib/policy/read-policy.ts';
import { progressOf } from '../../../lib/policy/policy-status.ts';
import type { Watches } from '../watches/watches.ts';
import { createEpoch } from '../../link/epochs.ts';
import { createChangedPods, createLoop } from './loop.ts';
import { isRoutine } from './report-bursts.ts';
import { createWebhookHealth } from './webhook-health.ts';
import { findCounters } from '../../observe/workloads/observe-deliveries.ts';

export type LeadershipOptions = Pick<
  Context,
  'kube' | 'namespace' | 'rights' | 'metrics' | 'log' | 'publishCa' | 'traces' | 'revisions'
> & {
  readonly messages: Messages;
  readonly egress: EgressLists;
  readonly copyLabels: readonly string[];
  readonly webhookPort: number;
  /** How often the Lease had changed hands when this leadership began. */
  readonly transitions: number;
  readonly watches: Watches;
  readonly link: Link;
  readonly sources: SourceReader;
  readonly election: Pick<Election, 'isLeading' | 'raise'>;
};

/** Everything that one replica runs between taking the Lease and losing it. The next leader knows only what is stored in the cluster. */
export type Leadership = ReturnType<typeof createLeadership>;

/** The pause after pods were matched to policies again, for each policy of the namespace. An idle policy's reconcile takes about 1 ms. */
const REST_MS_PER_POLICY = 5;

/** One check serves all policies that depend on their fleet, so that none of them has to poll. */
const FLEET_CHECK_MS = 500;

export function createLeadership(options: LeadershipOptions) {
  const { kube, metrics, log, watches, link, sources, election } = options;
  const enqueue = (key: string): void => loop.enqueue(key);
  let hasCaughtUp = false;
  const cache = createLeaderCache(Date.now);
  const epoch = createEpoch({
    transitions: options.transitions,
    election,
    link,
    log,
    clock: machineClock,
  });
  const gates = createGates({
    kube,
    podOf: watches.podOf,
    askPod: link.ask,
    egress: options.egress,
    countersOf: (policy, uid) => findCounters(policy, watches.podOf(uid)?.owner, watches),
    onNews: enqueue,
    clock: machineClock,
    log,
  });
  const checks = createChecks({ kube, onNews: enqueue, log });
  const slots = createSlots({
    now: Date.now,
    failingSince: cache.failingSince,
    unfinishedSince: cache.unfinishedSince,
    unsizedSince: cache.unsizedSince,
    requestReconcile: (uid) => {
      const policy = policyWithUid(watches.policies.list(), uid);
      if (policy !== undefined) enqueue(keyOf(policy));
      return policy !== undefined;
    },
  });
  const webhook = createWebhookHealth({
    kube,
    namespace: options.namespace,
    port: options.webhookPort,
    onChange: (state) => {
      metrics.webhookChanged(state, options.webhookPort);
      enqueueAll(null);
    },
    log,
  });
  const fleets = createFleets({
    ...watches,
    listPolicies: () => policiesIn(watches.policies.list()).map(cache.newest),
    isStalled: (policy) =>
      cache.failingSince.has(policy.metadata.uid) ||
      watches.isOff(policy.metadata.namespace) ||
      hasReason(policy, 'StateUnreadable'),
    leaderSince: Date.now(),
    now: Date.now,
  });
  const fleetTimer = setInterval(() => fleets.takeOutdated().forEach(enqueue), FLEET_CHECK_MS);
  const context: Context = {
    ...options,
    ...watches,
    webhook,
    scales: createScales(kube),
    refusals: createRefusals(kube),
    discovery: createDiscovery(kube, watches.versionOf, watches.sees),
    slots,
    gates,
    checks,
    cache,
    fleets,
    receiversFor: (namespace) =>
      options.messages.receivers.flatMap((it) => (follows(it, namespace) ? it.name : [])),
    now: Date.now,
    lead: {
      transitions: epoch.value,
      since: Date.now(),
      hasCaughtUp: () => hasCaughtUp,
      isLeading: election.isLeading,
      raiseAbove: epoch.raiseAbove,
    },
  };
  // The link needs the epoch before the first reconcile sends an assignment.
  link.lead(options.transitions);
  const loop = createLoop(context, forgetPolicy);
  enqueueAll(null);
  const podChanged = createChangedPods((pod) =>
    watches.policiesOf(pod).forEach((key) => enqueue(key)),
  );
  const podReported = createChangedPods((pod) =>
    watches.policiesOf(pod).forEach((key) => loop.enqueueAfterBurst(key)),
  );
  /** The namespaces whose pods must be matched to policies again. Edits in a row share one run, because a run is expensive. */
  const rematchQueue = createQueue({
    workers: 1,
    work: rematchPods,
    restMs: (namespace) => watches.policies.list(namespace).length * REST_MS_PER_POLICY,
    onError: (namespace, error) =>
      log.error({ namespace, err: error }, 'pods could not be matched to policies: trying again'),
  });
  const roleBinder = createRoleBinder(watches.bindings, options.copyLabels, context);
  context.metrics.boundWithoutLabel(() =>
    listBoundWithoutLabel(watches.bindings, context.rights.role),
  );
  const protectionContext = { ...context, ...watches.protection };
  const policyGenerator = createPolicyGenerator(protectionContext);
  context.metrics.unprotected(() => countUnprotectedByNamespace(protectionContext));
  const revisionCollector = createCollector(context);
  const detachedPods = createDetached(context);
  const boundSweeper = sweepBounds(watches.templatesOf, context);
  const controllerWaker = wakeControllers(context);
  const messenger = createMessenger({
    ...context,
    messages: options.messages,
    ask: withProxy(createHttpClient(machineClock), options.egress.proxy),
    addressOf: readAddress,
    onAnswer: metrics.messageSent,
  });

  return {
    slots,
    /** Queues a reconcile of the policy `namespace/name`. */
    enqueue: (key: string) => {
      enqueue(key);
      messenger.schedule();
    },
    enqueueAll,
    /** Matches pods to policies again, after a policy of the namespace was created or deleted, or its selector changed. */
    rematchPods: rematchQueue.add,
    /** Brings the generated policies of a namespace up to date. */
    generatePolicies: policyGenerator.add,
    rightsChanged: (namespace: string) => {
      roleBinder.add(namespace);
      policyGenerator.add(namespace);
      enqueueAll(namespace);
    },
    deferMs: createDeferral(policyGenerator, protectionContext),
    forgetPolicy,
    /** The pod is gone, or no policy selects it. Its last assignment must not reach it later. */
    forgetPod: (pod: Pod) => {
      for (const { address } of sidecarsIn(pod)) link.forget(address);
      revisionCollector.podGone(pod);
    },
    /** Deletes the copies that the namespace no longer needs. */
    collectCopies: revisionCollector.schedule,
    /** Tracks the detached pod `namespace/name` until it is deleted or back in its ReplicaSet. */
    podDetached: detachedPods.touch,
    /** The pod watch has delivered every change that the previous leader made. */
    caughtUp: () => {
      hasCaughtUp = true;
      enqueueAll(null);
    },
    /** The state of a sidecar has changed. `address` is the pod's uid, followed by `/container` if the pod has several sidecars. */
    linkChanged: (address: string) => {
      const pod = watches.podAt(address);
      if (pod === undefined) return;
      if (isRoutine(link.report(address))) podReported(pod);
      else podChanged(pod);
      epoch.checkPods();
    },
    /** A sidecar has applied or refused a revision. This updates metrics. */
    acked: ({ uid: address, namespace }: LinkPod, ack: Ack) => {
      const { outcome, firedAt, tookMs } = ack;
      // The pod already had the files, or got them before the app started. That is not a reload.
      if (outcome.kind === 'applied' && firedAt === null) return;
      const pod = watches.podAt(address);
      if (pod === undefined) return;
      const container = partsOf(address).container ?? SIDECAR_CONTAINER;
      const policy = policiesSelecting(pod).find((it) => sidecarOf(it)(pod) === container);
      if (policy === undefined) return;
      const isApplied = outcome.kind === 'applied';
      metrics.reloaded(
        namespace,
        policy.metadata.name,
        isApplied,
        isApplied ? outcome.proof : 'refused',
        tookMs,
      );
    },
    end: async () => {
      epoch.stop();
      clearInterval(fleetTimer);
      link.follow();
      gates.stop();
      const keys = policiesIn(watches.policies.list()).map(keyOf);
      const parts = [
        loop,
        rematchQueue,
        roleBinder,
        policyGenerator,
        revisionCollector,
        detachedPods,
        boundSweeper,
        controllerWaker,
        checks,
        webhook,
        messenger,
      ];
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

  /** Queues a reconcile of all policies of a namespace. Null means all namespaces. Rollouts and edits do not wait for idle policies. */
  function enqueueAll(namespace: string | null): void {
    for (const entry of watches.policies.list(namespace ?? undefined))
      if (entry.kind === 'policy')
        (isIdle(entry.policy) ? loop.enqueueInBackground : enqueue)(keyOf(entry.policy));
  }

  /** The policy is Healthy, and its status has seen its spec and its sources as they are. */
  function isIdle({ metadata: { namespace, generation }, status }: ReloadPolicy): boolean {
    if (status?.observedGeneration !== generation || progressOf(status)?.phase !== 'Healthy')
      return false;
    return (status?.observedSources ?? []).every(
      (it) => (watches.versionOf(it.kind, namespace, it.name) ?? '') === it.resourceVersion,
    );
  }

  /** Forgets sidecars that no policy claims any more, so that an old assignment does not reach them later. */
  async function rematchPods(namespace: string): Promise<void> {
    for await (const pod of inBatches(watches.pods.list(namespace))) {
      const claimed = new Set(policiesSelecting(pod).map((policy) => sidecarOf(policy)(pod)));
      for (const { container, address } of sidecarsIn(pod))
        if (!claimed.has(container)) link.forget(address);
    }
    // A conflict with another policy may begin or end.
    enqueueAll(namespace);
  }

  function policiesSelecting(pod: Pod): readonly ReloadPolicy[] {
    return policiesIn(watches.policies.list(pod.namespace)).filter(({ spec }) =>
      selects(spec.targets, pod),
    );
  }
}
