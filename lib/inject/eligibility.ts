import { posix } from 'node:path';
import { targetOf } from '../../crds/handles/handle.ts';
import { isSidecar } from '../kube/pod-marks.ts';
import { FILLED_KIB, filledBy, withAlone, withMountPoints } from './filled-volumes.ts';
import { ownVolumes } from './own-volumes.ts';
import { allContainers } from './pod-spec.ts';
import { type Question, readBeforeIn, readOnceIn, unshownIn } from './source-readers.ts';
import { filledVariable } from './sidecar-container.ts';

/** The first reason why the sidecar cannot own this pod's files, with what to do about it. Null where it can. */
export function refusalOf(question: Question): string | null {
  return (
    tooMuchIn(question) ??
    ofNode(question) ??
    ofNames(question) ??
    readBeforeIn(question) ??
    unshownIn(question) ??
    readOnceIn(question) ??
    misplacedIn(question) ??
    tooLongIn(question) ??
    ofModels(question) ??
    ofProcesses(question) ??
    ofNetwork(question)
  );
}

function ofNode({ pod: { spec } }: Question): string | null {
  const windows = spec.os?.name === 'windows' || spec.nodeSelector?.['kubernetes.io/os'] === 'windows';
  return windows ? 'the pod is for Windows nodes, and the sidecar is a Linux program: let a policy with no such pods select it' : null;
}

/** Containers and volumes of ours are known by their names alone, so nobody else may use these names. */
function ofNames(question: Question): string | null {
  const { pod, found, container } = question;
  if (found.kind === 'stranger')
    return `the pod has a container ${container} that is not ours, and ours is known by that name: give it another one`;
  if (found.kind === 'injected') return null;
  const own = new Set(ownVolumes(question).map(({ name }) => name));
  // Several sidecars of one pod share the volumes of the token and the CA.
  const shared = new Set(
    allContainers(pod)
      .filter(({ name }) => isSidecar(name))
      .flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name)),
  );
  const taken = pod.spec.volumes?.find(({ name }) => own.has(name) && !shared.has(name));
  return taken ? `the pod has a volume ${taken.name}, and the sidecar brings one of that name: give it another one` : null;
}

function ofModels({ pod: { spec }, writes }: Question): string | null {
  if (writes === null) return null;
  const volume = spec.volumes?.find(({ name }) => name === writes);
  if (volume === undefined) return `the pod has no volume ${writes}, which handle.model.fetch names: add one, such as an emptyDir`;
  const isReadOnly = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'].some((kind) => kind in volume);
  return isReadOnly ? `volume ${writes} cannot be written, and handle.model.fetch names it: name another one, such as an emptyDir` : null;
}

function ofProcesses({ pod: { spec }, handle }: Question): string | null {
  if (spec.hostPID === true) return 'the pod has hostPID: true, with which the sidecar would see every process of the node: take it out';
  if (targetOf(handle) !== null && spec.shareProcessNamespace === false)
    return 'the pod has shareProcessNamespace: false, and the handle of its policy is a signal, which would not reach the app: take it out, or reload by http';
  return null;
}

/** Only the cluster's DNS knows the operator's name. */
function ofNetwork({ pod: { spec }, operator }: Question): string | null {
  const { hostNetwork = false, dnsPolicy = 'ClusterFirst' } = spec;
  if (!operator.includes('.svc') || !(dnsPolicy === 'Default' || (hostNetwork && dnsPolicy === 'ClusterFirst'))) return null;
  return `the pod asks its node's DNS (${hostNetwork ? 'hostNetwork: true, ' : ''}dnsPolicy: ${dnsPolicy}), which does not know ${operator}: set dnsPolicy to ${hostNetwork ? 'ClusterFirstWithHostNet' : 'ClusterFirst'}`;
}

/** Ten times the size of 400 files with an item and a mount each. The API server allows 3 MiB. */
const MAX_KIB = 256;

/** Why a pod is too large to be looked at: it would keep other pods waiting for their review. */
export function tooMuchIn({ pod, found }: Question): string | null {
  const looked = [pod.spec.volumes, allContainers(pod).map(({ volumeMounts }) => volumeMounts), found];
  const kib = Math.ceil(JSON.stringify(looked).length / 1024);
  return kib <= MAX_KIB
    ? null
    : `the pod's volumes and mounts are ${kib} KiB of JSON, and ${MAX_KIB} is the most: mount whole folders, without items`;
}

/** Why the sidecar cannot make the folder for something that is mounted inside a volume: the name is taken. */
function misplacedIn({ pod, sources, found }: Question): string | null {
  const filled = [...(found.kind === 'injected' ? found.filled : []), ...filledBy(sources, pod)];
  for (const { name, sources: shown, mountPoints = [] } of withMountPoints(filled, pod)) {
    const items = new Map(shown.flatMap(({ items = [] }) => items.map(({ path }) => [firstOf(posix.normalize(path)), path])));
    for (const at of mountPoints) {
      const inside = `the pod mounts something at ${at} inside volume ${name}`;
      if (at.startsWith('..')) return `${inside}, and names that begin with '..' are the sidecar's there: mount it elsewhere`;
      const hidden = items.get(firstOf(at));
      if (hidden !== undefined)
        return `${inside}, which hides the volume's item ${hidden}: mount it elsewhere, or give the item another path`;
    }
  }
  return null;
}

function firstOf(path: string): string | undefined {
  return path.split('/', 1)[0];
}

/** Why the list of volumes is too long for the sidecar's variable. */
export function tooLongIn({ pod, sources, found }: Question): string | null {
  const before = found.kind === 'injected' ? found.filled : [];
  const all = withMountPoints([...before, ...filledBy(sources, pod)], pod);
  const kib = Math.ceil(Buffer.byteLength(filledVariable(withAlone(all, pod, new Set(before.map(({ name }) => name))))) / 1024);
  return kib <= FILLED_KIB
    ? null
    : `the sidecar's list of the pod's volumes is ${kib} KiB, and an environment variable holds at most ${FILLED_KIB} KiB: mount whole folders, without items`;
}
