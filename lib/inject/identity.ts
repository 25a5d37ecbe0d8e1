/**
 * Chooses the user that the sidecar runs as, and checks whether the pod's containers may share a
 * process namespace.
 */

import { signalTarget, writtenVolume } from '../../crds/handles/handle.ts';
import type { Memory } from '../../crds/memory.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { Problem } from '../text/problem.ts';
import { findAddedContainers, mountsAny } from '../workloads/pod-additions.ts';
import { isSidecarContainer } from '../workloads/pod-marks.ts';
import { ownerOf } from '../workloads/pod-owner.ts';
import {
  type Container,
  listMountedVolumes,
  type PodManifest,
  referencesIn,
  type User,
} from '../workloads/pod-spec.ts';
import type { Pod as RunningPod } from '../workloads/pods.ts';
import type { FilledVolume } from './filled-volumes.ts';

/**
 * An annotation with the app's user, for pods whose spec does not have it: `101`, or `101:101` with
 * the group.
 */
export const RUN_AS_USER = 'fleetreload.dev/run-as-user';

const MAX_ID = 2 ** 31 - 1;
/** The user of the sidecar's image. */
const IMAGE_USER = 65532;

/**
 * The sidecar's user, or why the pod gets no sidecar. Without `runAsUser`, the sidecar's image sets
 * the user.
 */
type Identity = User | Problem;

/**
 * The sidecar should run as the app's user. Then its signals reach the app, and the app can read
 * files that only their owner may read. The first rule that gives a user wins.
 * 1. The annotation RUN_AS_USER.
 * 2. The pod's spec: the `runAsUser` that all target containers share, or else root if one of them
 *    may run as root. Root counts only if a signal or the files need it.
 * 3. With a signal: the user that all targets share, counting what earlier pods reported. Without a
 *    signal, any user will do.
 */
export function chooseIdentity(
  pod: PodManifest,
  policy: ReloadPolicy,
  filled: readonly FilledVolume[],
): Identity {
  const { handle } = policy.spec;
  const apps = appsOf(pod);
  const signal = signalTarget(handle);
  const targets =
    signal?.container === undefined
      ? listOwnApps(pod, filled)
      : apps.filter(({ name }) => name === signal.container);
  if (targets.length === 0)
    return new Problem(
      `the policy signals container ${signal?.container}, and the pod has none of that name: set handle.${signal?.handle}.container to one of ${apps.map(({ name }) => name).join(', ')}`,
    );
  const users = targets.map((each) => userOf(pod, each));
  const annotation = pod.metadata?.annotations?.[RUN_AS_USER];
  const declared = annotation === undefined ? identityFromSpec(users) : parseUser(annotation);
  const identity =
    declared ??
    (signal ? identityForSignal(withReportedUsers(users, pod, policy), signal.handle) : null);
  if (identity instanceof Problem) return identity;
  const mayBeRoot = annotation !== undefined || needsRoot(pod, handle, filled);
  if (identity === null || (identity.runAsUser === 0 && !mayBeRoot)) return anyUserButRoot(pod);
  if (!identity.runAsNonRoot && users.some(({ runAsNonRoot }) => runAsNonRoot))
    return new Problem(
      'the pod sets runAsNonRoot: true, and the sidecar would have to run as root: change one of the two',
    );
  return identity;
}

/** Leaves out the containers of other webhooks, unless they read the sidecar's files. */
function listOwnApps(pod: PodManifest, filled: readonly FilledVolume[]): readonly Container[] {
  const added = findAddedContainers(pod);
  const volumes = new Set(filled.map(({ name }) => name));
  return appsOf(pod).filter((it) => !added.has(it.name) || mountsAny(it, volumes));
}

