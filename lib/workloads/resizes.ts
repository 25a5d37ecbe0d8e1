/**
 * A resize in place restarts a container whose `resizePolicy` says so. Its status then looks like
 * that of a crash. Only the change of the pod's spec tells them apart, so the cache keeps that.
 */

import { findTrueCondition } from '../kube/client.ts';
import {
  allStatuses,
  byName,
  type ContainerState,
  type ContainerStatus,
  type PodStatus,
  RESIZED,
  startsOf,
} from './containers.ts';
import { MAX_CONTAINERS, shortHash } from './pod-marks.ts';
import { type Container, containersIn, type Referring } from './pod-spec.ts';

/** A container that a resize restarts. */
export type Resizable = {
  readonly name: string;
  /** When its latest run started. */
  readonly start: number | undefined;
  /** A digest of that run's requests and limits, as far as a change of them restarts it. */
  readonly size: string;
  /** The start times of the runs that a resize has ended, or will end. A status shows two runs. */
  readonly runs: readonly number[];
};

type Resizes = { readonly resizables?: readonly Resizable[] };

/**
 * Returns the status, with the reason {@link RESIZED} for each exit that a resize has caused.
 * `before` is the cached result for the same pod. A usual pod has no `resizables`.
 */
export function readResizes(
  spec: Referring,
  status: PodStatus,
  before?: Resizes,
): Resizes & { readonly status: PodStatus } {
  const containers = containersIn(spec).filter((it) => listRestarting(it).length > 0);
  if (containers.length === 0) return { status };

  const [statuses, known] = [byName(allStatuses(status)), byName(before?.resizables)];
  // The node has no room for the new size, so the kubelet restarts nothing yet.
  const isPending = findTrueCondition('PodResizePending', status.conditions) !== undefined;
  const resizables = containers.slice(0, MAX_CONTAINERS).map((container): Resizable => {
    const { name, resources: { requests, limits } = {} } = container;
    const amounts = listRestarting(container).map((it) => [requests?.[it], limits?.[it]]);
    const wanted = shortHash(JSON.stringify(amounts), 8);
    const last = known.get(name) ?? { name, start: undefined, size: wanted, runs: [] };
    const [start] = startsOf([{ running: statuses.get(name)?.state?.running }]);
    if (start === undefined) return last;

    const size = start === last.start || isPending ? last.size : wanted;
    const others = last.runs.filter((it) => it !== start);
    const willRestart = size !== wanted && !isPending;
    return { name, start, size, runs: willRestart ? [...others, start].slice(-2) : others };
  });
  return { status: markResizes(status, resizables), resizables };
}

function listRestarting({ resizePolicy = [] }: Container): readonly string[] {
  return resizePolicy.flatMap((it) =>
    it.restartPolicy === 'RestartContainer' ? (it.resourceName ?? []) : [],
  );
}

function markResizes(status: PodStatus, resizables: readonly Resizable[]): PodStatus {
  const known = byName(resizables);
  const markContainer = (container: ContainerStatus): ContainerStatus => {
    const mark = (state: ContainerState = {}): ContainerState => {
      const { terminated } = state;
      const isDue = known
        .get(container.name)
        ?.runs.includes(Date.parse(terminated?.startedAt ?? ''));
      const isResized = isDue === true && terminated?.reason !== 'OOMKilled';
      return isResized ? { terminated: { ...terminated, exitCode: 0, reason: RESIZED } } : state;
    };
    return { ...container, state: mark(container.state), lastState: mark(container.lastState) };
  };
  return {
    ...status,
    initContainerStatuses: (status.initContainerStatuses ?? []).map(markContainer),
    containerStatuses: (status.containerStatuses ?? []).map(markContainer),
  };
}
