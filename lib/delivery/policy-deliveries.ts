/**
 * The deliveries of a policy that a person wrote. Without a handle, choose-deliveries.ts chooses
 * them. With a handle, they follow from it, and only `kubectl reload` needs their names.
 * cli/doctor/preview-protection.operator.test.ts compares those names with the operator.
 */

import { isDeepStrictEqual } from 'node:util';
import { ChosenFields } from '../../crds/memory.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf, sourcesOfPolicy, withoutHash } from '../../crds/source.ts';
import { alwaysReplacesPods, hasChosenHandle, takesNoPods } from '../inject/claim.ts';
import {
  type Delivery,
  type DeliveryReason,
  isNextStartAsked,
  needsSidecar,
  type SourceDelivery,
} from '../model/delivery.ts';
import { findSource } from '../sources/content.ts';
import { keyOfSource } from '../sources/source-cache.ts';
import {
  chooseDeliveries,
  type Deliveries,
  type DeliveryInput,
  harmOfReplacing,
} from './choose-deliveries.ts';
import type { SourceUse } from './config-shape.ts';
import { type DeliveryFields, toPolicyFields } from './delivery-fields.ts';
import { isConfig } from './source-category.ts';

/** `fields` are empty unless the pods need a sidecar. */
type Chosen = Deliveries & { readonly fields: DeliveryFields };

/**
 * Chooses for a policy without a handle, with one input for each of its workloads. They share one
 * handle, so they get a sidecar only if they need the same one. Null if the choice is that of
 * `handle.restart`, and nothing speaks against it.
 */
export function chooseWithoutHandle(
  { sources: entries }: Pick<ReloadPolicy['spec'], 'sources'>,
  workloads: readonly DeliveryInput[],
  { mayAddSidecar = true, hasPinnedPods = false } = {},
): Chosen | null {
  const followed = sourcesOf(entries).filter(({ live }) => !live || workloads[0]?.liveBan);
  const listed = entries.length > 0 ? followed.map((it) => withoutHash(keyOfSource(it))) : null;
  const inputs = workloads.map((it): DeliveryInput => {
    const sidecarObstacle = mayAddSidecar ? it.shape.sidecarObstacle : 'NoHandle';
    return { ...it, shape: { ...it.shape, sidecarObstacle }, written: { listed } };
  });
  const chosen = chooseWithSharedHarm(inputs);
  const all = chosen.flatMap(({ sources }) => sources);
  const harm = chosen.find((it) => it.harm !== null)?.harm ?? null;
  const mistake = chosen.find((it) => it.mistake !== null)?.mistake ?? null;
  const isFragile = inputs.some((it, i) => harmOfReplacing(it.workload, chosen[i]?.programs));
  const isAutoAsked = chosen.some((it) => it.isAutoAsked);
  const isAsked =
    (isAutoAsked && inputs.some((it) => it.hasSidecarFailed)) ||
    all.some((it) => it.reason === 'Annotated' || isNextStartAsked(it));
  if (!isFragile && !isAsked && !all.some(needsSidecar) && (harm ?? mistake) === null) return null;

  // A pin would keep edits from a workload that reads the source live.
  const sources = [...Map.groupBy(all, ({ source }) => source).values()].flatMap(
    (same) => same.find(({ delivery }) => delivery === 'Live') ?? same.slice(0, 1),
  );
  const merged = { programs: [], reloaded: null, sources, harm, mistake, isAutoAsked };
  const model = chosen.find((it) => it.sources.some(needsSidecar));
  if (model === undefined) return { ...merged, fields: {} };
  const uses = mergeUses(inputs.flatMap(({ shape }) => shape.uses));
  const fields = toPolicyFields({ ...model, sources }, { uses }, hasPinnedPods);
  return needSameSidecar(chosen, uses) && ChosenFields.safeParse(fields).success
    ? { ...merged, ...(inputs.length === 1 && model), fields }
    : chooseWithoutHandle({ sources: entries }, workloads, { mayAddSidecar: false });
}

/** A policy moves all its workloads in the same way, so the harm of one applies to all. */
function chooseWithSharedHarm(inputs: readonly DeliveryInput[]): readonly Deliveries[] {
  const alone = inputs.map(chooseDeliveries);
  const sharedHarm = alone.find(({ harm }) => harm !== null)?.harm ?? null;
  if (sharedHarm === null) return alone;
  return inputs.map(({ shape, ...input }) => {
    const asAsked = chooseDeliveries({ ...input, shape, sharedHarm });
    if (asAsked.harm !== null) return asAsked;
    const uses = shape.uses.map((use) => ({ ...use, isRestartedByReloader: false }));
    const unasked = { ...shape, uses, deliveryAnnotation: '' };
    return chooseDeliveries({ ...input, shape: unasked, sharedHarm });
  });
}

function needSameSidecar(chosen: readonly Deliveries[], uses: readonly SourceUse[]): boolean {
  const needs = chosen
    .filter(({ sources }) => sources.some(({ delivery }) => delivery !== 'Live'))
    .map((it) => {
      const { handle, gates } = toPolicyFields(it, { uses });
      return [{ ...handle, restartOn: it.isAuto }, gates];
    });
  // A sidecar has one content for `web-7c8d9bk4t2` and its namesakes, which may differ on purpose.
  const isShareable = (same: readonly SourceDelivery[], name: string) =>
    same.every((it) => it.source === name && it.delivery === same[0]?.delivery);
  const byName = Map.groupBy(
    chosen.flatMap(({ sources }) => sources),
    ({ source }) => withoutHash(source),
  );
  const agree = [...byName].every(([name, same]) => same.length === 1 || isShareable(same, name));
  return agree && needs.every((it) => isDeepStrictEqual(it, needs[0]));
}

/** Several workloads may read one source, each in its own way. */
function mergeUses(uses: readonly SourceUse[]): readonly SourceUse[] {
  return [...Map.groupBy(uses, ({ source }) => source).values()].map((same) =>
    same.reduce((a, b) => ({
      ...a,
      isVariable: a.isVariable || b.isVariable,
      isOptional: a.isOptional && b.isOptional,
    })),
  );
}

/** `reason` is null if the policy itself asks for the delivery. */
export type PolicyDelivery = Omit<SourceDelivery, 'reason'> & {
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
  const chosen = hasNoHandle ? chooseWithoutHandle(policy.spec, inputs) : null;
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
    const reason = state === 'certificate' ? 'Certificate' : 'NotConfig';
    return { source, delivery: 'Live', reason };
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
  const asked = hasChosenHandle(policy) || takesNoPods(policy) ? [] : sourcesOfPolicy(policy);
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
