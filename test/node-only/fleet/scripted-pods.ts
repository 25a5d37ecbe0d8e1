/**
 * The in-memory fleet's driver for pods with sidecars. A reconcile only stores an assignment in the
 * pod's `asked` field. The test then answers for the sidecar, with `apply` or `refuse`. The
 * scenarios use these pods.
 */

import type {
  Assignment,
  Owner,
  Plan,
  Policy,
  Running,
  Situation,
  TargetPod,
} from '../../../lib/model/situation.ts';
import { readPodProbes } from '../../../lib/workloads/pod-probes.ts';
import { replacesNow } from '../../../operator/plan/move/index.ts';
import { needsSending } from '../../../operator/plan/pods/index.ts';
import { type Driver, Fleet } from './fleet.ts';
import { aPolicy, aWorkload } from './settings.ts';

const OWNER = 'Deployment web';

export function aFleet(size: number, policy: Policy = aPolicy()): Fleet {
  const fleet = new Fleet({ observe, act, playSecond }, policy, aWorkload('Deployment', size));
  for (let i = 1; i <= size; i++) join(fleet, `pod-${i}`);
  return fleet;
}

/** Adds a Ready pod that runs stable. */
export function join(fleet: Fleet, name: string, changes: Partial<TargetPod> = {}): void {
  fleet.scriptedPods.set(name, {
    uid: name,
    name,
    bornAt: fleet.now,
    managed: true,
    phase: 'running',
    ready: true,
    unreadySince: null,
    startedAt: [fleet.now],
    endedAt: [],
    topology: {},
    link: { kind: 'connected' },
    running: { revision: fleet.progress?.stable ?? null, at: fleet.now, proof: 'Booted' },
    asked: null,
    refused: null,
    owner: OWNER,
    ...changes,
  });
}

export function change(fleet: Fleet, name: string, changes: Partial<TargetPod>): void {
  const pod = fleet.scriptedPods.get(name);
  if (pod) fleet.scriptedPods.set(name, { ...pod, ...changes });
}

/** The connected pods that have not answered their assignment yet. */
export function askedPods(fleet: Fleet): TargetPod[] {
  return [...fleet.scriptedPods.values()].filter(
    ({ asked, link }) => asked !== null && link.kind === 'connected',
  );
}

export function apply(
  fleet: Fleet,
  { name, asked, phase }: TargetPod,
  proofOfReload: Running['proof'] = 'Confirmed',
): void {
  const proof = phase === 'booting' ? 'Booted' : proofOfReload;
  if (asked)
    change(fleet, name, {
      asked: null,
      refused: null,
      running: { revision: asked.revision, at: fleet.now, proof },
    });
}

/** The sidecar has seen the pod's readiness probe pass. */
export function reportServing(fleet: Fleet, name: string): void {
  const running = fleet.scriptedPods.get(name)?.running;
  if (running) change(fleet, name, { running: { ...running, isServing: true } });
}

/** Gives all pods a readiness probe. Its other fields have Kubernetes' defaults. */
export function setReadinessProbes(fleet: Fleet, periodSeconds: number): void {
  const containers = [{ name: 'app', readinessProbe: { periodSeconds } }];
  const { probes } = readPodProbes({ containers }, true);
  for (const name of fleet.scriptedPods.keys()) change(fleet, name, probes ? { probes } : {});
}

export function refuse(
  fleet: Fleet,
  { name, asked }: TargetPod,
  message: string,
  marks: Pick<
    NonNullable<TargetPod['refused']>,
    'isUnfired' | 'isLoginFailure' | 'isAppDown' | 'obstacle'
  > = {},
): void {
  if (asked)
    change(fleet, name, {
      asked: null,
      refused: {
        revision: asked.revision,
        attempt: asked.attempt,
        at: fleet.now,
        message,
        ...marks,
      },
    });
}

function playSecond(fleet: Fleet): void {
  fleet.reconcile();
  for (const pod of askedPods(fleet)) apply(fleet, pod);
}

function act(fleet: Fleet, { now }: Situation, { forSidecars }: Plan): readonly Assignment[] {
  const news = forSidecars.filter((assignment) => {
    const pod = fleet.scriptedPods.get(assignment.pod);
    // The link keeps an assignment for a sidecar that has not reported yet, and sends it after the
    // hello.
    return pod !== undefined && pod.link.kind !== 'away' && needsSending(pod, assignment);
  });
  for (const { pod, revision, attempt } of news)
    if (fleet.scriptedPods.get(pod)?.link.kind === 'connected')
      change(fleet, pod, { asked: { revision, attempt, at: now } });
  return news;
}

function observe(fleet: Fleet): ReturnType<Driver['observe']> {
  const { source, progress, starts } = fleet;
  const pods = [...fleet.scriptedPods.values()];
  const observed = {
    pods,
    driver: 'reload',
    workloads: [],
    removed: [],
    kept: [],
    budgets: [],
  } as const;
  if (!fleet.hasRestartOn) return observed;
  const replacesFor = (running: readonly string[]) =>
    replacesNow({ startOf: (it) => starts.get(it), progress, running, hasDetached: false });
  const running = pods.flatMap((pod) => pod.running?.revision ?? []);
  if (replacesFor(running))
    return {
      ...observed,
      pods: pods.map(asPinned),
      driver: 'replace',
      workloads: [anOwner(pods.length)],
    };
  return {
    ...observed,
    isReplacingNext: source.kind === 'present' && replacesFor([...running, source.revision]),
  };
}

/** The planner's view of a pod while `restartOn` replaces pods. */
function asPinned(pod: TargetPod): TargetPod {
  const { running, bornAt, ready } = pod;
  const readyAt = ready ? bornAt : null;
  const on = running?.revision == null ? null : [running.revision];
  const times = { begunAt: bornAt, startupMs: 0, firstReadyAt: readyAt, readyAt };
  const faults = { unpinnable: null, blocked: null, trouble: null, unreplaced: null };
  return {
    ...pod,
    startedAt: [],
    running: null,
    refused: null,
    pin: { isPinned: true, on, ...times, ...faults },
  };
}

export function anOwner(wanted: number): Owner {
  const strategy = { surge: Math.ceil(wanted / 4), unavailable: 0, firstOrdinal: 0 };
  return {
    name: OWNER,
    kind: 'Deployment',
    templates: [],
    wanted,
    missing: 0,
    ...strategy,
    detached: [],
    detachedReady: 0,
    stuck: null,
  };
}
