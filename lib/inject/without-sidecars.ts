import type { SourcePath } from '../protocol/protocol.ts';
import { isSidecar } from '../kube/pod-marks.ts';
import { aloneIn, FILLED, type FilledVolume, filledVolumesIn } from './filled-volumes.ts';
import { VOLUMES } from './own-volumes.ts';
import { allContainers, type Container, type Mount, type Pod, type Projection, type Volume } from './pod-spec.ts';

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
