/**
 * Creates the RoleBindings of each namespace that has opted in, and deletes them after it has left.
 * They let the operator read Secrets and logs, and the ExternalConfig controller write its targets.
 */

import {
  type BoundRole,
  buildRoleBinding,
  CLUSTER_ROLES,
  ROLE_BINDINGS,
  type RoleBinding,
} from '../../lib/access/role-bindings.ts';
import { type KubeObject, pathIn, pathOf } from '../../lib/kube/client.ts';
import { isKube, isRefused, nullIf } from '../../lib/kube/errors.ts';
import { createQueue, SLOW_TURNS } from '../../lib/kube/queue.ts';
import { findStillLeaving, planRoleBinding } from '../../lib/policy/plan-role-binding.ts';
import { policiesIn } from '../../lib/policy/read-policy.ts';
import { addedLabels } from '../../lib/sources/source-kinds.ts';
import { boundRoles } from '../observe/installation/rights.ts';
import { deleteLeftoverSecrets } from '../report/history/forget-kept.ts';
import type { ReportContext } from '../report/report-context.ts';

/** The part of the watches that decides about RoleBindings. */
export type WatchedBindings = {
  readonly get: (role: BoundRole, namespace: string) => RoleBinding | undefined;
  readonly shouldBeBound: (namespace: string) => boolean;
  /** The namespaces that have a RoleBinding, or should have one. */
  readonly namespaces: () => readonly string[];
};

/** How often the caches are checked while a namespace is leaving. */
const LEAVING_POLL_MS = 2_000;
/** Rollbacks wait for the RoleBinding, so the backoff is short. */
const MAX_RETRY_MS = 10_000;
/** Limits the writes if another tool keeps deleting a RoleBinding. */
const REST_MS = 1_000;

/** The namespaces in which the operator's RoleBinding has outlived the label. */
export function listBoundWithoutLabel(
  bindings: WatchedBindings,
  role: BoundRole | null,
): readonly string[] {
  if (role === null) return [];
  return bindings
    .namespaces()
    .filter((it) => !bindings.shouldBeBound(it) && bindings.get(role, it)?.grantsRole);
}

/** Returns the queue of namespaces. */
export function createRoleBinder(bindings: WatchedBindings, context: ReportContext) {
  const { kube, rights, policies, pods, lead, log, copyLabels } = context;
  /** By namespace: the object that the log has last named. */
  const reportedWaits = new Map<string, string>();
  const queue = createQueue({
    workers: 4,
    slowTurns: SLOW_TURNS,
    work: async (namespace) => {
      for (const role of boundRoles(rights)) await updateBinding(role, namespace);
    },
    restMs: (namespace) => (bindings.shouldBeBound(namespace) ? REST_MS : 0),
    onError: (namespace, error) => {
      if (isKube(error, 'NamespaceTerminating')) return;
      queue.addAfter(namespace, MAX_RETRY_MS);
      log.warn(
        { namespace, message: String(error) },
        'a RoleBinding could not be written: trying again',
      );
    },
  });
  for (const namespace of bindings.namespaces()) queue.add(namespace);
  return queue;

  async function updateBinding(role: BoundRole, namespace: string): Promise<void> {
    if (!lead.isLeading()) return;
    const isOwnRole = role === rights.role;
    const binding = bindings.get(role, namespace);
    const shouldBeBound = () => bindings.shouldBeBound(namespace);
    const isLeaving = isOwnRole && binding !== undefined && !shouldBeBound();
    const waitsFor = isLeaving
      ? findStillLeaving(policiesIn(policies.list(namespace)), pods.list(namespace))
      : null;
    if (isOwnRole) reportWait(namespace, waitsFor);
    const step = planRoleBinding({
      binding,
      shouldBeBound: shouldBeBound(),
      isStillNeeded: waitsFor !== null,
    });
    if (step === 'nothing') return;
    if (step === 'wait') return queue.addAfter(namespace, LEAVING_POLL_MS);
    if (step === 'create') return await createBinding(role, namespace);
    if (step === 'revoke' && isOwnRole)
      await deleteLeftoverSecrets(namespace, shouldBeBound, context).catch((error: unknown) => {
        // The RoleBinding is deleted even if the API server refuses this cleanup.
        if (!isRefused(error)) throw error;
      });
    const path = pathOf(ROLE_BINDINGS, { namespace, name: role.name });
    const preconditions = { uid: binding?.uid };
    const isDeleted = await kube.remove(path, { preconditions }).catch(nullIf('Conflict'));
    if (isDeleted) log.info({ namespace, name: role.name }, 'a RoleBinding was deleted');
  }

  function reportWait(namespace: string, waitsFor: string | null): void {
    if (waitsFor === null) return void reportedWaits.delete(namespace);
    if (reportedWaits.get(namespace) === waitsFor) return;
    reportedWaits.set(namespace, waitsFor);
    log.info({ namespace, waitsFor }, 'the label is gone, but the RoleBinding is still needed');
  }

  async function createBinding(role: BoundRole, namespace: string): Promise<void> {
    const { name } = role;
    // The uid is not cached, because a repair of the release may create the role again.
    const owner = await kube.get<KubeObject>(pathOf(CLUSTER_ROLES, { name }));
    if (owner === null) throw new Error(`ClusterRole ${name} does not exist: repair the release`);
    const labels = addedLabels(copyLabels);
    const body = buildRoleBinding(role, owner.metadata.uid, context.namespace, labels);
    await kube.create(pathIn(ROLE_BINDINGS, namespace), body).catch(nullIf('AlreadyExists'));
    log.info({ namespace, name }, 'a RoleBinding was created');
  }
}
