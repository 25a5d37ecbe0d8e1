/** The operator's entry point. It creates the parts that every replica runs, and takes part in the leader election. */

import { createCa, keepWebhookKeys, type Syncer } from './runtime/leader/ca.ts';
import { startInstallCheck } from './runtime/leader/install-check.ts';
import { keepWebhookConfiguration } from './runtime/leader/webhook-configuration.ts';
import { connect, MAX_LIST_SIZE } from '../lib/kube/client.ts';
import { elect } from '../lib/kube/lease.ts';
import { writeTerminationMessage, watchEndedProcesses } from './runtime/leader/own-pods.ts';
import { createLead } from './runtime/leader/lead.ts';
import {
  machineClock,
  createHeapTuner,
  createLog,
  VERSION,
  runProgram,
} from '../lib/process/process.ts';
import { createLink, type SeenPod } from './link/link.ts';
import { tokenReview } from './link/token-review.ts';
import { keysReader } from './link/token-signatures.ts';
import { createMetrics } from './report/metrics/registry.ts';
import { type Options, parseOptions } from './options.ts';
import { deriveDigestKeys, digestKeyOf } from '../lib/sources/content.ts';
import { sourceReader } from '../lib/sources/read.ts';
import { createRedactor } from './runtime/redactor.ts';
import { createRevisions } from '../lib/sources/revisions.ts';
import { createStables } from '../lib/sources/stable.ts';
import { serveSlots } from './webhook/slots/serve-slots.ts';
import { webhookToken } from './webhook/keys.ts';
import { endpointIn, createTraces } from './report/traces/traces.ts';
import { policyWithUid } from '../lib/policy/read-policy.ts';
import { createWatches } from './runtime/watches/watches.ts';
import { serveMonitoring } from '../lib/http/endpoints.ts';
import { Problem } from '../lib/text/problem.ts';

const TUNE_HEAP_MS = 30_000;
/** The first list of pods fills the heap within seconds. */
const TUNE_HEAP_AT_START_MS = 500;

runProgram('fleet-reload', parseOptions(process.argv.slice(2), process.env), run);

