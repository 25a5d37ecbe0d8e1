/** Finds where the gate `errors` can read a pod's logs and Prometheus metrics. */

import { isSidecar } from '../../../kube/pod-marks.ts';
import type { PodManifest } from '../../../kube/pod-spec.ts';

const MAX_CONTAINERS = 3;
const MESH_CONTAINERS = ['istio-proxy', 'linkerd-proxy'];
const METRICS_PORT = /(^|-)metrics$|^prometheus$|^linkerd-admin$/;
const NO_PORT = 0;
/** A slash, and up to 255 printable ASCII characters. */
const VALID_PATH = /^\/[!-~]{0,255}$/;

/** Where a pod's signals are. `page` is null if the pod names no metrics page. */
export type PodSources = {
  readonly containers: readonly string[];
  readonly page: MetricsPage | null;
};
export type MetricsPage = { readonly scheme: string; readonly port: number; readonly path: string };

type PageHint =
  | { readonly port?: number | undefined; readonly path?: string | undefined }
  | undefined;

/**
 * Returns the containers whose logs are read, and the Prometheus endpoint. The port and path come
 * from the first of these that has them: the policy's `gates.errors.counter`, the pod's
 * `prometheus.io/*` annotations or port names, and the program's profile.
 */
export function sourcesIn(
  manifest: PodManifest,
  counter: PageHint,
  profile?: PageHint,
): PodSources {
  const annotation = (key: string) => manifest.metadata?.annotations?.[`prometheus.io/${key}`];
  const all = manifest.spec.containers.filter(({ name }) => !isSidecar(name));
  const apps = all.filter(({ name }) => !MESH_CONTAINERS.includes(name));
  // The app's ports are listed first, so that they win over those of a mesh proxy.
  const ports = [...apps, ...all].flatMap((it) => it.ports ?? []);
  const namedPort = ports.find(({ name = '' }) => METRICS_PORT.test(name));
  const defaultPort = annotation('scrape') === 'true' ? ports[0] : undefined;
  const declaredPort = annotation('port') ?? (namedPort ?? defaultPort)?.containerPort;
  const optsOut = annotation('scrape') === 'false';
  const discoveredPort = optsOut ? NO_PORT : Number(declaredPort ?? profile?.port);
  const port = counter?.port ?? discoveredPort;
  const path = counter?.path ?? annotation('path') ?? profile?.path ?? '/metrics';
  const scheme = annotation('scheme') === 'https' ? 'https' : 'http';
  const isValidPort = Number.isInteger(port) && port > 0 && port < 65_536;
  return {
    containers: apps.slice(0, MAX_CONTAINERS).map(({ name }) => name),
    page: isValidPort && VALID_PATH.test(path) ? { scheme, port, path } : null,
  };
}
