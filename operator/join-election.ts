/** Competes for the Lease, and runs the leader's parts while this replica holds it. */

import { type Election, elect } from '../lib/kube/lease.ts';
import { machineClock } from '../lib/process/process.ts';
import { deriveDigestKeys } from '../lib/sources/content.ts';
import { sourceReader } from '../lib/sources/read.ts';
import { createRevisions } from '../lib/sources/revisions.ts';
import { createStables } from '../lib/sources/stable.ts';
import type { Link } from './link/link.ts';
import { type Certificates, type Lead, type Replica, serviceNames } from './replica.ts';
import { keepWebhookKeys, type Syncer } from './runtime/leader/ca.ts';
import { watchEndedProcesses, writeTerminationMessage } from './runtime/leader/own-pods.ts';
import { keepWebhookConfiguration } from './runtime/leader/webhook-configuration.ts';
import type { Watches } from './runtime/watches/watches.ts';

type LeaderParts = { readonly lead: Lead; readonly watches: Watches; readonly link: Link };

export function joinElection(
  replica: Replica,
  { ca, renewals }: Certificates,
  { lead, watches, link }: LeaderParts,
): Election {
  const { options, kube, leaseKube, namespace, identity, log, signal } = replica;
  const { sources, revisions } = createStores(replica, watches);
  let syncers: readonly Syncer[] = [];
  renewals.on('bundle', () => {
    for (const { sync } of syncers) sync();
  });
  const endedProcesses = watchEndedProcesses({
    kube,
    namespace,
    onChange: () => election.poll(),
    signal,
    log,
  });
  const election = elect({
    kube: leaseKube,
    namespace,
    name: options.lease,
    identity,
    durations: {
      leaseMs: options.leaseDurationMs,
      renewDeadlineMs: options.renewDeadlineMs,
      retryMs: options.retryPeriodMs,
    },
    onLead: (transitions, leadershipSignal) => {
      ca.lead();
      lead.begin({
        transitions,
        watches,
        link,
        sources,
        revisions,
        election,
        webhookToken: replica.token,
      });
      syncers = maintainWebhook(replica, ca, election, leadershipSignal);
    },
    onLost: () => {
      syncers = [];
      ca.follow();
      return lead.end();
    },
    hasEnded: endedProcesses.has,
    signal,
    log,
  });
  writeTerminationMessage(election.identity);
  return election;
}

/** Creates the reader of sources, and the store of their copies. */
function createStores({ options, kube, digestKey }: Replica, watches: Watches) {
  const digestKeys = deriveDigestKeys(digestKey);
  const sources = sourceReader(kube, watches.versionOf, digestKeys, options.copyLabels);
  const revisions = {
    ...createRevisions(kube, digestKeys, watches.versionOfCopy, Date.now, options.copyLabels),
    ...createStables(kube, digestKeys, watches.versionOf, options.copyLabels),
  };
  return { sources, revisions };
}

/** Keeps the webhook's certificate and configuration up to date, until the leadership ends. */
function maintainWebhook(
  { options, kube, namespace, token, log }: Replica,
  ca: Certificates['ca'],
  election: Election,
  leadershipSignal: AbortSignal,
): readonly Syncer[] {
  const leader = {
    kube,
    trusted: ca.trusted,
    isLeading: election.isLeading,
    clock: machineClock,
    log,
    signal: leadershipSignal,
  };
  const dnsNames = serviceNames(options.webhookService, namespace);
  return [
    keepWebhookKeys({
      ...leader,
      namespace,
      name: options.webhookKeys,
      dnsNames,
      token,
      lifeMs: options.servingLifeMs,
    }),
    keepWebhookConfiguration({
      ...leader,
      name: options.webhookConfiguration,
      trusted: options.writesCaBundle ? ca.trusted : null,
    }),
  ];
}
