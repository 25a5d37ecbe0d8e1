/**
 * Adds sidecars to a new pod. Each volume of a policy's ConfigMaps and Secrets (its sources)
 * becomes an emptyDir that the sidecar fills.
 */

import { gatesIn } from '../../crds/gates/gates.ts';
import { handleKeys, signalTarget, writtenVolume } from '../../crds/handles/handle.ts';
import {
  listCommands,
  type ReloadPolicy,
  type ReloadPolicySpec,
} from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { MAX_REVISION_FILES, type MountedKey } from '../protocol/protocol.ts';
import { keyOfSource } from '../sources/source-cache.ts';
import { Problem } from '../text/problem.ts';
import { findAddedContainers, mountsAny } from '../workloads/pod-additions.ts';
import { isJob } from '../workloads/pod-config.ts';
import {
  INJECT_LABEL,
  isSidecarContainer,
  SIDECAR_CONTAINER,
  sidecarNameFor,
} from '../workloads/pod-marks.ts';
import {
  allContainers,
  type Container,
  listMounts,
  type PodManifest,
  referencesIn,
  type User,
  type Volume,
} from '../workloads/pod-spec.ts';
import {
  alwaysReplacesPods,
  createBootstrapNamer,
  hasChosenHandle,
  identify,
  policiesSelecting,
  sidecarOf,
} from './claim.ts';
import { withCommandHook } from './command-hook.ts';
import { type Contested, contestedIn, hideVolumes } from './contested-volumes.ts';
import { checkEligibility, exemptedBy } from './eligibility.ts';
import {
  allFilledBy,
  alreadyFilled,
  filledBy,
  findSidecar,
  shownBy,
  showsAnySource,
  withReadOnlyMounts,
} from './filled-volumes.ts';
import { checkProcessSharing, chooseIdentity } from './identity.ts';
import { withLiveVolumes } from './live-volumes.ts';
import { withoutHashes } from './pin.ts';
import {
  addPullSecrets,
  type InjectionInput,
  type InjectOptions,
  inMemory,
  ownVolumes,
  sidecarFor,
  withMoreVolumes,
} from './sidecar-container.ts';

export type Injection =
  /** The pod needs no sidecar. */
  | { readonly kind: 'none'; readonly message: string }
  /** A policy reloads the pod, but the sidecar cannot own its files. */
  | { readonly kind: 'refused'; readonly policy: string; readonly message: string }
  | { readonly kind: 'injected'; readonly policy: string; readonly pod: PodManifest };

/** A pod gets sidecars for at most this many policies, the oldest first. */
const MAX_SIDECARS = 8;

const VELERO_EXCLUDES = 'backup.velero.io/backup-volumes-excludes';
/** Velero adds this init container in a restore. It waits for a file at the top of each volume. */
const VELERO_RESTORER = 'restore-wait';

const JOB_POD_MESSAGE =
  'the pod has restartPolicy Never or OnFailure, like a Job pod: it reads its ConfigMaps and Secrets directly, and is never reloaded';

/**
 * Adds a sidecar to a new pod for each policy that reloads it. `policies` are all policies of the
 * pod's namespace. Returns one result for each reloading policy, oldest first. The results build on
 * each other, so the last 'injected' one has the pod with all sidecars.
 *
 * It is safe to call this again: a second call only handles volumes that were added in between.
 */
export function injectEach(
  pod: PodManifest,
  policies: readonly ReloadPolicy[],
  options: InjectOptions,
  owner = identify(pod.metadata).owner,
): readonly [Injection, ...Injection[]] {
  const isOptedOut = pod.metadata?.labels?.[INJECT_LABEL] === 'false';
  if (isOptedOut) return [notNeeded(`the label ${INJECT_LABEL} is "false"`)];
  const selecting = policiesSelecting({ ...identify(pod.metadata), owner }, policies);
  if (selecting.length === 0) return [notNeeded('no ReloadPolicy selects the pod')];
  const replacing = selecting.find(alwaysReplacesPods);
  const reloading = selecting.filter((it) => !alwaysReplacesPods(it)).slice(0, MAX_SIDECARS);
  const [oldest, ...others] = reloading;
  if (oldest === undefined)
    return [notNeeded(`policy ${replacing?.metadata.name} restarts pods: they need no sidecar`)];
  if (isJob(pod.spec)) return [notNeeded(JOB_POD_MESSAGE)];

  const acting = selecting.filter((policy) => policy === replacing || reloading.includes(policy));
  const allSources = acting.flatMap(({ spec }) => sourcesOf(spec.sources));
  // References lose kustomize's hash while the sidecars are added, so that they match the sources.
  const { pod: plainPod, restore } = withoutHashes(pod, allSources);
  const contestedFor = contestedIn(plainPod, acting);
  let injected = plainPod;
  const injectNext = (policy: ReloadPolicy): Injection => {
    const claim = {
      policy,
      contested: contestedFor(policy),
      nameBootstrapCopy: createBootstrapNamer(policy, policies),
      isOnlyPolicy: others.length === 0,
      options,
    };
    const injection = injectFor(claim, injected);
    if (injection.kind !== 'injected') return injection;
    injected = hasChosenHandle(policy)
      ? withLiveVolumes(injection.pod, pod, policy)
      : injection.pod;
    return { ...injection, pod: restore(injected) };
  };
  return [injectNext(oldest), ...others.map(injectNext)];
}

