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
  /** Makes the slot id for a pod that starts on stable because the leader does not answer. */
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
  readonly isHurried?: boolean;
};

/** Pins a new pod to the revision that the leader gives it. If the leader does not answer, the pod gets stable. */
export function createPinning({ askSlot, newSlot }: PinningOptions): (request: PinRequest) => Promise<Pinning> {
  return async ({ policy, pod, dryRun, isHurried = false }) => {
    const { restartOn } = policy.spec.handle;
    const isPinned = ({ kind, name, live }: Source) =>
      live !== true && !policy.status?.renewed?.some(({ source }) => source === `${kind}/${name}`);
    const unkept = restartOn?.variables === false ? null : checkPinnable(pod, sourcesOf(policy.spec.sources).filter(isPinned));
    // With `restartOn`, an exempted pod gets no sidecar, and therefore no pin.
    const refused = unkept ?? (restartOn === undefined ? exemptedBy(policy, pod, 'pin') : null);
    if (refused !== null) return { kind: 'refused', message: refused };
    const answer = await askSlot(
      { ...questionFor(policy, pod, dryRun), ...(isHurried && { isHurried }) },
      policy.status?.candidateRevision !== undefined && !dryRun,
    );
    const given = answer === 'away' ? stableOf(policy, newSlot) : answer;
    if (given === null) return { kind: 'none', message: `policy ${policy.metadata.name} has no stable revision yet` };
    const sidecar = restartOn && { policy: policy.metadata.name, variables: restartOn.variables };
    const result = pinPod(pod, { ...given, ...(sidecar && { sidecar }) });
    return result === null ? { kind: 'none', message: 'the pod reads no source of its policy' } : { kind: 'pinned', pod: result };
  };
}

/** Builds the question for the leader. Names that are too long for Kubernetes are left out: the API server refuses such a pod later. */
function questionFor({ metadata, spec }: ReloadPolicy, pod: PodManifest, isTrial: boolean): SlotQuestion {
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
    isTrial,
  };
}

/** The stable revision in the policy's status. Null if there is none yet. */
function stableOf({ status }: ReloadPolicy, newSlot: () => string): PinOptions | null {
  const stable = status?.revisions?.find(({ name }) => name === status.stableRevision);
  return stable === undefined ? null : { revision: stable.name, sources: stable.sources, slot: newSlot(), renewed: status?.renewed };
}
