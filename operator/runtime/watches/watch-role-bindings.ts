/** Watches the RoleBindings by which the operator's rights follow a namespace's label. */

import {
  type BoundRole,
  type RawRoleBinding,
  ROLE_BINDINGS,
  stripRoleBinding,
} from '../../../lib/access/role-bindings.ts';
import { namespaceOf } from '../../../lib/kube/cache.ts';
import { pathIn } from '../../../lib/kube/client.ts';
import type { WatchCache } from '../../../lib/kube/reflector-group.ts';
import type { WatchedBindings } from '../../act/bind-roles.ts';
import { boundRoles } from '../../observe/installation/rights.ts';
import type { WatchedNamespace } from './watch-namespaces.ts';
import type { WatchTools } from './watch-tools.ts';

export function watchRoleBindings(
  { reflectors, rights, namespace: operatorNamespace }: WatchTools,
  namespaces: WatchCache<WatchedNamespace>,
  onChange: (namespace: string) => void,
): WatchedBindings {
  const watchBindings = (role: BoundRole) =>
    reflectors.watch({
      name: ROLE_BINDINGS.plural,
      in: [null],
      at: () => ({
        path: pathIn(ROLE_BINDINGS, null),
        query: { fieldSelector: `metadata.name=${role.name}` },
      }),
      strip: (raw: RawRoleBinding) => stripRoleBinding(raw, role, operatorNamespace),
      onChange: ({ key }) => onChange(namespaceOf(key)),
    });
  const bindingsByRole = new Map(boundRoles(rights).map((it) => [it.name, watchBindings(it)]));
  return {
    get: ({ name }, namespace) => bindingsByRole.get(name)?.get(`${namespace}/${name}`),
    shouldBeBound: (name) =>
      namespaces.get(name)?.isLabelled === true &&
      !['kube-system', operatorNamespace].includes(name),
    namespaces: () => [
      ...namespaces.list().flatMap(({ name, isLabelled }) => (isLabelled ? name : [])),
      ...[...bindingsByRole.values()].flatMap((cache) => cache.list().map((it) => it.namespace)),
    ],
  };
}
