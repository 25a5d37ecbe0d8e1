/**
 * What the operator may read in the cluster: by its options (`Rights`), and by what RBAC really
 * allows (`Sees`).
 */

import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../../crds/source.ts';
import type { BoundRole } from '../../../lib/access/role-bindings.ts';
import { isGenerated } from '../../../lib/inject/claim.ts';
import { optInCommand, SECRETS_ADVICE, sayExcluded } from '../../../lib/workloads/pod-marks.ts';
import { HOSTNAME } from '../pods/selected-pods.ts';

/**
 * The namespaces that the operator may read, from its options. The chart creates matching Roles.
 */
export type Rights = {
  /** The namespaces with policies. Null means all. */
  readonly namespaces: readonly string[] | null;
  /** The namespaces that the webhook skips. They count as unlabelled. */
  readonly excludedNamespaces: readonly string[];
  /** Whether policies may name Secrets. */
  readonly usesSecrets: boolean;
  /**
   * The role for Secrets and logs, which the operator binds in each labelled namespace. Null if its
   * rights are fixed.
   */
  readonly role: BoundRole | null;
  /** The same for the ExternalConfig controller. */
  readonly externalRole: BoundRole | null;
};

/**
 * The access that the operator really has. It may be less than `Rights`, because a namespace's
 * admins can delete the Roles.
 */
export type Sees = {
  /**
   * Since when the operator sees the namespace's policies, in ms since 1970. Null if it does not
   * see them yet.
   */
  readonly policiesSince: (namespace: string) => number | null;
  /** False while the watch of the namespace's pods is interrupted, or any cache is stale. */
  readonly isCurrent: (namespace: string) => boolean;
  /**
   * Whether the operator reads the namespace's Secrets. Throws SecretsUnknownError if it should,
   * but cannot yet.
   */
  readonly secrets: (namespace: string) => boolean;
  /** The namespaces whose Secrets the operator reads through a RoleBinding that it has created. */
  readonly boundNamespaces: () => readonly string[];
  /** Nodes are cluster-scoped, so an operator that is limited to some namespaces sees none. */
  readonly nodes: boolean;
};

/**
 * A RoleBinding usually works within a second. The first pods of a workload are deferred for this
 * long, too.
 */
const REPORT_AFTER_MS = 20_000;

/**
 * The namespace has opted in, but its RoleBinding or its first list of Secrets is missing. Like any
 * read error, this is not a change.
 */
export class SecretsUnknownError extends Error {
  override readonly name = 'SecretsUnknownError';
  /** From this time on, the status of a policy reports the problem. */
  readonly reportAt: number;

  constructor(namespace: string, since: number) {
    super(`the operator cannot read Secrets in ${namespace} yet`);
    this.reportAt = since + REPORT_AFTER_MS;
  }
}

export function boundRoles({ role, externalRole }: Rights): readonly BoundRole[] {
  return [role, externalRole].filter((it) => it !== null);
}

/**
 * The namespaces that are always watched for that kind. `[null]` means one watch over all
 * namespaces.
 */
export function watchedNamespaces(
  { namespaces, usesSecrets, role }: Rights,
  kind?: Source['kind'],
): readonly (string | null)[] {
  const hasFixedRight = kind !== 'Secret' || (usesSecrets && role === null);
  return hasFixedRight ? (namespaces ?? [null]) : [];
}

/**
 * Returns a message with advice if the policy needs a right that the operator lacks. Otherwise
 * null.
 */
export function missingRight(
  { metadata: { namespace }, spec }: Pick<ReloadPolicy, 'metadata' | 'spec'>,
  sees: Sees,
): string | null {
  const secret = sourcesOf(spec.sources).find(({ kind }) => kind === 'Secret');
  const wayOut =
    spec.mode === 'Leave'
      ? `. To leave, run kubectl ${optInCommand(namespace)}, and remove the label after the policy has left`
      : '';
  if (secret !== undefined && !sees.secrets(namespace))
    return `the operator is not allowed to read Secrets in ${namespace}, such as the source ${secret.name}: ${SECRETS_ADVICE}${wayOut}`;
  const spread = spec.waves.find(
    (wave) => wave.spread !== undefined && wave.spread !== HOSTNAME,
  )?.spread;
  if (spread !== undefined && !sees.nodes)
    return `the operator is not allowed to read Nodes, so it cannot spread a wave over ${spread}: spread it over ${HOSTNAME}`;
  return null;
}

/**
 * `mode: Observe` and `mode: Leave` work without the opt-in label, and a generated policy leaves
 * automatically when it is removed.
 */
function needsOptIn(policy: ReloadPolicy): boolean {
  const { mode } = policy.spec;
  return mode !== 'Leave' && mode !== 'Observe' && !isGenerated(policy);
}

/** Returns a message if the namespace cannot opt in. Advice about the label would not help then. */
export function findExclusion(policy: ReloadPolicy, { excludedNamespaces }: Rights): string | null {
  const { namespace } = policy.metadata;
  const isExcluded = excludedNamespaces.includes(namespace);
  return isExcluded && needsOptIn(policy) ? sayExcluded(namespace) : null;
}

/** Returns a message with advice if the namespace lacks the opt-in label. */
export function missingOptIn(
  policy: ReloadPolicy,
  isLabelled: (namespace: string) => boolean,
  sees: Sees,
): string | null {
  const { namespace, name } = policy.metadata;
  if (isLabelled(namespace) || !needsOptIn(policy)) return null;
  const message = `the namespace has not opted in: kubectl ${optInCommand(namespace)}`;
  if (!sees.boundNamespaces().includes(namespace)) return message;
  return `${message}. The operator can still read Secrets here, until the pods have left: kubectl reload leave ${name} -n ${namespace}`;
}
