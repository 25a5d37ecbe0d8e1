/**
 * Asks operator/plan/sources/choose-reads.ts what a new pod reads without a leader, and writes the
 * answer into the pod. A restored pod comes with old answers, which are overwritten.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';
import { SOURCES_MAX, withoutHash } from '../../crds/source.ts';
import {
  alwaysReplacesPods,
  createBootstrapNamer,
  hasChosenHandle,
  hasReason,
  hasUnfinishedEdit,
  keepsLiveOut,
} from '../../lib/inject/claim.ts';
import { listBootstrapMounts } from '../../lib/inject/inject.ts';
import { type PinOptions, withRenamedSources } from '../../lib/inject/pin.ts';
import { INITIAL_PROGRESS } from '../../lib/model/progress.ts';
import { findRecord, listRecords, listRevoked, readNames } from '../../lib/model/source-table.ts';
import { progressOf } from '../../lib/policy/policy-status.ts';
import { findSource, pathOfSource } from '../../lib/sources/content.ts';
import { objectFor } from '../../lib/sources/names.ts';
import { isPinOf, isStableOf, pinnedName, type SourceRef } from '../../lib/sources/revisions.ts';
import { keyOfSource } from '../../lib/sources/source-cache.ts';
import {
  LIVE_SECRET_ANNOTATION,
  PINNED_SECRETS_ANNOTATION,
  SIDECAR_CONTAINER,
} from '../../lib/workloads/pod-marks.ts';
import { type Container, type PodManifest } from '../../lib/workloads/pod-spec.ts';
import { templateOf } from '../../lib/workloads/templates.ts';
import { chooseStart, type PodKind, type Start, whyLive } from '../plan/sources/index.ts';

/** `hasFreeEdit`: the leader knows that a free edit has followed the one in the status. */
export function findStart(
  policy: ReloadPolicy,
  { metadata = {} }: PodManifest,
  {
    kind = kindOfPods(policy),
    hasFreeEdit = false,
  }: { kind?: PodKind; hasFreeEdit?: boolean } = {},
): Start {
  const { status } = policy;
  const progress = progressOf(status) ?? INITIAL_PROGRESS;
  // Sidecars that never reach the operator get edits only from the live sources.
  const canReachSidecars = (status?.pods?.connected ?? 0) > 0 || progress.canaries.length > 0;
  const known = {
    progress,
    isLiveKeptOut: !hasFreeEdit && keepsLiveOut(policy, metadata.annotations),
    isNeverReplaced: status?.memory?.harm !== undefined,
    hasWaveToCome:
      canReachSidecars && hasUnfinishedEdit(policy) && !hasReason(policy, 'AwaitingNextStart'),
    templates: status?.memory?.templates,
  };
  return chooseStart(known, templateOf(metadata), kind);
}

function kindOfPods({ spec }: ReloadPolicy): PodKind {
  return spec.handle.restartOn === undefined ? 'pinned' : 'sidecar';
}

export function whyReadLive(policy: ReloadPolicy, source: SourceRef, kind = kindOfPods(policy)) {
  const key = keyOfSource(source);
  const record = findRecord(policy.status, key) ?? { source: key };
  return whyLive(record, source.digest, { kind, needsApproval: needsApproval(policy) });
}

function needsApproval({ spec }: ReloadPolicy): boolean {
  return spec.waves.some(({ approval }) => approval === 'Required');
}

/** The pins of a pod that starts on these sources of a revision. */
export function choosePins(
  policy: ReloadPolicy,
  sources: readonly SourceRef[],
): Omit<PinOptions, 'revision' | 'slot'> {
  return {
    sources: sources.filter((it) => whyReadLive(policy, it) !== 'renewed'),
    revoked: listRevoked(policy.status),
    liveSecrets: listUnwatchedSecrets(policy),
    names: readNames(policy.status),
  };
}

/** The Secrets that new pods read live without a leader, because nobody watches them. */
export function listUnwatchedSecrets(policy: ReloadPolicy): readonly string[] {
  const pod = { kind: 'sidecar', needsApproval: needsApproval(policy) } as const;
  return listRecords(policy.status)
    .filter((record) => whyLive(record, undefined, pod) === 'unwatched')
    .map(({ source }) => source.slice('Secret/'.length));
}

const [LIVE, LIVE_EXCEPT] = ['FLEETRELOAD_LIVE', 'FLEETRELOAD_LIVE_EXCEPT'];

/**
 * Tells a follower which live sources it may start on if the operator does not answer. Without its
 * generated `policy`, it starts on none: they may have a refused edit by now.
 */
