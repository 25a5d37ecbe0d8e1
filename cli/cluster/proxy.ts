/** Reaches Services through the API server's proxy, because the CLI runs outside of the cluster. */

import type { Kube } from '../../lib/kube/client.ts';
import { readAtMost } from '../../lib/limits/limiters.ts';

/** Such as `prometheus.monitoring` or `prometheus.monitoring.svc.cluster.local`. */
const SERVICE_HOST = /^([a-z0-9-]+)\.([a-z0-9-]+)(?:\.svc(?:\.cluster\.local)?)?$/;
const TIMEOUT_MS = 5_000;
const MAX_BYTES = 1024 * 1024;

/**
 * Sends a GET, and returns the body of the answer. The user needs `get` on `services/proxy`.
 * Returns null if the host is not a Service, or if the answer is too large. Throws if the request
 * fails.
 */
export async function getFromService(kube: Kube, url: URL): Promise<string | null> {
  const [, service, namespace] = SERVICE_HOST.exec(url.hostname) ?? [];
  if (service === undefined) return null;
  const target =
    url.protocol === 'https:'
      ? `https:${service}:${url.port || 443}`
      : `${service}:${url.port || 80}`;
  // `kube.watch` streams any response. `watch: undefined` leaves out its query parameter.
  const stream = await kube.watch(
    `/api/v1/namespaces/${namespace}/services/${target}/proxy${url.pathname}${url.search}`,
    { query: { watch: undefined }, signal: AbortSignal.timeout(TIMEOUT_MS) },
  );
  return (await readAtMost(stream, MAX_BYTES))?.toString('utf8') ?? null;
}
