/** Reads container statuses: when each container started, and why a pod does not run. */

import type {
  V1ContainerState,
  V1ContainerStateTerminated,
  V1ContainerStatus,
  V1PodStatus,
} from '@kubernetes/client-node';
import type { ApiFields, ApiJson } from '../kube/api-types.ts';
import { LOOP_VARIABLE } from '../protocol/command-loop.ts';
import { cut } from '../text/cut.ts';

export type Container = {
  readonly name: string;
  readonly ready: boolean;
  /** The container ID without the runtime's prefix. Null if the container does not run. */
  readonly id: string | null;
  /**
   * The start times that we saw, in ascending order. A pod's status has only the last two, so
   * earlier ones come from the cache.
   */
  readonly starts: readonly number[];
  /** When the container ended. Null if it runs, or never ran. */
  readonly endedAt: number | null;
  /**
   * How long the container ran before its last start. Absent unless it has restarted at least
   * twice.
   */
  readonly lastRunMs?: number;
  /** The container's last exit, even if it is running again. Absent if it has never exited. */
  readonly lastExit?: { readonly at: number; readonly code: number };
  /** When a resize has ended the container's previous run. Absent once another run has ended. */
  readonly resizedAt?: number;
};

/** Our own reason for an exit: see resizes.ts. */
export const RESIZED = 'Resized';

/** A policy tolerates at most 100 restarts, so there is no need to remember more starts. */
const MAX_STARTS = 101;

export type ContainerStatus = ApiFields<
  V1ContainerStatus,
  'ready' | 'user' | 'containerID' | 'restartCount',
  'name'
> & { readonly state?: ContainerState; readonly lastState?: ContainerState };

/** A container that waits for a restart has its last start time only in `lastState`. */
export type ContainerState = ApiFields<V1ContainerState, 'waiting' | 'running'> & {
  readonly terminated?: ApiJson<Partial<V1ContainerStateTerminated>>;
};

export type PodStatus = ApiFields<
  V1PodStatus,
  'phase' | 'reason' | 'message' | 'podIP' | 'conditions'
> & {
  readonly initContainerStatuses?: readonly ContainerStatus[];
  readonly containerStatuses?: readonly ContainerStatus[];
};

/** The statuses of the init containers, and then of the others. */
export function allStatuses({
  initContainerStatuses = [],
  containerStatuses = [],
}: PodStatus = {}): readonly ContainerStatus[] {
  return [...initContainerStatuses, ...containerStatuses];
}

/**
 * Returns the cached form of a container. `before` has the pod's containers from the cache, by
 * name.
 */
