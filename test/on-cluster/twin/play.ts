/**
 * Plays one story (test case) of `make suite NAME=twin`. It applies each step to the same workload in a
 * protected namespace (`ours`) and in an unprotected one (`plain`), and judges the recorded
 * samples. README.md explains the steps, and the "sham" pods that run without a kubelet.
 */

import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathOf, PODS } from '../../../lib/kube/client.ts';
import type { Barrier } from './barrier.ts';
import { hasArrived, judgeEnd, runsTemplate } from './judge/end.ts';
import { noteAction, noteActionDone, noteOutage } from './judge/facts.ts';
import { type Fault, judgeSamples } from './judge/rules.ts';
import { describeView, type Twins, type View } from './judge/view.ts';
import { hasRealPods, type Options } from './options.ts';
import { type Recording, SAMPLE_MS, startRecording } from './recording.ts';
import { causeOutage } from './stage/outages.ts';
import { act, setUpSide, type Side, tearDownSide } from './stage/side.ts';
import type { Stage } from './stage/stage.ts';
import { beginHistory, type Commit, commitStep, isGood, listHeads } from './story/commits.ts';
import { mustKeepItsPods } from './story/shape.ts';
import { type Action, formatStory, type Step, type Story } from './story/story.ts';

export type Context = {
  readonly stage: Stage;
  readonly options: Options;
  readonly signal: AbortSignal;
};

/** The story begins `delaySeconds` after all stories of the barrier are set up. */
export type Cue = { readonly barrier: Barrier; readonly delaySeconds: number };

export type Outcome = { readonly faults: readonly Fault[]; readonly traceFile: string };

/** The rule that a story breaks if it could not be played to its end. */
export const UNPLAYED = 'unplayed';

type Scene = Context & Cue & { readonly sides: readonly Side[]; readonly recording: Recording };

/** A steady state must outlast the 2 s for which the operator waits before it acts on a change. */
const STEADY_SECONDS = 4;
/** Longer than the backoff of a sham pod, after which a crashing twin may recover. */
const STUCK_SECONDS = 40;

export async function playStory(context: Context, story: Story, cue: Cue): Promise<Outcome> {
  const { stage, options, signal } = context;
  const name = stage.nextName();
  const traceFile = `${options.traces}/${name}.log`;
  const isSham = !hasRealPods(story, options);
  const both = { stage, run: stage.run, isSham, configPaths: new Set<string>() };
  const sides = [
    { ...both, namespace: name, isProtected: true },
    { ...both, namespace: `${name}-plain`, isProtected: false },
  ];
  const viewTwins = () => ({ ours: stage.view(name), plain: stage.view(`${name}-plain`) });
  const history = beginHistory(story);
  let recording: Recording | undefined;
  try {
    signal.throwIfAborted();
    appendFileSync(traceFile, `${formatStory(story)}\n`);
    if (!isSham) for (const { image } of listHeads(story)) await stage.loadImage(image);
    await Promise.all(sides.map((side) => setUpSide(side, history[0])));
    await waitForStart(context, viewTwins, history[0]);
    if (await deleteEarlyPods(stage, name, history[0]))
      await waitForStart(context, viewTwins, history[0]);
    await cue.barrier.meet();
    await wait(context, cue.delaySeconds);

    recording = startRecording(stage.clock, history, viewTwins, traceFile);
    const scene = { ...context, ...cue, sides, recording };
    for (const step of story.steps) await takeStep(scene, step);
    await waitForEnd(scene);
    return {
      traceFile,
      faults: [...judgeEnd(recording.now()), ...judgeSamples(recording.samples)],
    };
  } catch (error) {
    return { traceFile, faults: [{ rule: UNPLAYED, message: String(error) }] };
  } finally {
    recording?.stop();
    cue.barrier.leave();
    if (!options.keep) await Promise.allSettled(sides.map((it) => tearDownSide(it, history[0])));
  }
}

