/** Builds the context of a leader's reconciles, with all that it remembers between them. */

import type { EgressLists } from '../../../lib/http/egress.ts';
import { hasReason } from '../../../lib/inject/claim.ts';
import { keyOf } from '../../../lib/kube/cache.ts';
import type { Election } from '../../../lib/kube/lease.ts';
import { policiesIn, policyWithUid } from '../../../lib/policy/read-policy.ts';
import { createChecks } from '../../../lib/preflight/preflight.ts';
import { machineClock } from '../../../lib/process/process.ts';
import type { SourceReader } from '../../../lib/sources/read.ts';
import { createRefusals } from '../../../lib/workloads/kube-events.ts';
import { createScales } from '../../../lib/workloads/scales.ts';
import { createGates } from '../../gates/measuring.ts';
import { createEpoch } from '../../link/epochs.ts';
import type { Link } from '../../link/link.ts';
import { addressIn } from '../../observe/pods/selected-pods.ts';
import { createFleets } from '../../observe/policies/fleets.ts';
import { createDiscovery } from '../../observe/sources/discover.ts';
import { findCounters } from '../../observe/workloads/observe-deliveries.ts';
import { follows, type Messages } from '../../report/messages/message.ts';
import { createSlots } from '../../webhook/slots/slots.ts';
import { type Context, createLeaderCache } from '../context.ts';
import type { Watches } from '../watches/watches.ts';
import { createWebhookHealth } from './webhook-health.ts';

export type LeadershipOptions = Pick<
  Context,
  | 'kube'
  | 'namespace'
  | 'rights'
  | 'metrics'
  | 'log'
  | 'publishCa'
  | 'traces'
  | 'revisions'
  | 'webhookToken'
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

/** The background workers get the same context as the reconciles. */
export type LeaderContext = Context & Watches;

/** `enqueue` queues the reconcile of one policy, and `enqueueAll` those of all policies. */
export function createLeaderContext(
  options: LeadershipOptions,
  enqueue: (key: string) => void,
  enqueueAll: () => void,
) {
  const { kube, metrics, log, watches, link, election } = options;
  let hasCaughtUp = false;
  const cache = createLeaderCache(Date.now);
  const { transitions } = options;
  const epoch = createEpoch({ transitions, election, link, log, clock: machineClock });
  const gates = createGates({
    kube,
    podOf: watches.podOf,
    askPod: link.ask,
    runInPod: (uid, sidecar, command) => link.run(addressIn({ uid }, sidecar), command),
    egress: options.egress,
    countersOf: (policy, uid) => findCounters(policy, watches.podOf(uid)?.owner, watches),
    onNews: enqueue,
    clock: machineClock,
    log,
  });
  const checks = createChecks({ kube, onNews: enqueue, log });
  const slots = createSlots({
    ...cache,
    now: Date.now,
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
      enqueueAll();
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
  const context: LeaderContext = {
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
  const markCaughtUp = () => {
    hasCaughtUp = true;
  };
  return { context, epoch, gates, checks, webhook, markCaughtUp };
}
