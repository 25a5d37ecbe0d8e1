/**
 * Plays one story (test case) of `make suite NAME=twin`. It applies each step to the same workload
 * in a protected namespace (`ours`) and in an unprotected one (`plain`), and judges the recorded
 * samples. README.md explains the steps, and the "sham" pods that run without a kubelet.
 */

import { appendFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { PODS, pathOf } from '../../../lib/kube/client.ts';
import type { Barrier } from './barrier.ts';
import { hasArrived, isRefusedForGood, judgeEnd, runsTemplate } from './judge/end.ts';
import {
  type Facts,
  type Moment,
  noteAction,
  noteOutage,
  noteRefusal,
  noteStalledDelete,
  noteStepDone,
  type Sample,
} from './judge/facts.ts';
import { followsLogins, noteMigration, notePipeline, noteWrite } from './judge/harms.ts';
import { type Fault, judgeSamples } from './judge/rules.ts';
import { describeView, type Twins, type View } from './judge/view.ts';
import { hasRealPods, type Options } from './options.ts';
import { type Recording, SAMPLE_MS, startRecording } from './recording.ts';
import { causeOutage } from './stage/outages.ts';
import {
  act,
  awaitVerdict,
  isPipelineGreen,
  refuseWrites,
  type Side,
  setUpSide,
  tearDownSide,
} from './stage/side.ts';
import type { Stage } from './stage/stage.ts';
import { STALL_SECONDS, stallRequest } from './stage/stall.ts';
import { beginHistory, type Commit, commitStep, isGood, listHeads } from './story/commits.ts';
import { listWorkloads, mustKeepItsPods } from './story/shape.ts';
import { type Action, formatStory, type Step, type Story } from './story/story.ts';

export type Context = {
  readonly stage: Stage;
  readonly options: Options;
  readonly signal: AbortSignal;
  /** Gets the samples of each workload whose story was played to its end. */
  readonly onSamples?: (samples: readonly Sample[], story: Story) => void;
};

/** The story begins `delaySeconds` after all stories of the barrier are set up. */
export type Cue = { readonly barrier: Barrier; readonly delaySeconds: number };

export type Outcome = { readonly faults: readonly Fault[]; readonly traceFile: string };

/** The rule that a story breaks if it could not be played to its end. */
export const UNPLAYED = 'unplayed';

/** Each workload has its own recording, and is judged by itself. */
type Scene = Context &
  Cue & {
    readonly sides: readonly Side[];
    readonly recordings: readonly Recording[];
    readonly lastRestart: { endedAt: number };
  };

/** A steady state must outlast the 2 s for which the operator waits before it acts on a change. */
const STEADY_SECONDS = 4;
/** Longer than the backoff of a sham pod, after which a crashing twin may recover. */
const STUCK_SECONDS = 40;
/** For this long, Auto waits for the canary to read a file. No pod changes meanwhile. */
const AUTO_READ_SECONDS = 70;
/** A hold lasts this long without a successful reconcile. The operator counts real time. */
const LEASE_MS = 600_000;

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
  const workloads = listWorkloads(story.shape);
  const viewTwins = (workload: string) => ({
    ours: stage.view(name, workload),
    plain: stage.view(`${name}-plain`, workload),
    others: workloads.filter((it) => it !== workload).map((it) => stage.view(name, it)),
  });
  const viewAll = () => workloads.map(viewTwins);
  let history = beginHistory(story);
  let recordings: readonly Recording[] = [];
  try {
    signal.throwIfAborted();
    appendFileSync(traceFile, `${formatStory(story)}\n`);
    if (!isSham) for (const { image } of listHeads(story)) await stage.loadImage(image);
    await Promise.all(sides.map((side) => setUpSide(side, history[0])));
    await waitForStart(context, viewAll, history[0]);
    if (await deleteEarlyPods(stage, name, history[0]))
      await waitForStart(context, viewAll, history[0]);
    await cue.barrier.meet();
    await wait(context, cue.delaySeconds);

    recordings = workloads.map((it) => {
      const prefix = workloads.length > 1 ? it.padEnd(7) : '';
      return startRecording(stage.clock, history, () => viewTwins(it), traceFile, prefix);
    });
    const scene = { ...context, ...cue, sides, recordings, lastRestart: { endedAt: 0 } };
    for (const step of story.steps) {
      history = commitStep(history, step);
      for (const { state } of recordings) state.history = history;
      await takeStep(scene, step, history[0]);
    }
    await waitForEnd(scene, history[0]);
    for (const { samples } of recordings) context.onSamples?.(samples, story);
    const faults = recordings.flatMap((it) => [...judgeEnd(it.now()), ...judgeSamples(it.samples)]);
    return { traceFile, faults };
  } catch (error) {
    return { traceFile, faults: [{ rule: UNPLAYED, message: String(error) }] };
  } finally {
    for (const { stop } of recordings) stop();
    cue.barrier.leave();
    if (!options.keep) await Promise.allSettled(sides.map((it) => tearDownSide(it, history[0])));
  }
}