async function takeStep(scene: Scene, step: Step): Promise<unknown> {
  const { stage, recording, barrier } = scene;
  const { state, trace } = recording;
  switch (step.kind) {
    case 'wait':
      return await wait(scene, step.seconds);
    case 'rest':
      return await waitUntilSteady(scene, 70, () => isResting(recording.now().ours));
    case 'action':
      trace(`>>> ${step.text}`);
      state.history = commitStep(state.history, step);
      return await actOnBoth(scene, step);
    case 'outage': {
      trace(`>>> ${step.text}`);
      // Treat the component as down (0 replicas) both while it stops and while it starts.
      state.facts = noteOutage(state.facts, step.verb, '0');
      await barrier.meet(() => causeOutage(stage.kube, step.verb, step.argument));
      state.facts = noteOutage(state.facts, step.verb, step.argument);
      return trace(`>>> ${step.text} is done`);
    }
  }
}

async function actOnBoth({ sides, recording }: Scene, action: Action): Promise<void> {
  const { state, trace } = recording;
  state.facts = noteAction(state.facts, action, recording.now());
  const actOn = async (side: Side) => {
    const refusal = await act(side, action, state.history[0]);
    if (refusal) trace(`refused in ${side.namespace}: ${refusal}`);
  };
  await Promise.all(sides.map(actOn));
  state.facts = noteActionDone(state.facts, recording.seconds());
}

function isResting({ replicas, policy }: View): boolean {
  return replicas === 0 || policy?.phase !== 'Progressing';
}

async function waitForStart(context: Context, viewTwins: () => Twins, git: Commit) {
  if (!isGood(git)) return;
  const isUp = () => {
    const { ours, plain } = viewTwins();
    const isAdopted = (ours.policy !== null && isResting(ours)) || git.reads === 'nothing';
    return isAdopted && [ours, plain].every((it) => hasArrived(it, git) && it.isRolledOut);
  };
  if (await waitUntilSteady(context, 180, isUp)) return;
  throw new Error(`the twins did not start. We have ${describeView(viewTwins().ours)}`);
}

/**
 * If the operator is busy, the first pods may start unprotected, and few rules would apply to them.
 * Deletes such pods so that they are created again, and returns whether there were any.
 */
async function deleteEarlyPods(stage: Stage, namespace: string, git: Commit): Promise<boolean> {
  if (mustKeepItsPods(git) || git.reads === 'nothing') return false;
  const early = stage.view(namespace).pods.filter(({ isManaged }) => !isManaged);
  for (const { name } of early) await stage.kube.remove(pathOf(PODS, { namespace, name }));
  return early.length > 0;
}

/** Waits until the end is right, or until no pod has changed for too long. */
async function waitForEnd(scene: Scene): Promise<void> {
  const { wedgeSeconds } = scene.options;
  let last = { pods: '', at: 0 };
  await waitUntilSteady(scene, 3 * wedgeSeconds, () => {
    const sample = scene.recording.now();
    const { ours, plain, git, at } = sample;
    const pods = [...ours.pods, ...plain.pods]
      .map((it) => `${it.uid} ${it.isReady} ${it.isDetached}`)
      .join();
    if (pods !== last.pods) last = { pods, at };
    const quietSeconds = at - last.at;
    if (quietSeconds > wedgeSeconds) return true;

    const areBothDone = [ours, plain].every((it) => runsTemplate(it, git) && it.isRolledOut);
    const isOursDone = hasArrived(ours, git) && ours.isRolledOut;
    const isFinal = isOursDone || (areBothDone && isResting(ours)) || quietSeconds > STUCK_SECONDS;
    return isFinal && judgeEnd(sample).length === 0;
  });
}

/** False if `isDone` has not held for STEADY_SECONDS within the time. */
async function waitUntilSteady(context: Context, maxSeconds: number, isDone: () => boolean) {
  const { seconds } = context.stage.clock;
  const endsAt = seconds() + maxSeconds;
  let lastNotDoneAt = seconds();
  while (lastNotDoneAt < endsAt) {
    await sleep(SAMPLE_MS, null, { signal: context.signal });
    if (!isDone()) lastNotDoneAt = seconds();
    if (seconds() - lastNotDoneAt >= STEADY_SECONDS) return true;
  }
  return false;
}

async function wait({ stage: { clock }, signal }: Context, seconds: number): Promise<void> {
  const endsAt = clock.seconds() + seconds;
  while (clock.seconds() < endsAt) await sleep(SAMPLE_MS, null, { signal });
}
