/**
 * A restore brings back pods, often before their policy. The backup usually lacks our copies of
 * their Secrets, and a password may have been replaced since. So such a pod reads the user's
 * Secret, as it would without us.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { stableIn } from '../../crds/reload-policy-status.ts';
import { SOURCES_MAX, withoutHash } from '../../crds/source.ts';
import { isPinOf, isRevoked, isStableOf, pinnedName } from '../sources/revisions.ts';
import {
  isSidecarContainer,
  LIVE_SECRET_ANNOTATION,
  PINNED_SECRETS_ANNOTATION,
} from '../workloads/pod-marks.ts';
import { allContainers, type PodManifest } from '../workloads/pod-spec.ts';
import { withRenamedSources } from './pin.ts';

const BOOTSTRAP_SECRET = /^\/fleet\/bootstrap\/secrets\/([^/]+)$/;

/** A sidecar keeps `<source>-stable` only if a policy with a stable revision maintains it. */
export function withoutRestoredBootstrap(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
): PodManifest {
  const sources = allContainers(pod)
    .filter(isSidecarContainer)
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .flatMap(({ mountPath }) => BOOTSTRAP_SECRET.exec(mountPath)?.[1] ?? []);
  if (sources.length === 0) return pod;
  const maintained = new Set(
    policies
      .filter(({ status }) => status?.stableRevision !== undefined)
      .flatMap(({ spec }) => spec.sources.map(({ secret }) => secret?.name)),
  );
  const unwatched = sources.slice(0, SOURCES_MAX).filter((name) => !maintained.has(name));
  const renamed = withRenamedSources(pod, (kind, object) =>
    kind === 'Secret' ? (unwatched.find((name) => isStableOf(name, object)) ?? null) : null,
  );
  return renamed ?? pod;
}

/** For a new pod that has pins already, and that no policy has pinned again. */
export function withoutRestoredPins(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
): PodManifest {
  const annotations = pod.metadata?.annotations;
  const secrets = annotations?.[PINNED_SECRETS_ANNOTATION]?.split(',', SOURCES_MAX);
  if (secrets === undefined) return pod;
  const kept = new Set(policies.flatMap(listPinsToKeep));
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

/** The stable copies of the Secrets whose edit was refused, is held or is still being tried. */
function listPinsToKeep({ status }: ReloadPolicy): readonly string[] {
  const { uneditedSecrets = [], revoked = [] } = status?.memory ?? {};
  return (stableIn(status)?.sources ?? [])
    .filter((it) => it.kind === 'Secret' && !uneditedSecrets.includes(it.name))
    .filter((it) => !isRevoked(revoked, it))
    .map(({ name, digest }) => pinnedName(name, digest));
}
