/**
 * The container names, labels and annotations that we put on pods and other objects, and the limits
 * on what is cached of a pod.
 */

import { hash } from 'node:crypto';
import { MAX_EXEC_GATES } from '../../crds/gates/exec.ts';
import type { Command } from '../../crds/handles/handle-kind.ts';
import type { Labels, OwnerReference } from '../kube/client.ts';

/** The name of the sidecar's container, in every pod that has one. */
export const SIDECAR_CONTAINER = 'fleet-reload';
/** In each namespace with sidecars, this ConfigMap has the operator's CA bundle. */
export const CA_CONFIG_MAP = 'fleetreload-ca';

/**
 * Where several policies reload a pod, each has a sidecar with its own name:
 * `fleet-reload-for-proxy`.
 */
const NAMED_SIDECAR_PREFIX = `${SIDECAR_CONTAINER}-for-`;
const MAX_CONTAINER_NAME = 63;

/**
 * Whether this is a name that we give to sidecars. Anybody can use it: see `isSidecarContainer`.
 */
export function isSidecar(container: string): boolean {
  return container === SIDECAR_CONTAINER || container.startsWith(NAMED_SIDECAR_PREFIX);
}

type MountPoint = { readonly mountPath: string };

/**
 * A container with a sidecar's name belongs to the app, unless it also mounts a sidecar's folders.
 */
export function isSidecarContainer(container: {
  readonly name: string;
  readonly volumeMounts?: readonly MountPoint[] | undefined;
}): boolean {
  return isSidecar(container.name) && (container.volumeMounts ?? []).some(isSidecarMount);
}

export function isSidecarMount({ mountPath }: MountPoint): boolean {
  return mountPath.startsWith('/fleet/');
}

/**
 * The name of a policy's own sidecar. It has a digest where the policy's name is too long, or has
 * dots.
 */
export function sidecarNameFor(policy: string): string {
  const plain = `${NAMED_SIDECAR_PREFIX}${policy}`;
  if (plain.length <= MAX_CONTAINER_NAME && !policy.includes('.')) return plain;
  return `${plain.replaceAll('.', '-').slice(0, MAX_CONTAINER_NAME - 9)}-${shortHash(policy, 8)}`;
}

/**
 * On the pods of a StatefulSet or DaemonSet: the workload's generation whose template was refused.
 */
export const REFUSED_ANNOTATION = 'fleetreload.dev/refused-generation';

/** The first hex digits of the text's SHA-256. */
export function shortHash(text: string, digits: 8 | 16): string {
  // The planner compares revision names many times for each pod, and V8 is slow to compare a slice
  // of a string.
  return hash('sha256', text, 'buffer').toString('hex', 0, digits / 2);
}

/** A pod opts out of the sidecar and of pinning with the value `false`. Others are ignored. */
export const INJECT_LABEL = 'fleetreload.dev/inject';

/**
 * Whether the webhook is asked about a pod with these labels. `isNamespaceLabelled`: see
 * `hasOptInLabel`.
 */
export function hasOptedIn(labels: Labels, isNamespaceLabelled: boolean): boolean {
  return isNamespaceLabelled && labels[INJECT_LABEL] !== 'false';
}

/**
 * A Namespace opts in by this label. With `true` each workload gets a policy, and with `manual`
 * people write the policies. As an annotation of a workload, `false` leaves that workload out.
 */
export const PROTECT_LABEL = 'fleetreload.dev/protect';

/**
 * Whether a Namespace with these labels has opted in. Elsewhere the operator may only remove what
 * it added.
 */
export function hasOptInLabel(labels: Labels = {}): boolean {
  return labels[PROTECT_LABEL] === 'true' || labels[PROTECT_LABEL] === 'manual';
}

/**
 * This label switches us off in a Namespace. Its value is `true`, or `cluster` after
 * `kubectl reload off -A`.
 */
export const OFF_LABEL = 'fleetreload.dev/off';

export function isSwitchedOff(labels: Labels = {}): boolean {
  return labels[OFF_LABEL] === 'true' || labels[OFF_LABEL] === 'cluster';
}

/** The end of each message about a missing right to Secrets. */
export const SECRETS_ADVICE = `that needs the label ${PROTECT_LABEL} on the namespace, and the chart's value secrets.enabled`;

/** The arguments of kubectl that opt a namespace in, without generated policies. */
export function optInCommand(namespace: string): string {
  return `label namespace ${namespace} ${PROTECT_LABEL}=manual --overwrite`;
}

export function sayExcluded(namespace: string): string {
  return `the Helm value excludedNamespaces lists ${namespace}, so no pod in it can be protected, whatever its labels`;
}

