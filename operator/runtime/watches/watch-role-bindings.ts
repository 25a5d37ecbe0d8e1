/** Watches the RoleBindings by which the operator's rights follow a namespace's label. */

import { namespaceOf } from '../../../lib/kube/cache.ts';
import { pathIn } from '../../../lib/kube/client.ts';
import type { createReflectors, WatchCache } from '../../../lib/kube/reflector-group.ts';
import {
  type BoundRole,
  type RawRoleBinding,
  ROLE_BINDINGS,
  stripRoleBinding,
} from '../../../lib/kube/role-bindings.ts';
import type { WatchedBindings } from '../../act/bind-roles.ts';

type BindingOptions = {
  readonly reflectors: ReturnType<typeof createReflectors>;
  readonly roles: readonly BoundRole[];
  readonly namespaces: WatchCache<{ readonly name: string; readonly isLabelled: boolean }>;
  readonly operatorNamespace: string;
  readonly onChange: (namespace: string) => void;
};

export function watchRoleBindings({
  reflectors,
  roles,
  namespaces,
  operatorNamespace,
  onChange,
}: BindingOptions): WatchedBindings {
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
  const bindingsByRole = new Map(roles.map((it) => [it.name, watchBindings(it)]));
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