export function withLiveStart(pod: PodManifest, policy: ReloadPolicy | undefined): PodManifest {
  const { initContainers = [] } = pod.spec;
  const isFollower = (it: Container) =>
    it.name === SIDECAR_CONTAINER && it.env?.some(({ name }) => name === LIVE);
  if (!initContainers.some(isFollower)) return pod;
  const isUsable = policy !== undefined && findStart(policy, pod, { kind: 'follower' }) === 'live';
  const stable = isUsable ? [] : (stableIn(policy?.status)?.sources ?? []);
  const exceptions = stable.filter((it) => policy && whyReadLive(policy, it, 'follower'));
  const variables = [
    { name: LIVE, value: isUsable ? 'usable' : 'refused' },
    { name: LIVE_EXCEPT, value: exceptions.map(pathOfSource).join(',') },
  ].filter(({ value }) => value !== '');
  const tell = ({ env = [], ...sidecar }: Container) => ({
    ...sidecar,
    env: [...env.filter(({ name }) => name !== LIVE && name !== LIVE_EXCEPT), ...variables],
  });
  return {
    ...pod,
    spec: {
      ...pod.spec,
      initContainers: initContainers.map((it) => (isFollower(it) ? tell(it) : it)),
    },
  };
}

const BOOTSTRAP_SECRET = /^\/fleet\/bootstrap\/secrets\/([^/]+)$/;

type Bootstrap = {
  readonly policies: readonly ReloadPolicy[];
  /** Those that select the pod. */
  readonly selecting: readonly ReloadPolicy[];
  readonly isLeaderAway: boolean;
};

/**
 * Gives the sidecars of a pod without pins their first Secrets: `<source>-stable`, or the user's
 * object. The backup of a restored pod usually lacks our copies of Secrets.
 */
export function withBootstrapSecrets(pod: PodManifest, bootstrap: Bootstrap): PodManifest {
  const mounts = listBootstrapMounts(pod).slice(0, SOURCES_MAX);
  const secretByVolume = new Map(
    mounts.map((it) => [it.name, BOOTSTRAP_SECRET.exec(it.mountPath)?.[1]]),
  );
  const volumes = pod.spec.volumes?.map((volume) => {
    const [name, object] = [secretByVolume.get(volume.name), volume.secret?.secretName];
    // A sidecar that was written by hand may mount the user's Secret on purpose.
    if (!name || !object || !(isStableOf(name, object) || volume.name.endsWith('-stable')))
      return volume;
    secretByVolume.delete(volume.name);
    return {
      ...volume,
      secret: { ...volume.secret, secretName: chooseBootstrap(name, object, bootstrap) },
    };
  });
  return mounts.length === 0 ? pod : { ...pod, spec: { ...pod.spec, volumes } };
}

/** `object` is what the volume of the Secret `name` shows so far. */
function chooseBootstrap(
  name: string,
  object: string,
  { policies, selecting, isLeaderAway }: Bootstrap,
): string {
  const secret = { kind: 'Secret', name } as const;
  const isCopy = isStableOf(name, object);
  const hasSecret = (it: ReloadPolicy) =>
    it.spec.sources.some((each) => each.secret?.name === name);
  const own = selecting.find((it) => hasSecret(it) && !alwaysReplacesPods(it));
  // Only a policy with a stable revision maintains the copy.
  const policy = [...(own ? [own] : []), ...policies].find(
    (it) => hasSecret(it) && it.status?.stableRevision !== undefined,
  );
  if (policy === undefined) return isCopy ? name : object;
  // A follower has the live Secret in another volume.
  const isWatched = own !== undefined && (!isLeaderAway || hasChosenHandle(own));
  const stable = findSource(stableIn(policy.status)?.sources, secret) ?? secret;
  const live = objectFor(readNames(policy.status), secret);
  if (!isWatched && whyReadLive(policy, stable, 'restored') === 'unwatched')
    return isCopy ? live : object;
  return object === live ? createBootstrapNamer(policy, policies)(secret) : object;
}

/** A pod has pins of Secrets, and no policy has pinned it again. A password may be newer by now. */
export function withoutRestoredPins(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
): PodManifest {
  const annotations = pod.metadata?.annotations;
  const secrets = annotations?.[PINNED_SECRETS_ANNOTATION]?.split(',', SOURCES_MAX);
  if (secrets === undefined) return pod;
  const listCopies = (policy: ReloadPolicy) =>
    (stableIn(policy.status)?.sources ?? [])
      .filter((it) => it.kind === 'Secret' && whyReadLive(policy, it, 'restored') === null)
      .map(({ name, digest }) => pinnedName(name, digest));
  const kept = new Set(policies.flatMap(listCopies));
  const renamed = withRenamedSources(pod, (kind, object) =>
    kind === 'Secret' && !kept.has(object)
      ? (secrets.find((name) => isPinOf(name, object) || isPinOf(withoutHash(name), object)) ??
        null)
      : null,
  );
  if (renamed === null) return pod;
  const marked = { ...annotations, [LIVE_SECRET_ANNOTATION]: 'unwatched' };
  return { ...renamed, metadata: { ...pod.metadata, annotations: marked } };
}
