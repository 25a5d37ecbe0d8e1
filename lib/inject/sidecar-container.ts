import { FILLED, type FilledVolume } from './filled-volumes.ts';
import { fileMount, type Own, ownMounts } from './own-volumes.ts';
import type { Container, Pod, User } from './pod-spec.ts';
import { resourcesFor } from './resources.ts';
import { SIDECAR_CONTAINER } from '../kube/pod-marks.ts';

export type InjectOptions = {
  /** The sidecar's image. */
  readonly image: string;
  /** HOST:PORT of the operator's stream Service. */
  readonly operator: string;
};

/**
 * The command waits until the app may start, or 10 s, and prints what it waits for. A probe by HTTP would need a port, which is open to other pods, and taken on
 * the host's network.
 */
const STARTUP_PROBE = {
  exec: { command: ['/usr/bin/node', '--disable-sigusr1', '--jitless', '/app/sidecar.cjs', 'startup'] },
  periodSeconds: 1,
  timeoutSeconds: 15,
  failureThreshold: 86_400,
};

export type Wanted = {
  readonly own: Own;
  readonly pod: Pod;
  readonly filled: readonly FilledVolume[];
  readonly user: User;
  /** The handle signals the app. As root, the sidecar needs the capability KILL for that. */
  readonly signals: boolean;
  readonly options: InjectOptions;
};

/** The sidecar for a pod in which the policy has none. */
export function sidecarFor({ own, pod, filled, user, signals, options }: Wanted) {
  const { container: name } = own;
  return {
    name,
    image: options.image,
    restartPolicy: 'Always',
    env: [
      { name: 'FLEETRELOAD_OPERATOR', value: options.operator },
      { name: 'FLEETRELOAD_HEALTH_PORT', value: 'none' },
      { name: FILLED, value: filledVariable(filled) },
      // The operator knows several sidecars of one pod by this name.
      ...(name === SIDECAR_CONTAINER ? [] : [{ name: 'FLEETRELOAD_CONTAINER', value: name }]),
    ],
    // Without files to start on, the sidecar waits: a restart would not help.
    startupProbe: STARTUP_PROBE,
    resources: resourcesFor(pod, filled, own.files, own.bounds),
    securityContext: {
      ...user,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], ...(signals && user.runAsUser === 0 && { add: ['KILL'] }) },
      seccompProfile: { type: 'RuntimeDefault' },
    },
    volumeMounts: ownMounts(pod, filled, own),
  };
}

type Injected = { readonly sidecar: Container; readonly filled: readonly FilledVolume[] };

/** Lets a sidecar that is there fill more volumes. All its other fields stay as they are. */
export function fillingToo({ sidecar, filled }: Injected, all: readonly FilledVolume[]): Container {
  if (filledVariable(all) === filledVariable(filled)) return sidecar;
  return {
    ...sidecar,
    env: sidecar.env?.map((each) => (each.name === FILLED ? { ...each, value: filledVariable(all) } : each)),
    volumeMounts: [...(sidecar.volumeMounts ?? []), ...all.slice(filled.length).map(fileMount)],
  };
}

/** The volumes as the sidecar's variable has them. `$` is escaped, since the kubelet replaces $(NAME). */
export function filledVariable(filled: readonly FilledVolume[]): string {
  return JSON.stringify(filled).replaceAll('$', '\\u0024');
}
