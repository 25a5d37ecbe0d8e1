/**
 * Benchmarks the planner without a cluster. A simulated workload goes through a rollout, the
 * planner's input is saved at each "moment" of interest, and `plan` is timed on each of these
 * inputs.
 */

import { sayReasons } from '../../lib/model/reasons.ts';
import type { Situation, TargetPod } from '../../lib/model/situation.ts';
import { plan } from '../../operator/plan/steps/index.ts';
import {
  aCluster,
  aPolicy,
  apply,
  askedPods,
  type FakeCluster,
  join,
  refuse,
} from '../../test/node-only/fake-cluster/index.ts';
import { type Findings, median } from './findings.ts';

const PODS = 10_000;
const ROUNDS = 60;
/** A slow moment gets fewer rounds, because its measurement stops after this time. */
const TIMEOUT_MS = 6_000;
const PROMISED_MS = 50;
const WARM_UP_ROUNDS = 5;
/** Knuth's multiplicative hash, which makes consecutive numbers look random. */
const HASH_MULTIPLIER = 2_654_435_761;

/** Measures `plan` for 10,000 pods, at each moment of a rollout. */
export function planBench(): Findings {
  const rows = [...moments()].map(([name, situation]) => [
    name,
    median(measurePlan(situation)).toFixed(1),
    PROMISED_MS,
  ]);
  const description = `\`plan()\` over ${PODS} pods in waves 1, 50%, 100%, in ms of the thread's CPU time.`;
  return {
    tables: [
      { title: 'Planning', description, columns: ['moment', 'median CPU ms', 'target'], rows },
    ],
    broken: [],
  };
}

/**
 * Returns the CPU time of each round, in ms. Other load on the machine would distort the wall time.
 */
function measurePlan(situation: Situation): readonly number[] {
  for (let i = 0; i < WARM_UP_ROUNDS; i++) plan(situation);
  const times: number[] = [];
  const end = performance.now() + TIMEOUT_MS;
  while (times.length < ROUNDS && performance.now() < end) {
    const cpu = process.threadCpuUsage();
    plan(situation);
    const { user, system } = process.threadCpuUsage(cpu);
    times.push((user + system) / 1000);
  }
  return times;
}

/**
 * The planner's input at each point of a rollout: two waves pass, the third is refused, all pods
 * roll back. "Asked" pods have an assignment.
 */
function moments(): ReadonlyMap<string, Situation> {
  const found = new Map<string, Situation>();
  const fake = createWorkload('100%');
  const recordMoment = (name: string) => found.set(name, fake.situation());
  recordMoment('at rest');

  fake.source = { kind: 'present', revision: 'r2' };
  recordMoment('an edit is seen');
  fake.reconcile();
  fake.reconcile();
  recordMoment('canary asked');
  answerAll(fake, apply);
  advanceToNextWave(fake);
  recordMoment('wave 2: 5,000 to ask');
  fake.reconcile();
  recordMoment('wave 2: 5,000 asked');
  for (const pod of askedPods(fake).slice(0, PODS / 4)) apply(fake, pod);
  recordMoment('wave 2: half answered');
  answerAll(fake, apply);
  fake.reconcile();
  recordMoment('wave 2 bakes');
  advanceToNextWave(fake);
  recordMoment('wave 3: 5,000 to ask');
  fake.reconcile();
  recordMoment('wave 3: 5,000 asked');
  const situation = fake.situation();
  const restarted = { ready: false, unreadySince: fake.now, startedAt: [fake.now] };
  const pods = situation.pods.map((pod) => ({ ...pod, ...restarted }));
  found.set('wave 3: all apps are starting', { ...situation, pods });
  answerAll(fake, (it, pod) =>
    refuse(it, pod, `unknown key "timeout" in line ${it.scriptedPods.size}`),
  );
  recordMoment('wave 3: all refused');
  fake.reconcile();
  recordMoment('way back: 10,000 to ask');
  fake.reconcile();
  recordMoment('way back: asked');

  const limited = createWorkload('25%');
  limited.source = { kind: 'present', revision: 'r2' };
  limited.reconcile();
  limited.reconcile();
  answerAll(limited, apply);
  advanceToNextWave(limited);
  limited.reconcile();
  return found.set('wave 2: 2,500 asked, at maxUnavailable', limited.situation());
}

/** The pods run r1, which is stable. Names and uids are as long as real ones. */
function createWorkload(maxUnavailable: '25%' | '100%'): FakeCluster {
  const fake = aCluster(0, aPolicy({ maxUnavailable }));
  fake.reconcile();
  for (let i = 0; i < PODS; i++) {
    const hex = (i * HASH_MULTIPLIER).toString(16).padStart(12, '0').slice(-12);
    join(fake, `checkout-7d4b9c6f58-${hex.slice(-5)}-${i}`, {
      uid: `0f8fad5b-d9cb-469f-a165-${hex}`,
    });
  }
  fake.reconcile();
  fake.now += 1000;
  return fake;
}

function answerAll(fake: FakeCluster, answer: (fake: FakeCluster, pod: TargetPod) => void): void {
  fake.now += 1000;
  for (const pod of askedPods(fake)) answer(fake, pod);
}

/** Advances the clock until the next wave opens. No pod of that wave has an assignment yet. */
function advanceToNextWave(fake: FakeCluster): void {
  const wave = fake.progress?.wave ?? 0;
  for (let tries = 0; fake.progress?.wave === wave; tries++) {
    if (tries === 5)
      throw new Error(`wave ${wave + 1} does not end: ${sayReasons(fake.progress.reasons)}`);
    fake.now += 30_000;
    fake.progress = plan(fake.situation()).progress;
  }
}
