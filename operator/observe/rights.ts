/** What the operator may read in the cluster: by its options (`Rights`), and by what RBAC really allows (`Sees`). */

import { type Source, sourcesOf } from '../../crds/source.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { isGenerated } from '../../lib/inject/claim.ts';
import { optInCommand } from '../../lib/kube/pod-marks.ts';
import { HOSTNAME } from '../observe/selected-pods.ts';

/** The namespaces that the operator may read, from its options. The chart creates matching Roles. */
export type Rights = {
  /** The namespaces with policies. Null means all. */
  readonly namespaces: readonly string[] | null;
  /** The namespaces whose policies may name Secrets. Null means all of `namespaces`. */
  readonly secretsIn: readonly string[] | null;
};

/** The access that the operator really has. It may be less than `Rights`, because a namespace's admins can delete the Roles. */
export type Sees = {
  /** Since when the operator sees the namespace's policies, in ms since 1970. Null if it does not see them yet. */
  readonly policiesSince: (namespace: string) => number | null;
  readonly secrets: (namespace: string) => boolean;
  /** Nodes are cluster-scoped, so an operator that is limited to some namespaces sees none. */
  readonly nodes: boolean;
};

export const ALL_RIGHTS: Rights = Object.freeze({ namespaces: null, secretsIn: null });
export const SEES_ALL: Sees = Object.freeze({
  policiesSince: () => 0,
  secrets: () => true,
  nodes: true,
});

/** The namespaces to watch for that kind. `[null]` means one watch over all namespaces. */
export function watchedNamespaces(
  { namespaces, secretsIn }: Rights,
  kind?: Source['kind'],
): readonly (string | null)[] {
  return (kind === 'Secret' ? (secretsIn ?? namespaces) : namespaces) ?? [null];
}

/** Returns a message with advice if the policy needs a right that the operator lacks. Otherwise null. */
export function missingRight(
  { metadata: { namespace }, spec }: Pick<ReloadPolicy, 'metadata' | 'spec'>,
  sees: Sees,
): string | null {
  const secrets = sourcesOf(spec.sources).flatMap(({ kind, name }) =>
    kind === 'Secret' ? [name] : [],
  );
  if (secrets.length > 0 && !sees.secrets(namespace))
    return `the operator is not allowed to read Secrets in ${namespace}, such as the source ${secrets[0]}: grant access with the chart's value secrets`;
  const spread = spec.waves.find(
    (wave) => wave.spread !== undefined && wave.spread !== HOSTNAME,
  )?.spread;
  if (spread !== undefined && !sees.nodes)
    return `the operator is not allowed to read Nodes, so it cannot spread a wave over ${spread}: spread it over ${HOSTNAME}`;
  return null;
}

/**
 * Returns a message with advice if the namespace lacks the opt-in label. `mode: Observe` and
 * `mode: Leave` work without it, and a generated policy leaves automatically when it is removed.
 */
export function missingOptIn(
  policy: ReloadPolicy,
  isLabelled: (namespace: string) => boolean,
): string | null {
  const { namespace } = policy.metadata;
  const isOnItsWayOut = policy.spec.mode === 'Leave' || isGenerated(policy);
  if (isLabelled(namespace) || isOnItsWayOut || policy.spec.mode === 'Observe') return null;
  return `the namespace has not opted in: kubectl ${optInCommand(namespace)}`;
}
