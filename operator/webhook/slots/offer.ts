/** What a reconcile tells the webhook about a policy's new pods. */

import { type RevokedVersion } from '../../../lib/model/source-table.ts';
import type { Names } from '../../../lib/sources/names.ts';
import type { SourceRef } from '../../../lib/sources/revisions.ts';
import type { SlotQuestion } from './ask-slot.ts';

/** The revisions that new pods of a policy may start with. Each reconcile replaces the offer. */
export type Offer = {
  readonly stable: OfferedRevision | null;
  readonly candidate: OfferedRevision | null;
  /** The objects that stand for each source, if a tool such as kustomize renames them. */
  readonly names?: Names | undefined;
  readonly revoked?: readonly RevokedVersion[] | undefined;
  /** The Secrets that new pods read live, because we cannot read the sources. */
  readonly liveSecrets?: readonly string[] | undefined;
  /** The operator has chosen a handle that reloads. The webhook may not have seen it yet. */
  readonly needsSidecar?: true;
  /** The number of further pods that may start on the candidate. */
  readonly freeSlots: number;
  /**
   * The offer is about to change, so new pods wait for the next one. For example, a new leader has
   * not yet seen the previous leader's last changes, and `freeSlots` may rise in a moment.
   */
  readonly isEarly?: boolean;
  /**
   * The time when `seen` was read. Set only while the API server may be refusing new pods, for
   * example because a quota is full.
   */
  readonly refusingAt?: number;
  /** The slots of pods that the reconcile has seen. `freeSlots` already accounts for them. */
  readonly seen: ReadonlySet<string>;
  /**
   * The revision that pods of each ReplicaSet or ControllerRevision start with. `waves` means that
   * it depends on `freeSlots`, and a number takes the place of `freeSlots`.
   */
  readonly templates: ReadonlyMap<string, 'candidate' | 'stable' | 'waves' | number>;
  /**
   * The uids of the pod controllers that the reconcile has judged. Other pods wait for the next
   * one.
   */
  readonly controllers?: ReadonlySet<string> | undefined;
  /**
   * The ConfigMaps and Secrets that the reconcile has examined as possible sources. Null if the
   * policy names its sources.
   */
  readonly known: ReadonlySet<string> | null;
};

export type OfferedRevision = { readonly revision: string; readonly sources: readonly SourceRef[] };

/** The webhook's question about one new pod. */
export type SlotRequest = Partial<Omit<SlotQuestion, 'policy'>> & {
  /** The webhook has stopped waiting. Its pod starts on stable, and takes no slot. */
  readonly isGivenUp?: () => boolean;
};

/** Whether the offer is recent enough to decide about this pod. */
export function knowsPod(offer: Offer | null, request: SlotRequest): boolean {
  if (offer?.stable == null || offer.isEarly) return false;
  const knowsSources = (request.refersTo ?? []).every((ref) => offer.known?.has(ref) ?? true);
  return knowsSources && knowsTemplate(offer, request);
}

export function knowsTemplate(
  { templates, controllers }: Offer,
  { template, controller }: SlotRequest,
): boolean {
  if (template == null) return true;
  const isNewController = controller !== undefined && controllers?.has(controller) === false;
  if (isNewController) return false;
  return templates.size === 0 || templates.has(template);
}
