/** Previews the deliveries of a policy that a person wrote, before the operator has seen it. */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import {
  listPolicyDeliveries,
  type PolicyDeliveries,
} from '../../lib/delivery/policy-deliveries.ts';
import { takesNoPods } from '../../lib/inject/claim.ts';
import { indexPolicies, readProtectable } from '../../lib/policy/protection.ts';
import { type ClassLookup, inherit, splitOwnSpec } from '../../lib/policy/read-policy.ts';
import { WORKLOADS } from '../../lib/workloads/workloads.ts';
import { type NamedWorkload, withReferredTemplate } from '../cluster/workloads.ts';
import { Misuse } from '../terminal/outcome.ts';
import { findPodTemplate, parsePolicy, sameNamespace } from './files.ts';
import { valueAt } from './object-faults.ts';
import { type AnyObject, collectInput, type Surroundings } from './surroundings.ts';

export type WrittenPolicy = {
  /** It has the fields of its class. */
  readonly policy: ReloadPolicy;
  /** The manifest has no `handle`. `policy` has the default. */
  readonly hasNoHandle: boolean;
};

/** Throws `Misuse` if the schema rejects a policy. */
export function readWrittenPolicies(
  objects: readonly unknown[],
  classOf: ClassLookup,
): readonly WrittenPolicy[] {
  return objects.flatMap((object) => {
    const parsed = parsePolicy(object);
    if (parsed === null) return [];
    if (parsed.policy === null) throw new Misuse(parsed.problems.join('\n'));
    const { spec } = inherit(splitOwnSpec(parsed.policy.spec, valueAt(object, ['spec'])), classOf);
    return { policy: { ...parsed.policy, spec }, hasNoHandle: lacksHandle(object) };
  });
}

export function lacksHandle(policyManifest: unknown): boolean {
  return valueAt(policyManifest, ['spec', 'handle']) === undefined;
}

/** The workloads among the objects that have a pod template. */
export function pickWorkloads(objects: readonly AnyObject[]): readonly NamedWorkload[] {
  const all = objects.filter(({ kind }) => WORKLOADS.some((it) => it.kind === kind));
  return (all as NamedWorkload[])
    .map((it) => withReferredTemplate(it, all as NamedWorkload[]))
    .filter((it) => findPodTemplate(it) !== null);
}

/** The result has an entry for each policy that manages pods of these workloads. */
export function previewWritten(
  written: readonly WrittenPolicy[],
  workloads: readonly NamedWorkload[],
  surroundingsIn: (namespace?: string) => Surroundings,
): ReadonlyMap<ReloadPolicy, PolicyDeliveries> {
  const managing = written.filter(({ policy }) => !takesNoPods(policy));
  const policiesOf = indexPolicies(managing.map(({ policy }) => policy));
  const pairs = workloads.flatMap((raw) => {
    const { namespace } = raw.metadata;
    return policiesOf(readProtectable(raw.kind, raw, { shouldAnalyse: false }))
      .filter((policy) => sameNamespace(policy, namespace))
      .map((policy) => ({
        policy,
        input: collectInput(raw.kind, raw, policy.spec.className ?? '', surroundingsIn(namespace)),
      }));
  });
  const byPolicy = Map.groupBy(pairs, ({ policy }) => policy);
  return new Map(
    managing.flatMap(({ policy, hasNoHandle }) => {
      const inputs = byPolicy.get(policy)?.map(({ input }) => input);
      return inputs ? [[policy, listPolicyDeliveries(policy, hasNoHandle, inputs)] as const] : [];
    }),
  );
}
