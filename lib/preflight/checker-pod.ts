import type { Checker } from '../../crds/preflight.ts';
import { allContainers, type Container, type Mount, type Pod, type Projection, type Volume } from '../inject/pod-spec.ts';
import { referencesIn, type Referring } from '../kube/references.ts';
import type { SourcePath } from '../protocol/protocol.ts';
import { isSidecar } from '../kube/pod-marks.ts';
import { aloneIn, FILLED, type FilledVolume, filledVolumesIn } from '../inject/filled-volumes.ts';
import { VOLUMES } from '../inject/own-volumes.ts';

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
const SAFE_VOLUME_TYPES = ['configMap', 'secret', 'emptyDir', 'downwardAPI'];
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
  return SAFE_VOLUME_TYPES.some((kind) => kind in its) ? its : { name: volume.name, emptyDir: {} };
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

/**
 * The pod as it was before sidecars were written into its manifest, with `kubectl reload inject -f` or by hand. Volumes that they would fill show their sources
 * again. Other volumes of the sidecars stay, and no container mounts them. Null where a sidecar does not say which volumes it fills.
 */
export function withoutSidecars(pod: Pod): Pod | null {
  const sidecars = allContainers(pod).filter(({ name }) => isSidecar(name));
  if (sidecars.length === 0) return pod;
  const each = sidecars.map(filledIn);
  if (each.some((volumes) => volumes.length === 0)) return null;
  const filled = new Map(each.flat().map((volume) => [volume.name, volume]));
  const mount = (before: Mount): Mount => {
    if (!filled.has(before.name)) return before;
    const { subPath: _, ...whole } = before;
    const alone = aloneIn(before, true);
    return alone === null ? whole : { ...whole, subPath: alone };
  };
  const containers = (all: readonly Container[]) =>
    all
      .filter((it) => !sidecars.includes(it))
      .map((it) => (it.volumeMounts === undefined ? it : { ...it, volumeMounts: it.volumeMounts.map(mount) }));
  const { initContainers, volumes = [] } = pod.spec;
  return {
    ...pod,
    spec: {
      ...pod.spec,
      ...(initContainers && { initContainers: containers(initContainers) }),
      containers: containers(pod.spec.containers),
      volumes: volumes.map((volume) => showing(filled.get(volume.name)) ?? volume),
    },
  };
}

/** A sidecar that was written by hand has a folder for each source, and no list. */
function filledIn({ env = [], volumeMounts = [] }: Container): readonly FilledVolume[] {
  const valueOf = (variable: string) => env.find(({ name }) => name === variable)?.value;
  const text = valueOf(FILLED);
  if (text !== undefined) return filledVolumesIn(text) ?? [];
  const optional = (valueOf('FLEETRELOAD_OPTIONAL') ?? '').split(',');
  return volumeMounts.flatMap(({ name, mountPath }) => {
    const path = mountPath.replace(VOLUMES, '');
    return isSourcePath(path) ? [{ name, sources: [{ source: path, optional: optional.includes(path), mode: 0o644 }] }] : [];
  });
}

function isSourcePath(path: string): path is SourcePath {
  return /^(configmaps|secrets)\/[^/]+$/.test(path);
}

function showing(filled: FilledVolume | undefined): Volume | undefined {
  const [first] = filled?.sources ?? [];
  if (filled === undefined || first === undefined) return undefined;
  const sources = filled.sources.map(({ source, optional, items }): Projection => {
    const [kind, name = ''] = source.split('/');
    const shown = { name, optional, ...(items && { items }) };
    return kind === 'secrets' ? { secret: shown } : { configMap: shown };
  });
  return { name: filled.name, projected: { defaultMode: first.mode, sources } };
}
