/** The RoleBindings that the operator creates. Each has the name of its ClusterRole. */

import { FIELD_MANAGER, type KubeObject, type Labels } from '../kube/client.ts';

const GROUP = 'rbac.authorization.k8s.io';
const API_VERSION = `${GROUP}/v1`;
export const ROLE_BINDINGS = { apiVersion: API_VERSION, plural: 'rolebindings' };
export const CLUSTER_ROLES = { apiVersion: API_VERSION, plural: 'clusterroles' };

/** A ClusterRole, and the ServiceAccount in the operator's namespace that gets it. */
export type BoundRole = { readonly name: string; readonly account: string };

type Reference = { readonly kind: string; readonly name: string; readonly namespace?: string };
export type RawRoleBinding = KubeObject & {
  readonly roleRef: Reference;
  readonly subjects?: readonly Reference[];
};

export type RoleBinding = ReturnType<typeof stripRoleBinding>;

export function stripRoleBinding(
  { metadata, roleRef, subjects = [] }: RawRoleBinding,
  role: BoundRole,
  accountNamespace: string,
) {
  const hasRole = roleRef.kind === 'ClusterRole' && roleRef.name === role.name;
  const hasAccount = subjects.some(
    ({ kind, name, namespace }) =>
      kind === 'ServiceAccount' && name === role.account && namespace === accountNamespace,
  );
  return {
    namespace: metadata.namespace ?? '',
    uid: metadata.uid,
    grantsRole: hasRole && hasAccount,
  };
}

/**
 * The ClusterRole is the owner, so Kubernetes deletes the RoleBinding after any kind of uninstall.
 */
export function buildRoleBinding(
  { name, account }: BoundRole,
  roleUid: string,
  accountNamespace: string,
  labels: Labels = {},
) {
  return {
    apiVersion: API_VERSION,
    kind: 'RoleBinding',
    metadata: {
      name,
      labels: { 'app.kubernetes.io/managed-by': FIELD_MANAGER, ...labels },
      ownerReferences: [{ apiVersion: API_VERSION, kind: 'ClusterRole', name, uid: roleUid }],
    },
    roleRef: { apiGroup: GROUP, kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name: account, namespace: accountNamespace }],
  };
}