export function containerOf(
  status: ContainerStatus,
  before: ReadonlyMap<string, Container>,
): Container {
  const { name, ready = false, containerID, restartCount = 0 } = status;
  const state = wasStopped(status.state) ? undefined : status.state;
  const lastState = wasStopped(status.lastState) ? undefined : status.lastState;
  const bootedAt = findBoot([status]);
  const lastRunMs = runMs(lastState);
  const isRunning = state?.running?.startedAt !== undefined;
  return {
    name,
    ready,
    id: isRunning ? (containerID?.replace(/^[a-z-]+:\/\//, '') ?? null) : null,
    starts: startsOf([lastState, state], before.get(name)?.starts).filter((at) => at >= bootedAt),
    endedAt: endedAt(state, lastState),
    ...(restartCount > 1 && lastRunMs >= 0 && { lastRunMs }),
    ...readLastExit(state?.terminated ?? lastState?.terminated),
    ...readResize(status),
  };
}

function readResize({ state, lastState }: ContainerStatus): Pick<Container, 'resizedAt'> {
  const run = state?.terminated ?? lastState?.terminated;
  return run?.reason === RESIZED ? { resizedAt: Date.parse(run.finishedAt ?? '') || 0 } : {};
}

function readLastExit(run: ContainerState['terminated']): Pick<Container, 'lastExit'> {
  const at = Date.parse(run?.finishedAt ?? '');
  return at > 0 ? { lastExit: { at, code: run?.exitCode ?? 0 } } : {};
}

/**
 * Whether the container stopped because its node went down, rather than by crashing. containerd
 * reports `Unknown` after a reboot. The kubelet reports the other reason if the container is gone.
 */
function endedWithNode(state: ContainerState | undefined): boolean {
  const reason = state?.terminated?.reason;
  return reason === 'Unknown' || reason === 'ContainerStatusUnknown';
}

/** The run did not end by a crash. The container starts like a new one. */
function wasStopped(state: ContainerState | undefined): boolean {
  return endedWithNode(state) || state?.terminated?.reason === RESIZED;
}

/**
 * The first start of these containers after a reboot of their node, or after a resize. Earlier
 * starts are not crashes. Infinity if none has started yet, and 0 if there is no sign of either.
 */
export function findBoot(statuses: readonly ContainerStatus[]): number {
  const rebooted = statuses.filter((it) => wasStopped(it.state) || wasStopped(it.lastState));
  if (rebooted.length === 0) return 0;
  const states = rebooted.map(({ state }) => state).filter((state) => !wasStopped(state));
  return startsOf(states)[0] ?? Infinity;
}

/** How long a terminated container ran. NaN for any other state. */
function runMs(state: ContainerState | undefined): number {
  const run = state?.terminated;
  return Date.parse(run?.finishedAt ?? '') - Date.parse(run?.startedAt ?? '');
}

function endedAt(state?: ContainerState, lastState?: ContainerState): number | null {
  if (state?.running !== undefined) return null;
  const lastRun = state?.terminated ?? lastState?.terminated;
  return Date.parse(lastRun?.finishedAt ?? '') || null;
}

export function startsOf(
  states: readonly (ContainerState | undefined)[],
  before: readonly number[] = [],
): readonly number[] {
  const reported = states
    .flatMap((state) => state?.running?.startedAt ?? state?.terminated?.startedAt ?? [])
    .map((time) => Date.parse(time));
  return [...new Set([...before, ...reported])]
    .filter((at) => at > 0)
    .sort((a, b) => a - b)
    .slice(-MAX_STARTS);
}

/**
 * Indexes containers by name. A pod may have 20,000 containers, so searching a list for each would
 * be too slow.
 */
export function byName<T extends { readonly name: string }>(
  containers: readonly T[] = [],
): ReadonlyMap<string, T> {
  return new Map(containers.map((container) => [container.name, container]));
}

/** Why a pod does not run. */
export type Trouble = {
  /**
   * - `ended`: a container exited with an error.
   * - `config`: a container cannot start, and its config may be the cause.
   * - `outside`: the cause is not the config, such as a missing node or image.
   */
  readonly cause: 'ended' | 'config' | 'outside';
  /** A message that quotes nothing from the app: `container app ended with exit code 1`. */
  readonly message: string;
  /** The message of the app or the kubelet, or null. It may quote the config. */
  readonly words: string | null;
  /** Our own sidecar keeps crashing, cannot be created, or its image cannot be pulled. */
  readonly isSidecar?: true;
  /** A container that another webhook has added fails. */
  readonly isAdded?: true;
  readonly isUnschedulable?: true;
  /** The hook of the handle `exec` cannot start. */
  readonly lacksShell?: true;
};

const IMAGE_REASONS = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'ImageInspectError',
  'RegistryUnavailable',
]);
/** A container that starts normally waits with these reasons. */
const STARTING_REASONS = new Set(['ContainerCreating', 'PodInitializing', undefined]);
/**
 * A busy kubelet has not read a new ConfigMap or Secret within a second. It tries again, and the
 * content is not the reason.
 */
const SLOW_CACHE_MESSAGE = /^failed to sync (configmap|secret) cache: /;
const MAX_MESSAGE_LENGTH = 120;
/** A sidecar that has been restarted less often may still recover. */
const SIDECAR_RESTARTS = 2;
/** The kubelet resets its back-off after this time. */
const SIDECAR_LONG_RUN_MS = 600_000;

/**
 * Returns why a pod does not run. Returns null while it runs or starts normally.
 * `endsWithLog`: a termination message may be the end of the log, which is never quoted.
 * `added`: the containers of other webhooks.
 */
export function troubleOf(
  podStatus: PodStatus,
  endsWithLog = false,
  added: readonly string[] = [],
  sidecars: ReadonlySet<string> = new Set(),
): Trouble | null {
  const unscheduled = podStatus.conditions?.find(
    ({ type, status }) => type === 'PodScheduled' && status === 'False',
  );
  if (unscheduled) {
    const message = `it cannot be scheduled (${unscheduled.reason})`;
    return {
      cause: 'outside',
      message,
      words: cleanMessage(unscheduled.message),
      isUnschedulable: true,
    };
  }
  const troubles = allStatuses(podStatus).flatMap(
    (status) =>
      (added.includes(status.name)
        ? addedTrouble(status)
        : containerTrouble(status, endsWithLog, sidecars.has(status.name))) ?? [],
  );
  // A problem that the config may have caused counts first.
  return troubles.find(({ cause }) => cause !== 'outside') ?? troubles[0] ?? null;
}

