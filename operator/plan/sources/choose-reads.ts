/**
 * Decides what a new pod reads if no leader gives it a revision. The policy's status is all that is
 * known then. {@link chooseStart} picks the revision, and {@link whyLive} says which of its sources
 * the pod reads directly. operator/webhook/apply-reads.ts writes both into the pod.
 */

import type { Progress } from '../../../lib/model/situation.ts';
import type { SourceRecord } from '../../../lib/model/source-table.ts';
import { isReleased } from '../releases/index.ts';

/**
 * - `pinned`: the pod has pins, and no sidecar.
 * - `sidecar`: the pod has a sidecar that needs our copies. It may have pins, too.
 * - `follower`: the sidecar of a generated policy, which also mounts the user's objects.
 * - `restored`: the pod comes from a backup, and no policy selects it.
 * - `cronJob`: a CronJob's pod, which shares a source with the policy.
 */
export type PodKind = 'pinned' | 'sidecar' | 'follower' | 'restored' | 'cronJob';

export type Start = 'stable' | 'candidate' | 'live';

type LastKnown = {
  readonly progress: Progress;
  /** The sources had refused or held content when the leader last looked, and show no fix. */
  readonly isLiveKeptOut: boolean;
  /** We replace no pod of this workload, so a pod that misses an edit now keeps the old content. */
  readonly isNeverReplaced?: boolean;
  /** The sources have an edit on trial, and a wave can bring it to a follower. */
  readonly hasWaveToCome?: boolean;
  /** The templates that the leader has decided about. Undefined if too many to store. */
  readonly templates: readonly string[] | undefined;
};

/**
 * A new pod usually starts on `stable`. But a new template gets the content that came with it, as
 * in plain Kubernetes: the `candidate` if its release has begun, or else the `live` sources.
 * Otherwise a `helm upgrade` would succeed on the old config.
 */
export function chooseStart(known: LastKnown, template: string | null, kind: PodKind): Start {
  const { progress, isLiveKeptOut, isNeverReplaced, hasWaveToCome, templates } = known;
  const isNew = template !== null && templates?.includes(template) === false;
  if (kind === 'follower') {
    const isInRelease = progress.releases.some((it) => it.template === template && !it.isPassed);
    const awaitsWave = hasWaveToCome && !isNew && !isInRelease;
    return isLiveKeptOut || awaitsWave ? 'stable' : 'live';
  }
  // Without a wave, the release is still waiting for its approval.
  const hasBegun = isReleased(progress, template ?? undefined) && progress.waves.length > 0;
  const isCandidateFree = !isLiveKeptOut || progress.edit?.isBypassFree;
  if (hasBegun && (isCandidateFree || mayNeedCandidate(progress, template))) return 'candidate';
  // A sidecar starts on the stable files, and its pin should agree with them.
  if (kind === 'pinned' && doFirstPodsGetCandidate(progress)) return 'candidate';
  if (isLiveKeptOut) return 'stable';
  // The pod reads the live sources, because no leader has made an immutable copy of them for it.
  return isNew || isNeverReplaced ? 'live' : 'stable';
}

/** A new pod spec may not work with stable. Argo Rollouts must judge what it will promote. */
function mayNeedCandidate(progress: Progress, template: string | null): boolean {
  const isPacedByArgo = progress.releases.some(
    (it) => it.template === template && it.noWaves === 'Argo',
  );
  return isPacedByArgo || progress.candidateSpecs !== progress.stableSpecs;
}

/** An edit that came at zero replicas is waiting for pods, or is on all pods, and is not held. */
function doFirstPodsGetCandidate({ isAtZero, pace, waves, reasons }: Progress): boolean {
  const isOnAllPods = isAtZero && pace === 'Moving' && waves.some(({ pods }) => pods > 0);
  return isOnAllPods || reasons[0]?.reason === 'AwaitingScaleUp';
}

/**
 * - `revoked`: no further pod may get the version in the copy.
 * - `renewed`: a machine renews the source, and the copy may expire.
 * - `unwatched`: the Secret may have been rotated, and nobody would have noticed.
 */
export type WhyLive = 'revoked' | 'renewed' | 'unwatched';

/**
 * Why the pod reads the user's object in place of the copy with that `digest`. Null for the copy.
 * `needsApproval`: an edit that we have not seen would have to wait for a person.
 */
export function whyLive(
  { source, versions = [], isRenewed }: SourceRecord,
  digest: string | null | undefined,
  { kind, needsApproval }: { readonly kind: PodKind; readonly needsApproval: boolean },
): WhyLive | null {
  // A sidecar needs all sources of one revision.
  if (isRenewed && kind === 'pinned') return 'renewed';
  if (versions.some((it) => it.verdict === 'revoked' && it.digest === digest)) return 'revoked';
  if (!source.startsWith('Secret/')) return null;
  const isUnedited = versions.at(-1)?.verdict === 'stable' && !needsApproval;
  return isUnedited || kind === 'cronJob' ? 'unwatched' : null;
}
