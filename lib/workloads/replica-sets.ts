/**
 * A bound is a minimum (floor) or maximum (cap) on a ReplicaSet's size. It is stored in a label of
 * the ReplicaSet, and the webhook enforces it. Bounds make a Deployment's new pod template roll out
 * in waves, without any write to the Deployment itself.
 */

import { millis } from '../../crds/duration.ts';
import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { type Kube, pathOf } from '../kube/client.ts';
import type { Bound } from '../model/situation.ts';

export const REPLICA_SETS = { apiVersion: 'apps/v1', plural: 'replicasets' };

/**
 * The label with a ReplicaSet's `Bound`. It is not an annotation, because `kubectl rollout undo`
 * copies those to the Deployment and its later sets.
 */
export const BOUND_LABEL = 'fleetreload.dev/bound';

/** The annotations of the Deployment's controller. */
export const SET_ANNOTATIONS = {
  revision: 'deployment.kubernetes.io/revision',
  /** The replicas that the Deployment wanted when it last scaled the ReplicaSet. */
  desired: 'deployment.kubernetes.io/desired-replicas',
  max: 'deployment.kubernetes.io/max-replicas',
} as const;

/**
 * Parses a label `<role>.<pods>`, or returns null. `candidate.2` and `refused.2` are caps: at most
 * 2 pods. `stable.2` and `rest.2` are floors: at most 2 pods fewer than the Deployment's replicas.
 * `rest` is used between rollouts.
 */
export function parseBound(label: string | undefined): Bound | null {
  const [, role, pods] = /^(candidate|refused|stable|rest)\.(\d{1,9})$/.exec(label ?? '') ?? [];
  return role === undefined ? null : { role: role as Bound['role'], pods: Number(pods) };
}

export function formatBound({ role, pods }: Bound): string {
  return `${role}.${pods}`;
}

/** Whether the bound is a minimum size. All other bounds are maximums. */
export function isFloor({ role }: Bound): boolean {
  return role === 'stable' || role === 'rest';
}

/**
 * Clamps the requested `size` to the bound. `desired` is the Deployment's replicas, and
 * `sizeBefore` is the set's current size.
 *
 * A cap stops growth, but never shrinks a set. A set can outgrow its cap while the webhook is down,
 * and its pods may then be the only ones that serve.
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

/**
 * Removes the label. This write also makes the Deployment's controller look at its ReplicaSets
 * again.
 */
export async function removeBound(
  kube: Pick<Kube, 'patch'>,
  at: { readonly namespace: string; readonly name: string },
): Promise<void> {
  const path = pathOf(REPLICA_SETS, { namespace: at.namespace, name: at.name });
  await kube.patch(path, { metadata: { labels: { [BOUND_LABEL]: null } } }, 'merge');
}

const DAY_SECONDS = 86_400;
const BAKE_MARGIN_SECONDS = 60;

/**
 * Tools wait for a held Deployment only up to its `progressDeadlineSeconds`. Returns a warning if
 * the policy can hold it for longer. For a fleet, the chart's injection.yaml also tells the user
 * who applies the Deployment.
 */
export function warnOfDeadline(
  { waves, windows, releases, mode }: ReloadPolicy['spec'],
  owner: string,
  deadlineSeconds: number,
  { isInFleet = false } = {},
): readonly string[] {
  const waitsForPerson =
    (windows ?? []).length > 0 || waves.some(({ approval }) => approval === 'Required');
  const waitsLong = isInFleet || waitsForPerson;
  const longestBakeMs = () => Math.max(...waves.map(({ bake }) => millis(bake)));
  const neededSeconds = waitsLong
    ? DAY_SECONDS
    : Math.ceil(longestBakeMs() / 1000) + BAKE_MARGIN_SECONDS;
  if (deadlineSeconds >= neededSeconds || releases === 'None' || mode === 'Observe') return [];
  const ownCause = waitsForPerson ? 'an approval or a window' : 'a bake';
  const cause = isInFleet ? "the fleet's queue" : ownCause;
  return [
    `${owner} looks failed to Helm, Flux and Argo CD if ${cause} holds a release for ${deadlineSeconds}s: set its progressDeadlineSeconds to ${neededSeconds}`,
  ];
}
