/**
 * Turns the injector's test cases (the shapes of lib/inject/testing/shapes.ts) into pods that run
 * on a real cluster.
 */

import { readFileSync } from 'node:fs';
import { shownBy } from '../../lib/inject/filled-volumes.ts';
import type { Shape } from '../../lib/inject/testing/shapes.ts';
import type { Container, Mount, PodManifest } from '../../lib/workloads/pod-spec.ts';

const APP = readFileSync(`${import.meta.dirname}/reading-app.ts`, 'utf8');

type App = Container & { readonly image: string; readonly command: readonly string[] };
type RunnablePod = PodManifest & {
  readonly spec: { readonly terminationGracePeriodSeconds: number };
};

/** Makes a golden shape's pod runnable by running reading-app.ts in each container. */
export function runnable({ pod, policy }: Shape): RunnablePod {
  const { spec } = pod;
  const { signal, http, verify } = policy.spec.handle;
  const port = http?.port ?? verify?.http?.port;
  const getsReloads = ({ name }: Container) =>
    signal ? name === signal.container : name === spec.containers[0]?.name;
  const withReadingApp = (container: Container): App => {
    const options = {
      mounts: mountsOf(container, pod),
      isGrouped: spec.securityContext?.fsGroup !== undefined,
      endsAtOnce: readsOnce(pod, container.name),
      ...(getsReloads(container) && (signal ? { title: signal.process } : { port })),
    };
    const command = [
      '/usr/bin/node',
      '--input-type=module-typescript',
      '-e',
      APP,
      JSON.stringify(options),
    ];
    return { ...container, image: 'localhost/node:24', command };
  };
  return {
    ...pod,
    spec: {
      ...spec,
      terminationGracePeriodSeconds: 1,
      ...(spec.initContainers && { initContainers: spec.initContainers.map(withReadingApp) }),
      containers: spec.containers.map(withReadingApp),
    },
  };
}

/** The pod with its original metadata, so that it gets the sidecar. */
export function asked({ metadata, spec }: PodManifest, name: string): object {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name },
    spec,
  };
}

/** The same pod without labels and annotations, so that it gets no sidecar. */
export function twin({ spec }: PodManifest, name: string): object {
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec };
}

/** The container that gets the reload signal or request, or null if the app watches its files. */
export function toldIn({ pod: { spec }, policy }: Shape): string | null {
  const { signal, http } = policy.spec.handle;
  return signal?.container ?? (http ? (spec.containers[0]?.name ?? null) : null);
}

/** Whether that container reads its files once and ends, and so sees no edit. */
export function readsOnce({ spec }: PodManifest, container: string): boolean {
  const init = spec.initContainers?.find(({ name }) => name === container);
  return init !== undefined && init.restartPolicy !== 'Always';
}

/** The paths at which the container mounts a ConfigMap, a Secret or a projected volume. */
function mountsOf({ volumeMounts = [] }: Container, { spec }: PodManifest): readonly string[] {
  const configVolumes = (spec.volumes ?? []).filter((it) => it.projected || shownBy(it).length > 0);
  const isConfigMount = ({ name }: Mount) => configVolumes.some((volume) => volume.name === name);
  return volumeMounts.filter(isConfigMount).map(({ mountPath }) => mountPath);
}
