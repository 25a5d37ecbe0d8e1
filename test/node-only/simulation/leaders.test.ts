/**
 * I31 in docs/design/promises.md: no outage passes a gate, or takes an edit that was refused, held
 * or on trial to more pods. Each story has one edit, and loses the leader at one of its steps. The
 * sidecars reconnect late, and the kubelet delivers the edit late.
 *
 * The world is that of the sidecar simulation, so its other promises are checked, too.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { GENERATED_LABEL } from '../../../lib/workloads/pod-marks.ts';
import { createArmedChecks } from '../../support/armed-checks.ts';
import { POLICY, policyIn, put } from './api.ts';
import { revisionFor } from './content.ts';
import { due } from './due.ts';
import { happen } from './happenings.ts';
import { mountLiveSource } from './live-mount.ts';
import { Broken } from './promises/judge.ts';
import { seeded } from './random.ts';
import type { Script } from './script.ts';
import { BrokenPromise, chooseSeeds, playSeeds, testFloors } from './seeds.ts';
import { type Context, createContext } from './world.ts';

/**
 * A step is a write, a frame, a reconcile or a second. The edit has had its first verdict within so
 * many. The two numbers have no common factor, so 79 seeds in a row try each step.
 */
const STEPS = 79;
const STRIDE = 23;
/** A new leader waits 45 s for the sidecars' reports. */
const IN_TIME_SECONDS = 40;
/** The story must come to its end within this time after the outage. */
const END_SECONDS = 900;

const GATE_HOLDS = 'no outage passes a canary that fails each request (I31)';
const EDIT_STAYS = 'no outage takes a known edit to more pods (I31)';
const EDIT_ENDS = 'after an outage, a good edit becomes stable, and a bad one is refused (I14)';
const armed = createArmedChecks({ [GATE_HOLDS]: 30, [EDIT_STAYS]: 50 });

const seeds = chooseSeeds(Number(process.env['STORIES'] ?? 30));

for (const variant of ['written', 'generated'] as const)
  test(`a ${variant} policy keeps its promises when the leader is lost in a bake`, (t) =>
    playSeeds(
      t,
      { simulation: 'leaders', variant: `with a ${variant} policy`, seeds },
      (_, script) => play(script, variant === 'generated'),
    ));
testFloors(armed, seeds);

test("a generated policy's pods do not go back if an edit follows one that no leader saw (I34)", async () => {
  const context = createContext();
  const settings = { kubeletSeconds: [2, 2, 2] };
  const mounts = await begin(context, settings, true);
  const listTexts = () => [...context.pods.values()].map(({ app }) => app.runs);
  const run = async (seconds: number, check = () => {}) => {
    for (const end = context.time.now() + seconds * 1000; context.time.now() < end; check()) {
      const [line] = due(context).filter(
        (it) => context.leader !== null || !it.startsWith('elect'),
      );
      await happen(context, line ?? 'tick 1000');
      if (line === undefined) for (const playSecond of mounts) playSecond();
    }
  };
  for (const line of ['crash leader', 'edit good-1']) await happen(context, line);
  await run(200);
  assert.deepEqual(listTexts(), ['good-1', 'good-1', 'good-1']);
  for (const line of ['edit faulty-2', 'elect']) await happen(context, line);
  await run(300, () => assert.ok(!listTexts().includes('good-0'), listTexts().join()));
  assert.deepEqual(listTexts().map(String).toSorted(), ['faulty-2', 'good-1', 'good-1']);
  reportFailure(context);
});

function drawSettings(script: Script) {
  const random = seeded(script.seed);
  const pods = script.value('pods', () => 3 + random.below(3));
  const drawForPods = (choices: readonly number[]) =>
    Array.from({ length: pods }, () => random.pick(choices));
  return {
    pods,
    edit: script.value('edit', () => random.pick(['faulty', 'faulty', 'paused', 'good'] as const)),
    lostAtStep: script.value('lostAtStep', () => (script.seed * STRIDE) % STEPS),
    outageSeconds: script.value('outageSeconds', () => random.pick([0, 15, 30, 120, 200])),
    reconnectSeconds: script.value('reconnectSeconds', () => drawForPods([1, 20, 40, 70, 100])),
    kubeletSeconds: script.value('kubeletSeconds', () => drawForPods([2, 30, 60, 90])),
  };
}

type Settings = ReturnType<typeof drawSettings>;

