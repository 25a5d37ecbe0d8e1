import type { ReloadPolicy } from '../../crds/reload-policy.ts';
import { provesReleases } from '../../lib/inject/claim.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { HeldPod, Release, Releases, StartedPod } from '../plan/situation.ts';
import { type Looking, revisionsOf } from './restarting-pods.ts';
import { templatesIn } from './newest-templates.ts';
import type { Workloads } from './observe-pods.ts';

/** Deployments whose pods get another spec, for a policy with `releases: Canary`. Undefined for other policies. */
export function releasesUnderWay(
  policy: ReloadPolicy,
  { selected, newest, templates, workloadOf }: Workloads,
  looking: Pick<Looking, 'contents' | 'stable'>,
): Releases | undefined {
  if (!provesReleases(policy)) return undefined;
  const templateOf = templatesIn(templates);
  const present = selected.filter(({ phase, terminating, isJob }) => phase !== 'ended' && !terminating && isJob !== true);
  const unproved = (policy.status?.releases ?? []).filter(({ state }) => state !== 'Passed');
  const isUnproved = (pod: Pod) => unproved.some((it) => it.owner === pod.owner && it.spec === templateOf(pod)?.spec);
  const unfitBy = new Map([...new Set(present.map(({ owner }) => owner))].flatMap((owner) => unfitness(owner, workloadOf)));
  const podsOf = Map.groupBy(present, ({ owner }) => owner);
  const underWay = newest.map(({ owner, template, spec, changedAt, isBack }): Release => {
    const isNew = (pod: Pod) => templateOf(pod)?.spec === spec;
    const pods = podsOf.get(owner) ?? [];
    const own = pods.filter(isNew);
    const others = pods.filter((pod) => !isNew(pod) && pod.isHeld !== true);
    const proved = others.filter((pod) => !isUnproved(pod));
    // If one release follows another, there may be no other pods that serve.
    const older = proved.length > 0 ? proved : others.filter(({ readySince }) => readySince !== undefined);
    return {
      owner,
      template,
      spec,
      changedAt,
      isBack,
      isFit: !unfitBy.has(owner),
      held: own.filter(({ isHeld }) => isHeld).map((pod) => heldPod(pod, looking)),
      started: own.filter(({ isHeld, isDetached }) => isHeld !== true && isDetached !== true).map(startedPod),
      older: { pods: older.length, ready: older.filter(({ readySince }) => readySince !== undefined).length },
      wanted: workloadOf(owner)?.wanted ?? 0,
      startupMs: Math.max(0, ...own.map(({ startupMs = 0 }) => startupMs)),
    };
  });
  return { unfit: [...unfitBy.values()].filter((message) => message !== ''), underWay };
}

/** Why the workload's new pods cannot wait for the first one. '' where there is nothing to set. */
function unfitness(owner: string | null, workloadOf: Workloads['workloadOf']): readonly (readonly [string, string])[] {
  if (owner === null) return [];
  const workload = workloadOf(owner);
  // A StatefulSet waits for each pod by itself. With one pod, there is none to serve while it waits.
  if (workload === undefined || !owner.startsWith('Deployment ') || workload.wanted < 2) return [[owner, '']];
  return workload.unavailable === 0 ? [] : [[owner, `${owner} needs strategy.rollingUpdate.maxUnavailable: 0`]];
}

function heldPod(pod: Pod, looking: Pick<Looking, 'contents' | 'stable'>): HeldPod {
  const { uid, bornAt, slot } = pod;
  return { uid, bornAt, on: slot === undefined ? null : revisionsOf(pod, looking) };
}

function startedPod({ uid, name, bornAt, readySince, firstReadyAt, unreadySince, containers }: Pod): StartedPod {
  const restarts = containers.flatMap(({ starts }) => starts.slice(1)).filter((at) => firstReadyAt !== undefined && at > firstReadyAt);
  return {
    uid,
    name,
    bornAt,
    ready: readySince !== undefined,
    firstReadyAt: firstReadyAt ?? null,
    unreadySince,
    restarts: restarts.length,
  };
}
