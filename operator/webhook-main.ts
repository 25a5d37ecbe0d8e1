/** The entry point of the admission webhook, which runs as its own Deployment. */

import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import type { SecretTexts } from '../lib/access/secret-keys.ts';
import {
  entriesByPath,
  selectConfiguration,
  WEBHOOK_CONFIGURATIONS,
  type WebhookEntry,
} from '../lib/access/webhook-entries.ts';
import { serveMonitoring } from '../lib/http/endpoints.ts';
import { followMetricsToken } from '../lib/http/metrics-token.ts';
import { identify } from '../lib/inject/claim.ts';
import { injectEach } from '../lib/inject/inject.ts';
import {
  connect,
  type Kube,
  type KubeObject,
  MAX_LIST_SIZE,
  POLICIES,
  pathIn,
} from '../lib/kube/client.ts';
import { createReflectors, type WatchCache } from '../lib/kube/reflector-group.ts';
import type { Serving } from '../lib/pki/certificates.ts';
import {
  CLASS_WATCH,
  type ClassEntry,
  inheritAgain,
  listPolicies,
  type PolicyEntry,
  policiesIn,
  readPolicy,
} from '../lib/policy/read-policy.ts';
import { createLog, type Log, machineClock, runProgram, VERSION } from '../lib/process/process.ts';
import { AUTOSCALERS, stripAutoscaler } from '../lib/workloads/namespace-limits.ts';
import { findScaledResources } from '../lib/workloads/sidecar-share.ts';
import { parseWebhookOptions, type WebhookOptions } from './options.ts';
import { createWebhookMetrics } from './report/metrics/registry.ts';
import { answerProbe } from './webhook/admission-review.ts';
import { createAutoscalerWait } from './webhook/await-autoscaler.ts';
import { createDeferrals } from './webhook/defer-pods.ts';
import { endBounds } from './webhook/end-bounds.ts';
import { createFencing } from './webhook/fence-workloads.ts';
import { createPolicyFinder } from './webhook/find-policies.ts';
import { createFixCheck, createFixNotice } from './webhook/fixed-edits.ts';
import { CA, followSecret, servingIn, TOKEN } from './webhook/keys.ts';
import { createPinning } from './webhook/pinning.ts';
import { createRefusalGuard } from './webhook/refused-pods.ts';
import { serveWebhook, type WebhookServer } from './webhook/serve.ts';
import { createLeaderClient } from './webhook/slots/ask-slot.ts';
import { createWebhook } from './webhook/webhook.ts';

runProgram('fleet-reload webhook', parseWebhookOptions(process.argv.slice(2), process.env), run);

/** The timeout for a list of policies. The API server waits only 3 s for the whole review. */
const LIST_TIMEOUT_MS = 2_000;
/** The ports of the leader's Service. They do not depend on the operator's flags. */
const LINK_PORT = 8443;
const SLOT_PORT = 9443;
/** The base timeout for questions to the leader. Without an answer, a new pod starts on stable. */
const LEADER_TIMEOUT_MS = 1_000;

type WebhookContext = {
  readonly options: WebhookOptions;
  readonly signal: AbortSignal;
  readonly kube: Kube;
  readonly namespace: string;
  readonly log: Log;
  readonly metrics: ReturnType<typeof createWebhookMetrics>;
};

/**
 * Runs the admission webhook until SIGTERM or SIGINT. It watches policies, and asks the leader
 * which revision a new pod gets. The webhook stores nothing and never leads, so a flood or a crash
 * here stops no rollout.
 */
async function run(options: WebhookOptions, signal: AbortSignal): Promise<void> {
  // This comes before the first `await`, or an early signal would be missed.
  const shutdownRequested = new Promise<null>((resolve) =>
    signal.addEventListener('abort', () => resolve(null), { once: true }),
  );
  const kube = await connect({
    version: VERSION,
    kubeconfig: options.kubeconfig ?? undefined,
    maxListSize: MAX_LIST_SIZE,
  });
  const namespace = options.namespace ?? kube.namespace;
  const log = createLog(options.logLevel, options.podName);
  const metrics = createWebhookMetrics();
  const clock = machineClock;
  log.info({ version: VERSION, namespace }, 'the webhook starts');

  const context = { options, signal, kube, namespace, log, metrics };
  const watches = watchPolicies(context);
  const { reflectors, configurations } = watches;
  let webhook: WebhookServer | null = null;
  const { secretNames, firstCertificate, access } = followKeys(context, (it) => webhook?.serve(it));
  const whyUnready = () => {
    const missingLists = reflectors.missing().map((it) => `the first list of ${it}`);
    const missing =
      webhook === null ? [`Secret ${secretNames.at(-1)}`, ...missingLists] : missingLists;
    return missing.length === 0 ? null : `waiting for ${missing.join(', ')}`;
  };
  const metricsAccess = followMetricsToken(options, context, 'read');
  const servers = await serveMonitoring(options, metrics.registry, whyUnready, metricsAccess);

  const { answer, boundSweeper } = createReviewer(context, watches, access);

  const serving = await Promise.race([firstCertificate, shutdownRequested]);
  if (serving !== null) {
    const clientCa = options.clientCa === null ? null : await readFile(options.clientCa, 'utf8');
    webhook = await serveWebhook({
      port: options.port,
      serving,
      clientCa,
      findEntry: (path) => configurations.get(options.configuration)?.get(path),
      answer,
      unready: whyUnready,
      clock,
    });
    await shutdownRequested;
    await webhook.close();
  }
  await boundSweeper.stop();
  for (const server of servers) void server.close();
  await kube.close();
  log.info({}, 'the webhook ended');
}

