/** Finds where the gate `errors` can read a pod's logs and Prometheus metrics. */

import { type HttpClient, originAt } from '../../../http/http-client.ts';
import { findByName, type Kube, PODS, pathIn } from '../../../kube/client.ts';
import { findAddedContainers } from '../../../workloads/pod-additions.ts';
import { isSidecarContainer } from '../../../workloads/pod-marks.ts';
import type { Container, PodManifest } from '../../../workloads/pod-spec.ts';
import type { MetricsPage } from '../../gate.ts';
import type { ProbeRates, ProbeTest } from '../samples/probes.ts';

const MAX_CONTAINERS = 3;
/**
 * A proxy may also be written into the template. Its counters of requests are about the app, and
 * its log is not.
 */
const MESH_CONTAINERS = ['istio-proxy', 'linkerd-proxy'];
const METRICS_PORT = /(^|-)metrics$|^prometheus$|^linkerd-admin$/;
const NO_PORT = 0;
const PAGE_LIMITS = { timeoutMs: 3_000, maxBytes: 2 * 1024 * 1024 };
/** A slash, and up to 255 printable ASCII characters. */
const VALID_PATH = /^\/[!-~]{0,255}$/;

/** Where a pod's signals are. `page` is null if the pod names no metrics page. */
export type PodSources = {
  readonly containers: readonly string[];
  readonly page: MetricsPage | null;
};

type PageHint = { readonly port?: number | undefined; readonly path?: string | undefined };

/** The operator's cache has no annotations or ports, so the pod is read from the API server. */
export function readManifest(kube: Pick<Kube, 'list'>, namespace: string, name: string) {
  return findByName<PodManifest>(kube, pathIn(PODS, namespace), name);
}

/**
 * Returns the containers whose logs are read, and the Prometheus endpoint. The port and path come
 * from the first of these that has them: the policy's `gates.errors.counter`, the pod's
 * `prometheus.io/*` annotations or port names, and the program's profile.
 */
export function sourcesIn(
  manifest: PodManifest,
  counter?: PageHint,
  profile?: PageHint,
): PodSources {
  const annotation = (key: string) => manifest.metadata?.annotations?.[`prometheus.io/${key}`];
  const proxies = manifest.spec.containers.filter(({ name }) => MESH_CONTAINERS.includes(name));
  // The app's ports are listed first, so that they win over those of a mesh proxy.
  const ports = [...listApps(manifest), ...proxies].flatMap((it) => it.ports ?? []);
  const namedPort = ports.find(({ name = '' }) => METRICS_PORT.test(name));
  const defaultPort = annotation('scrape') === 'true' ? ports[0] : undefined;
  const declaredPort = annotation('port') ?? (namedPort ?? defaultPort)?.containerPort;
  const discoveredPort = optsOutOfScrapes(manifest)
    ? NO_PORT
    : Number(declaredPort ?? profile?.port);
  const port = counter?.port ?? discoveredPort;
  const path = metricsPathIn(manifest, counter, profile);
  const scheme = annotation('scheme') === 'https' ? 'https' : 'http';
  const isValidPort = Number.isInteger(port) && port > 0 && port < 65_536;
  return {
    containers: appContainers(manifest).map(({ name }) => name),
    page: isValidPort && path !== null ? { scheme, port, path } : null,
  };
}

/** The containers that the gate reads. */
export function appContainers(manifest: PodManifest): readonly Container[] {
  return listApps(manifest).slice(0, MAX_CONTAINERS);
}

function listApps(manifest: PodManifest): readonly Container[] {
  const others = new Set([...findAddedContainers(manifest), ...MESH_CONTAINERS]);
  return manifest.spec.containers.filter((it) => !isSidecarContainer(it) && !others.has(it.name));
}

export function optsOutOfScrapes({ metadata }: PodManifest): boolean {
  return metadata?.annotations?.['prometheus.io/scrape'] === 'false';
}

/** The path of a URL in a command, such as `curl -f localhost:8080/status`. */
const PATH_IN_COMMAND = /(?:localhost|127\.0\.0\.1)(?::[\w${}]{1,40})?(\/[^\s"';|]*)/;

const DEFAULT_PROBE_SECONDS = 10;

/** The paths that the probes of the app's containers request, without their queries. */
export function listProbedPaths(manifest: PodManifest): readonly string[] {
  return appContainers(manifest)
    .flatMap((it) => [it.readinessProbe, it.livenessProbe, it.startupProbe])
    .flatMap((probe) => findProbedPath(probe) ?? []);
}

function findProbedPath(probe: Container['readinessProbe']): string | undefined {
  const inCommand = PATH_IN_COMMAND.exec(probe?.exec?.command?.join(' ') ?? '')?.[1];
  const path = (probe?.httpGet?.path ?? inCommand)?.replace(/^\/?/, '/').replace(/\?.*/s, '');
  return path !== undefined && VALID_PATH.test(path) ? path : undefined;
}

/** A TCP probe sends no request. Any command may send one. */
export function findProbeRates(manifest: PodManifest, isProbe: ProbeTest): ProbeRates {
  const probes = appContainers(manifest)
    .flatMap((it) => [it.readinessProbe, it.livenessProbe])
    .flatMap((probe) => (probe === undefined || probe.tcpSocket ? [] : probe));
  const perSecond = (some: typeof probes) =>
    some.reduce((sum, it) => sum + 1 / (it.periodSeconds ?? DEFAULT_PROBE_SECONDS), 0);
  const unrecognized = probes.filter((it) => !it.grpc && !isProbe(` ${findProbedPath(it) ?? ''}`));
  return { all: perSecond(probes), unrecognized: perSecond(unrecognized) };
}

/** Null if the path is not valid. */
export function metricsPathIn(
  { metadata }: PodManifest,
  counter?: PageHint,
  profile?: PageHint,
): string | null {
  const annotated = metadata?.annotations?.['prometheus.io/path'];
  const path = counter?.path ?? annotated ?? profile?.path ?? '/metrics';
  return VALID_PATH.test(path) ? path : null;
}

/** `unavailable` may pass, as a timeout does. `absent` is a definite answer, such as 404. */
type PageAnswer =
  | { readonly kind: 'page'; readonly body: string }
  | { readonly kind: 'absent' | 'unavailable' };

/** As in a kubelet's probe, the certificate is not checked. */
export async function fetchPage(
  ask: HttpClient,
  ip: string,
  { scheme, port, path }: MetricsPage,
  signal: AbortSignal,
): Promise<PageAnswer> {
  const origin = originAt(scheme, ip, port);
  const tls = { rejectUnauthorized: false };
  const answer = await ask({ origin, path, method: 'GET', tls, ...PAGE_LIMITS }, signal);
  if (answer.kind === 'no answer') return { kind: 'unavailable' };
  if (answer.kind !== 'answer') return { kind: 'absent' };
  const { status, body } = answer;
  if (status === 200) return { kind: 'page', body };
  return { kind: status >= 500 || status === 408 || status === 429 ? 'unavailable' : 'absent' };
}
