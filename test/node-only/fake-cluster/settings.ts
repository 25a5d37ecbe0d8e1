/**
 * The defaults of the fake cluster (see fake-cluster.ts), and the faults that a test can inject.
 */

import type { Policy } from '../../../lib/model/situation.ts';
import { type Template, templateName } from '../../../lib/workloads/templates.ts';
import { type WorkloadId, workloadId } from '../../../lib/workloads/workload-id.ts';
import type { Workload } from '../../../lib/workloads/workloads.ts';
import type { Reader } from './app-reads.ts';
import type { OtherPart } from './other-part.ts';
import type { ReadinessProbe } from './readiness-probe.ts';

export const aPolicy = (changes: Partial<Policy> = {}): Policy => ({
  waves: ([1, '50%', '100%'] as const).map((upTo) => ({
    upTo,
    bakeMs: 30_000,
    approval: false,
    spread: null,
  })),
  timeoutMs: 20_000,
  retries: 0,
  restarts: 0,
  maxUnavailable: '100%',
  maxFailures: 0,
  paused: false,
  trigger: { quietMs: 0, maxWaitMs: 0, minIntervalMs: 0, renewalIntervalMs: 600_000 },
  deadlineMs: 3_600_000,
  onFailure: 'Rollback',
  onNewRevision: 'Supersede',
  releases: 'WithConfig',
  hasSources: true,
  gates: [],
  ...changes,
});

export type WorkloadKind = 'Deployment' | 'StatefulSet';

export function aWorkload(kind: WorkloadKind, wanted: number): Workload {
  const strategy =
    kind === 'Deployment'
      ? { surge: Math.max(1, Math.ceil(wanted / 4)), unavailable: 0 }
      : { surge: 0, unavailable: 1 };
  return {
    namespace: 'shop',
    owner: workloadId(kind, 'web'),
    wanted,
    ...strategy,
    firstOrdinal: 0,
    minReadyMs: 0,
    stuck: null,
  };
}

/**
 * `hash` names the pod spec, and optionally an annotation after `#`. So `v1#a` has the same pod
 * spec as `v1`, and `v1#restarted` is the result of `kubectl rollout restart`.
 */
export function aTemplate(owner: WorkloadId, hash: string, number: number): Template {
  const [spec = '', annotation] = hash.split('#');
  // A longer name, such as `restarted-again`, or a higher number is a later restart.
  const timeOf = (name: string) => name.length * 1e9 + Number(/\d+$/.exec(name) ?? 0) * 1000;
  const restart = annotation?.startsWith('restarted') && {
    restartedAt: new Date(timeOf(annotation)).toISOString(),
  };
  return {
    namespace: 'shop',
    name: templateName(owner, hash),
    owner,
    labels: {},
    number,
    spec,
    images: /image \d/.exec(spec)?.[0] ?? 'image 1',
    since: 0,
    withoutRestart: restart ? spec : hash,
    ...restart,
  };
}

/**
 * The operator's writes. `patch`, `delete` and `evict` are for pods, and `sets` is for ReplicaSets.
 */
export const WRITES = ['status', 'copies', 'patch', 'delete', 'evict', 'sets'] as const;
export type Write = (typeof WRITES)[number];
export const REFUSAL = 'an admission policy denied the request';

/** How Kubernetes behaves in `kubernetes.ts`. All is healthy until a test changes a field. */
export class Cluster {
  /** How many pods the nodes can run, as with one pod to a node. */
  places = Infinity;
  /**
   * How far the clocks of the nodes, and of the API server, are ahead of the operator's. Negative:
   * behind.
   */
  nodesAheadMs = 0;
  serverAheadMs = 0;
  /** How long a new pod takes to appear. */
  lateMs = 0;
  webhook: 'answers' | 'refuses' | 'unreachable' = 'answers';
  /** A quota forbids new pods. */
  quota = false;
  /** False: no node takes a new pod. */
  node = true;
  /** Names of pods that no node takes. */
  readonly unschedulable = new Set<string>();
  /** Uids of pods that do not end when they are deleted: their node is away. */
  readonly lingering = new Set<string>();
  /** By uid: why an admission webhook refuses to let the pod go. */
  readonly unreplaced = new Map<string, string>();
  /**
   * The API server refuses these writes of the operator. Kubernetes' own controllers still work.
   */
  refused: readonly Write[] = [];
  /** The PodDisruptionBudget's minAvailable, or null without a budget. */
  minAvailable: number | null = null;
  /** A quota allows so many pods. */
  maxPods = Number.POSITIVE_INFINITY;
}

/**
 * How the app behaves in `kubernetes.ts`. Regardless of these fields, it crashes on config that
 * contains `bad`, and never becomes Ready on config that contains `slow`.
 */
export class App {
  /** Whether the app runs with that config and that Secret. */
  fits = (_text: string, _secret: string | null): boolean => true;
  /** Whether the app's readiness probe passes with that config. */
  passesProbe = (_text: string): boolean => true;
  /** A pod without a pin reads the ConfigMap only until it is Ready. */
  readsOnce = false;
  /** Config with which no pod is Ready any more. */
  poison: string | null = null;
  /** Uids of pods that are not Ready until they are made again. */
  readonly stuck = new Set<string>();
  /** By the name of a pod: it is Ready only on config that has this text. */
  readonly needs = new Map<string, string>();
  /** How many times the app crashes before it starts successfully. */
  failedStarts = 0;
  /** A dependency is away that apps need only to start. */
  newPodsExit = false;
  /** From the start of the container until it is Ready. A signal in that time ends the app. */
  startsInMs = 0;
  /** Null: the kubelet knows at once whether the app answers. */
  probe: ReadinessProbe | null = null;
  /** For pods with a sidecar and a `probe`: what else must pass for the pod to be Ready. */
  otherPart: OtherPart | null = null;
  /** How long the app needs to load new files. */
  reloadsInMs = 0;
  /** The app serves its old config during a reload. Otherwise it is down for that time. */
  servesWhileReloading = false;
  /** Null: the app loads all files, and its sidecar reports no reads. */
  reader: Reader | null = null;
  readsAfterMs = 0;
  /** The policy has `handle.verify`. */
  hasVerify = true;
  /** False while a shared dependency is down, such as a database. The pods are then unready. */
  dependency = true;
  /** The app also crashes while the dependency is down. */
  endsAlone = false;
}
