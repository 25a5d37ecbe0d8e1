/**
 * Builds the pod that runs `preflight.command`. The pod has the app's image, config and user, but
 * must not act as a second app. Fields are copied from the app's pod template by allowlists.
 */

import type { Checker } from '../../crds/preflight.ts';
import { withOriginalMounts } from '../inject/filled-volumes.ts';
import { projectionOf } from '../inject/sidecar-container.ts';
import type { SourcePath } from '../protocol/protocol.ts';
import { pickFields } from '../text/json.ts';
import { Problem } from '../text/problem.ts';
import { mountsAny } from '../workloads/pod-additions.ts';
import { isSidecarContainer, VOLUMES_FOLDER } from '../workloads/pod-marks.ts';
import {
  allContainers,
  type Container,
  type PodManifest,
  type Referring,
  referencesIn,
  type Volume,
} from '../workloads/pod-spec.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * The checker pod has none of the app's labels, so that no Service, PodDisruptionBudget or policy
 * of the app selects it.
 */
export const CHECKER_LABELS = { 'fleetreload.dev/inject': 'false' };

/**
 * The fields that are copied from the pod. Access to the node, such as hostNetwork and hostPID, is
 * not among them. Without `hostUsers`, the root of a user namespace would be the node's root.
 */
const POD_FIELDS = [
  'hostUsers',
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
/**
 * The fields that are copied from the container. Probes, ports and lifecycle hooks are not among
 * them.
 */
const CONTAINER_FIELDS = [
  'name',
  'image',
  'imagePullPolicy',
  'workingDir',
  'env',
  'envFrom',
  'resources',
  'volumeMounts',
];
/** The fields that are copied from a securityContext. `privileged` is not among them. */
const SECURITY_FIELDS = [
  'runAsUser',
  'runAsGroup',
  'runAsNonRoot',
  'fsGroup',
  'fsGroupChangePolicy',
  'supplementalGroups',
  'readOnlyRootFilesystem',
  'allowPrivilegeEscalation',
];
/**
 * Volume types that are safe to mount in a checker pod. Any other volume, such as a PVC, is
 * replaced by an emptyDir.
 */
const SAFE_VOLUME_TYPES = ['configMap', 'secret', 'emptyDir', 'downwardAPI'];
/** The capabilities that the Pod Security Standard `baseline` lets a container add. */
const BASELINE_CAPABILITIES = new Set(
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  ),
);

/**
 * Returns the spec of the checker pod, which has one container and no ServiceAccount token.
 * The container is the one that the policy names, else the first that reads config, else the first.
 * Returns a Problem if the template has no container of that name.
 */
export function checkerPod(
  template: PodManifest,
  { container: wanted, command }: Checker,
): Fields | Problem {
  const containers = allContainers(template);
  const readsConfig = readsConfigIn(template);
  const container =
    wanted === undefined
      ? (containers.find(readsConfig) ?? containers[0])
      : containers.find(({ name }) => name === wanted);
  if (container === undefined)
    return new Problem(
      `preflight.command.container: the pod has no container ${wanted ?? ''}, but ${containers.map(({ name }) => name).join(', ')}`,
    );
  const mounted = new Set(container.volumeMounts?.map(({ name }) => name));
  return {
    ...pickFields(template.spec as Fields, POD_FIELDS),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    restartPolicy: 'Never',
    securityContext: safeSecurityContext(template.spec.securityContext),
    volumes: (template.spec.volumes ?? []).filter(({ name }) => mounted.has(name)).map(safeVolume),
    containers: [
      {
        ...pickFields(container as Fields, CONTAINER_FIELDS),
        ...(command === undefined
          ? pickFields(container as Fields, ['command', 'args'])
          : { command }),
        securityContext: safeSecurityContext(container.securityContext),
      },
    ],
  };
}

/**
 * Whether a container reads a ConfigMap or Secret. Each volume is looked at once, however many
 * containers there are.
 */
function readsConfigIn({ spec: { volumes = [] } }: PodManifest): (container: Container) => boolean {
  const refers = (part: Referring) => referencesIn(part).length > 0;
  const withConfig = new Set(
    volumes.filter((volume) => refers({ volumes: [volume] })).map(({ name }) => name),
  );
  return (container) => refers({ containers: [container] }) || mountsAny(container, withConfig);
}

/**
 * Removes ServiceAccount tokens from a projected volume, and replaces a volume of an unsafe type by
 * an emptyDir.
 */
function safeVolume(volume: Volume): Volume {
  const { name, projected } = volume;
  const sources = projected?.sources?.filter((it) => !('serviceAccountToken' in it)) ?? [];
  if (projected) return { name, projected: { ...projected, sources } };
  return SAFE_VOLUME_TYPES.some((kind) => kind in volume) ? volume : { name, emptyDir: {} };
}

function safeSecurityContext(context: Fields | undefined): Fields {
  const { seccompProfile, appArmorProfile, capabilities } = (context ?? {}) as Privileges;
  const add = capabilities?.add?.filter((name) => BASELINE_CAPABILITIES.has(name)) ?? [];
  return {
    ...pickFields(context ?? {}, SECURITY_FIELDS),
    ...(seccompProfile && seccompProfile.type !== 'Unconfined' && { seccompProfile }),
    ...(appArmorProfile && appArmorProfile.type !== 'Unconfined' && { appArmorProfile }),
    ...(capabilities && { capabilities: { ...capabilities, add } }),
  };
}

type Privileges = {
  readonly seccompProfile?: { readonly type?: string };
  readonly appArmorProfile?: { readonly type?: string };
  readonly capabilities?: { readonly add?: readonly string[] };
};

/**
 * Undoes sidecars that were written into a manifest.
 * The volumes that they would fill show their sources again. The sidecars' own volumes stay, but no
 * container mounts them. Returns null if a sidecar's mounts do not name its sources.
 */
export function withoutSidecars(pod: PodManifest): PodManifest | null {
  const sidecars = allContainers(pod).filter(isSidecarContainer);
  if (sidecars.length === 0) return pod;
  const volumesPerSidecar = sidecars.map(restoreFilledVolumes);
  if (volumesPerSidecar.some((volumes) => volumes.length === 0)) return null;
  const filled = new Map(volumesPerSidecar.flat().map((volume) => [volume.name, volume]));
  const filledNames = new Set(filled.keys());
  const appContainers = (all: readonly Container[]) =>
    all.filter((it) => !sidecars.includes(it)).map((it) => withOriginalMounts(it, filledNames));
  const { initContainers, volumes = [] } = pod.spec;
  return {
    ...pod,
    spec: {
      ...pod.spec,
      ...(initContainers && { initContainers: appContainers(initContainers) }),
      containers: appContainers(pod.spec.containers),
      volumes: volumes.map((volume) => filled.get(volume.name) ?? volume),
    },
  };
}

/** The path of each mount names its source, as in `/fleet/volumes/configmaps/web`. */
function restoreFilledVolumes({ volumeMounts = [] }: Container): readonly Volume[] {
  return volumeMounts.flatMap(({ name, mountPath }) => {
    const source = mountPath.replace(VOLUMES_FOLDER, '');
    if (!isSourcePath(source)) return [];
    const sources = [projectionOf(source, { optional: false })];
    return [{ name, projected: { defaultMode: 0o644, sources } }];
  });
}

function isSourcePath(path: string): path is SourcePath {
  return /^(configmaps|secrets)\/[^/]+$/.test(path);
}
