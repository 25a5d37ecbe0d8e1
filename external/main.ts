/** The entry point of `fleet-reload external`. It copies config from servers outside Kubernetes into ConfigMaps and Secrets. */

import { connect, MAX_LIST_SIZE } from '../lib/kube/client.ts';
import { isUsage } from '../lib/process/flags.ts';
import { METRICS_LIMITS, metricsEndpoints, PROBE_LIMITS, probeEndpoints, serveHttp } from '../lib/http/endpoints.ts';
import { keepHeapSmall, machineClock, createLog, VERSION } from '../lib/process/process.ts';
import { createExternalMetrics } from './metrics.ts';
import { type ExternalOptions, parseExternalOptions } from './options.ts';
import { createExternal } from './external.ts';
import { serveHints } from './endpoints/hints.ts';
import { serveRelay } from './endpoints/relay.ts';

keepHeapSmall();
const parsed = parseExternalOptions(process.argv.slice(2), process.env);
if (isUsage(parsed)) {
  (parsed.exitCode === 0 ? process.stdout : process.stderr).write(`${parsed.text}\n`);
  process.exitCode = parsed.exitCode;
} else {
  run(parsed).catch((error: unknown) => {
    process.stderr.write(`fleet-reload external: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  });
}

/** Copies config until SIGTERM or SIGINT. Two replicas do no harm, because both write the same content. */
async function run(options: ExternalOptions): Promise<void> {
  const shutdown = new AbortController();
  for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => shutdown.abort());
  const kube = await connect({ version: VERSION, kubeconfig: options.kubeconfig ?? undefined, maxListSize: MAX_LIST_SIZE });
  const log = createLog(options.logLevel, options.podName);
  log.info({ version: VERSION }, 'the program for ExternalConfigs starts');

  const { store, missing, pollNow, stop } = createExternal({ kube, log, signal: shutdown.signal, ...options });
  const metrics = createExternalMetrics(store);
  const whyNotReady = () => (missing().length === 0 ? null : `waiting for ${missing().join(', ')}`);
  const now = () => performance.now();
  const servers = [
    await serveHints({ port: options.hintPort, kube, configs: (key) => store.get(key), onHint: pollNow, clock: machineClock }),
    ...(options.brokers.size === 0 ? [] : [await serveRelay({ port: options.relayPort, brokers: options.brokers, clock: machineClock })]),
    await serveHttp(options.httpPort, metricsEndpoints(metrics, now, options.metricsToken), METRICS_LIMITS, machineClock),
    await serveHttp(options.probePort, probeEndpoints(whyNotReady), PROBE_LIMITS, machineClock),
  ];
  await new Promise((resolve) => shutdown.signal.addEventListener('abort', resolve, { once: true }));
  await stop();
  for (const server of servers) server.close();
  await kube.close();
  log.info({}, 'the program for ExternalConfigs ended');
}
