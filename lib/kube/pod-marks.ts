import { createHash } from 'node:crypto';

/** The name of the sidecar's container, in every pod that has one. */
export const SIDECAR_CONTAINER = 'fleet-reload';

/** Where several policies reload a pod, each has a sidecar with its own name: `fleet-reload-for-proxy`. */
const FOR = `${SIDECAR_CONTAINER}-for-`;
const LONGEST_MARK = 63;

export function isSidecar(container: string): boolean {
  return container === SIDECAR_CONTAINER || container.startsWith(FOR);
}

/** The name of a policy's own sidecar. It has a digest where the policy's name is too long, or has dots. */
export function sidecarNameFor(policy: string): string {
  const plain = `${FOR}${policy}`;
  if (plain.length <= LONGEST_MARK && !policy.includes('.')) return plain;
  const digest = createHash('sha256').update(policy).digest('hex').slice(0, 8);
  return `${plain.replaceAll('.', '-').slice(0, LONGEST_MARK - 9)}-${digest}`;
}

/** A label of a pod, or of a Namespace for all its pods. `true`: pods take part. `false` on a pod: it stays as it is. */
export const INJECT_LABEL = 'fleetreload.dev/inject';
/** An annotation of a pinned pod with its place. The pod is on the revision whose objects it refers to. */
export const SLOT_ANNOTATION = 'fleetreload.dev/place';
/** An annotation with the digests of what machines renew, as the pod started with them: `Secret/app-tls=3f2a9c01d2e4b6a8`, joined by commas. */
export const RENEWED_ANNOTATION = 'fleetreload.dev/renewed';
/** An annotation that says why a pod could not be pinned. */
export const UNPINNABLE_ANNOTATION = 'fleetreload.dev/unpinnable';
/** An annotation that says why a pod got no sidecar, with a line for each policy. */
export const LEFT_OUT_ANNOTATION = 'fleetreload.dev/left-out';
/** The prefix that takes a pod from its ReplicaSet. It is put before the hash in the label `pod-template-hash`. */
export const DETACHED = 'released-';
export const TEMPLATE_HASH = 'pod-template-hash';

/** The scheduling gate of a pod that waits for the first one of its release. The label is there as long as the gate. */
export const WAVE_GATE = 'fleetreload.dev/wave';
export const HELD_LABEL = 'fleetreload.dev/held';

/** Without it, a cluster autoscaler keeps a node for a pod that no ReplicaSet has. */
export const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';

/**
 * How much is kept of what a pod may have without a bound. Whoever makes pods can fill 1.5 MB of each, and make thousands. Real pods have a tenth of these
 * sizes at most.
 */

/** No object of Kubernetes has a longer name. */
export const LONGEST_NAME = 253;
/** Of the reasons that the webhook writes into annotations. */
export const LONGEST_REASON = 2_048;
/** The app's containers. */
export const MAX_CONTAINERS = 64;
/** This limit holds for our sidecars, and separately for the user's native sidecars. */
export const MAX_SIDECARS = 16;

/** The bound of a list. Each item takes memory, however short it is: 2,000 labels with 4,000 characters in all took 100 KB. */
type Room = { readonly items: number; readonly bytes: number };
const LABELS: Room = { items: 100, bytes: 4_096 };
/** 64 sources with names of 100 characters fit. */
const REFERENCES: Room = { items: 256, bytes: 8_192 };

type Owner = { readonly apiVersion?: string; readonly kind: string; readonly name: string; readonly controller?: boolean };

/** The controller that the object names. Nothing has longer names, and the API server lets in any. */
export function controllerIn<T extends Owner>(owners: readonly T[]): T | undefined {
  const isShort = ({ apiVersion = '', kind, name }: T) => Math.max(apiVersion.length, kind.length, name.length) <= LONGEST_NAME;
  return owners.find((it) => it.controller === true && isShort(it));
}

/** The uid of the object's controller. The API server lets in a uid of any length. */
export function controllerUid(
  owners: readonly { readonly uid?: string | undefined; readonly controller?: boolean | undefined }[] = [],
): string | undefined {
  return owners.find(({ controller, uid = '' }) => controller === true && uid.length <= LONGEST_NAME)?.uid;
}

/** Returns all labels if they fit. Otherwise it returns the shortest ones, because selectors usually name short labels. */
export function boundLabels(labels: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  const entries = Object.entries(labels);
  const sizeOf = ([key, value]: readonly [string, string]) => key.length + value.length;
  if (fitsAll(entries, sizeOf, LABELS)) return labels;
  const shortestFirst = entries.toSorted((a, b) => sizeOf(a) - sizeOf(b));
  return Object.fromEntries(takeFitting(shortestFirst, sizeOf, LABELS));
}

/** `references`: `ConfigMap/web`. Secrets come first where not all fit: a pod that has one is quoted nowhere. */
export function boundReferences(references: readonly string[]): readonly string[] {
  if (fitsAll(references, sizeOfText, REFERENCES)) return references;
  const { secrets = [], others = [] } = Object.groupBy(references, (it) => (it.startsWith('Secret/') ? 'secrets' : 'others'));
  return takeFitting([...secrets, ...others], sizeOfText, REFERENCES);
}

/** `variables`: `ConfigMap/web/LEVEL`. Where they are too many, all keys of these objects are meant: `ConfigMap/web/*`. */
export function boundVariables(variables: readonly string[]): readonly string[] {
  if (fitsAll(variables, sizeOfText, REFERENCES)) return variables;
  const objects = new Set(variables.map((it) => `${it.slice(0, it.lastIndexOf('/'))}/*`));
  return takeFitting([...objects], sizeOfText, REFERENCES);
}

/** A text with a character that is not Latin-1 takes two bytes for each character. */
export function sizeOfText(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}

function fitsAll<T>(items: readonly T[], sizeOf: (item: T) => number, room: Room): boolean {
  return items.length <= room.items && items.reduce((sum, item) => sum + sizeOf(item), 0) <= room.bytes;
}

/** What is too long by itself is left out, and does not keep out what comes after it. */
function takeFitting<T>(items: readonly T[], sizeOf: (item: T) => number, room: Room): readonly T[] {
  let left = room.bytes;
  const fitting = items.filter((item) => {
    const isFitting = sizeOf(item) <= left;
    if (isFitting) left -= sizeOf(item);
    return isFitting;
  });
  return fitting.slice(0, room.items);
}