function notNeeded(message: string): Injection {
  return { kind: 'none', message };
}

/**
 * One policy's claim on a pod. `contested`: the volumes with its sources that another policy owns.
 */
type Claim = {
  readonly policy: ReloadPolicy;
  readonly contested: Contested;
  readonly nameBootstrapCopy: InjectionInput['nameBootstrapCopy'];
  /** No other policy reloads the pod. */
  readonly isOnlyPolicy: boolean;
  readonly options: InjectOptions;
};

/**
 * Adds one policy's sidecar, or says why not. The checks run in this order:
 * 1. The policy owns a volume for each source, can make a revision, and has not exempted the pod's
 *    template.
 * 2. The pod's volumes and settings suit a sidecar. Volumes of other policies are hidden for this.
 * 3. There is a user that the sidecar can run as.
 * 4. The containers may share their processes, if the app is reloaded by a signal.
 */
function injectFor(
  { policy, contested, nameBootstrapCopy, isOnlyPolicy, options }: Claim,
  pod: PodManifest,
): Injection {
  const { handle } = policy.spec;
  const { name } = policy.metadata;
  const container =
    findSidecarName(policy, pod) ?? (isOnlyPolicy ? SIDECAR_CONTAINER : sidecarNameFor(name));
  const found = findSidecar(pod, container);
  if (found.kind === 'byHand')
    return notNeeded(`the manifest has the container ${container} already, written by hand`);

  const sources = sourcesOf(policy.spec.sources);
  const refused = (message: string): Injection => ({ kind: 'refused', policy: name, message });
  if (contested.conflict !== null) return refused(contested.conflict);
  if (found.kind !== 'injected') {
    const obstacle = whyNoRevision(policy) ?? exemptedBy(policy, pod, 'sidecar');
    if (obstacle !== null) return refused(obstacle);
  }
  const skippedVolumes = new Set([
    ...contested.lost.keys(),
    ...pinnedVolumes(pod, policy),
    ...listBootstrapMounts(pod).map(({ name }) => name),
  ]);
  const { pod: uncontestedPod, restore } = hideVolumes(pod, skippedVolumes);
  const input: InjectionInput = {
    pod: uncontestedPod,
    options,
    handle,
    commands: listCommands(policy.spec),
    container,
    found,
    sources,
    files: maxFileCount(policy),
    bounds: policy.status?.memory?.containerBounds ?? {},
    nameBootstrapCopy,
    logins: loginsFor(policy.spec),
    writes: writtenVolume(handle),
  };
  const message = checkEligibility(input);
  if (message !== null) return refused(message);
  const user =
    found.kind === 'injected'
      ? (found.sidecar.securityContext ?? {})
      : chooseIdentity(uncontestedPod, policy, filledBy(sources, uncontestedPod));
  if (user instanceof Problem) return refused(user.message);
  const sharingRefusal = checkProcessSharing(uncontestedPod, handle);
  if (sharingRefusal !== null) return refused(sharingRefusal);
  return { kind: 'injected', policy: name, pod: restore(withSidecar(input, user)) };
}

/** The volumes of `restartOn.sources` get a pin, so the sidecar does not fill them. */
function pinnedVolumes({ spec: { volumes = [] } }: PodManifest, policy: ReloadPolicy): string[] {
  const { sources = [] } = policy.spec.handle.restartOn ?? {};
  const isPinned = (volume: Volume) =>
    shownBy(volume).some((it) => sources.includes(keyOfSource(it)));
  return volumes.filter(isPinned).map(({ name }) => name);
}

/** The sidecars take their first files from these. One may show the user's own Secret. */
export function listBootstrapMounts(pod: PodManifest) {
  const mounts = listMounts(allContainers(pod).filter(isSidecarContainer));
  return mounts.filter(({ mountPath }) => mountPath.startsWith('/fleet/bootstrap/'));
}

export function hasSidecarOf(policy: ReloadPolicy, pod: PodManifest): boolean {
  return findSidecarName(policy, pod) !== null;
}

/** Unlike `hasSidecarOf`, this is false for a sidecar that was written by hand. */
export function hasInjectedSidecar(policy: ReloadPolicy, pod: PodManifest): boolean {
  const container = findSidecarName(policy, pod);
  return container !== null && findSidecar(pod, container).kind === 'injected';
}

function findSidecarName(policy: ReloadPolicy, { spec }: PodManifest): string | null {
  const names = allContainers({ spec }).flatMap((it) => (isSidecarContainer(it) ? it.name : []));
  if (names.length === 0) return null;
  return sidecarOf(policy)({
    managed: names.includes(SIDECAR_CONTAINER),
    sidecars: names,
    refersTo: referencesIn(spec),
  });
}