/** Whether an app that may run as root needs a sidecar that does. */
function needsRoot(
  { spec: { volumes = [] } }: PodManifest,
  handle: ReloadPolicy['spec']['handle'],
  filled: readonly FilledVolume[],
): boolean {
  const modes = filled
    .flatMap(({ sources }) => sources)
    .flatMap(({ mode, items }) => items?.map((it) => it.mode ?? mode) ?? mode);
  // Only an emptyDir is known to be writable for every user.
  const writesToDisk = volumes.some((it) => it.name === writtenVolume(handle) && !it.emptyDir);
  return signalTarget(handle) !== null || modes.some(favorsOwner) || writesToDisk;
}

/** Whether the owner may read or run a file, and others may not: 0600 and 0744, but not 0644. */
function favorsOwner(mode: number): boolean {
  return ((mode >> 6) & ~mode & 0o5) !== 0;
}

/** Without `runAsUser`, the sidecar inherits the pod's, or else the user of its own image. */
function anyUserButRoot({ spec }: PodManifest): User {
  const inheritsRoot = spec.securityContext?.runAsUser === 0;
  return { ...(inheritsRoot && { runAsUser: IMAGE_USER }), runAsNonRoot: true };
}

/** Gives each container without `runAsUser` the user that earlier pods of its owner reported. */
function withReportedUsers(
  users: readonly ContainerUser[],
  { metadata }: PodManifest,
  { status }: ReloadPolicy,
): readonly ContainerUser[] {
  const { owner } = ownerOf(metadata);
  const reports = (status?.memory?.users ?? []).filter((it) => it.owner === owner?.key);
  return users.map((user) => {
    if (typeof user.runAsUser === 'number') return user;
    const reported = parseUser(reports.find((it) => it.container === user.name)?.user ?? '');
    return reported instanceof Problem ? user : { name: user.name, ...reported };
  });
}

/** The user that all containers share, or a refusal. `handle` is the handle's name. */
function identityForSignal(users: readonly ContainerUser[], handle: string): Identity | null {
  const [first, ...others] = users.filter(({ runAsUser }) => typeof runAsUser === 'number');
  const differing = others.find(({ runAsUser }) => runAsUser !== first?.runAsUser);
  if (differing !== undefined)
    return new Problem(
      `containers ${first?.name} and ${differing.name} run as different users, and a signal reaches its own user's processes only: name the container in handle.${handle}.container`,
    );
  const unknown = users.find(({ runAsUser }) => typeof runAsUser !== 'number');
  if (unknown === undefined) return identityFromSpec(users);
  return new Problem(
    `container ${unknown.name} has no runAsUser, and the sidecar must run as the same user to send it a signal: set securityContext.runAsUser, or the annotation ${RUN_AS_USER}`,
  );
}

/**
 * Returns the `runAsUser` that all containers share, or else root if one of them may run as root.
 * That includes a container that sets neither `runAsUser` nor `runAsNonRoot`. Otherwise null.
 */
function identityFromSpec(users: readonly User[]): Identity | null {
  const [first] = users;
  const haveSameUser = users.every(({ runAsUser }) => runAsUser === first?.runAsUser);
  if (haveSameUser && typeof first?.runAsUser === 'number')
    return knownIdentity(first.runAsUser, first.runAsGroup);
  const mayRunAsRoot = ({ runAsUser, runAsNonRoot }: User) =>
    (runAsUser ?? 0) === 0 && !runAsNonRoot;
  return users.some(mayRunAsRoot) ? knownIdentity(0, undefined) : null;
}

/**
 * The containers that run as long as the pod does: also native sidecars, which are among the init
 * containers.
 */
export function appsOf({ spec }: PodManifest): readonly Container[] {
  const nativeSidecars = (spec.initContainers ?? []).filter(
    (it) => it.restartPolicy === 'Always' && !isSidecarContainer(it),
  );
  return [...spec.containers, ...nativeSidecars];
}

function parseUser(annotation: string): Identity {
  const [, uid, gid] = /^(\d{1,10})(?::(\d{1,10}))?$/.exec(annotation) ?? [];
  if (uid === undefined || Math.max(Number(uid), Number(gid ?? 0)) > MAX_ID)
    return new Problem(
      `the annotation ${RUN_AS_USER} is ${JSON.stringify(annotation.slice(0, 40))}: write a user such as "101", or "101:101" with its group`,
    );
  return knownIdentity(Number(uid), gid === undefined ? undefined : Number(gid));
}

