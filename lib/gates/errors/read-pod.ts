/** Reads one pod for the gate `errors`: the end of its logs, and its metrics page. Each read is limited in bytes and time. */

import { isIPv6 } from 'node:net';
import { text } from 'node:stream/consumers';
import type { ErrorsSpec } from '../../../crds/gates/errors.ts';
import { isKube } from '../../kube/errors.ts';
import { pathOf, PODS } from '../../kube/paths.ts';
import { isSidecar } from '../../kube/pod-marks.ts';
import type { GateContext } from '../gate.ts';

export const INTERVAL_SECONDS = 10;
export const MAX_LOG_BYTES = 256 * 1024;
/** With this limit the kubelet reads a log from its end, and not from its start. */
const MAX_LOG_LINES = 1000;
const MAX_PAGE_BYTES = 2 * 1024 * 1024;
const MAX_CONTAINERS = 3;
const TIMEOUT_MS = 3_000;
const MESH_CONTAINERS = ['istio-proxy', 'linkerd-proxy'];
const METRICS_PORT = /(^|-)metrics$|^prometheus$|^linkerd-admin$/;

/** Where a pod's signals are. `page` is null if the pod names no metrics page. */
export type PodSources = {
  readonly containers: readonly string[];
  readonly page: { readonly scheme: string; readonly port: number; readonly path: string } | null;
};

export type PodName = { readonly namespace: string; readonly name: string };

export type PodManifest = {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: {
    readonly containers: readonly {
      readonly name: string;
      readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[];
    }[];
  };
};

/** Asks the API server, because the operator's cache of pods has neither annotations nor ports. Null if the pod is gone. Throws KubeError. */
export async function findSources(kube: GateContext['kube'], pod: PodName, counter: ErrorsSpec['counter']): Promise<PodSources | null> {
  // The operator may list pods, but not get them.
  const query = { fieldSelector: `metadata.name=${pod.name}` };
  const [manifest] = (await kube.list<PodManifest>(pathOf(PODS, { namespace: pod.namespace }), { query })).items;
  return manifest === undefined ? null : sourcesIn(manifest, counter);
}

export function sourcesIn(manifest: PodManifest, counter: ErrorsSpec['counter']): PodSources {
  const annotation = (key: string) => manifest.metadata?.annotations?.[`prometheus.io/${key}`];
  const all = manifest.spec.containers.filter(({ name }) => !isSidecar(name));
  const apps = all.filter(({ name }) => !MESH_CONTAINERS.includes(name));
  const ports = [...apps, ...all].flatMap((it) => it.ports ?? []);
  const namedPort = ports.find(({ name = '' }) => METRICS_PORT.test(name)) ?? (annotation('scrape') === 'true' ? ports[0] : undefined);
  const port = counter?.port ?? (annotation('scrape') === 'false' ? 0 : Number(annotation('port') ?? namedPort?.containerPort));
  const path = counter?.path ?? annotation('path') ?? '/metrics';
  const isValid = Number.isInteger(port) && port > 0 && port < 65_536 && /^\/[!-~]{0,255}$/.test(path);
  return {
    containers: apps.slice(0, MAX_CONTAINERS).map(({ name }) => name),
    page: isValid ? { scheme: annotation('scheme') === 'https' ? 'https' : 'http', port, path } : null,
  };
}

/** Null if the page does not answer, is too large or does not end. As in a kubelet's probe, a certificate is not checked. */
export async function readPage(
  ask: GateContext['ask'],
  ip: string,
  { scheme, port, path }: NonNullable<PodSources['page']>,
  signal: AbortSignal,
): Promise<string | null> {
  const origin = `${scheme}://${isIPv6(ip) ? `[${ip}]` : ip}:${port}`;
  const limits = { timeoutMs: TIMEOUT_MS, maxBytes: MAX_PAGE_BYTES };
  const answer = await ask({ origin, path, method: 'GET', tls: { rejectUnauthorized: false }, ...limits }, signal);
  return answer.kind === 'answer' && answer.status === 200 ? answer.body : null;
}

/** Whole lines of a log, and the time in which they were written. */
export type LogSample = { readonly lines: readonly string[]; readonly seconds: number };

/** Reads the last interval of a container's log. Null if that fails. The time is the kubelet's, so the clocks need not agree. */
export async function readLog(
  kube: GateContext['kube'],
  pod: PodName,
  { container, limitBytes }: { readonly container: string; readonly limitBytes: number },
  signal: AbortSignal,
): Promise<LogSample | 'forbidden' | null> {
  const query = { watch: undefined, container, timestamps: true, sinceSeconds: INTERVAL_SECONDS, tailLines: MAX_LOG_LINES, limitBytes };
  try {
    const options = { query, signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]) };
    return parseLog(await text(await kube.watch(pathOf(PODS, { ...pod, subresource: 'log' }), options)), limitBytes);
  } catch (error) {
    return isKube(error, 'Forbidden') ? 'forbidden' : null;
  }
}

/** Each line of `log` begins with a timestamp. A log that reached a limit is a sample, and stands only for the time between its lines. */
export function parseLog(log: string, limitBytes: number): LogSample | null {
  const stamped = log.split('\n').slice(0, -1);
  const timeOf = (line = '') => Date.parse(line.slice(0, 40).split(' ')[0] ?? '');
  const isSample = stamped.length >= MAX_LOG_LINES || Buffer.byteLength(log) >= limitBytes;
  const seconds = isSample ? (timeOf(stamped.at(-1)) - timeOf(stamped[0])) / 1000 : INTERVAL_SECONDS;
  return seconds > 0 ? { lines: stamped.map((line) => line.slice(line.indexOf(' ') + 1)), seconds } : null;
}
