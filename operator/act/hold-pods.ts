import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { provingPolicy } from '../../lib/inject/claim.ts';
import { HELD_LABEL, WAVE_GATE } from '../../lib/kube/pod-marks.ts';
import { pathOf } from '../../lib/kube/paths.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import { openQueue, type Time } from '../../lib/kube/queue.ts';
import { templatesIn } from '../observe/newest-templates.ts';
import type { Observed } from '../observe/observe.ts';
import type { World } from '../runtime/context.ts';
import type { Holding, Millis } from '../plan/situation.ts';
import { type Released, type ReleasedWorld, tryTo } from './restart.ts';

const PODS = { apiVersion: 'v1', plural: 'pods' };
const TRY_AGAIN_MS: Millis = 5_000;

type Acting = Pick<World, 'kube' | 'places' | 'lead' | 'log' | 'now'>;

/** Tells which new pods wait, lets pods start, and deletes the first pod of a release that failed. Answers when to try again. */
export async function holdPods(
  { policy, selected, templates }: Observed,
  holding: Holding | undefined,
  world: Acting,
): Promise<Millis | null> {
  if (holding === undefined) return null;
  world.places.hold(policy.metadata.uid, {
    known: new Set(templates.map(({ name }) => name)),
    held: new Set(holding.templates),
  });
  const steps = [
    ...holding.start.map((uid) => ({ uid, what: 'start', run: (pod: Pod) => letStart(pod, world) })),
    ...holding.remove.map((uid) => ({ uid, what: 'delete', run: (pod: Pod) => removed(pod, world) })),
  ];
  let isDone = true;
  for (const { uid, what, run } of steps) {
    const pod = selected.find((it) => it.uid === uid);
    if (!world.lead.holds()) return null;
    if (pod === undefined) continue;
    const { kind } = await tryTo(what, pod, () => run(pod), world);
    if (kind !== 'done') isDone = false;
  }
  return isDone ? null : world.now() + TRY_AGAIN_MS;
}

/** Takes our gate away, and no other. */
export async function letStart({ namespace, name, uid }: Pod, { kube }: Pick<World, 'kube'>): Promise<void> {
  const schedulingGates = [{ name: WAVE_GATE, $patch: 'delete' }];
  await kube.patch(
    pathOf(PODS, { namespace, name }),
    { metadata: { uid, labels: { [HELD_LABEL]: null } }, spec: { schedulingGates } },
    'strategic',
  );
}

async function removed({ namespace, name, uid }: Pod, { kube }: Pick<World, 'kube'>): Promise<void> {
  await kube.remove(pathOf(PODS, { namespace, name }), { preconditions: { uid } });
}

const EVERY_MS: Millis = 10_000;

/**
 * Looks at each pod that waits, until it does no more. Usually its policy's pass lets it start. This is for pods whose policy was deleted, or holds no releases any
 * more.
 */
export function openHeld(
  world: Pick<ReleasedWorld, 'kube' | 'pods' | 'policies' | 'lead' | 'log'> & Pick<World, 'templatesOf'>,
  time?: Time,
): Released {
  const { pods, policies, lead, log } = world;
  const queue = openQueue({
    workers: 1,
    ...(time !== undefined && { time }),
    work: async (key) => {
      const pod = pods.get(key);
      if (pod?.isHeld !== true || pod.terminating || !lead.holds()) return;
      const its = policies.list(pod.namespace).flatMap((entry) => (entry.kind === 'policy' ? entry.policy : []));
      const spec = templatesIn(world.templatesOf(pod.namespace))(pod)?.spec;
      if (waitsInVain(pod, spec, its)) await tryTo('start', pod, () => letStart(pod, world), world);
      queue.addAfter(key, EVERY_MS);
    },
    onError: (pod, error, awayMs) =>
      log.warn({ pod, because: String(error), retryInMs: Math.round(awayMs) }, 'a pod that waits for nothing could not be started yet'),
  });
  const touch = (key: string) => queue.addAfter(key, EVERY_MS);
  for (const pod of pods.list()) if (pod.isHeld) touch(`${pod.namespace}/${pod.name}`);
  return { touch, stop: queue.stop };
}

/** The pod waits, and the status of no policy says that it should: the policy was deleted, or holds no releases any more. */
function waitsInVain({ owner, labels }: Pod, spec: string | undefined, policies: readonly ReloadPolicy[]): boolean {
  const releases = provingPolicy(labels, policies)?.status?.releases ?? [];
  return !releases.some((it) => it.owner === owner && it.spec === spec && it.state !== 'Passed');
}