/**
 * The container's own words are dropped: those of `outside` trouble are quoted even if the pod has
 * Secrets.
 */
function addedTrouble(status: ContainerStatus): Trouble | null {
  // A crash counts until the container is ready again.
  const isStarting = status.state?.running !== undefined && !status.ready;
  const trouble = containerTrouble(
    isStarting ? { ...status, state: { waiting: {} } } : status,
    true,
  );
  if (trouble === null || trouble.cause === 'outside') return trouble;
  const message = `${trouble.message}, and another webhook added it`;
  return { cause: 'outside', message, words: null, isAdded: true };
}

function containerTrouble(
  { name, state, lastState, restartCount = 0 }: ContainerStatus,
  endsWithLog: boolean,
  isSidecar = false,
): Trouble | null {
  const { waiting } = state ?? {};
  if (waiting && IMAGE_REASONS.has(waiting.reason ?? ''))
    return {
      cause: 'outside',
      message: `the image of container ${name} is not available (${waiting.reason})`,
      words: cleanMessage(waiting.message),
      ...(isSidecar && { isSidecar }),
    };
  if (isOurShellMissing(waiting))
    return {
      cause: 'config',
      message: `container ${name} has no sh`,
      words: null,
      lacksShell: true,
    };
  const lastRun = waiting ? lastState : state;
  if (endedWithNode(lastRun))
    return { cause: 'outside', message: `container ${name} ended with its node`, words: null };
  const ended = lastRun?.terminated;
  // Our sidecar must run as long as its pod, so its exit code 0 is a failure, too.
  const keepsEnding = isSidecar && endsAgain(restartCount, lastRun);
  if (ended && (ended.exitCode !== 0 || keepsEnding))
    return { ...exitTrouble(name, ended, endsWithLog), ...(keepsEnding && { isSidecar: true }) };
  if (!waiting || isStarting(waiting)) return null;
  return { ...startTrouble(name, waiting), ...(isSidecar && { isSidecar }) };
}

/** The count covers the pod's whole life, so an exit after a long run is a first one. */
function endsAgain(restartCount: number, lastRun: ContainerState | undefined): boolean {
  return restartCount >= SIDECAR_RESTARTS && !(runMs(lastRun) > SIDECAR_LONG_RUN_MS);
}

function exitTrouble(
  name: string,
  { exitCode, reason = 'Error', message }: NonNullable<ContainerState['terminated']>,
  endsWithLog: boolean,
): Trouble {
  const why = reason === 'Error' ? '' : ` (${reason})`;
  return {
    cause: 'ended',
    message: `container ${name} ended with exit code ${exitCode}${why}`,
    words: endsWithLog ? null : cleanMessage(message),
  };
}

/** The start is normal, or only the kubelet is slow. */
function isStarting({ reason, message = '' }: NonNullable<ContainerState['waiting']>): boolean {
  return STARTING_REASONS.has(reason) || SLOW_CACHE_MESSAGE.test(message);
}

/** The kubelet quotes the hook, and then the words of runc or crun. */
function isOurShellMissing({ reason, message = '' }: ContainerState['waiting'] = {}): boolean {
  if (reason !== 'PostStartHookError') return false;
  return (
    message.includes(LOOP_VARIABLE) && /["`]sh["`](: executable file)? not found/.test(message)
  );
}

/**
 * These messages of the kubelet have only names from the pod's spec, so they are safe beside
 * Secrets.
 */
const MISSING_KEY = /^couldn't find key [-.\w]{1,253} in (ConfigMap|Secret) [-./\w]{1,317}$/;
const MISSING_SOURCE = /^(configmap|secret) "[-.\w]{1,253}" not found$/;

function startTrouble(name: string, waiting: NonNullable<ContainerState['waiting']>): Trouble {
  const message = `container ${name} does not start (${waiting.reason})`;
  const words = cleanMessage(waiting.message);
  return [MISSING_KEY, MISSING_SOURCE].some((it) => it.test(waiting.message ?? ''))
    ? { cause: 'config', message: `${message}: ${words}`, words: null }
    : { cause: 'config', message, words };
}

/** Returns the message as one short line without control characters, or null if it is empty. */
function cleanMessage(message: string | undefined): string | null {
  const line = (message ?? '').replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ').trim();
  return line === '' ? null : cut(line, MAX_MESSAGE_LENGTH);
}
