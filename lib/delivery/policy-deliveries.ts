/**
 * Names the delivery of each source of a policy that a person wrote. The operator needs no such
 * names if the policy has a handle, so its status has none. `kubectl reload` shows them.
 * cli/doctor/preview-protection.operator.test.ts compares them with the operator.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf, sourcesOfPolicy, withoutHash } from '../../crds/source.ts';
import { alwaysReplacesPods, isGenerated, takesNoPods } from '../inject/claim.ts';
import type { Delivery, DeliveryReason } from '../model/delivery.ts';
import { findSource } from '../sources/content.ts';
import { keyOfSource } from '../sources/source-cache.ts';
import type { DeliveryInput } from './choose-deliveries.ts';
import type { SourceUse } from './config-shape.ts';
import { isConfig } from './source-category.ts';
import { chooseWithoutHandle } from './written-deliveries.ts';

/** `reason` is null if the policy itself asks for the delivery. */
export type PolicyDelivery = {
  readonly source: string;
  readonly delivery: Delivery;
  readonly reason: DeliveryReason | null;
};

export type PolicyDeliveries = {
  readonly sources: readonly PolicyDelivery[];
  /** What is wrong with the annotations of a workload, or null. */
  readonly mistake: string | null;
};

/** There is one input for each workload that the policy selects. */
export function listPolicyDeliveries(
  policy: ReloadPolicy,
  hasNoHandle: boolean,
  inputs: readonly DeliveryInput[],
): PolicyDeliveries {
  const chosen = hasNoHandle ? chooseWithoutHandle(inputs) : null;
  const uses = inputs.flatMap(({ shape }) => shape.uses);
  const categories = new Map(inputs.flatMap((it) => [...it.categories]));
  const mayBeLive = inputs.every(({ liveBan = null }) => liveBan === null);
  const listed = sourcesOf(policy.spec.sources);

  const discover = (source: string): PolicyDelivery => {
    const state = categories.get(source) ?? 'config';
    const isReadAtStart = uses.some(
      (it) => it.source === source && (it.isVariable || it.hasSubPath),
    );
    if (state === 'unseen') return { source, delivery: 'Live', reason: 'Unseen' };
    if (state === 'missing' || isConfig(state, isReadAtStart, policy))
      return { source, delivery: 'Restart', reason: null };
    return {
      source,
      delivery: 'Live',
      reason: state === 'certificate' ? 'Certificate' : 'NotConfig',
    };
  };
  const discovered = [...new Set(uses.map(({ source }) => source))].map(
    (source) => chosen?.sources.find((it) => it.source === source) ?? discover(source),
  );
  const named = listed.map((entry): PolicyDelivery => {
    const source = keyOfSource(entry);
    const byHandle = deliveryByHandle(policy, { ...entry, live: entry.live && mayBeLive }, uses);
    const choice =
      byHandle === 'Live' ? undefined : chosen?.sources.find((it) => isNamedBy(it.source, source));
    return { delivery: byHandle, reason: null, ...choice, source };
  });
  return { sources: listed.length > 0 ? named : discovered, mistake: chosen?.mistake ?? null };
}

/** The deliveries of a policy in the cluster: the operator's choices, and what the handle says. */
export function readDeliveries(
  policy: ReloadPolicy,
  uses: readonly SourceUse[] = [],
): readonly PolicyDelivery[] {
  const { deliveries = [] } = policy.status ?? {};
  const asked = isGenerated(policy) || takesNoPods(policy) ? [] : sourcesOfPolicy(policy);
  return [
    ...deliveries.map(({ delivery, reason, ...it }) => ({
      source: keyOfSource(it),
      delivery: delivery as Delivery,
      reason: reason as DeliveryReason,
    })),
    ...asked
      .filter((it) => !findSource(deliveries, it))
      .map((it) => ({
        source: keyOfSource(it),
        delivery: deliveryByHandle(policy, it, uses),
        reason: null,
      })),
  ];
}

/** `uses` says how the pods read their sources, if that is known. */
function deliveryByHandle(
  policy: ReloadPolicy,
  entry: Source,
  allUses: readonly SourceUse[],
): Delivery {
  const source = keyOfSource(entry);
  const uses = allUses.filter((it) => isNamedBy(it.source, source));
  if (alwaysReplacesPods(policy)) return entry.live ? 'Live' : 'Restart';
  const { restartOn, fileWatch } = policy.spec.handle;
  const isOnlyVariable =
    uses.length > 0 && uses.every((it) => it.isVariable && it.directories.length === 0);
  if (restartOn?.sources?.includes(source) || (restartOn?.variables && isOnlyVariable))
    return 'Restart';
  return fileWatch ? 'Watch' : 'Reload';
}

/** A policy names a source without the hash that kustomize appends. */
function isNamedBy(object: string, source: string): boolean {
  return object === source || withoutHash(object) === source;
}