/**
 * The number of files to size the volumes for. The real number is unknown until the policy has a
 * stable revision, and a volume cannot grow later, so the maximum is assumed in the meantime.
 */
function maxFileCount({ status }: ReloadPolicy): number {
  if (status === undefined) return 0;
  return status.stableRevision === undefined ? MAX_REVISION_FILES : (status.memory?.files ?? 0);
}

/**
 * Why the policy cannot create its first revision, or null. A sidecar would then have no files to
 * write, and would keep the pod from starting.
 */
function whyNoRevision({ status }: ReloadPolicy): string | null {
  // A policy that has just changed its handle has a stable revision, and may still lack the CA.
  const hasNothingToLose =
    !status?.pods?.connected && status?.sourceRevision === status?.stableRevision;
  if (status?.stableRevision !== undefined && !hasNothingToLose) return null;
  const why = status?.reasons?.find(({ reason }) =>
    ['SourceTooLarge', 'RevisionsTooLarge', 'RevisionNotKept'].includes(reason),
  );
  return why === undefined
    ? null
    : `it starts on the live objects, since no revision can be made of them: ${why.text}`;
}

function withSidecar(input: InjectionInput, user: User): PodManifest {
  const { pod, found, sources } = input;
  const { spec } = pod;
  const filled = allFilledBy(sources, pod, found, user.runAsUser);
  const sidecar =
    found.kind === 'injected' ? withMoreVolumes(found, filled) : sidecarFor(input, filled, user);
  const filledNames = new Set(filled.map(({ name }) => name));
  const alreadyFilledNames = alreadyFilled(found);
  const newVolumes = found.kind === 'injected' ? [] : ownVolumes(input).map(({ volume }) => volume);
  const existingVolumes = new Set((spec.volumes ?? []).map(({ name }) => name));
  const adapt = (container: Container) =>
    withCommandHook(withReadOnlyMounts(container, filledNames, alreadyFilledNames), input);
  const initContainers = (spec.initContainers ?? []).filter(({ name }) => name !== input.container);
  const restorers = initContainers.filter(({ name }) => name === VELERO_RESTORER);
  const others = initContainers.filter(({ name }) => name !== VELERO_RESTORER);
  const written = input.writes === null ? filledNames : new Set([...filledNames, input.writes]);
  const position = findPosition(others, written, pod);
  const ownEmptyDirs = newVolumes.filter((it) => it.emptyDir).map(({ name }) => name);
  return {
    ...excludeFromBackup(pod, [...filledNames, ...ownEmptyDirs]),
    spec: {
      ...spec,
      ...addPullSecrets(input),
      ...(signalTarget(input.handle) !== null && { shareProcessNamespace: true }),
      initContainers: [...restorers, ...others.map(adapt).toSpliced(position, 0, sidecar)],
      containers: spec.containers.map(adapt),
      volumes: [
        ...(spec.volumes ?? []).map((volume) =>
          showsAnySource(volume, sources) ? inMemory(volume, input.files) : volume,
        ),
        ...newVolumes.filter(({ name }) => !existingVolumes.has(name)),
      ],
    },
  };
}

/** Velero copies no Secret volume, but each emptyDir. Ours have the files of Secrets. */
function excludeFromBackup(pod: PodManifest, volumes: readonly string[]): PodManifest {
  const { annotations } = pod.metadata ?? {};
  const excluded = new Set([...(annotations?.[VELERO_EXCLUDES]?.split(',') ?? []), ...volumes]);
  const marked = { ...annotations, [VELERO_EXCLUDES]: [...excluded].join(',') };
  return { ...pod, metadata: { ...pod.metadata, annotations: marked } };
}

/**
 * The sidecar starts before each container that reads the volumes that it writes. It stays behind
 * native sidecars that come earlier: the pod may have no network until a mesh's proxy runs.
 */
function findPosition(
  initContainers: readonly Container[],
  written: ReadonlySet<string>,
  pod: PodManifest,
): number {
  const firstReader = initContainers.findIndex((it) => mountsAny(it, written));
  const earlier = firstReader === -1 ? initContainers : initContainers.slice(0, firstReader);
  if (earlier.every(({ restartPolicy }) => restartPolicy !== 'Always')) return 0;
  const added = findAddedContainers(pod);
  // An added container may redirect the traffic. The app's own sidecars are then not its proxy.
  const hasAddition = earlier.some(({ name }) => added.has(name));
  const mayBeProxy = (it: Container) =>
    it.restartPolicy === 'Always' && (hasAddition ? added.has(it.name) : !isSidecarContainer(it));
  return earlier.findLastIndex(mayBeProxy) + 1;
}

/** The distinct keys of the credentials and certificates that the sidecar needs to call the app. */
function loginsFor({ handle, gates }: ReloadPolicySpec): readonly MountedKey[] {
  const keys = [
    ...handleKeys(handle),
    ...gatesIn(gates, (kind, entry) => kind.mounts?.(entry) ?? []).flat(),
  ];
  return [...new Map(keys.map((it) => [`${it.source}/${it.key}`, it])).values()];
}
