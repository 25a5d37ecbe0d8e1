/**
 * The fake cluster's driver for pods with sidecars. A reconcile only stores an assignment in the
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
import { type Driver, FakeCluster } from './fake-cluster.ts';
import { aPolicy, aWorkload } from './settings.ts';

const OWNER = 'Deployment web';

export function aCluster(size: number, policy: Policy = aPolicy()): FakeCluster {
  const fake = new FakeCluster({ observe, act, playSecond }, policy, aWorkload('Deployment', size));
  for (let i = 1; i <= size; i++) join(fake, `pod-${i}`);
  return fake;
}

/** Adds a Ready pod that runs stable. */
export function join(fake: FakeCluster, name: string, changes: Partial<TargetPod> = {}): void {
  fake.scriptedPods.set(name, {
    uid: name,
    name,
    bornAt: fake.now,
    managed: true,
    phase: 'running',
    ready: true,
    unreadySince: null,
    startedAt: [fake.now],
    endedAt: [],
    topology: {},
    link: { kind: 'connected' },
    running: { revision: fake.progress?.stable ?? null, at: fake.now, proof: 'Booted' },
    asked: null,
    refused: null,
    owner: OWNER,
    ...changes,
  });
}

export function change(fake: FakeCluster, name: string, changes: Partial<TargetPod>): void {
  const pod = fake.scriptedPods.get(name);
  if (pod) fake.scriptedPods.set(name, { ...pod, ...changes });
}

/** The connected pods that have not answered their assignment yet. */
export function askedPods(fake: FakeCluster): TargetPod[] {
  return [...fake.scriptedPods.values()].filter(
    ({ asked, link }) => asked !== null && link.kind === 'connected',
  );
}

export function apply(
  fake: FakeCluster,
  { name, asked, phase }: TargetPod,
  proofOfReload: Running['proof'] = 'Confirmed',
): void {
  const proof = phase === 'booting' ? 'Booted' : proofOfReload;
  if (asked)
    change(fake, name, {
      asked: null,
      refused: null,
      running: { revision: asked.revision, at: fake.now, proof },
    });
}

/** The sidecar has seen the pod's readiness probe pass. */
export function reportServing(fake: FakeCluster, name: string): void {
  const running = fake.scriptedPods.get(name)?.running;
  if (running) change(fake, name, { running: { ...running, isServing: true } });
}

/** Gives all pods a readiness probe. Its other fields have Kubernetes' defaults. */
export function setReadinessProbes(fake: FakeCluster, periodSeconds: number): void {
  const containers = [{ name: 'app', readinessProbe: { periodSeconds } }];
  const { probes } = readPodProbes({ containers }, true);
  for (const name of fake.scriptedPods.keys()) change(fake, name, probes ? { probes } : {});
}

export function refuse(
  fake: FakeCluster,
  { name, asked }: TargetPod,
  message: string,
  marks: Pick<
    NonNullable<TargetPod['refused']>,
    'isUnfired' | 'isLoginFailure' | 'isAppDown' | 'obstacle'
  > = {},
): void {
  if (asked)
    change(fake, name, {
      asked: null,
      refused: {
        revision: asked.revision,
        attempt: asked.attempt,
        at: fake.now,
        message,
        ...marks,
      },
    });
}

function playSecond(fake: FakeCluster): void {
  fake.reconcile();
  for (const pod of askedPods(fake)) apply(fake, pod);
}

function act(fake: FakeCluster, { now }: Situation, { forSidecars }: Plan): readonly Assignment[] {
  const news = forSidecars.filter((assignment) => {
    const pod = fake.scriptedPods.get(assignment.pod);
    // The link keeps an assignment for a sidecar that has not reported yet, and sends it after the
    // hello.
    return pod !== undefined && pod.link.kind !== 'away' && needsSending(pod, assignment);
  });
  for (const { pod, revision, attempt } of news)
    if (fake.scriptedPods.get(pod)?.link.kind === 'connected')
      change(fake, pod, { asked: { revision, attempt, at: now } });
  return news;
}

function observe(fake: FakeCluster): ReturnType<Driver['observe']> {
  const { source, progress, starts } = fake;
  const pods = [...fake.scriptedPods.values()];
  const observed = {
    pods,
    driver: 'reload',
    workloads: [],
    removed: [],
    kept: [],
    budgets: [],
  } as const;
  if (!fake.hasRestartOn) return observed;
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