/** Runs the operator until SIGTERM or SIGINT. Every replica watches the cluster, so that it can take over at once. Only the leader acts. */
async function run(options: Options, signal: AbortSignal): Promise<void> {
  const clientOptions = {
    version: VERSION,
    kubeconfig: options.kubeconfig ?? undefined,
    maxListSize: MAX_LIST_SIZE,
  };
  const kube = await connect(clientOptions);
  // The Lease has its own connections, so that busy reconciles cannot delay its renewal.
  const leaseKube = await connect(clientOptions);
  const namespace = options.namespace ?? kube.namespace;
  const identity = options.podName ?? `pid-${process.pid}`;
  const log = createLog(options.logLevel, identity);
  const metrics = createMetrics();
  const digestKey = await digestKeyOf(kube, namespace);
  const token = webhookToken(digestKey);
  log.info({ version: VERSION, namespace }, 'fleet-reload starts');

  const endpoint = endpointIn(process.env);
  if (endpoint instanceof Problem) log.warn({ message: endpoint.message }, 'there are no traces');
  const traces = endpoint instanceof URL ? await createTraces(endpoint, machineClock, log) : null;
  const { rights, messages, podName } = options;
  const publishCa = (policyNamespace: string, labels?: object) =>
    ca.publish(policyNamespace, labels);
  // `lead` passes events on to the leader's parts, and drops them while another replica leads.
  const lead = createLead({
    log,
    metrics,
    kube,
    namespace,
    rights,
    messages,
    egress: options,
    copyLabels: options.copyLabels,
    webhookPort: options.webhookPort,
    traces,
    podName,
    publishCa,
  });
  const watches = createWatches({
    kube,
    rights,
    namespace,
    listener: lead.listener,
    log,
    signal,
  });
  /** While this replica leads, these keep the webhook's certificate and configuration up to date. */
  let syncers: Syncer[] = [];
  // The callbacks run on later renewals, when `link` and `slotServer` exist.
  const ca = await createCa({
    kube,
    namespace,
    caLifeMs: options.caLifeMs,
    lifeMs: options.servingLifeMs,
    dnsNames: [...serviceNames(options.service, namespace), 'localhost'],
    clock: machineClock,
    log,
    onServing: (serving) => {
      link.serve(serving);
      slotServer.serve(serving);
      metrics.serves(serving.cert, ca.bundle);
    },
    onBundle: (bundle) => {
      link.trust(bundle);
      lead.caChanged();
      for (const { sync } of syncers) sync();
    },
  });
  // The server that sidecars connect to.
  const link = await createLink({
    port: options.linkPort,
    groups: options.linkGroups,
    serving: ca.serving,
    review: tokenReview(kube),
    readKeys: keysReader(kube),
    podOf: (address) => findSidecarPod(watches, address),
    redact: createRedactor(watches, machineClock),
    onChange: lead.linkChanged,
    onAck: lead.acked,
    log,
    counters: metrics.counters,
  });
  link.trust(ca.bundle);
  metrics.serves(ca.serving.cert, ca.bundle);
  metrics.watches(watches.stores);
  const watchesSynced = watches.known();
  // The promise is awaited below, after the probes are served. Until then a rejection must not count as unhandled.
  watchesSynced.catch(() => {});
  const whyNotInstalled = await startInstallCheck({
    kube,
    namespace,
    name: options.webhookConfiguration,
    keys: options.webhookKeys,
    clock: machineClock,
    log,
    signal,
  });
  const whyUnready = () => {
    const missing = watches.missing();
    return missing.length === 0
      ? whyNotInstalled()
      : `waiting for the first list of ${missing.join(', ')}`;
  };
  // The server that the webhook asks which revision a new pod starts with.
  const slotServer = await serveSlots({
    port: options.slotPort,
    serving: ca.serving,
    token,
    slots: lead.slots,
    deferMs: lead.deferMs,
    namespaceOf: (uid) => policyWithUid(watches.policies.list(), uid)?.metadata.namespace,
    clock: machineClock,
  });
  const httpServers = await serveMonitoring(options, metrics.registry, whyUnready);

  // This counts pods instead of open streams, so the heap can grow before the sidecars connect.
  const tuneHeap = createHeapTuner(
    () => watches.pods.list().filter((it) => it.managed || it.sidecars).length,
  );
  const stopTuning = machineClock.every(TUNE_HEAP_AT_START_MS, tuneHeap);
  await watchesSynced.finally(stopTuning);
  tuneHeap();
  machineClock.every(TUNE_HEAP_MS, tuneHeap);
  const digestKeys = deriveDigestKeys(digestKey);
  const sources = sourceReader(kube, watches.versionOf, digestKeys, options.copyLabels);
  const revisions = {
    ...createRevisions(kube, digestKeys, watches.versionOfCopy, Date.now, options.copyLabels),
    ...createStables(kube, digestKeys, watches.versionOf, options.copyLabels),
  };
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
      lead.begin({ transitions, watches, link, sources, revisions, election });
      const leader = {
        kube,
        trusted: ca.trusted,
        isLeading: election.isLeading,
        clock: machineClock,
        log,
        signal: leadershipSignal,
      };
      const dnsNames = serviceNames(options.webhookService, namespace);
      syncers = [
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
  await election.ended;
  ca.stop();
  await Promise.all([lead.resign(), link.close(), slotServer.close()]);
  for (const http of httpServers) void http.close();
  await traces?.stop();
  await Promise.all([kube.close(), leaseKube.close()]);
  log.info({}, 'fleet-reload ended');
}

/** Returns the pod of the sidecar at that link address. Undefined makes the link refuse it. */
function findSidecarPod(
  watches: ReturnType<typeof createWatches>,
  address: string,
): SeenPod | undefined {
  const pod = watches.podAt(address);
  if (pod === undefined) return undefined;
  // No policy would send this sidecar an edit. Without a connection, it follows the live sources.
  if (pod.hasLiveVolumes && watches.policiesOf(pod).length === 0) return undefined;
  // `managed` is set only for a pod with a single sidecar. For the link, a pod with several
  // sidecars is managed too.
  return pod.managed || pod.sidecars === undefined ? pod : { ...pod, managed: true };
}

function serviceNames(service: string, namespace: string): readonly string[] {
  const name = `${service}.${namespace}`;
  return [`${name}.svc`, name, `${name}.svc.cluster.local`];
}