async function takeStep(scene: Scene, step: Step, git: Commit): Promise<unknown> {
  const { stage, sides, recordings, barrier, signal } = scene;
  switch (step.kind) {
    case 'wait':
      return await wait(scene, step.seconds);
    case 'rest':
      return await waitUntilSteady(scene, 70 + secondsForReads(git), () =>
        recordings.every((it) => isResting(it.now().ours)),
      );
    case 'lease':
      return await sleep(LEASE_MS, null, { signal });
    case 'write':
      await waitForRollout(scene, { awaitsBake: true });
      trace(scene, `>>> ${step.text}`);
      return note(scene, noteWrite);
    case 'migrate':
      // A pipeline does not wait for our last bake.
      await waitForRollout(scene, { awaitsBake: false });
      trace(scene, `>>> ${step.text}`);
      return note(scene, noteMigration);
    case 'rollout-status':
      return await endPipeline(scene, git);
    case 'reload-wait':
      return await noteVerdict(scene, git);
    case 'refusal':
      trace(scene, `>>> ${step.text}`);
      note(scene, (facts, { at }) => noteRefusal(facts, step.write, at));
      return await Promise.all(sides.map((side) => refuseWrites(side, step.write)));
    case 'stall':
      for (const { namespace } of sides.filter(({ isProtected }) => isProtected))
        await stallRequest(stage.kube, namespace, step.request);
      if (step.request === 'delete')
        note(scene, (facts, { at }) => noteStalledDelete(facts, at + STALL_SECONDS));
      return trace(scene, `>>> ${step.text}`);
    case 'action':
      trace(scene, `>>> ${step.text}`);
      return await actOnBoth(scene, step, git);
    case 'outage': {
      trace(scene, `>>> ${step.text}`);
      // Treat the component as down (0 replicas) both while it stops and while it starts.
      note(scene, (facts) => noteOutage(facts, step.verb, '0'));
      await barrier.meet(() => causeOutage(stage.kube, step.verb, step.argument));
      note(scene, (facts, { at }) => noteStepDone(noteOutage(facts, step.verb, step.argument), at));
      return trace(scene, `>>> ${step.text} is done`);
    }
  }
}

async function actOnBoth(scene: Scene, action: Action, git: Commit): Promise<void> {
  const isRestart = action.verb === 'restart';
  if (isRestart) await waitForNextSecond(scene.lastRestart.endedAt);
  note(scene, (facts, moment) => noteAction(facts, action, moment));
  const actOn = async (side: Side) => {
    const refusal = await act(side, action, git);
    if (refusal) trace(scene, `refused in ${side.namespace}: ${refusal}`);
  };
  await Promise.all(scene.sides.map(actOn));
  if (isRestart) scene.lastRestart.endedAt = Date.now();
  note(scene, (facts, { at }) => noteStepDone(facts, at));
}

/** Waits until both sides run Git's template on all pods, and nothing else. */
async function waitForRollout(scene: Scene, { awaitsBake }: { awaitsBake: boolean }) {
  const isRolledOut = ({ ours, plain, git }: Sample) =>
    (!awaitsBake || isResting(ours)) &&
    [ours, plain].every((it) => it.isRolledOut && runsTemplate(it, git));
  const areAllRolledOut = () => scene.recordings.every(({ now }) => isRolledOut(now()));
  if (!(await waitUntilSteady(scene, 180, areAllRolledOut, awaitsBake ? STEADY_SECONDS : 0)))
    throw new Error('kubectl rollout status does not end');
}

async function endPipeline(scene: Scene, git: Commit): Promise<void> {
  const [isOursGreen = false, isPlainGreen = false] = await Promise.all(
    scene.sides.map((side) => isPipelineGreen(side, git)),
  );
  const [ours, plain] = [isOursGreen, isPlainGreen].map((it) => (it ? 'green' : 'red'));
  trace(scene, `>>> rollout-status: ours is ${ours}, and plain is ${plain}`);
  note(scene, (facts) => notePipeline(facts, git, { isOursGreen, isPlainGreen }));
}

async function noteVerdict(scene: Scene, git: Commit): Promise<void> {
  for (const side of scene.sides.filter(({ isProtected }) => isProtected)) {
    const { exitCode, output } = await awaitVerdict(side, git, scene.signal);
    trace(scene, `>>> reload-wait: exit code ${exitCode}: ${output}`);
    const ofFirstWorkload = { ...scene, recordings: scene.recordings.slice(0, 1) };
    note(ofFirstWorkload, (facts) => ({ ...facts, waitExitCode: exitCode }));
  }
  // The next action ends the verdict, so the rules need samples before it.
  await wait(scene, STEADY_SECONDS);
}

