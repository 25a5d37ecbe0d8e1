/**
 * An HTTP client that reaches Services through the API server's proxy, because the CLI runs outside
 * of the cluster.
 */

import type { HttpAnswer, HttpClient } from '../../lib/http/http-client.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { readAtMost } from '../../lib/limits/limiters.ts';

type Api = Pick<Kube, 'watch'>;

/**
 * Parses `prometheus.monitoring` or `prometheus.monitoring.svc.cluster.local`. Returns null for a
 * host of another form.
 */
export function parseServiceHost(
  host: string,
): { readonly service: string; readonly namespace: string } | null {
  const [, service, namespace] =
    /^([a-z0-9-]+)\.([a-z0-9-]+)(?:\.svc(?:\.cluster\.local)?)?$/.exec(host) ?? [];
  return service && namespace ? { service, namespace } : null;
}

/**
 * Sends HTTP requests to Services through the API server. The user needs `get` on `services/proxy`.
 */
export function createServiceProxy(kube: Api): HttpClient {
  return async ({ origin, path, body, timeoutMs, maxBytes }, signal) => {
    const [, scheme = '', host = '', port] =
      /^(https?):\/\/([^/:]+)(?::([0-9]+))?$/.exec(origin) ?? [];
    const { service, namespace } = parseServiceHost(host) ?? { service: host, namespace: '' };
    const target = `${scheme === 'https' ? 'https:' : ''}${service}:${port ?? (scheme === 'https' ? 443 : 80)}`;
    // The proxy is called with GET only, so a form body becomes the query string.
    const query = body === undefined ? '' : `?${body}`;
    const signalWithTimeout = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
    try {
      // `kube.watch` streams any response. `watch: undefined` leaves out its query parameter.
      const stream = await kube.watch(
        `/api/v1/namespaces/${namespace}/services/${target}/proxy${path}${query}`,
        {
          query: { watch: undefined },
          signal: signalWithTimeout,
        },
      );
      const answer = await readAtMost(stream, maxBytes);
      if (answer === null)
        return { kind: 'too large', message: `answered 200 with more than ${maxBytes / 1024} KiB` };
      return { kind: 'answer', status: 200, body: answer.toString('utf8') };
    } catch (error) {
      if (signalWithTimeout.aborted)
        return {
          kind: 'no answer',
          message: `does not answer within ${timeoutMs / 1000}s`,
          code: null,
        };
      return answerFromError(error);
    }
  };
}

/**
 * Our client throws for every error status, including one that the Service itself sent. Such
 * a response has no Kubernetes reason, so the client names it `HTTP500`, for example, or
 * `UnknownKind` for a 404. It becomes an ordinary answer. The API server's own errors are rethrown,
 * except for ServiceUnavailable.
 */
function answerFromError(error: unknown): HttpAnswer {
  if (!(error instanceof KubeError)) throw error;
  const { status, reason } = error;
  if (status !== null && (reason === `HTTP${status}` || reason === 'UnknownKind'))
    return { kind: 'answer', status, body: '' };
  if (reason === 'ServiceUnavailable')
    return { kind: 'no answer', message: 'does not answer', code: null };
  throw error;
}
