import { cut } from '../text/cut.ts';
import { isSidecar } from './pod-marks.ts';

export type Container = {
  readonly name: string;
  readonly ready: boolean;
  /** Without the runtime's prefix; null where it does not run. */
  readonly id: string | null;
  /** When it started, in ascending order, as far as we saw: a pod's status names the last two, the ones before are kept as they are told. */
  readonly starts: readonly number[];
  /** Where it does not run: when it ended. Null where it runs, or never did. */
  readonly endedAt: number | null;
};

/** More of them are no news: a policy forgives 100 restarts at most. */
const MAX_STARTS = 101;

export type ContainerStatus = {
  readonly name: string;
  readonly ready: boolean;
  readonly user?: { readonly linux?: { readonly uid: number; readonly gid: number } };
  readonly containerID?: string;
  readonly state?: ContainerState;
  readonly lastState?: ContainerState;
};

/** A container that waits to be started again says only in its lastState when that was. */
type ContainerState = State & {
  readonly running?: { readonly startedAt?: string };
  readonly terminated?: { readonly startedAt?: string; readonly finishedAt?: string };
};

export function containerOf(
  { name, ready, containerID, state, lastState }: ContainerStatus,
  before: ReadonlyMap<string, Container>,
): Container {
  return {
    name,
    ready,
    id: idOf(containerID, state),
    starts: startsOf([lastState, state], before.get(name)?.starts),
    endedAt: state?.running === undefined ? Date.parse((state?.terminated ?? lastState?.terminated)?.finishedAt ?? '') || null : null,
  };
}

function idOf(containerID: string | undefined, state: ContainerState | undefined): string | null {
  return state?.running?.startedAt === undefined ? null : (containerID?.replace(/^[a-z-]+:\/\//, '') ?? null);
}

export function startsOf(states: readonly (ContainerState | undefined)[], before: readonly number[] = []): readonly number[] {
  const told = states.flatMap((state) => state?.running?.startedAt ?? state?.terminated?.startedAt ?? []).map((time) => Date.parse(time));
  return [...new Set([...before, ...told])]
    .filter((at) => at > 0)
    .sort((a, b) => a - b)
    .slice(-MAX_STARTS);
}

/** A pod may have 20,000 containers: none is looked for in a list of them. */
export function byName<T extends { readonly name: string }>(containers: readonly T[] = []): ReadonlyMap<string, T> {
  return new Map(containers.map((container) => [container.name, container]));
}

/** Why a pod does not run. */
export type Trouble = {
  /** `ended`: a container ended. `config`: one cannot start, and its config can be the reason. `outside`: it cannot, such as a missing node or image. */
  readonly cause: 'ended' | 'config' | 'outside';
  /** Without a word of the app: `container app ended with exit code 1`. */
  readonly message: string;
  /** What the app, or the kubelet, said. It may quote the config; null where nothing was said. */
  readonly words: string | null;
  /** The image of our own sidecar is not there. */
  readonly isSidecar?: true;
};

export type Troubled = {
  readonly conditions?: readonly { readonly type: string; readonly status: string; readonly reason?: string; readonly message?: string }[];
  readonly initContainerStatuses?: readonly Status[];
  readonly containerStatuses?: readonly Status[];
};

type Status = { readonly name: string; readonly state?: State; readonly lastState?: State };
export type State = {
  readonly waiting?: { readonly reason?: string; readonly message?: string };
  readonly terminated?: { readonly exitCode?: number; readonly reason?: string; readonly message?: string };
};

const IMAGE = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'ImageInspectError',
  'RegistryUnavailable',
]);
/** Waiting is normal with these. */
const USUAL = new Set(['ContainerCreating', 'PodInitializing', undefined]);
/** A busy kubelet has not read a new ConfigMap or Secret within a second. It tries again, and the content is not the reason. */
const SLOW_CACHE = /^failed to sync (configmap|secret) cache: /;
const WORDS_MAX = 120;

/** Null while the pod runs, or is only starting. */
export function troubleOf({ conditions = [], initContainerStatuses = [], containerStatuses = [] }: Troubled): Trouble | null {
  const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
  if (unscheduled) return { cause: 'outside', message: `no node takes it (${unscheduled.reason})`, words: said(unscheduled.message) };
  const troubles = [...initContainerStatuses, ...containerStatuses].flatMap((status) => inContainer(status) ?? []);
  return troubles.find(({ cause }) => cause !== 'outside') ?? troubles[0] ?? null;
}

function inContainer({ name, state, lastState }: Status): Trouble | null {
  const { waiting } = state ?? {};
  if (waiting && IMAGE.has(waiting.reason ?? ''))
    return {
      cause: 'outside',
      message: `the image of container ${name} is not there (${waiting.reason})`,
      words: said(waiting.message),
      ...(isSidecar(name) && { isSidecar: true }),
    };
  const ended = state?.terminated ?? (waiting ? lastState?.terminated : undefined);
  if (ended && ended.exitCode !== 0) {
    const why = ended.reason === undefined || ended.reason === 'Error' ? '' : ` (${ended.reason})`;
    return { cause: 'ended', message: `container ${name} ended with exit code ${ended.exitCode}${why}`, words: said(ended.message) };
  }
  if (!waiting || USUAL.has(waiting.reason) || SLOW_CACHE.test(waiting.message ?? '')) return null;
  return { cause: 'config', message: `container ${name} does not start (${waiting.reason})`, words: said(waiting.message) };
}

/** On one line, and nothing that steers a terminal. */
function said(message: string | undefined): string | null {
  const line = (message ?? '').replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]+/gu, ' ').trim();
  return line === '' ? null : cut(line, WORDS_MAX);
}
