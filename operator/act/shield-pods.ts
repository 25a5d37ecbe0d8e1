/**
 * Shields the old pods of a StatefulSet or DaemonSet whose newest template has failed.
 * The shield is an annotation. The controller can delete an annotated pod only if our webhook
 * allows it, so the pod survives while the webhook is down. The annotation's value is the
 * workload's generation. After a later change, the webhook compares the template with the stored
 * hold.
 */

import { PODS, pathOf } from '../../lib/kube/client.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import type { Millis, Plan } from '../../lib/model/situation.ts';
import { REFUSED_ANNOTATION } from '../../lib/workloads/pod-marks.ts';
import type { Pod } from '../../lib/workloads/pods.ts';
import type { Observed } from '../observe/observe.ts';
import type { ActContext } from './act-context.ts';

/** A DaemonSet may have thousands of pods, and other policies wait for this worker. */
const WRITES_PER_RECONCILE = 50;
const RETRY_MS: Millis = 10_000;

type ShieldContext = Pick<ActContext, 'kube' | 'lead' | 'log' | 'now'>;

/** Adds and removes annotations. Returns when to look again, or null. */
export async function shieldPods(
  { pods, workloadOf, situation }: Observed,
  shielded: Plan['shielded'],
  context: ShieldContext,
): Promise<Millis | null> {
  // While a workload is changing, the plan may still refer to its previous template.
  if (situation.isChanging) return null;
  // Skip workloads whose releases this policy does not control: another policy may shield them.
  const bounded = situation.workloads.filter(({ ownPace }) => ownPace !== 'Unbounded');
  const owners = new Set<string | undefined>(bounded.map(({ name }) => name));
  const wantedGeneration = ({ name, owner }: Pod) =>
    owner !== null && shielded.has(name) ? workloadOf(owner.key)?.generation : undefined;
  const outdated = pods
    .values()
    .filter((pod) => pod.refusedGeneration !== wantedGeneration(pod) && owners.has(pod.owner?.key))
    .take(WRITES_PER_RECONCILE)
    .toArray();
  for (const pod of outdated) await writeShield(pod, wantedGeneration(pod), context);
  return outdated.length === 0 ? null : context.now() + RETRY_MS;
}

/** Without a generation, the annotation is removed. Throws if the API server does not answer. */
export async function writeShield(
  pod: Pod,
  generation: number | undefined,
  { kube, lead, log }: ShieldContext,
): Promise<void> {
  if (!lead.isLeading()) return;
  try {
    await annotatePod(kube, pod, { [REFUSED_ANNOTATION]: generation?.toString() ?? null });
  } catch (error) {
    if (!(error instanceof KubeError) || error.status === null) throw error;
    const { namespace, name } = pod;
    log.info({ namespace, pod: name, message: error.message }, 'pod could not be annotated yet');
  }
}

/** Null removes an annotation. The write fails if a newer pod has the same name. */
export async function annotatePod(
  kube: ActContext['kube'],
  { namespace, name, uid }: Pod,
  annotations: object,
) {
  await kube.patch(pathOf(PODS, { namespace, name }), { metadata: { uid, annotations } }, 'merge');
}
