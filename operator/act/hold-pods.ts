/**
 * With `releases: Canary`, the new pods of a Deployment are "held" by a scheduling gate until the first new pod has stayed healthy. This file removes
 * that gate, and deletes pods.
 */

import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { provingPolicy } from '../../lib/inject/claim.ts';
import { HELD_LABEL, WAVE_GATE } from '../../lib/kube/pod-marks.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { createQueue, type Time } from '../../lib/kube/queue.ts';
import { createTemplateLookup } from '../observe/observe-workloads.ts';
import type { Observed } from '../observe/observe.ts';
import type { Context } from '../runtime/context.ts';
import type { PodHolds, Millis } from '../plan/situation.ts';
import { type Detached, type DetachedContext, tryTo } from './restart.ts';

const PODS = { apiVersion: 'v1', plural: 'pods' };
const RETRY_MS: Millis = 5_000;

type HoldContext = Pick<Context, 'kube' | 'slots' | 'lead' | 'log' | 'now'>;

/** Tells the webhook which new pods to hold, starts held pods, and deletes the first pod of a failed release. Returns when to retry, or null. */
export async function holdPods(
  { policy, selected, templates }: Observed,
  holding: PodHolds | undefined,
  context: HoldContext,
): Promise<Millis | null> {
  if (holding === undefined) return null;
  context.slots.hold(policy.metadata.uid, {
    known: new Set(templates.map(({ name }) => name)),
    held: new Set(holding.templates),
  });
  const steps = [
    ...holding.start.map((uid) => ({ uid, what: 'start', run: (pod: Pod) => letStart(pod, context) })),
    ...holding.remove.map((uid) => ({ uid, what: 'delete', run: (pod: Pod) => deletePod(pod, context) })),
  ];
  let isDone = true;
  for (const { uid, what, run } of steps) {
    const pod = selected.find((it) => it.uid === uid);
    if (!context.lead.isLeading()) return null;
    if (pod === undefined) continue;
    const { kind } = await tryTo(what, pod, () => run(pod), context);
    if (kind !== 'done') isDone = false;
  }
  return isDone ? null : context.now() + RETRY_MS;
}

/** Removes our scheduling gate, and leaves other gates in place. */
export async function letStart({ namespace, name, uid }: Pod, { kube }: Pick<Context, 'kube'>): Promise<void> {
  const schedulingGates = [{ name: WAVE_GATE, $patch: 'delete' }];
  await kube.patch(
    pathOf(PODS, { namespace, name }),
    { metadata: { uid, labels: { [HELD_LABEL]: null } }, spec: { schedulingGates } },
    'strategic',
  );
}

async function deletePod({ namespace, name, uid }: Pod, { kube }: Pick<Context, 'kube'>): Promise<void> {
  await kube.remove(pathOf(PODS, { namespace, name }), { preconditions: { uid } });
}

const POLL_MS: Millis = 10_000;

/** Polls each held pod, and starts it if its policy was deleted or no longer holds releases. Normally the policy's reconcile starts the pod. */
export function createHeld(
  context: Pick<DetachedContext, 'kube' | 'pods' | 'policies' | 'lead' | 'log'> & Pick<Context, 'templatesOf'>,
  time?: Time,
): Detached {
  const { pods, policies, lead, log } = context;
  const queue = createQueue({
    workers: 1,
    ...(time !== undefined && { time }),
    work: async (key) => {
      const pod = pods.get(key);
      if (pod?.isHeld !== true || pod.terminating || !lead.isLeading()) return;
      const namespacePolicies = policies.list(pod.namespace).flatMap((entry) => (entry.kind === 'policy' ? entry.policy : []));
      const spec = createTemplateLookup(context.templatesOf(pod.namespace))(pod)?.spec;
      if (isHeldWithoutRelease(pod, spec, namespacePolicies)) await tryTo('start', pod, () => letStart(pod, context), context);
      queue.addAfter(key, POLL_MS);
    },
    onError: (pod, error, retryMs) =>
      log.warn({ pod, message: String(error), retryInMs: Math.round(retryMs) }, 'a pod that no release holds could not be started yet'),
  });
  const touch = (key: string) => queue.addAfter(key, POLL_MS);
  for (const pod of pods.list()) if (pod.isHeld) touch(`${pod.namespace}/${pod.name}`);
  return { touch, stop: queue.stop };
}

/** The pod is held, but no policy's status has a release that holds it. */
function isHeldWithoutRelease({ owner, labels }: Pod, spec: string | undefined, policies: readonly ReloadPolicy[]): boolean {
  const releases = provingPolicy({ owner, labels }, policies)?.status?.releases ?? [];
  return !releases.some((it) => it.owner === owner && it.spec === spec && it.state !== 'Passed');
}
