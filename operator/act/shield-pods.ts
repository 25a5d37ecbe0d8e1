/**
 * Annotates the pods that a refused template must not reach. Their controller can then delete them
 * only with the webhook's consent, so they stay while the webhook is away. The annotation names the
 * workload's generation, by which the webhook recognizes a fix or a scaling without a leader.
 */

import { REFUSED_ANNOTATION } from '../../lib/kube/pod-marks.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { Millis, Plan } from '../../lib/model/situation.ts';
import type { Observed } from '../observe/observe.ts';
import type { ActContext } from './act-context.ts';
import { KubeError } from '../../lib/kube/errors.ts';
import { pathOf, PODS } from '../../lib/kube/client.ts';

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
  // The plan may be about the template before the present generation.
  if (situation.isChanging) return null;
  // Another policy may select the same pods, and hold their releases.
  const bounded = situation.workloads.filter(({ ownPace }) => ownPace !== 'Unbounded');
  const owners = new Set<string | undefined>(bounded.map(({ name }) => name));
  const generationFor = ({ name, owner }: Pod) =>
    owner !== null && shielded.has(name) ? workloadOf(owner.key)?.generation : undefined;
  const due = pods
    .values()
    .filter((pod) => pod.refusedGeneration !== generationFor(pod) && owners.has(pod.owner?.key))
    .take(WRITES_PER_RECONCILE)
    .toArray();
  for (const pod of due) await writeShield(pod, generationFor(pod), context);
  return due.length === 0 ? null : context.now() + RETRY_MS;
}

/** Without a generation, the annotation is removed. Throws if the API server does not answer. */
export async function writeShield(
  { namespace, name, uid }: Pod,
  generation: number | undefined,
  { kube, lead, log }: ShieldContext,
): Promise<void> {
  if (!lead.isLeading()) return;
  const annotations = { [REFUSED_ANNOTATION]: generation?.toString() ?? null };
  try {
    await kube.patch(
      pathOf(PODS, { namespace, name }),
      { metadata: { uid, annotations } },
      'merge',
    );
  } catch (error) {
    if (!(error instanceof KubeError) || error.status === null) throw error;
    log.info({ namespace, pod: name, message: error.message }, 'pod could not be annotated yet');
  }
}