async function play(script: Script, isGenerated: boolean): Promise<void> {
  const settings = drawSettings(script);
  const context = createContext();
  const mounts = await begin(context, settings, isGenerated);
  const text = settings.edit === 'faulty' ? 'faulty-1' : 'good-1';
  if (settings.edit === 'paused') await happen(context, 'policy paused=yes');
  await happen(context, `edit ${text}`);

  const revision = revisionFor(text).name;
  const outage = createOutage(context, settings, revision);
  const check = (promise: string, holds: boolean) => {
    if (!holds) context.failed(new Broken(promise, JSON.stringify(settings)));
  };
  const countPods = () => [...context.pods.values()].filter(({ app }) => app.runs === text).length;
  const hasEnded = () => {
    const { stableRevision, quarantined = [], outcome } = policyIn(context.api)?.status ?? {};
    const isRefused = quarantined.some((it) => it.revision === revision) && outcome !== undefined;
    if (settings.edit !== 'good') return isRefused || settings.edit === 'paused';
    // A canary that stays silent for too long fails any edit.
    const mayBeRefused = Math.max(...settings.reconnectSeconds) > IN_TIME_SECONDS;
    return isRefused ? mayBeRefused : stableRevision === revision && countPods() === settings.pods;
  };

  while (context.failure === null && !(outage.isOver() && hasEnded())) {
    await outage.takeStep();
    const [line] = due(context).filter(outage.allows);
    await happen(context, line ?? 'tick 1000');
    if (line === undefined) for (const playSecond of mounts) playSecond();

    // An edit that the operator has never seen may act as in plain Kubernetes.
    if (settings.edit === 'good' || !outage.wasEditKnown()) {
      if (outage.isOver() && settings.edit !== 'good') break;
    } else {
      const { stableRevision, waves = [] } = policyIn(context.api)?.status ?? {};
      check(GATE_HOLDS, stableRevision !== revision && waves.every((it) => !it.passTime));
      check(EDIT_STAYS, countPods() <= (settings.edit === 'paused' ? 0 : 1));
    }
    check(EDIT_ENDS, outage.secondsSinceEnd() < END_SECONDS);
  }
  armed.count(GATE_HOLDS, settings.edit === 'faulty' && outage.wasEditKnown());
  armed.count(EDIT_STAYS, settings.edit !== 'good' && outage.wasEditKnown());
  reportFailure(context);
}

/** All pods run good-0. Returns what the kubelets and the live followers do in each second. */
async function begin(
  context: Context,
  settings: Pick<Settings, 'kubeletSeconds'>,
  isGenerated: boolean,
) {
  context.hasTraffic = true;
  await happen(context, 'create');
  const policy = policyIn(context.api);
  if (isGenerated && policy !== undefined) {
    const metadata = { ...policy.metadata, labels: { [GENERATED_LABEL]: POLICY } };
    put(context.api, 'policies', POLICY, { ...policy, metadata });
  }
  const handle = isGenerated ? 'fileWatch' : 'signal';
  const lines = [
    `policy waves=1,100% bake=30s minBake=30s,60s handle=${handle}`,
    ...settings.kubeletSeconds.map((_, i) => `join pod-${i + 1}`),
    'edit good-0',
  ];
  for (const line of lines) await happen(context, line);
  const mounts = [...(isGenerated ? context.pods.values() : [])].map((pod, i) =>
    mountLiveSource(context, pod, settings.kubeletSeconds[i] ?? 0),
  );
  await happen(context, 'rest');
  return mounts;
}

/** Crashes the leader at its step, elects the next one, and keeps the sidecars waiting. */
function createOutage(context: Context, settings: Settings, revision: string) {
  const { lostAtStep, outageSeconds, reconnectSeconds } = settings;
  let steps = 0;
  let endsAt = Infinity;
  let wasEditKnown = true;
  const secondsSinceEnd = () => (context.time.now() - endsAt) / 1_000;
  return {
    secondsSinceEnd,
    wasEditKnown: () => wasEditKnown,
    isOver: () => secondsSinceEnd() > Math.max(...reconnectSeconds),
    takeStep: async (): Promise<void> => {
      if (steps++ === lostAtStep) {
        wasEditKnown = policyIn(context.api)?.status?.sourceRevision === revision;
        // Even a handover takes some time.
        endsAt = context.time.now() + Math.max(1, 1_000 * outageSeconds);
        await happen(context, 'crash leader');
      }
      if (context.leader === null && secondsSinceEnd() >= 0) await happen(context, 'elect');
    },
    allows: (line: string): boolean => {
      const number = /^dial pod-(\d+)/.exec(line)?.[1];
      if (number === undefined) return true;
      return secondsSinceEnd() >= (reconnectSeconds[Number(number) - 1] ?? 0);
    },
  };
}

function reportFailure({ failure, log }: Context): void {
  if (failure === null) return;
  const effects = log.filter((line) => !/^> (tick|show|pass|answer|hear|listen|work) /.test(line));
  throw new BrokenPromise(failure instanceof Broken ? failure.promise : 'nothing throws', [
    failure instanceof Broken ? failure.message : inspect(failure),
    'How it ended:',
    ...effects.slice(-40),
  ]);
}
