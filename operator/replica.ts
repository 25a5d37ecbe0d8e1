/** The parts that every replica of the operator runs, whether it leads or not. */

import { EventEmitter } from 'node:events';
import { serveMonitoring } from '../lib/http/endpoints.ts';
import { followMetricsToken } from '../lib/http/metrics-token.ts';
import { connect, MAX_LIST_SIZE } from '../lib/kube/client.ts';
import type { Serving } from '../lib/pki/certificates.ts';
import { policyWithUid } from '../lib/policy/read-policy.ts';
import { createHeapTuner, createLog, machineClock, VERSION } from '../lib/process/process.ts';
import { digestKeyOf } from '../lib/sources/content.ts';
import { Problem } from '../lib/text/problem.ts';
import { createLink, type SeenPod } from './link/link.ts';
import { tokenReview } from './link/token-review.ts';
import { keysReader } from './link/token-signatures.ts';
import type { Options } from './options.ts';
import { createMetrics } from './report/metrics/registry.ts';
import { createScrapeReporter } from './report/refused-scrapes.ts';
import { createTraces, endpointIn } from './report/traces/traces.ts';
import { createCa } from './runtime/leader/ca.ts';
import { startInstallCheck } from './runtime/leader/install-check.ts';
import { createLead } from './runtime/leader/lead.ts';
import { createRedactor } from './runtime/redactor.ts';
import { createWatches, type Watches } from './runtime/watches/watches.ts';
import { webhookToken } from './webhook/keys.ts';
import { serveSlots } from './webhook/slots/serve-slots.ts';

const TUNE_HEAP_MS = 30_000;
/** The first list of pods fills the heap within seconds. */
const TUNE_HEAP_AT_START_MS = 500;

export type Replica = Awaited<ReturnType<typeof connectReplica>>;
export type Certificates = Awaited<ReturnType<typeof loadCertificates>>;
export type Lead = ReturnType<typeof createLead>;

/** Creates the clients, the log and the metrics that all other parts use. */
export async function connectReplica(options: Options, signal: AbortSignal) {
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
  return {
    options,
    signal,
    kube,
    leaseKube,
    namespace,
    identity,
    log,
    metrics,
    traces,
    digestKey,
    token,
  };
}

/**
 * Reads the CA, and issues this replica's certificate. `renewals` reports later changes of both.
 */
export async function loadCertificates({ options, kube, namespace, log, metrics }: Replica) {
  const renewals = new EventEmitter<{ serving: [Serving]; bundle: [string] }>();
  const ca = await createCa({
    kube,
    namespace,
    caLifeMs: options.caLifeMs,
    lifeMs: options.servingLifeMs,
    dnsNames: [...serviceNames(options.service, namespace), 'localhost'],
    clock: machineClock,
    log,
    onServing: (serving) => void renewals.emit('serving', serving),
    onBundle: (bundle) => void renewals.emit('bundle', bundle),
  });
  metrics.serves(ca.serving.cert, ca.bundle);
  renewals.on('serving', ({ cert }) => metrics.serves(cert, ca.bundle));
  return { ca, renewals };
}

/**
 * `lead` passes the watches' events on to the leader's parts, and drops them while another replica
 * leads.
 */
export function watchCluster(replica: Replica, { ca }: Certificates) {
  const { options, kube, namespace, log, metrics, traces, signal } = replica;
  const { rights, messages, podName, copyLabels, webhookPort } = options;
  const lead = createLead({
    log,
    metrics,
    kube,
    namespace,
    rights,
    messages,
    egress: options,
    copyLabels,
    webhookPort,
    traces,
    podName,
    publishCa: ca.publish,
  });
  const watches = createWatches({ kube, rights, namespace, listener: lead.listener, log, signal });
  metrics.watches(watches.stores);
  // A shutdown ends the wait, and is no failure.
  const synced = watches.known().catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
  // It is awaited only after the probes are served. Until then a rejection must not count as
  // unhandled.
  synced.catch(() => {});
  return { lead, watches, synced };
}

/** Opens the port for sidecars, and the port at which the webhook asks for a new pod's revision. */
export async function servePods(
  { options, kube, log, metrics, token }: Replica,
  { ca, renewals }: Certificates,
  lead: Lead,
  watches: Watches,
) {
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
  const slotServer = await serveSlots({
    port: options.slotPort,
    serving: ca.serving,
    token,
    slots: lead.slots,
    deferMs: lead.deferMs,
    namespaceOf: (uid) => policyWithUid(watches.policies.list(), uid)?.metadata.namespace,
    clock: machineClock,
  });
  renewals.on('serving', (serving) => {
    link.serve(serving);
    slotServer.serve(serving);
  });
  renewals.on('bundle', (bundle) => {
    link.trust(bundle);
    lead.caChanged();
  });
  return { link, slotServer };
}

/** Opens the ports for probes and metrics. */
export async function serveProbes(replica: Replica, watches: Watches) {
  const { options, kube, namespace, log, metrics, signal } = replica;
  const access = followMetricsToken(options, replica, 'create');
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
  const onRefused = createScrapeReporter(replica, Date.now);
  return await serveMonitoring(options, metrics.registry, whyUnready, access, onRefused);
}

/**
 * Waits until the watches have their first lists, or for a shutdown. From now on, the heap follows
 * the number of pods.
 */
export async function awaitFirstLists(
  watches: Watches,
  watchesSynced: Promise<void>,
): Promise<void> {
  // This counts pods instead of open streams, so the heap can grow before the sidecars connect.
  const tuneHeap = createHeapTuner(
    () => watches.pods.list().filter((it) => it.managed || it.sidecars).length,
  );
  const stopTuning = machineClock.every(TUNE_HEAP_AT_START_MS, tuneHeap);
  await watchesSynced.finally(stopTuning);
  tuneHeap();
  machineClock.every(TUNE_HEAP_MS, tuneHeap);
}

/** Returns the pod of the sidecar at that link address. Undefined makes the link refuse it. */
function findSidecarPod(watches: Watches, address: string): SeenPod | undefined {
  const pod = watches.podAt(address);
  if (pod === undefined) return undefined;
  // No policy would send this sidecar an edit. Without a connection, it follows the live sources.
  if (pod.hasLiveVolumes && watches.policiesOf(pod).length === 0) return undefined;
  // `managed` is set only for a pod with a single sidecar. For the link, a pod with several
  // sidecars is managed too.
  return pod.managed || pod.sidecars === undefined ? pod : { ...pod, managed: true };
}

export function serviceNames(service: string, namespace: string): readonly string[] {
  const name = `${service}.${namespace}`;
  return [`${name}.svc`, name, `${name}.svc.cluster.local`];
}
