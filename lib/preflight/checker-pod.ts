import type { Checker } from '../../crds/preflight.ts';
import { allContainers, type Container, type Pod } from '../inject/pod-spec.ts';
import { referencesIn, type Referring } from '../kube/references.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Nothing of the app's: no Service, budget or policy takes the pod for one of the fleet. */
export const LABELS = { 'fleetreload.dev/inject': 'false' };

/** Where it may run, and who it is. Not which service account's token it has, nor what of its node it sees. */
const OF_POD = [
  'serviceAccountName',
  'imagePullSecrets',
  'nodeSelector',
  'tolerations',
  'runtimeClassName',
  'os',
  'dnsPolicy',
  'dnsConfig',
  'hostAliases',
];
const OF_CONTAINER = ['name', 'image', 'imagePullPolicy', 'workingDir', 'env', 'envFrom', 'resources', 'volumeMounts'];
const OF_USER = [
  'runAsUser',
  'runAsGroup',
  'runAsNonRoot',
  'fsGroup',
  'fsGroupChangePolicy',
  'supplementalGroups',
  'readOnlyRootFilesystem',
  'allowPrivilegeEscalation',
];
/** Of these a check can do nothing to others. In place of all other volumes there is an empty one. */
const VOLUMES = ['configMap', 'secret', 'emptyDir', 'downwardAPI'];
/** What the Pod Security Standard `baseline` lets a container add. */
const BASELINE = new Set(
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(' '),
);

/**
 * The spec of a pod that judges the config of one made from `template`, and is no second app: one container, no token, no volume that others have, no
 * host, no probe and no port. A sentence where there is no such container.
 */
export function checkerPod(template: Pod, { container: wanted, command }: Checker): Fields | string {
  const containers = allContainers(template);
  const readsConfig = readsConfigIn(template);
  const container = wanted === undefined ? (containers.find(readsConfig) ?? containers[0]) : containers.find(({ name }) => name === wanted);
  if (container === undefined)
    return `preflight.command.container: the pod has no container ${wanted ?? ''}, but ${containers.map(({ name }) => name).join(', ')}`;
  const mounted = new Set(container.volumeMounts?.map(({ name }) => name));
  const own = container as Fields;
  return {
    ...picked(template.spec as Fields, OF_POD),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    restartPolicy: 'Never',
    securityContext: userOf(template.spec.securityContext),
    volumes: (template.spec.volumes ?? []).filter(({ name }) => mounted.has(name)).map(harmless),
    containers: [
      {
        ...picked(own, OF_CONTAINER),
        ...(command === undefined ? picked(own, ['command', 'args']) : { command }),
        securityContext: { ...userOf(container.securityContext), ...capabilitiesOf(own['securityContext']) },
        // Its last lines come by the pod's status: so no right to read logs is needed.
        terminationMessagePolicy: 'FallbackToLogsOnError',
      },
    ],
  };
}

/** Whether a container reads a ConfigMap or Secret. Each volume is looked at once, however many containers there are. */
function readsConfigIn({ spec: { volumes = [] } }: Pod): (container: Container) => boolean {
  const refers = (part: object) => referencesIn(part as Referring).length > 0;
  const withConfig = new Set(volumes.filter((volume) => refers({ volumes: [volume] })).map(({ name }) => name));
  return (container) => refers({ containers: [container] }) || (container.volumeMounts ?? []).some(({ name }) => withConfig.has(name));
}

function harmless(volume: { readonly name: string }): Fields {
  const its = volume as Fields;
  const projected = its['projected'] as { readonly sources?: readonly Fields[] } | undefined;
  if (projected)
    return {
      name: volume.name,
      projected: { ...projected, sources: projected.sources?.filter((it) => !('serviceAccountToken' in it)) ?? [] },
    };
  return VOLUMES.some((kind) => kind in its) ? its : { name: volume.name, emptyDir: {} };
}

function userOf(context: object | undefined): Fields {
  const { seccompProfile } = (context ?? {}) as { readonly seccompProfile?: { readonly type?: string } };
  return {
    ...picked((context ?? {}) as Fields, OF_USER),
    ...(seccompProfile && seccompProfile.type !== 'Unconfined' && { seccompProfile }),
  };
}

function capabilitiesOf(context: unknown): Fields {
  const { capabilities } = (context ?? {}) as { readonly capabilities?: { readonly add?: readonly string[] } };
  if (capabilities === undefined) return {};
  return { capabilities: { ...capabilities, add: capabilities.add?.filter((name) => BASELINE.has(name)) ?? [] } };
}

function picked(from: Fields, names: readonly string[]): Fields {
  return Object.fromEntries(names.flatMap((name) => (from[name] === undefined ? [] : [[name, from[name]]])));
}
