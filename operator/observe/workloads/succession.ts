/**
 * Detects, by uid, that a workload was deleted and created again under the same name. The stable
 * revision then belonged to the old workload, and plan/steps/new-workload.ts may let the new one
 * start on the live content. A "template" is a ReplicaSet or a ControllerRevision.
 */

import type { Memory } from '../../../crds/memory.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { isGenerated } from '../../../lib/inject/claim.ts';
import type { Situation } from '../../../lib/model/situation.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import type { Template } from '../../../lib/workloads/templates.ts';
import { distinctOwners, type WorkloadId } from '../../../lib/workloads/workload-id.ts';
import { WORKLOADS, type Workload } from '../../../lib/workloads/workloads.ts';
import { isAlive } from '../pods/selected-pods.ts';

type Objects = { readonly pods: readonly Pod[]; readonly templates: readonly Template[] };
type FindWorkload = (owner: WorkloadId) => Workload | undefined;

export type Succession = {
  /** Set if the workloads are new, and none of their pods depends on stable. */
  readonly newWorkload: Situation['newWorkload'];
  /** The workloads to which stable belongs after this reconcile. */
  readonly remembered: Memory['workloads'];
  /** The uids of the pod controllers that this reconcile has judged. Undefined if it sees none. */
  readonly controllers: ReadonlySet<string> | undefined;
};

const MAX_REMEMBERED = 20;

/**
 * After `kubectl replace --force`, the garbage collector deletes the old templates and pods while
 * the new workload exists. Drops those templates, and marks those pods as terminating.
 */
export function withoutLeftovers(objects: Objects, findWorkload: FindWorkload): Objects {
  const templates = objects.templates.filter(({ owner, ownerUid }) => {
    const presentUid = (owner && findWorkload(owner))?.uid;
    return presentUid === undefined || ownerUid === undefined || ownerUid === presentUid;
  });
  const controllers = new Set(templates.map(({ podControllerUid }) => podControllerUid));
  const isLeftover = ({ owner, controllerUid, bornAt }: Pod) => {
    if (owner === null || controllerUid === undefined) return false;
    if (controllers.has(controllerUid)) return false;
    const workload = findWorkload(owner);
    if (workload === undefined || workload.uid === controllerUid) return false;
    // Watches lag: a younger pod's template may be on its way, and so may the adoption of a pod.
    return bornAt < (workload.createdAt ?? 0) && !hasAdopted(workload, templates);
  };
  const pods = objects.pods.map((pod) => (isLeftover(pod) ? { ...pod, terminating: true } : pod));
  return { pods, templates };
}

/** `specs` is the digest of the pod specs. The pods and templates are the policy's own. */
export function observeSuccession(
  policy: ReloadPolicy,
  { pods, templates, specs }: Objects & { readonly specs: string },
  findWorkload: FindWorkload,
): Succession {
  const before = policy.status?.memory?.workloads;
  const workloadOf = (owner: WorkloadId | null) => {
    const workload = owner && findWorkload(owner);
    return workload && appliesTo(policy, workload) ? workload : undefined;
  };
  const judged = templates.filter(
    (it) => !hasWatchedOwner(it) || workloadOf(it.owner) !== undefined,
  );
  const seesTemplates = templates.length > 0 || before !== undefined || isGenerated(policy);
  const controllers = seesTemplates
    ? new Set(judged.flatMap(({ podControllerUid }) => podControllerUid ?? []))
    : undefined;

  // A workload counts once it has a template: by then its controller has adopted any orphans.
  const workloads = [...distinctOwners(templates).values()].flatMap((it) => workloadOf(it) ?? []);
  const uids = workloads.flatMap(({ uid }) => uid ?? []).toSorted();
  if (uids.length === 0) return { newWorkload: undefined, remembered: before, controllers };

  const present = { uids: uids.slice(0, MAX_REMEMBERED), specs };
  const alive = pods.filter((pod) => isAlive(pod) && !pod.isJob);
  const keepsStable =
    uids.some((uid) => before?.uids.includes(uid)) ||
    alive.some((pod) => hasConfig(pod, policy)) ||
    workloads.some((workload) => hasAdopted(workload, templates));
  if (keepsStable) return { newWorkload: undefined, remembered: present, controllers };

  // The workload stays new until its first pod, which may be the first to name the sources.
  const awaitsPod = alive.length === 0 && workloads.some((it) => it.wanted > 0 || it.isChanging);
  const newWorkload = { specs, formerSpecs: before?.specs };
  return { newWorkload, remembered: awaitsPod ? before : present, controllers };
}

/**
 * A generated policy belongs to the one workload that owns it, and not to a later workload of the
 * same name. Other policies apply to any workload that they select.
 */
function appliesTo(policy: ReloadPolicy, { uid }: Workload): boolean {
  return !isGenerated(policy) || policy.metadata.ownerReferences?.[0]?.uid === uid;
}

function hasWatchedOwner({ owner }: Template): boolean {
  return WORKLOADS.some(({ kind }) => kind === owner?.kind);
}

/** The workload has a template that is older than itself, as after `--cascade=orphan`. */
function hasAdopted({ uid, createdAt = 0 }: Workload, templates: readonly Template[]): boolean {
  return templates.some((it) => it.ownerUid === uid && (it.createdAt ?? Infinity) < createdAt);
}

/**
 * Whether the pod is already tied to some config: it is pinned, it is running, or it is older than
 * the policy, as after a restore from a backup.
 */
function hasConfig({ slot, phase, bornAt }: Pod, { metadata }: ReloadPolicy): boolean {
  if (slot !== undefined || phase === 'Running') return true;
  return bornAt <= Date.parse(metadata.creationTimestamp ?? '');
}