/** This label of a Namespace names the ReloadClass that all its policies must follow. */
export const BINDING_CLASS_LABEL = 'fleetreload.dev/binding-class';
/**
 * This annotation of a workload, or else of its Namespace, names the ReloadClass of the generated
 * policy.
 */
export const CLASS_ANNOTATION = 'fleetreload.dev/class';
/** With `true` on a Deployment of one replica, its old pod stays through the bakes of a release. */
export const RUN_TWICE_ANNOTATION = 'fleetreload.dev/can-run-twice';
/** This annotation of a workload names a held restart's template, which may then go on stable. */
export const ON_STABLE_ANNOTATION = 'fleetreload.dev/restart-on-stable';
/**
 * This annotation of a workload chooses the delivery, such as `Watch` or `Restart, flags=Watch`.
 */
export const DELIVERY_ANNOTATION = 'fleetreload.dev/delivery';

/** This annotation of a workload names the profile of its first container. */
export const PROFILE_ANNOTATION = 'fleetreload.dev/profile';

/**
 * The sidecar's folder with a mount for each volume that it fills. In a sidecar that was written by
 * hand, there is one for each source.
 */
export const VOLUMES_FOLDER = '/fleet/volumes/';

/**
 * Where a sidecar mounts the volume through which it asks the app's container to run the command of
 * `handle.exec`. For any other command, a hyphen and its digest follow.
 */
export const COMMANDS_FOLDER = '/fleet/commands';

export function isCommandMount({ mountPath }: MountPoint): boolean {
  return mountPath.startsWith(COMMANDS_FOLDER);
}

/** Where the app's container mounts that volume. Each sidecar of a pod has its own. */
export function commandMountPath(sidecar: string, command?: Command): string {
  if (command?.field === undefined) return `/.${sidecar}`;
  return `/.fleet-command-${shortHash(`${sidecar} ${digestCommand(command)}`, 8)}`;
}

/** The name of that volume ends in this digest, which shows the command that the pod has. */
export function digestCommand({ container, command, field }: Command): string {
  return shortHash(JSON.stringify([container, command, ...(field ? [field] : [])]), 8);
}

/** The name of a source's immutable copy ends in a digest. */
export const PIN_SUFFIX = /-[0-9a-f]{16}$/;

/**
 * The sidecar of a generated policy sees the live sources in volumes with this prefix. The app does
 * not.
 */
export const LIVE_VOLUME_PREFIX = 'fleet-live-';

/**
 * This label names the policy for which the operator created a Job or a `<source>-stable` object.
 */
export const POLICY_LABEL = 'fleetreload.dev/policy';
export const MANAGED_BY = 'app.kubernetes.io/managed-by';
/** This label is on the policies that the operator generates. */
export const GENERATED_LABEL = 'fleetreload.dev/generated';
/**
 * A pinned pod refers to immutable copies of its config. This annotation has its slot: the leader's
 * permission to start on them.
 */
export const SLOT_ANNOTATION = 'fleetreload.dev/slot';
/**
 * This annotation is on a pinned pod that reads a Secret live. Its value is `true` if the pinned
 * value was revoked, and `unwatched` if we could not have noticed a rotation.
 */
export const LIVE_SECRET_ANNOTATION = 'fleetreload.dev/live-secret';
/** An annotation that names a pod's pinned Secrets: see operator/webhook/apply-reads.ts. */
export const PINNED_SECRETS_ANNOTATION = 'fleetreload.dev/pinned-secrets';
/** An annotation that says why a pod could not be pinned. */
export const UNPINNABLE_ANNOTATION = 'fleetreload.dev/unpinnable';
/** An annotation that says why a pod got no sidecar, with a line for each policy. */
export const LEFT_OUT_ANNOTATION = 'fleetreload.dev/left-out';
/**
 * To detach a pod from its ReplicaSet, this prefix is put before the hash in its label
 * `pod-template-hash`.
 */
export const DETACHED_PREFIX = 'detached-';
export const TEMPLATE_HASH = 'pod-template-hash';

/** Set on detached pods. Otherwise the cluster autoscaler would not remove their node. */
export const SAFE_TO_EVICT = 'cluster-autoscaler.kubernetes.io/safe-to-evict';

/**
 * The limits below bound what the operator caches of a pod. A tenant can create thousands of pods
 * of 1.5 MB each. Real pods reach a tenth of these limits at most.
 */

