/**
 * A pinned pod refers to the immutable copies of one revision, in place of the original ConfigMaps and Secrets. So a later edit cannot
 * reach the pod, and the operator can roll the edit out by replacing pods in waves.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Source, sourcesOf } from '../../crds/source.ts';
import { SLOT_ANNOTATION } from '../../lib/kube/pod-marks.ts';
import { referencesIn, type Referring } from '../../lib/kube/references.ts';
import { templateOf } from '../../lib/kube/workloads.ts';
import { exemptedBy } from '../../lib/inject/eligibility.ts';
import { pinPod, type PinOptions, checkPinnable } from '../../lib/inject/pin.ts';
import type { PodManifest } from '../../lib/inject/pod-spec.ts';
import { type AskSlot, MAX_REFERENCES, SlotQuestion } from './slots/ask-slot.ts';

export type PinningOptions = {
  readonly askSlot: AskSlot;
  /** Makes a slot id, by which the leader recognizes a pod. It is used only if the leader does not answer with its own id. */
  readonly newSlot: () => string;
};

export type Pinning =
  | { readonly kind: 'pinned'; readonly pod: PodManifest }
  /** The pinned pod would not start, or would lack files. */
  | { readonly kind: 'refused'; readonly message: string }
  | { readonly kind: 'none'; readonly message: string };

export type PinRequest = {
  readonly policy: ReloadPolicy;
  readonly pod: PodManifest;
  readonly dryRun: boolean;
  /** The leader must answer at once, and not wait for a reconcile. */
  readonly isHurried?: boolean;
};

/** Pins a new pod to the revision that the leader gives it. If the leader does not answer, the pod gets stable. */
export function createPinning({ askSlot, newSlot }: PinningOptions): (request: PinRequest) => Promise<Pinning> {
  return async ({ policy, pod, dryRun, isHurried = false }) => {
    const { restartOn } = policy.spec.handle;
    // Pods keep reading the original of a `live` source, and of a source that a controller renews, such as a certificate.
    const isPinnedSource = ({ kind, name, live }: Source) =>
      live !== true && !policy.status?.memory?.progress?.renewed?.some(({ source }) => source === `${kind}/${name}`);
    // A copy may have only some keys of its source. A pod that reads another key cannot be pinned.
    const missingKeyMessage =
      restartOn?.variables === false ? null : checkPinnable(pod, sourcesOf(policy.spec.sources).filter(isPinnedSource));
    // The status exempts a workload whose pods failed to start with the pin. With `restartOn` that is not checked here: an exempted pod
    // gets no sidecar, and only pods with a sidecar are pinned.
    const refusalMessage = missingKeyMessage ?? (restartOn === undefined ? exemptedBy(policy, pod, 'pin') : null);
    if (refusalMessage !== null) return { kind: 'refused', message: refusalMessage };
    const isInRollout = policy.status?.candidateRevision !== undefined && !dryRun;
    const answer = await askSlot({ ...questionFor(policy, pod, dryRun), ...(isHurried && { isHurried }) }, isInRollout);
    const grant = answer === 'away' ? stableOf(policy, newSlot) : answer;
    if (grant === null) return { kind: 'none', message: `policy ${policy.metadata.name} has no stable revision yet` };
    const sidecar = restartOn && { policy: policy.metadata.name, variables: restartOn.variables };
    const pinnedPod = pinPod(pod, { ...grant, ...(sidecar && { sidecar }) });
    return pinnedPod === null ? { kind: 'none', message: 'the pod reads no source of its policy' } : { kind: 'pinned', pod: pinnedPod };
  };
}

/** Builds the question for the leader. Names that are too long for Kubernetes are left out: the API server refuses such a pod later. */
function questionFor({ metadata, spec }: ReloadPolicy, pod: PodManifest, isDryRun: boolean): SlotQuestion {
  const { slot, template, refersTo } = SlotQuestion.shape;
  const parsedSlot = slot.safeParse(pod.metadata?.annotations?.[SLOT_ANNOTATION] ?? null);
  const parsedTemplate = template.safeParse(templateOf(pod.metadata ?? {}));
  // The leader needs the pod's references only if the policy names no sources.
  const references = spec.sources.length > 0 ? [] : referencesIn(pod.spec as Referring);
  return {
    policy: metadata.uid,
    slot: parsedSlot.data ?? null,
    template: parsedTemplate.data ?? null,
    refersTo: references.filter((ref) => refersTo.element.safeParse(ref).success).slice(0, MAX_REFERENCES),
    isTrial: isDryRun,
  };
}

/** The stable revision in the policy's status. Null if there is none yet, or if its copies may be gone. */
function stableOf({ status }: ReloadPolicy, newSlot: () => string): PinOptions | null {
  if (status?.reasons?.some(({ reason }) => reason === 'RevisionGone')) return null;
  const stable = status?.revisions?.find(({ name }) => name === status.stableRevision);
  return stable === undefined
    ? null
    : {
        revision: stable.name,
        sources: stable.sources,
        slot: newSlot(),
        names: status?.memory?.names,
        renewed: status?.memory?.progress?.renewed,
      };
}