function knownIdentity(runAsUser: number, runAsGroup: number | undefined): Identity {
  return {
    runAsUser,
    ...(typeof runAsGroup === 'number' && { runAsGroup }),
    runAsNonRoot: runAsUser !== 0,
  };
}

type ContainerUser = User & { readonly name: string };

/** A container's own securityContext overrides the pod's. */
function userOf({ spec }: PodManifest, { name, securityContext }: Container): ContainerUser {
  return { ...spec.securityContext, ...securityContext, name };
}

type ContainerUsers = NonNullable<Memory['users']>;

/**
 * Collects the users that running pods report for their containers. The webhook cannot see a user
 * that is set only in an image, so the operator stores these in the policy's status, where
 * `withReportedUsers` finds them for the next pod. The newest pod of each workload wins.
 */
export function usersOf({ spec }: ReloadPolicy, pods: readonly RunningPod[]): ContainerUsers {
  const target = signalTarget(spec.handle);
  if (target === null) return [];
  const users = new Map<string, ContainerUsers[number]>();
  const oldestFirst = pods
    .filter((pod) => pod.users !== undefined)
    .toSorted((a, b) => a.bornAt - b.bornAt || (a.uid < b.uid ? -1 : 1));
  const isSignalled = (container: string) => (target.container ?? container) === container;
  for (const pod of oldestFirst)
    for (const [container, user] of Object.entries(pod.users ?? {}))
      if (pod.owner !== null && isSignalled(container))
        users.set(`${pod.owner.key}/${container}`, { owner: pod.owner.key, container, user });
  return [...users].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, user]) => user);
}

/**
 * A pod's annotation: `true` lets containers see each other's processes, as
 * `shareProcessNamespace: true` does.
 */
const SHARE_PROCESSES_ANNOTATION = 'fleetreload.dev/share-processes';

/**
 * Returns why we may not set `shareProcessNamespace`, which a signal needs, or null if we may.
 *
 * It lets containers with the same user read each other's environment and Secrets. So the pod must
 * opt in, by annotation or in its spec, unless no container has a Secret or all users differ. An
 * unset `runAsUser` counts as a user of its own, so such an app may run beside a mesh proxy.
 */
export function checkProcessSharing(
  pod: PodManifest,
  { signal }: ReloadPolicy['spec']['handle'],
): string | null {
  const { spec, metadata } = pod;
  const hasOptedIn =
    spec.shareProcessNamespace === true ||
    metadata?.annotations?.[SHARE_PROCESSES_ANNOTATION] === 'true';
  if (!signal || hasOptedIn) return null;
  if (!hasAppWithSecret(pod)) return null;
  const apps = appsOf(pod).map((app) => userOf(pod, app));
  const allUsersDiffer = new Set(apps.map(({ runAsUser }) => runAsUser)).size === apps.length;
  if (allUsersDiffer) return null;
  const names = apps.map(({ name }) => name).join(', ');
  return `for the signal of its policy, containers ${names} would see each other's processes, and those of one user each other's environment and Secrets: allow this with the annotation ${SHARE_PROCESSES_ANNOTATION}: "true" on the pod template, or reload by http`;
}

function hasAppWithSecret(pod: PodManifest): boolean {
  const containers = appsOf(pod);
  const mounted = listMountedVolumes(containers);
  const volumes = (pod.spec.volumes ?? []).filter(({ name }) => mounted.has(name));
  return referencesIn({ containers, volumes }).some((source) => source.startsWith('Secret/'));
}

/** The warning where injection sets shareProcessNamespace. */
export const SHARED_PROCESSES =
  'fleet-reload set shareProcessNamespace: true, for the signal of its policy: containers of this pod that run as the same user can read each other’s environment and files';
