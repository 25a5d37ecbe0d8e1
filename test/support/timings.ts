/**
 * Our test apps are probed each second, and start and stop at once. That keeps the stories short,
 * but it can hide faults. With `TIMINGS=default`, they get the timings that most real apps have.
 */

import { parseAllDocuments } from 'yaml';

/** The first default probe comes within 10 s, so it finds the app running but not listening. */
const START_SECONDS = 12;
/** Many charts wait like this, so that a load balancer can drain the pod. */
const STOP_SECONDS = 10;
const PROBE_TIMINGS = ['periodSeconds', 'timeoutSeconds', 'failureThreshold'];

type Container = {
  command?: string[];
  readinessProbe?: Record<string, unknown>;
  lifecycle?: object;
};
type PodSpec = { terminationGracePeriodSeconds?: number; containers: Container[] };
type Manifest = { items?: Manifest[]; spec?: { template?: { spec: PodSpec } } };

export function hasDefaultTimings(): boolean {
  return process.env['TIMINGS'] === 'default';
}

/** Rewrites the workloads in YAML or JSON. Init containers, such as our sidecar, stay the same. */
export function withDefaultTimings(manifests: string): string {
  const items = parseAllDocuments(manifests)
    .flatMap((document) => (document.toJS() as Manifest | null) ?? [])
    .flatMap((manifest) => manifest.items ?? manifest);
  const podSpecs = items.flatMap(({ spec }) => spec?.template?.spec ?? []);
  if (podSpecs.length === 0) return manifests;
  for (const spec of podSpecs) {
    delete spec.terminationGracePeriodSeconds;
    spec.containers.forEach(slowDown);
  }
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
}

function slowDown(container: Container): void {
  for (const field of PROBE_TIMINGS) delete container.readinessProbe?.[field];
  container.lifecycle ??= { preStop: { sleep: { seconds: STOP_SECONDS } } };
  if (container.command) container.command = delayStart(container.command);
}

/** The image of Node.js has no shell. Real programs, such as nginx, keep their own start time. */
function delayStart(command: string[]): string[] {
  const [program, ...args] = command;
  const wait = `await new Promise((resolve) => setTimeout(resolve, ${START_SECONDS * 1000}))`;
  if (program === 'node') return [program, `--import=data:text/javascript,${wait}`, ...args];
  if (program === 'sh') return ['sh', '-c', `sleep ${START_SECONDS}; exec "$@"`, 'sh', ...command];
  return command;
}
