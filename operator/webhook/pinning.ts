/**
 * Finds the revision for a new pod, and pins the pod to it: the pod then refers to immutable copies
 * of its ConfigMaps and Secrets. The leader's answer is a grant, which has the revision and a slot
 * id by which the leader recognizes the pod later.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf, sourcesOfPolicy } from '../../crds/source.ts';
import { hasReason } from '../../lib/inject/claim.ts';
import { exemptedBy } from '../../lib/inject/eligibility.ts';
import {
  checkPinnable,
  type PinOptions,
  pinPod,
  REVISION_ANNOTATION,
} from '../../lib/inject/pin.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import { Problem } from '../../lib/text/problem.ts';
import { withoutAdditions } from '../../lib/workloads/pod-additions.ts';
import { controllerUid, SLOT_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import { type PodManifest, referencesIn } from '../../lib/workloads/pod-spec.ts';
import { templateOf } from '../../lib/workloads/templates.ts';
import { choosePins, findStart, listUnwatchedSecrets, withoutRestoredPins } from './apply-reads.ts';
import {
  ANSWER_MS,
  type AskSlot,
  FREE_EDIT,
  MAX_REFERENCES,
  SlotQuestion,
} from './slots/ask-slot.ts';

export type PinningOptions = {
  readonly askSlot: AskSlot;
  /**
   * Makes a slot id, by which the leader recognizes a pod. It is used only if the leader does not
   * answer with its own id.
   */
  readonly newSlot: () => string;
};

export type Pinning =
  | { readonly kind: 'pinned'; readonly pod: PodManifest }
  /** The pinned pod would not start, or would lack files. */
  | { readonly kind: 'refused'; readonly message: string }
  /** `isOutdated`: the leader has a newer policy, so another review may do more. */
  | { readonly kind: 'none'; readonly message: string; readonly isOutdated?: true };

export type PinRequest = {
  readonly policy: ReloadPolicy;
  readonly pod: PodManifest;
  readonly dryRun: boolean;
  /** The leader must answer at once, and not wait for a reconcile. */
  readonly isHurried?: boolean;
  /** An earlier review of this pod may have pinned it. */
  readonly isRepeat?: boolean;
  /** The time until the review must be answered. */
  readonly timeLeftMs?: () => number;
};

export type ReviewTiming = Required<Pick<PinRequest, 'isHurried' | 'isRepeat' | 'timeLeftMs'>>;

/** The part of a review's time that is reserved for the leader's answer, or for the fallback. */
const RESERVE_MS = ANSWER_MS + 200;

/**
 * Pins a new pod to the revision that the leader gives it. If the leader does not answer, the
 * status decides.
 */
export function createPinning(options: PinningOptions): (request: PinRequest) => Promise<Pinning> {
  return async (request) => {
    const { policy, pod, dryRun, isRepeat } = request;
    const { restartOn } = policy.spec.handle;
    const refusalMessage = findRefusal(policy, pod);
    if (refusalMessage !== null) return { kind: 'refused', message: refusalMessage };
    const earlierSlot = isRepeat ? pod.metadata?.annotations?.[SLOT_ANNOTATION] : undefined;
    if (earlierSlot !== undefined)
      return { kind: 'pinned', pod: await pinAdditions(request, earlierSlot, options) };
    // A pod that would get stable anyway need not wait for the next leader.
    const needsLeader =
      policy.status?.candidateRevision !== undefined ||
      listUnwatchedSecrets(policy).length > 0 ||
      findStart(policy, pod) !== 'stable';
    const answer = await options.askSlot(questionFor(request), needsLeader && !dryRun);
    // With a pin and no sidecar, a pod that holds state would get no edit.
    if (typeof answer === 'object' && answer?.needsSidecar && restartOn === undefined)
      return { kind: 'none', message: 'its policy has only just got a handle', isOutdated: true };
    const grant = grantFrom(answer, request, options);
    if (grant instanceof Problem) return { kind: 'none', message: grant.message };
    if (grant === null)
      return { kind: 'none', message: `policy ${policy.metadata.name} has no stable revision yet` };
    // A restored pod may have the pin of a Secret that the grant leaves out.
    const unpinned = restartOn === undefined ? withoutRestoredPins(pod, []) : pod;
    const pinnedPod = pinForPolicy(policy, unpinned, grant);
    return pinnedPod === null
      ? { kind: 'none', message: 'the pod reads no source of its policy' }
      : { kind: 'pinned', pod: pinnedPod };
  };
}