/** No object of Kubernetes has a longer name. */
export const MAX_NAME_LENGTH = 253;
/** The longest reason that is read from the webhook's annotations. */
export const MAX_REASON_LENGTH = 2_048;
/** The most app containers that are cached. */
export const MAX_CONTAINERS = 64;
/** This limit holds for our sidecars, and separately for the user's native sidecars. */
export const MAX_SIDECARS = 16;
/** Each of 8 sidecars may have `handle.exec`, `handle.check` and its gates. */
export const MAX_COMMANDS = 8 * (2 + MAX_EXEC_GATES);

/**
 * The bound of a list. Each item takes memory, however short it is: 2,000 labels with 4,000
 * characters in all took 100 KB.
 */
type ListLimit = { readonly items: number; readonly bytes: number };
const LABEL_LIMIT: ListLimit = { items: 100, bytes: 4_096 };
/** 64 sources with names of 100 characters fit. */
const REFERENCE_LIMIT: ListLimit = { items: 256, bytes: 8_192 };

/**
 * Returns the owner that is the controller. An owner with an overlong name is ignored: it cannot
 * exist, but the API server accepts it.
 */
export function controllerIn(owners: readonly OwnerReference[]): OwnerReference | undefined {
  const isShort = ({ apiVersion = '', kind, name }: OwnerReference) =>
    Math.max(apiVersion.length, kind.length, name.length) <= MAX_NAME_LENGTH;
  return owners.find((it) => it.controller === true && isShort(it));
}

/** The uid of the object's controller. An overlong uid, which the API server allows, is ignored. */
export function controllerUid(owners: readonly OwnerReference[] = []): string | undefined {
  return owners.find(
    ({ controller, uid = '' }) => controller === true && uid.length <= MAX_NAME_LENGTH,
  )?.uid;
}

/**
 * Returns all labels if they fit. Otherwise it returns the shortest ones, because selectors usually
 * name short labels.
 */
export function boundLabels(labels: Labels = {}): Labels {
  const entries = Object.entries(labels);
  const sizeOf = ([key, value]: readonly [string, string]) => key.length + value.length;
  if (fitsAll(entries, sizeOf, LABEL_LIMIT)) return labels;
  const shortestFirst = entries.toSorted((a, b) => sizeOf(a) - sizeOf(b));
  return Object.fromEntries(takeFitting(shortestFirst, sizeOf, LABEL_LIMIT));
}

/**
 * Limits a list of references such as `ConfigMap/web`. Secrets are kept first, because this list
 * tells us whether a pod's output may contain a Secret and so must not be quoted.
 */
export function boundReferences(references: readonly string[]): readonly string[] {
  if (fitsAll(references, sizeOfText, REFERENCE_LIMIT)) return references;
  const { secrets = [], others = [] } = Object.groupBy(references, (it) =>
    it.startsWith('Secret/') ? 'secrets' : 'others',
  );
  return takeFitting([...secrets, ...others], sizeOfText, REFERENCE_LIMIT);
}

/**
 * Limits a list of variables such as `ConfigMap/web/LEVEL`. If they are too many, each object
 * stands for all its keys: `ConfigMap/web/*`.
 */
export function boundVariables(variables: readonly string[]): readonly string[] {
  if (fitsAll(variables, sizeOfText, REFERENCE_LIMIT)) return variables;
  const objects = new Set(variables.map((it) => `${it.slice(0, it.lastIndexOf('/'))}/*`));
  return takeFitting([...objects], sizeOfText, REFERENCE_LIMIT);
}

/** Whether a pod may cache the whole list. */
export function fitsAsReferences(references: readonly string[]): boolean {
  return fitsAll(references, sizeOfText, REFERENCE_LIMIT);
}

/** A text with a character that is not Latin-1 takes two bytes for each character. */
function sizeOfText(text: string): number {
  return /[\u0100-\uffff]/.test(text) ? 2 * text.length : text.length;
}

function fitsAll<T>(items: readonly T[], sizeOf: (item: T) => number, limit: ListLimit): boolean {
  return (
    items.length <= limit.items && items.reduce((sum, item) => sum + sizeOf(item), 0) <= limit.bytes
  );
}

/** Takes the items that fit. An item that is too long is skipped, and later items may still fit. */
function takeFitting<T>(
  items: readonly T[],
  sizeOf: (item: T) => number,
  limit: ListLimit,
): readonly T[] {
  let bytesLeft = limit.bytes;
  const fitting = items.filter((item) => {
    const isFitting = sizeOf(item) <= bytesLeft;
    if (isFitting) bytesLeft -= sizeOf(item);
    return isFitting;
  });
  return fitting.slice(0, limit.items);
}
