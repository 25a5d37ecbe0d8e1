/** Reads a pod's probes: how long the kubelet needs for them, and which requests they send. */

import type { ProbeTimes, ReadinessTimes } from '../model/pod.ts';
import {
  MAX_PROBE_TIMEOUT_MS,
  MAX_PROBES,
  MAX_PROBES_LENGTH,
  type ProbeRequest,
} from '../protocol/protocol.ts';
import { commandMountPath, isSidecar, isSidecarContainer } from './pod-marks.ts';
import { type Container, containersIn, type PodSpec } from './pod-spec.ts';

export type PodProbes = {
  /** How long its startup probes let an app take to start. Absent where it has none. */
  readonly startupMs?: number;
  readonly probes?: ProbeTimes;
  /**
   * The `ProbeRequest`s of a pod with a sidecar, as JSON: text is small, and quick to compare.
   * Absent unless the sidecar can repeat all readiness probes of the app.
   */
  readonly probeRequests?: string;
};

type Probe = NonNullable<Container['readinessProbe']>;

/**
 * `added`: the containers of other webhooks, such as a mesh's proxy. They are not a part of the
 * app, but their readiness probes can make the pod unready.
 */
export function readPodProbes(
  spec: Partial<PodSpec>,
  hasSidecar: boolean,
  added: readonly string[] = [],
): PodProbes {
  const containers = containersIn(spec).filter((it) => !isSidecarContainer(it));
  const isOfApp = ({ name }: Container) => !added.includes(name);
  // A new pod has passed its readiness probe on its config. A pod with a sidecar gets new config
  // while it is Ready.
  const probed = hasSidecar ? containers.filter(({ readinessProbe }) => readinessProbe) : [];
  // Native sidecars start one after another, and then the app's containers start together.
  const initMs = (spec.initContainers ?? []).reduce((sum, it) => sum + allowedStartupMs(it), 0);
  const startupMs = initMs + Math.max(0, ...(spec.containers ?? []).map(allowedStartupMs));
  const probes = timeSlowestProbes(
    containers.filter(isOfApp).flatMap(({ livenessProbe }) => livenessProbe ?? []),
    probed.flatMap(({ readinessProbe }) => readinessProbe ?? []),
  );
  const probeRequests = encodeRequests(probed) ?? encodeRequests(probed.filter(isOfApp));
  return {
    ...(startupMs > 0 && { startupMs }),
    ...(probes !== null && { probes }),
    ...(probeRequests !== null && { probeRequests }),
  };
}

function allowedStartupMs(container: Container): number {
  const { startupProbe } = container;
  if (startupProbe === undefined || isSidecarContainer(container)) return 0;
  const { delayMs, failureMs } = timeProbe(startupProbe);
  return delayMs + failureMs;
}

function timeSlowestProbes(
  liveness: readonly Probe[],
  readiness: readonly Probe[],
): ProbeTimes | null {
  const all = [...liveness, ...readiness];
  if (all.length === 0) return null;
  const longest = (probes: readonly Probe[], key: keyof ReturnType<typeof timeProbe>) =>
    Math.max(...probes.map((probe) => timeProbe(probe)[key]));
  const times = { delayMs: longest(all, 'delayMs'), failureMs: longest(all, 'failureMs') };
  if (readiness.length === 0) return times;
  const ofReadiness: ReadinessTimes = {
    failureMs: longest(readiness, 'failureMs'),
    recoveryMs: longest(readiness, 'recoveryMs'),
  };
  return { ...times, readiness: ofReadiness };
}

/** The defaults are those of Kubernetes. */
function timeProbe({
  initialDelaySeconds = 0,
  periodSeconds = 10,
  failureThreshold = 3,
  successThreshold = 1,
  timeoutSeconds = 1,
}: Probe) {
  // The kubelet runs one probe at a time, so a probe that hangs delays the next one.
  const failingPeriod = Math.max(periodSeconds, timeoutSeconds);
  const lastFailureBegins = periodSeconds + failingPeriod * (failureThreshold - 1);
  return {
    delayMs: initialDelaySeconds * 1000,
    failureMs: (lastFailureBegins + timeoutSeconds) * 1000,
    recoveryMs: (periodSeconds * successThreshold + timeoutSeconds) * 1000,
  };
}

function encodeRequests(probed: readonly Container[]): string | null {
  if (probed.length === 0 || probed.length > MAX_PROBES) return null;
  const requests = probed.map(toRequest);
  if (requests.includes(null)) return null;
  const json = JSON.stringify(requests);
  return json.length > MAX_PROBES_LENGTH ? null : json;
}

/** Null for a probe that asks another host, and for a command without the handle `exec`. */
function toRequest(container: Container): ProbeRequest | null {
  const { readinessProbe = {}, ports = [] } = container;
  const { httpGet, tcpSocket, grpc, exec, timeoutSeconds = 1 } = readinessProbe;
  const timeoutMs = Math.min(timeoutSeconds * 1000, MAX_PROBE_TIMEOUT_MS);
  if (exec !== undefined) return toCommandRequest(container, timeoutMs);
  if (grpc !== undefined)
    return { kind: 'grpc', port: grpc.port, timeoutMs, service: grpc.service ?? '' };
  const target = httpGet ?? tcpSocket;
  if (target === undefined || !isOwnHost(target.host)) return null;
  const port = ports.find(({ name }) => name === target.port)?.containerPort ?? target.port;
  if (typeof port !== 'number') return null;
  if (httpGet === undefined) return { kind: 'tcp', port, timeoutMs };
  const { path = '/', scheme, httpHeaders = [] } = httpGet;
  return {
    kind: scheme === 'HTTPS' ? 'https' : 'http',
    port,
    timeoutMs,
    path: path.startsWith('/') ? path : `/${path}`,
    headers: httpHeaders,
  };
}

function toCommandRequest(
  { volumeMounts = [] }: Container,
  timeoutMs: number,
): ProbeRequest | null {
  const prefix = commandMountPath('');
  const sidecars = volumeMounts
    .filter(({ mountPath }) => mountPath.startsWith(prefix))
    .map(({ mountPath }) => mountPath.slice(prefix.length));
  const sidecar = sidecars.find(isSidecar);
  return sidecar === undefined ? null : { kind: 'exec', sidecar, timeoutMs };
}

function isOwnHost(host = ''): boolean {
  return ['', 'localhost', '127.0.0.1'].includes(host);
}