/** Watches the policies, their classes, the autoscalers, and the webhook's own configuration. */
function watchPolicies({ options, signal, kube, log, metrics }: WebhookContext) {
  const reflectors = createReflectors({ kube, log, signal });
  const classes: WatchCache<ClassEntry> = reflectors.watch({
    ...CLASS_WATCH,
    onChange: ({ key }) => inheritAgain(policies.list(), key, classes.get),
  });
  const policies = reflectors.watch<KubeObject, PolicyEntry>({
    name: POLICIES.plural,
    in: options.namespaces ?? [null],
    at: (scope) => ({ path: pathIn(POLICIES, scope) }),
    strip: (raw, before): PolicyEntry => readPolicy(raw, before, policies.list, classes.get),
    onChange: () => {},
  });
  const autoscalers = reflectors.watch({
    name: AUTOSCALERS.plural,
    in: options.namespaces ?? [null],
    at: (scope) => ({ path: pathIn(AUTOSCALERS, scope) }),
    ifRefused: 'do without',
    strip: stripAutoscaler,
    onChange: () => {},
  });
  const configurations = reflectors.watch({
    name: WEBHOOK_CONFIGURATIONS.plural,
    in: [null],
    at: () => selectConfiguration(options.configuration),
    strip: entriesByPath,
    onChange: () => {},
  });
  metrics.watches({ policies });
  // Nothing awaits the first list: the readiness probe reports it as missing.
  reflectors.known().catch(() => {});
  return { reflectors, classes, policies, autoscalers, configurations };
}

/** Follows the Secrets with the webhook's certificate, and with its access to the leader. */
function followKeys(
  { options, signal, kube, namespace, log, metrics }: WebhookContext,
  onCertificate: (serving: Serving) => void,
) {
  /** The CA and the token for calls to the leader. Null until their Secret is read. */
  let access: { readonly ca: string; readonly token: string } | null = null;
  const firstCertificate = Promise.withResolvers<Serving>();
  const secretNames = [options.keys, options.certificate].filter((it) => it !== null);
  for (const name of secretNames) {
    const onTexts = (texts: SecretTexts) =>
      name === options.keys ? handleKeysSecret(texts) : useCertificate(name, texts);
    followSecret({ kube, namespace, name, log, signal, onTexts });
  }
  return { secretNames, firstCertificate: firstCertificate.promise, access: () => access };

  function handleKeysSecret(texts: SecretTexts): void {
    const { [CA]: ca, [TOKEN]: token } = texts;
    access = ca && token ? { ca, token } : null;
    if (options.certificate === null) useCertificate(options.keys, texts);
  }

  function useCertificate(secret: string, texts: SecretTexts): void {
    const next = servingIn(texts);
    if (next === null)
      return log.warn(
        { secret },
        'tls.crt and tls.key of the Secret do not belong together: the certificate stays as it was',
      );
    log.info({ secret }, 'the certificate of the webhook was read');
    metrics.webhookServes(next.cert);
    firstCertificate.resolve(next);
    onCertificate(next);
  }
}

/** Creates the function that answers reviews, and the sweeper that ends bounds without a leader. */
function createReviewer(
  { options, kube, namespace, log, metrics }: WebhookContext,
  { reflectors, classes, policies, autoscalers }: ReturnType<typeof watchPolicies>,
  access: ReturnType<typeof followKeys>['access'],
) {
  const clock = machineClock;
  const leaderHost = `${options.service}.${namespace}.svc`;
  const sidecarOptions = {
    image: options.sidecarImage,
    pullSecrets: options.sidecarPullSecrets,
    operator: `${leaderHost}:${LINK_PORT}`,
  };
  const { askSlot, askFence, askDefer, askFailing } = createLeaderClient({
    origin: `https://${leaderHost}:${SLOT_PORT}`,
    servername: leaderHost,
    access,
    timeoutMs: LEADER_TIMEOUT_MS,
  });
  const knownPolicies = (policyNamespace?: string) => policiesIn(policies.list(policyNamespace));
  const isFixed = createFixCheck({ kube, token: () => access()?.token ?? null, clock });
  const fenceOptions = { askFailing, isFixed, policies: knownPolicies, kube, now: Date.now };
  const fencing = createFencing({ ...fenceOptions, askFence });
  const boundSweeper = endBounds({
    ...fenceOptions,
    knowsPolicies: () => reflectors.missing().length === 0,
    scopes: options.namespaces ?? [null],
    log,
  });
  const answerPod = createWebhook({
    inject: (pod, selecting, podNamespace) => {
      const { owner } = identify(pod.metadata);
      const scaled = findScaledResources(autoscalers.list(podNamespace), owner);
      return injectEach(pod, selecting, { ...sidecarOptions, scaled });
    },
    awaitsAutoscaler: createAutoscalerWait(kube, autoscalers.list, Date.now),
    policiesFor: createPolicyFinder({
      known: knownPolicies,
      list: (policyNamespace) => listPolicies(kube, policyNamespace, LIST_TIMEOUT_MS, classes.get),
      clock,
    }),
    noticeFixes: createFixNotice(isFixed, clock.now),
    pin: createPinning({ askSlot, newSlot: randomUUID }),
    askFailing,
    beginDeferral: createDeferrals({ known: knownPolicies, askDefer, clock }),
    guardRefusals: createRefusalGuard(clock.now, askFailing),
    onAnswer: metrics.reviewed,
    log,
    now: () => performance.now(),
  });
  const answer = (body: string, isHurried: boolean, entry: WebhookEntry) => {
    if (entry === 'probe') return answerProbe(body, async () => (await askFailing()) !== 'away');
    if (entry === 'hold') return fencing.answer(body, isHurried);
    if (entry === 'refused-generation') return fencing.answerShield(body);
    return answerPod(body, isHurried, entry === 'reinject');
  };
  return { answer, boundSweeper };
}
