/** The bound on a ReplicaSet's size, by which a Deployment's new template is held to the waves. Nobody writes to the Deployment. */

import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Bound } from '../model/situation.ts';
import { type Kube, pathOf } from './client.ts';

export const REPLICA_SETS = { apiVersion: 'apps/v1', plural: 'replicasets' };

/** The label with a ReplicaSet's `Bound`. It is not an annotation, because `kubectl rollout undo` copies those to the Deployment and its later sets. */
export const BOUND_LABEL = 'fleetreload.dev/bound';

/** The annotations of the Deployment's controller. */
export const SET_ANNOTATIONS = {
  revision: 'deployment.kubernetes.io/revision',
  /** The revisions that a ReplicaSet had before: its Deployment has gone back to it. */
  history: 'deployment.kubernetes.io/revision-history',
  desired: 'deployment.kubernetes.io/desired-replicas',
  max: 'deployment.kubernetes.io/max-replicas',
} as const;

/** Reads a label such as `candidate.2`. Null for any other text. */
export function parseBound(label: string | undefined): Bound | null {
  const [, role, pods] = /^(candidate|refused|stable|rest)\.(\d{1,9})$/.exec(label ?? '') ?? [];
  return role === undefined ? null : { role: role as Bound['role'], pods: Number(pods) };
}

export function formatBound({ role, pods }: Bound): string {
  return `${role}.${pods}`;
}

/** Whether the bound is a least size. The others are a greatest size. */
export function isFloor({ role }: Bound): boolean {
  return role === 'stable' || role === 'rest';
}

/**
 * The size that the bound allows in place of `size`. `desired`: the Deployment's replicas. `sizeBefore`: the set's present size.
 * A cap only stops growth. A set can outgrow it while the webhook is away, and its pods may then be the only ones that serve.
 */
export function boundedSize(
  bound: Bound,
  size: number,
  desired: number,
  sizeBefore: number,
): number {
  if (isFloor(bound)) return Math.max(size, desired - bound.pods);
  return Math.min(size, Math.max(bound.pods, sizeBefore));
}

/** Bounds that nobody looks after end after this time. */
export const UNATTENDED_MS = 600_000;

/** Whether a workload stays held while the operator or the webhook is away: its rollout has failed, or waits for a person. */
export function staysHeld(
  { status }: ReloadPolicy,
  sets: readonly { readonly bound?: Bound }[] = [],
): boolean {
  return (
    sets.some(({ bound }) => bound?.role === 'refused') ||
    status?.phase === 'Paused' ||
    status?.phase === 'Degraded'
  );
}

/** Removes the label. This write also makes the Deployment's controller look at its ReplicaSets again. */
export async function removeBound(
  kube: Pick<Kube, 'patch'>,
  at: { readonly namespace: string; readonly name: string },
): Promise<void> {
  const path = pathOf(REPLICA_SETS, { namespace: at.namespace, name: at.name });
  await kube.patch(path, { metadata: { labels: { [BOUND_LABEL]: null } } }, 'merge');
}

const DAY_SECONDS = 86_400;

/** Tools wait for a held Deployment only up to its `progressDeadlineSeconds`. Returns a warning if the policy can hold it for longer. */
export function warnOfDeadline(
  { waves, windows, releases, mode }: ReloadPolicy['spec'],
  owner: string,
  deadlineSeconds: number,
): readonly string[] {
  const waitsLong =
    (windows ?? []).length > 0 || waves.some(({ approval }) => approval === 'Required');
  const needed = waitsLong
    ? DAY_SECONDS
    : Math.ceil(Math.max(...waves.map(({ bake }) => millis(bake))) / 1000) + 60;
  if (deadlineSeconds >= needed || releases === 'None' || mode === 'Observe') return [];
  const cause = waitsLong ? 'an approval or a window' : 'a bake';
  return [
    `${owner} looks failed to Helm, Flux and Argo CD if ${cause} holds a release for ${deadlineSeconds}s: set its progressDeadlineSeconds to ${needed}`,
  ];
}
