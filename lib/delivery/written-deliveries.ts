/**
 * Chooses the deliveries for a policy that a person wrote without a `handle`. Such a policy has not
 * asked for restarts, so it replaces pods only where the label would. It never gets a sidecar: a
 * source that the label would deliver by sidecar is Live.
 */

import type { SourceDelivery } from '../model/delivery.ts';
import {
  chooseDeliveries,
  type Deliveries,
  type DeliveryInput,
  harmOfReplacing,
} from './choose-deliveries.ts';
import { recognizePrograms } from './recognize-programs.ts';

/** There is one input for each workload. Null if all of them can be replaced without harm. */
export function chooseWithoutHandle(workloads: readonly DeliveryInput[]): Deliveries | null {
  const inputs = workloads.map(
    (it): DeliveryInput => ({
      ...it,
      namespaceDelivery: undefined,
      shape: { ...it.shape, sidecarObstacle: 'NoHandle' },
    }),
  );
  const fragile = inputs
    .filter((it) => harmOfReplacing(it.workload, recognizePrograms(it.shape, it.profiles)) !== null)
    .map(chooseDeliveries);
  if (fragile.length === 0) return null;

  // A policy moves all its workloads in the same way, so the harm of one applies to all.
  const harm = fragile.find((it) => it.harm !== null)?.harm ?? null;
  const sharesHarm = harm !== null && inputs.length > 1;
  const chosen = sharesHarm
    ? inputs.map((it) => chooseDeliveries({ ...withoutRequests(it), sharedHarm: harm }))
    : fragile;
  const bySource = new Map<string, SourceDelivery>();
  for (const it of chosen.flatMap(({ sources }) => sources))
    if (bySource.get(it.source)?.delivery !== 'Live') bySource.set(it.source, it);
  return {
    sources: [...bySource.values()],
    harm,
    programs: [],
    reloaded: null,
    mistake: fragile.find((it) => it.mistake !== null)?.mistake ?? null,
  };
}

function withoutRequests({ shape, ...input }: DeliveryInput): DeliveryInput {
  const uses = shape.uses.map((use) => ({ ...use, isRestartedByReloader: false }));
  return { ...input, shape: { ...shape, uses, deliveryAnnotation: '' } };
}
