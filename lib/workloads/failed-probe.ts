/**
 * Finds out which probe of a pod has failed, from the kubelet's Events. An Event is never quoted:
 * it may contain a command's output or a response body, and so a Secret.
 */

import type { CoreV1Event, V1Pod, V1Probe } from '@kubernetes/client-node';
import type { ApiJson } from '../kube/api-types.ts';
import { EVENTS, type Kube, PODS, pathIn, type Resource } from '../kube/client.ts';
import { firstLine } from '../text/one-line.ts';
import type { Pod } from './pods.ts';

const KINDS = ['readiness', 'liveness', 'startup'] as const;

export type FailedProbe = {
  readonly pod: string;
  readonly kind: (typeof KINDS)[number];
  /** Such as `GET /healthz answered 503`. */
  readonly answer: string;
};

type ProbeEvent = ApiJson<
  Pick<CoreV1Event, 'message' | 'lastTimestamp' | 'count' | 'involvedObject'>
>;
type PodWithSpec = Pick<V1Pod, 'spec'>;

const MAX_EVENTS = 50;
const MAX_SIZE = 1 << 20;
const MAX_PATH_LENGTH = 60;

/** The newest failure since that time. `hasEnded`: only a probe that ends a container counts. */
export async function readFailedProbe(
  kube: Pick<Kube, 'list'>,
  { namespace, name, uid }: Pick<Pod, 'namespace' | 'name' | 'uid'>,
  { since, hasEnded }: { readonly since: number; readonly hasEnded: boolean },
): Promise<FailedProbe | null> {
  const list = <T>(resource: Resource, fieldSelector: string) =>
    kube.list<T>(pathIn(resource, namespace), {
      query: { fieldSelector, limit: MAX_EVENTS },
      maxSize: MAX_SIZE,
    });
  const [events, pods] = await Promise.all([
    list<ProbeEvent>(EVENTS, `involvedObject.uid=${uid},reason=Unhealthy`),
    list<PodWithSpec>(PODS, `metadata.name=${name}`),
  ]);
  const failures = events.items
    // Events have times in whole seconds.
    .filter((it) => timeOf(it) > since - 1000)
    .toSorted((a, b) => timeOf(a) - timeOf(b))
    .flatMap((it) => findProbe(it, pods.items[0]) ?? []);
  const countFailures = (probe: V1Probe) =>
    failures.reduce((sum, it) => sum + (it.probe === probe ? it.count : 0), 0);
  const last = failures.findLast(({ kind, probe }) =>
    hasEnded
      ? kind !== 'readiness' && countFailures(probe) >= (probe.failureThreshold ?? 1)
      : kind !== 'liveness',
  );
  return last ? { pod: name, kind: last.kind, answer: sayAnswer(last.probe, last.message) } : null;
}

function timeOf({ lastTimestamp }: ProbeEvent): number {
  return Date.parse(lastTimestamp ?? '');
}

function findProbe(
  { message = '', count = 1, involvedObject }: ProbeEvent,
  { spec }: PodWithSpec = {},
) {
  const kind = KINDS.find((it) => message.toLowerCase().startsWith(`${it} probe failed`));
  const container = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].find(
    ({ name }) => involvedObject.fieldPath?.endsWith(`{${name}}`),
  );
  const probe = kind && container?.[`${kind}Probe`];
  return kind && probe ? { kind, probe, message, count } : null;
}

function sayAnswer({ httpGet, tcpSocket, grpc }: V1Probe, message: string): string {
  const port = (tcpSocket ?? grpc)?.port;
  if (port !== undefined) return `port ${port} ${sayNetworkFault(message)}`;
  if (httpGet === undefined) return 'its command did not succeed';
  // A query may contain a token.
  const path = firstLine(httpGet.path?.split('?')[0] ?? '/', MAX_PATH_LENGTH);
  const status = /^\w+ probe failed: HTTP probe failed with statuscode: (\d{3})\b/.exec(message);
  return `GET ${path} ${status ? `answered ${status[1]}` : sayNetworkFault(message)}`;
}

function sayNetworkFault(message: string): string {
  if (message.endsWith('connection refused')) return 'got "connection refused"';
  return /timeout|deadline exceeded/i.test(message) ? 'timed out' : 'gave no healthy answer';
}