function findRefusal(policy: ReloadPolicy, pod: PodManifest): string | null {
  const { restartOn } = policy.spec.handle;
  const isPinnedSource = ({ live }: Source) => live !== true;
  // A copy may have only some keys of its source. A pod that reads another key cannot be pinned.
  const missingKeyMessage =
    restartOn?.variables === false
      ? null
      : checkPinnable(pod, sourcesOf(policy.spec.sources).filter(isPinnedSource));
  // The status exempts a workload whose pods failed to start with the pin. With `restartOn` that
  // is not checked here: an exempted pod gets no sidecar, and only pods with a sidecar are pinned.
  return missingKeyMessage ?? (restartOn === undefined ? exemptedBy(policy, pod, 'pin') : null);
}

function pinForPolicy({ metadata, spec }: ReloadPolicy, pod: PodManifest, grant: PinOptions) {
  const { restartOn } = spec.handle;
  const sidecar = restartOn && { policy: metadata.name, variables: restartOn.variables };
  return pinPod(pod, { ...grant, ...(sidecar && { sidecar }) });
}

/**
 * Pins references to the policy's sources that other webhooks have added to a pinned pod. The pod
 * keeps its revision and its slot.
 */
async function pinAdditions(
  request: PinRequest,
  slot: string,
  options: PinningOptions,
): Promise<PodManifest> {
  const { policy, pod } = request;
  const references = new Set(referencesIn(pod.spec));
  const readsLive = sourcesOfPolicy(policy).some((it) => references.has(keyOfSource(it)));
  if (!readsLive) return pod;
  const answer = await options.askSlot(questionFor({ ...request, dryRun: true }));
  const grant = grantFrom(answer, request, options);
  if (grant === null || grant instanceof Problem) return pod;
  if (grant.revision !== pod.metadata?.annotations?.[REVISION_ANNOTATION]) return pod;
  return pinForPolicy(policy, pod, { ...grant, slot }) ?? pod;
}

/**
 * Builds the question for the leader. Names that are too long for Kubernetes are left out: the API
 * server refuses such a pod later.
 */
function questionFor({ policy, pod, dryRun, isHurried, timeLeftMs }: PinRequest): SlotQuestion {
  const { slot, template, refersTo } = SlotQuestion.shape;
  const parsedSlot = slot.safeParse(pod.metadata?.annotations?.[SLOT_ANNOTATION] ?? null);
  const parsedTemplate = template.safeParse(templateOf(pod.metadata ?? {}));
  // The leader needs the pod's references only if the policy names no sources.
  const references = policy.spec.sources.length > 0 ? [] : referencesIn(withoutAdditions(pod));
  const controller = controllerUid(pod.metadata?.ownerReferences);
  return {
    policy: policy.metadata.uid,
    ...(controller !== undefined && { controller }),
    slot: parsedSlot.data ?? null,
    template: parsedTemplate.data ?? null,
    refersTo: references
      .filter((ref) => refersTo.element.safeParse(ref).success)
      .slice(0, MAX_REFERENCES),
    isTrial: dryRun,
    ...(isHurried && { isHurried }),
    ...(timeLeftMs && { waitMs: Math.max(0, Math.floor(timeLeftMs() - RESERVE_MS)) }),
  };
}

/**
 * Chooses the revision from the policy's status, unless the leader has decided. Returns a Problem
 * if the pod should read the live sources, and null if there is no revision to pin it to.
 */
function grantFrom(
  answer: Awaited<ReturnType<AskSlot>>,
  { policy, pod }: PinRequest,
  { newSlot }: PinningOptions,
): PinOptions | Problem | null {
  if (answer !== 'away' && answer !== FREE_EDIT) return answer;
  const { status } = policy;
  if (hasReason(policy, 'RevisionGone')) return null;
  // With sidecars, the status also lists the sources whose copy is missing or forged.
  if (policy.spec.handle.restartOn && hasReason(policy, 'RevisionNotKept')) return null;
  const start = findStart(policy, pod);
  // For example, the status says that r2 is refused, and web-config has r3 by now. A new template
  // may then read web-config, but it must not get r2.
  if (findStart(policy, pod, { hasFreeEdit: answer === FREE_EDIT }) === 'live')
    return new Problem('no leader answers, so this pod reads the live objects');
  const name = start === 'stable' ? status?.stableRevision : status?.candidateRevision;
  const revision = status?.revisions?.find((it) => it.name === name);
  if (revision === undefined) return null;
  return { ...choosePins(policy, revision.sources), revision: revision.name, slot: newSlot() };
}
