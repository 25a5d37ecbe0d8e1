import { handleKindIn } from '../../crds/handles/handle.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { aloneIn, type Found, type Shown, shownBy, sourceIn } from './filled-volumes.ts';
import type { Own } from './own-volumes.ts';
import { allContainers, type Container, type Pod, type Volume } from './pod-spec.ts';
import { appsOf } from './identity.ts';
import type { Source } from '../../crds/source.ts';

/** A pod and the sidecar that it is to get: can the sidecar own the pod's files? */
export type Question = Own & {
  readonly pod: Pod;
  readonly handle: ReloadPolicy['spec']['handle'];
  readonly found: Found;
  /** HOST:PORT */
  readonly operator: string;
};

/** Why no reload would bring the app an edit: only an init container reads the sources, and makes of them what the app reads. */
export function readBeforeIn(question: Question): string | null {
  const { pod, found } = question;
  if (found.kind === 'injected') return null;
  const readers = readersIn(question);
  const apps = new Set(appsOf(pod));
  const [first] = readers;
  if (first === undefined || readers.some((container) => apps.has(container))) return null;
  return `only init container ${first.name} reads the sources of the policy, and it ends before the app starts, so that no reload brings the app an edit: let the policy restart the pods (handle.restart)`;
}

/** Why a container would not see an edit: it reads a source only as it starts. */
export function readOnceIn({ pod, sources, handle, found }: Question): string | null {
  const shows = (pod.spec.volumes ?? []).filter((volume) => shownBy(volume).some((shown) => sourceIn(sources, shown)));
  const filled = new Set(found.kind === 'injected' ? found.filled.map(({ name }) => name) : []);
  const names = new Set([...shows.map(({ name }) => name), ...filled]);
  for (const { name, volumeMounts = [], ...container } of allContainers(pod)) {
    for (const mount of volumeMounts.filter((each) => names.has(each.name))) {
      const alone = mount.subPathExpr || aloneIn(mount, filled.has(mount.name));
      if (!alone) continue;
      const part = `container ${name} mounts volume ${mount.name} with subPath ${alone}`;
      if (mount.subPathExpr || alone.startsWith('..')) return `${part}, which shows a running container no edit: mount the folder whole`;
      const handleKind = handleKindIn(handle);
      if (handleKind?.kind.swapTells)
        return `${part}, and a file that is mounted alone is not swapped at once, as ${handleKind.name} needs it: mount the folder whole`;
    }
    const message = handle.restartOn?.variables ? null : variableIn({ name, ...container }, sources);
    if (message !== null) return message;
  }
  return null;
}

/** The containers that mount a source, or take a variable from one. */
export function readersIn({ pod, sources }: Question): readonly Container[] {
  const shows = (pod.spec.volumes ?? []).filter((volume) => shownBy(volume).some((shown) => sourceIn(sources, shown)));
  const names = new Set(shows.map(({ name }) => name));
  return allContainers(pod).filter(
    (container) => container.volumeMounts?.some(({ name }) => names.has(name)) || variableIn(container, sources) !== null,
  );
}

function variableIn({ name, env = [], envFrom = [] }: Container, sources: readonly Source[]): string | null {
  for (const { name: variable, valueFrom } of env) {
    for (const [kind, ref] of [
      ['ConfigMap', valueFrom?.configMapKeyRef],
      ['Secret', valueFrom?.secretKeyRef],
    ] as const) {
      const source = ref && sourceIn(sources, { kind, name: ref.name ?? '' });
      // The policy does not roll out keys that it does not take.
      if (source && (source.keys?.includes(ref.key) ?? true)) return unchanging(`container ${name} takes its variable ${variable}`, source);
    }
  }
  for (const { configMapRef, secretRef } of envFrom) {
    const source =
      sourceIn(sources, { kind: 'ConfigMap', name: configMapRef?.name ?? '' }) ??
      sourceIn(sources, { kind: 'Secret', name: secretRef?.name ?? '' });
    if (source) return unchanging(`container ${name} takes its variables (envFrom)`, source);
  }
  return null;
}

function unchanging(what: string, source: Source): string {
  return `${what} from ${wordFor(source)}, and variables never change in a running container: read a file instead, take it from an object that is no source, or set handle.restartOn.variables`;
}

/** Why a volume would lose something: the sidecar can fill it with the policy's sources only. */
export function unshownIn({ pod: { spec }, sources, found }: Question): string | null {
  const volumes = (spec.volumes ?? []).filter((volume) => shownBy(volume).some((shown) => sourceIn(sources, shown)));
  if (volumes.length === 0 && found.kind !== 'injected')
    return `no volume of the pod shows a source of its policy (${sources.map(wordFor).join(', ')}): mount one, or let the policy not select the pod`;
  for (const volume of volumes) {
    const message = mixed(volume, sources) ?? lacking(volume, sources);
    if (message !== null) return message;
  }
  return null;
}

/** `ConfigMap web-config` */
export function wordFor({ kind, name }: Pick<Source, 'kind' | 'name'>): string {
  return `${kind} ${name}`;
}

function mixed({ name, projected }: Volume, sources: readonly Source[]): string | null {
  const shown = shownBy({ name, projected } as Volume);
  const at = shown.findIndex((each) => !sourceIn(sources, each));
  if (at === -1) return null;
  const other = shown[at] ? wordFor(shown[at]) : `a ${Object.keys(projected?.sources?.[at] ?? {}).join()}`;
  return `the projected volume ${name} shows ${other} beside the policy's sources, and the sidecar has these only: split it into two volumes`;
}

/** Why a volume shows keys that the policy does not take; null where it shows none. */
export function lacking({ name, ...volume }: Volume, sources: readonly Source[]): string | null {
  for (const shown of shownBy({ name, ...volume })) {
    const keys = sourceIn(sources, shown)?.keys ?? null;
    if (shown === null || keys === null) continue;
    const lacks = lackingOf(shown, keys);
    if (lacks !== null)
      return `volume ${name} shows ${lacks} of ${wordFor(shown)}, and the policy takes only ${keys.join(', ')} of it: name these in the volume's items, or let the policy take more keys`;
  }
  return null;
}

/** The keys that a volume shows and the policy does not take; null where there are none. A volume without items shows every key. */
function lackingOf({ items = [] }: Shown, keys: readonly string[]): string | null {
  if (items.length === 0) return 'every key';
  const missing = items.find(({ key }) => !keys.includes(key));
  return missing ? `the key ${missing.key}` : null;
}