function secondsForReads({ auto }: Commit): number {
  return auto > 0 ? AUTO_READ_SECONDS : 0;
}

/** kubectl refuses a second restart in the same second, and that could hit only one side. */
async function waitForNextSecond(after: number): Promise<void> {
  const remainingMs = (Math.floor(after / 1000) + 1) * 1000 - Date.now();
  if (remainingMs > 0) await sleep(remainingMs);
}

/** Also takes a sample, so that even the shortest step has one. */
function note({ recordings }: Scene, update: (facts: Facts, moment: Moment) => Facts): void {
  for (const { state, now, takeSample } of recordings) {
    state.facts = update(state.facts, now());
    takeSample();
  }
}

function trace({ recordings }: Scene, line: string): void {
  recordings[0]?.trace(line);
}

function isResting({ replicas, policy }: View): boolean {
  return replicas === 0 || policy?.phase !== 'Progressing';
}

async function waitForStart(context: Context, viewAll: () => readonly Twins[], git: Commit) {
  if (!isGood(git)) return;
  const isUp = ({ ours, plain }: Twins) => {
    const isAdopted = (ours.policy !== null && isResting(ours)) || git.reads === 'nothing';
    const serves = (it: View) => hasArrived(it, git) && it.isRolledOut && followsLogins(it, git);
    return isAdopted && [ours, plain].every(serves);
  };
  if (await waitUntilSteady(context, 180, () => viewAll().every(isUp))) return;
  const views = viewAll().map(({ ours }) => describeView(ours));
  throw new Error(`the twins did not start. We have ${views.join(' and ')}`);
}

/**
 * If the operator is busy, the first pods may start unprotected, and few rules would apply to them.
 * Deletes such pods so that they are created again, and returns whether there were any.
 */
async function deleteEarlyPods(stage: Stage, namespace: string, git: Commit): Promise<boolean> {
  if (mustKeepItsPods(git) || git.reads === 'nothing' || git.memory > 0) return false;
  const early = listWorkloads(git)
    .flatMap((name) => stage.view(namespace, name).pods)
    .filter(({ isManaged }) => !isManaged);
  for (const { name } of early) await stage.kube.remove(pathOf(PODS, { namespace, name }));
  return early.length > 0;
}

/** Waits until the end is right, or until no pod has changed for too long. */
async function waitForEnd(scene: Scene, git: Commit): Promise<void> {
  const wedgeSeconds = scene.options.wedgeSeconds + secondsForReads(git);
  let last = { pods: '', at: scene.stage.clock.seconds() };
  await waitUntilSteady(scene, 3 * wedgeSeconds, () => {
    const samples = scene.recordings.map(({ now }) => now());
    const at = scene.stage.clock.seconds();
    const pods = samples
      .flatMap(({ ours, plain }) => [...ours.pods, ...plain.pods])
      .map((it) => `${it.uid} ${it.isReady} ${it.isDetached} ${it.login}`)
      .join();
    if (pods !== last.pods) last = { pods, at };
    const quietSeconds = at - last.at;
    if (quietSeconds > wedgeSeconds) return true;
    const isFinal = samples.every(isFinished) || quietSeconds > STUCK_SECONDS;
    return isFinal && samples.flatMap(judgeEnd).length === 0;
  });
}

function isFinished(sample: Sample): boolean {
  const { ours, plain, git } = sample;
  const isRolledOut = (view: View) => runsTemplate(view, git) && view.isRolledOut;
  if (hasArrived(ours, git) && ours.isRolledOut) return true;
  if (isRefusedForGood(sample)) return isRolledOut(plain);
  return isRolledOut(ours) && isRolledOut(plain) && isResting(ours);
}

/** False if `isDone` has not held for `steadySeconds` within the time. */
async function waitUntilSteady(
  context: Context,
  maxSeconds: number,
  isDone: () => boolean,
  steadySeconds = STEADY_SECONDS,
) {
  const { seconds } = context.stage.clock;
  const endsAt = seconds() + maxSeconds;
  let lastNotDoneAt = seconds();
  while (lastNotDoneAt < endsAt) {
    await sleep(SAMPLE_MS, null, { signal: context.signal });
    if (!isDone()) lastNotDoneAt = seconds();
    else if (seconds() - lastNotDoneAt >= steadySeconds) return true;
  }
  return false;
}

async function wait({ stage: { clock }, signal }: Context, seconds: number): Promise<void> {
  const endsAt = clock.seconds() + seconds;
  while (clock.seconds() < endsAt) await sleep(SAMPLE_MS, null, { signal });
}
