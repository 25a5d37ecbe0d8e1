/**
 * `make suite NAME=twin` plays a story (a test case) on a protected workload and on an unprotected
 * twin. These tests give its rules handwritten samples. rules.ts has the rules that must always
 * hold, each with a tolerance in seconds, and end.ts has those for the final state.
 *
 * - A story is `shape : steps`, such as `replicas=1 : edit`. ../README.md lists the words.
 * - The pods are written as `ours | plain`: the protected workload, and then its twin.
 * - A pod is `image/config`, and starts as `v0/v0`. `!` means not Ready, `~` means detached, and
 *   `*` means that it has neither pin nor sidecar. A third part is its answer to the login.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { beginHistory, type Commit, commitStep } from '../story/commits.ts';
import { mustKeepItsPods } from '../story/shape.ts';
import { parseStory } from '../story/story.ts';
import { createTally } from './armed.ts';
import { judgeEnd } from './end.ts';
import {
  beginFacts,
  type Moment,
  noteAction,
  noteMoment,
  noteOutage,
  noteRefusal,
  noteStalledDelete,
  noteStepDone,
  type Sample,
} from './facts.ts';
import { noteMigration, notePipeline, noteWrite } from './harms.ts';
import { judgeSamples } from './rules.ts';
import type { PodView, View } from './view.ts';

/** Parses a pod such as `v1/bad1!`. */
function aPod(text: string): PodView {
  const [image = '', value = '', answer] = text.split(/[/!~*]/);
  const login = answer === 'accepted' || answer === 'denied' ? answer : null;
  const [isReady, isDetached, isManaged] = [
    !text.includes('!'),
    text.includes('~'),
    !text.includes('*'),
  ];
  return { name: text, uid: text, image, value, isReady, isDetached, isManaged, login };
}

function aView(text: string, replicas: number): View {
  const pods = text.split(' ').filter(Boolean).map(aPod);
  return { pods, replicas, sets: [], setWrites: 0, isRolledOut: true, policy: null };
}

/** All pods serve the commit, and the policy is Healthy. */
function aRecovery(git: Commit, at: number): Moment {
  const view = aView(`${git.image}/${git.value} `.repeat(git.replicas), git.replicas);
  return { at, git, ours: { ...view, policy: HEALTHY }, plain: view, others: [] };
}

/**
 * Builds the sample after the story `text`. The initial pods serve during all its steps, and then
 * the two workloads have `pods`. `more` overrides fields of the protected side. At a step `rest`,
 * the workload has recovered.
 */
function aSample(text: string, pods: string, more: Partial<View> = {}): Sample {
  const story = parseStory(text);
  const firstPod = mustKeepItsPods(story.shape) ? 'v0/v0* ' : 'v0/v0 ';
  let history = beginHistory(story);
  let at = 0;
  const atRest = () => {
    const [git] = history;
    const view = aView(firstPod.repeat(git.replicas), git.replicas);
    return { at, git, ours: view, plain: view, others: [] };
  };
  let facts = noteMoment(beginFacts(history[0]), atRest());
  for (const step of story.steps) {
    history = commitStep(history, step);
    if (step.kind === 'rest') at += 10;
    if (step.kind === 'action') facts = noteStepDone(noteAction(facts, step, atRest()), at);
    if (step.kind === 'migrate') facts = noteMigration(facts, atRest());
    if (step.kind === 'outage') facts = noteOutage(facts, step.verb, step.argument);
    if (step.kind === 'refusal') facts = noteRefusal(facts, step.write, 0);
    facts = noteMoment(facts, step.kind === 'rest' ? aRecovery(history[0], at) : atRest());
  }
  const [git] = history;
  const [ours = '', plain = ''] = pods.split('|');
  return {
    ...facts,
    at: 0,
    git,
    others: [],
    ours: { ...aView(ours, git.replicas), ...more },
    plain: aView(plain, git.replicas),
  };
}

const brokenAfter = (seconds: number, sample: Sample) =>
  judgeSamples([sample, { ...sample, at: seconds }])
    .map(({ rule }) => rule)
    .join();
const brokenAtEnd = (sample: Sample) =>
  judgeEnd(sample)
    .map(({ rule }) => rule)
    .join();

const HEALTHY = { phase: 'Healthy', reason: '', message: '', isReady: true, isProtected: true };

// Each row: a story, the pods after it, how long they stay that way, and the broken rule, if any.
for (const [story, pods, seconds, rule] of [
  ['replicas=1 : edit', 'v0/v1! | v0/v0', 2, 'capacity'],
  ['replicas=1 : delete=oldest', 'v0/v0! | v0/v0', 12, ''],
  ['replicas=1 : delete=oldest', 'v0/v0! | v0/v0', 13, 'capacity'],
  ['replicas=2 : bad-edit webhook=0', 'v0/bad1* v0/v0 | v0/v0 v0/v0', 2, ''],
  ['replicas=2 : bad-edit webhook=0', 'v0/bad1* v0/bad1* | v0/v0 v0/v0', 2, 'blast'],
  ['replicas=1 : bad-image', 'bad1/v0! | bad1/v0!', 100, ''],
  ['replicas=2 strategy=surge0 : edit', 'v0/v0 | v0/v0 v0/v0', 90, ''],
  ['replicas=2 strategy=surge0 : edit', 'v0/v0 | v0/v0 v0/v0', 91, 'capacity'],
  [': bad-edit', 'v0/bad1 v0/bad1! |', 2, 'blast'],
  [': bad-edit replace', 'v0/bad1 v0/bad1 |', 2, ''],
  [': unlabel bad-release', 'v0/bad1 v0/bad1 |', 2, ''],
  [': webhook=0 bad-release', 'v0/bad1 v0/bad1 |', 2, ''],
  [': operator=0 bad-edit', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  [': operator=0 bad-release', 'v0/bad1 v0/bad1 |', 2, ''],
  [': release+image bad-edit operator=0', 'v0/bad2 v0/bad2 |', 2, ''],
  [': webhook=0 rest bad-edit', 'v0/bad1 v0/bad1 v0/v0 |', 2, ''],
  [': webhook=0 webhook=2 rest bad-edit', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  [': unlabel label rest bad-edit', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  [': bad-edit replace revert rest bad-edit', 'v0/bad3 v0/bad3 |', 2, 'blast'],
  [': bad-edit replace revert rest again', 'v0/bad1 v0/bad1 |', 2, ''],
  [': bad-image revert bad-edit', 'v0/bad3 v0/bad3 |', 2, 'blast'],
  [': bad-image bad-edit', 'bad1/bad2! bad1/bad2! |', 2, 'blast'],
  ['replicas=2 strategy=both1 : bad-image bad-edit', 'bad1/bad2! bad1/bad2! |', 2, ''],
  ['strategy=Recreate : bad-edit', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  ['strategy=Recreate : bad-release', 'v0/bad1 v0/bad1 |', 2, ''],
  [': refuse=all bad-edit', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  [': refuse=all bad-edit', 'v0/bad1 |', 61, ''],
  [': refuse=all bad-edit allow', 'v0/bad1 |', 61, 'rollback'],
  [': refuse=status bad-release', 'v0/bad1 v0/bad1 |', 2, ''],
  [': refuse=copies bad-release', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  [': refuse=deletes edit', 'v0/v0~ v0/v0~ |', 11, 'surge'],
  [': refuse=status scale=0', 'v0/v0~ |', 16, 'zero'],
  [': refuse=all scale=0', 'v0/v0~ |', 16, ''],
  ['kind=StatefulSet : release+image', 'v0/v0! |', 1, 'restart'],
  [': pause edit', 'v0/v1 |', 1, 'pause'],
  [': pause edit resume', 'v0/v1 |', 1, ''],
  [': release+image rest undo', 'v0/v0 | v0/v1', 2, 'undo'],
  [': release+image undo', 'v1/v1 | v0/v1', 21, 'undo'],
  [': bad-edit revert rest again', 'v0/v0 |', 21, 'repeat'],
  [': bad-edit revert rest again revert rest again', 'v0/v0 |', 21, ''],
  [': bad-edit', 'v0/bad1 |', 61, 'rollback'],
  [': scale=0', 'v0/v0~ |', 16, 'zero'],
  [': scale=0 image scale=2', 'v0/v0 | v1/v0', 1, 'revival'],
  [': scale=0 scale=2 image', 'v0/v0 | v1/v0', 1, ''],
  [': edit edit+replace', 'v0/v1 |', 2, 'inheritance'],
  [': edit edit+replace', 'v0/v0 v0/v2 |', 2, ''],
  ['strategy=Recreate : image', 'v0/v0 v1/v0 | v1/v0', 2, 'overlap'],
  ['replicas=1 : release', 'v0/v0 v0/v1 | v0/v1', 9, 'twice'],
  ['replicas=1 : release', 'v0/v0 v0/v1 | v0/v0 v0/v1', 9, ''],
  ['replicas=1 hpa=1 : release', 'v0/v0 v0/v1 | v0/v1', 9, ''],
  ['replicas=1 minReady=5 : edit', 'v0/v0~ v0/v1 | v0/v0', 9, ''],
  ['replicas=1 claim=1 : edit', 'v0/v1* | v0/v0', 1, 'restart'],
  ['replicas=1 claim=1 : edit', 'v0/v0* | v0/v0', 1, ''],
  ['replicas=1 claim=1 : edit restart', 'v0/v1* | v0/v1', 1, ''],
  [': release+picky-image', 'picky-v1/v0! |', 21, 'mismatch'],
  ['kind=StatefulSet : edit', 'v0/v1 |', 1, 'restart'],
  ['kind=StatefulSet asks=1 : edit', 'v0/v1 |', 1, ''],
  ['kind=StatefulSet : bad-release', 'v0/bad1 v0/bad1 |', 2, ''],
  ['kind=StatefulSet reads=env : bad-release', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  ['kind=StatefulSet asks=1 : bad-release', 'v0/bad1 v0/bad1 |', 2, 'blast'],
  ['login=1 : revoke', 'v0/v0/accepted |', 2, 'login'],
  ['login=1 : revoke-all', 'v0/v0/accepted |', 2, 'login'],
  ['login=1 : revoke', 'v0/v0/denied |', 2, ''],
  ['login=1 : revoke delete=oldest', 'v0/v0/accepted |', 2, ''],
  [': release+image migrate crash', 'v1/v1! v0/v0! | v1/v1!', 1, 'migration'],
  [': release+image migrate crash', 'v1/v1! | v1/v1!', 100, ''],
  [': release+image crash', 'v1/v1! v0/v0! | v1/v1!', 1, ''],
  [': release+image migrate bad-release+image', 'v0/v0 |', 1, 'migration'],
  [': release+image migrate bad-release+image', 'v1/v1 |', 1, ''],
  [': release+image migrate revert', 'v0/v0 |', 1, ''],
  [': release+image migrate undo', 'v0/v1 | v0/v1', 1, ''],
] as const)
  test(`"${story}" with [${pods}] for ${seconds} s breaks ${rule || 'no rule'}`, () =>
    assert.equal(brokenAfter(seconds, aSample(story, pods)), rule));

// Each row: the shape, the step after the write, the pods that are left, and the broken rule.
for (const [shape, step, pods, rule] of [
  ['kind=StatefulSet', 'scale=2', 'v0/a v0/new | v0/x v0/y', 'data'],
  ['kind=StatefulSet', 'delete=oldest', 'v0/b v0/new | v0/y v0/new', ''],
  ['kind=StatefulSet', 'edit', 'v0/a v0/new | v0/x v0/y', 'restart,data'],
  ['kind=StatefulSet', 'restart', 'v0/a v0/new | v0/x v0/y', ''],
  ['kind=StatefulSet asks=1', 'edit', 'v0/a v0/new | v0/x v0/y', ''],
  ['kind=Deployment', 'edit', 'v0/a v0/new | v0/x v0/y', ''],
] as const)
  test(`"${shape} : write ${step}" with [${pods}] breaks ${rule || 'no rule'}`, () => {
    const before = aSample(`${shape} replicas=2 :`, 'v0/a v0/b | v0/x v0/y');
    const [action] = parseStory(`: ${step}`).steps;
    assert.ok(action?.kind === 'action');
    const facts = noteAction(noteWrite(before, before), action, before);
    const { ours, plain } = aSample('replicas=2 :', pods);
    assert.equal(brokenAfter(6, { ...before, ...facts, ours, plain }), rule);
  });

// Each run is `ours/plain`.
for (const [commit, runs, rule] of [
  ['bad-edit', 'red/red red/red', ''],
  ['bad-edit', 'red/red green/red', 'rerun'],
  ['bad-edit', 'green/red red/red', 'pipeline'],
  ['bad-edit', 'red/green red/green', ''],
  ['edit', 'green/red green/red', ''],
] as const)
  test(`the pipelines [${runs}] after "${commit}" break ${rule || 'no rule'}`, () => {
    let sample = aSample(`: ${commit}`, '|');
    for (const run of runs.split(' ')) {
      const result = { isOursGreen: run.startsWith('green'), isPlainGreen: run.endsWith('green') };
      sample = notePipeline(sample, sample.git, result);
    }
    assert.equal(brokenAfter(1, sample), rule);
  });

// Each row: a story, the pods after it, the exit code of `wait`, and the broken rules.
for (const [story, pods, waitExitCode, rule] of [
  ['auto=1 : edit', 'v0/v1 v0/v1', 0, ''],
  ['auto=1 : edit', 'v0/v1 v0/v0', 0, 'verdict'],
  ['auto=1 : edit', 'v0/v1 v0/v1', 3, 'auto,auto'],
  ['auto=1 : edit', 'v0/v0 v0/v0', 8, 'auto,auto'],
  ['auto=1 : edit', 'v0/v0 v0/v0', 6, 'auto'],
  ['auto=1 quota=3 : edit', 'v0/v0 v0/v0', 6, ''],
  ['auto=1 quota=3 : edit', 'v0/v0 v0/v0', 8, 'auto'],
  ['auto=1 : bad-edit', 'v0/v0 v0/v0', 1, ''],
  ['auto=1 : bad-edit', 'v0/v0 v0/v0', 3, 'auto'],
  ['auto=1 : bad-edit', 'v0/v0 v0/v0', 0, 'verdict'],
  ['auto=1 kind=StatefulSet : edit', 'v0/v0* v0/v0*', 8, ''],
  ['auto=1 kind=StatefulSet : edit', 'v0/v0* v0/v0*', 0, 'verdict'],
  ['policy=sidecar : edit', 'v0/v1 v0/v1', 3, ''],
] as const)
  test(`"${story}" with [${pods}] and the exit code ${waitExitCode} breaks ${rule || 'no rule'}`, () =>
    assert.equal(brokenAfter(3, { ...aSample(story, `${pods} |`), waitExitCode }), rule));

for (const [story, kept, rule] of [
  ['auto=1 watches=1 : edit', 2, ''],
  ['auto=1 watches=1 : edit', 1, 'auto'],
  ['auto=1 watches=1 : release', 0, ''],
  ['auto=1 watches=1 : edit delete=oldest', 1, ''],
  ['auto=1 : edit', 0, ''],
] as const)
  test(`"${story}" that keeps ${kept} of 3 pods breaks ${rule || 'no rule'}`, () => {
    const podsBefore = ['v0/a', 'v0/b', 'v0/c'];
    const sample = aSample(story, `${podsBefore.slice(0, kept).join(' ')} |`);
    assert.equal(brokenAfter(1, { ...sample, podsBefore }), rule);
  });

test('bad config may stay only on a new image that has been fully available', () => {
  const brokenWith = (story: string, pods: string) => {
    const sample = aSample(story, `${pods} |`);
    return brokenAfter(61, { ...sample, ...noteMoment(sample, sample) });
  };
  assert.equal(brokenWith('replicas=1 : bad-release+image', 'v1/bad1'), '');
  assert.equal(brokenWith('replicas=1 : bad-release', 'v0/bad1'), 'rollback');
  assert.equal(brokenWith('replicas=2 : bad-release+image', 'v0/v0 v1/bad1'), 'rollback');
  assert.equal(brokenWith('replicas=2 : bad-release+image', 'v1/bad1 v1/bad1'), 'blast');
});

for (const [commit, pod, step, pods, seconds, rule] of [
  ['bad-release+image', 'v1/bad1', 'scale=2', 'v1/bad1 v1/bad1', 2, ''],
  ['bad-release+image', 'v1/bad1!', 'scale=2', 'v1/bad1 v1/bad1', 2, 'blast'],
  ['release+image', 'v1/v1', 'bad-edit', 'v1/bad2', 61, 'rollback'],
] as const)
  test(`"${step}" after "${commit}" has reached [${pod}] breaks ${rule || 'no rule'}`, () => {
    const before = aSample(`replicas=1 : ${commit}`, `${pod} |`);
    const { git, ours } = aSample(`replicas=1 : ${commit} ${step}`, `${pods} |`);
    const [action] = parseStory(`: ${step}`).steps;
    assert.ok(action?.kind === 'action');
    const facts = noteAction(noteMoment(before, before), action, { ...before, git });
    const after = { ...before, git, ours };
    const sample = { ...after, ...noteMoment(facts, after), git, ours };
    assert.equal(brokenAfter(seconds, sample), rule);
  });

test('Protected beside a pod that reads its ConfigMap directly breaks status', () =>
  assert.equal(
    brokenAfter(11, aSample('replicas=1 claim=1 :', 'v0/v0* |', { policy: HEALTHY })),
    'status',
  ));

test('a bad edit on one pod of each of two workloads breaks blast', () => {
  const sample = aSample('workloads=2 : bad-edit', 'v0/bad1 |');
  assert.equal(brokenAfter(2, { ...sample, others: [aView('v0/v0', 3)] }), '');
  assert.equal(brokenAfter(2, { ...sample, others: [aView('v0/bad1', 3)] }), 'blast');
});

test('an excused commit counts against the floor, unless pods were few or unhealthy', () => {
  const tally = createTally();
  for (const [story, pods] of [
    ['replicas=2 : bad-edit', 'v0/v0 v0/v0'],
    ['replicas=2 : unlabel bad-edit', 'v0/v0 v0/v0'],
    ['replicas=2 : bad-edit', 'v0/v0 v0/v0!'],
    ['replicas=1 : bad-edit', 'v0/v0'],
  ] as const)
    tally.add([aSample(':', pods), aSample(story, pods), aSample(story, pods)]);
  assert.match(tally.belowFloor()[0] ?? '', /^one pod, at a bad commit.* 1 of 2 times/);
});

test('a limit after a bad commit is named, and fails the seeds although rare rules do not', () => {
  const tally = createTally();
  const stories = [':', ': bad-edit', ': bad-edit replace'];
  tally.add(stories.map((story) => aSample(story, 'v0/v0 v0/v0 v0/v0')));
  assert.equal(tally.describeBadCommits(), '1 bad commits, 1 excused later (no pods)');
  assert.match(tally.commonBelowFloor().join(), /until the next config: armed 0 of 1/);
  assert.doesNotMatch(tally.commonBelowFloor().join(), /pause/);
  assert.match(tally.belowFloor().join(), /pause/);
});

test('a rule has its floor in the seeds once it has applied to 20 workloads', () => {
  const tally = createTally();
  const isBelowAfterEach = Array.from({ length: 20 }, () => {
    tally.add([aSample(': unlabel bad-edit', 'v0/v0')]);
    return tally.commonBelowFloor().some((line) => line.startsWith('blast'));
  });
  assert.equal(isBelowAfterEach.indexOf(true), 19);
});

test('short breaches of a rule do not add up', () => {
  const [bad, good] = [aSample(': scale=0', 'v0/v0 |'), aSample(': scale=0', '|')];
  const samples = [bad, bad, good, bad, bad].map((it, index) => ({ ...it, at: index * 10 }));
  assert.deepEqual(judgeSamples(samples), []);
});

for (const [story, rule] of [
  ['replicas=1 : edit', 'status'],
  ['replicas=1 : operator=0 edit', ''],
  ['replicas=1 : operator=0 edit operator=2', 'status'],
] as const)
  test(`Ready and Protected on the first config after "${story}" breaks ${rule || 'no rule'}`, () =>
    assert.equal(brokenAfter(11, aSample(story, 'v0/v0 |', { policy: HEALTHY })), rule));

for (const [story, pods, rule] of [
  ['replicas=1 : edit', 'v0/v1 | v0/v0', ''],
  ['replicas=1 : edit', 'v0/v0 | v0/v0', 'wedge'],
  ['replicas=2 auto=1 : edit', 'v0/v1 v0/v0 | v0/v0 v0/v0', 'wedge'],
  ['replicas=1 : refuse=all edit', 'v0/v0 | v0/v0', ''],
  ['replicas=1 : refuse=all edit allow', 'v0/v0 | v0/v0', 'wedge'],
  ['replicas=1 : refuse=all image', 'v0/v0 | v1/v0', 'wedge'],
  [': refuse=all scale=1', 'v0/v0 v0/v0 | v0/v0', 'wedge'],
  ['replicas=1 : unlabel label rest edit', 'v0/v0* | v0/v0', 'wedge'],
  ['replicas=1 : edit uninstall', 'v0/v0 | v0/v0', ''],
  ['replicas=1 : edit uninstall', 'v0/v0~ | v0/v0', 'wedge'],
  ['replicas=1 claim=1 : edit', 'v0/v0* | v0/v0', ''],
  ['replicas=1 claim=1 : release', 'v0/v0 | v0/v1', 'wedge'],
  ['replicas=1 claim=1 : image', 'v0/v0* | v1/v0', 'wedge'],
  ['replicas=1 : unlabel edit label', 'v0/v0* | v0/v0', ''],
  ['replicas=1 : unlabel edit label', 'v0/v0 | v0/v0', 'wedge'],
  ['replicas=1 quota=1 : image', 'v0/v0 | v0/v0', ''],
  ['replicas=1 quota=1 : image', '| v0/v0', 'wedge'],
  ['replicas=1 : webhook=0 bad-release revert', 'v0/bad1* | v0/v0', 'wedge'],
  ['replicas=1 kind=StatefulSet asks=1 : edit', 'v0/v0 | v0/v0', 'wedge'],
  ['replicas=2 kind=StatefulSet : edit', 'v0/v0* v0/v0* | v0/v0 v0/v0', ''],
  ['replicas=1 login=1 : revoke', 'v0/v0/denied | v0/v0/denied', ''],
  ['replicas=1 login=1 : revoke', 'v0/v0/accepted | v0/v0/denied', 'login'],
  ['replicas=1 login=1 : revoke-all', 'v0/v0/accepted | v0/v0/denied', 'login'],
  ['replicas=1 login=1 : revoke', 'v0/v0 | v0/v0/denied', 'login'],
  ['replicas=1 login=1 : revoke revert', 'v0/v0/denied | v0/v0/accepted', 'login'],
] as const)
  test(`"${story}" that ends with [${pods}] breaks ${rule || 'no rule'}`, () =>
    assert.equal(brokenAtEnd(aSample(story, pods)), rule));

for (const [steps, rule] of [
  ['delete=oldest edit', ''],
  ['delete=oldest release', 'wedge'],
  ['edit', 'wedge'],
] as const)
  test(`an edit that a quota blocks, and that the twin has after "${steps}", breaks ${rule || 'no rule'}`, () => {
    const policy = { ...HEALTHY, phase: 'Paused', message: 'exceeded quota' };
    const sample = aSample(`replicas=1 quota=1 : ${steps}`, 'v0/v0 | v0/v1', { policy });
    assert.equal(brokenAtEnd(sample), rule);
  });

/** A ReplicaSet after a finished rollout. */
const SET = { name: 'web-1', revision: 1, replicas: 1, desiredReplicas: 1, bound: 'rest.0' };
const CAUTIOUS = { ...HEALTHY, phase: 'Paused', reason: 'PodsMayBeOlder', isProtected: false };

// Each row: a description, our only pod, the rest of our final state, and the broken rule, if any.
for (const [what, pod, more, rule] of [
  ['a bound at rest', 'v0/v0', { sets: [SET], policy: HEALTHY }, ''],
  ['a hold', 'v0/v0', { sets: [{ ...SET, bound: '1' }] }, 'status'],
  ['a stale ReplicaSet', 'v0/v0', { sets: [{ ...SET, desiredReplicas: 2 }] }, 'wedge'],
  ['an unfinished workload', 'v0/v0', { isRolledOut: false }, 'wedge'],
  ['very many writes', 'v0/v0', { setWrites: 151 }, 'churn'],
  ['a Degraded policy', 'v0/v0', { policy: { ...HEALTHY, phase: 'Degraded' } }, 'status'],
  ['Protected, but no pin', 'v0/v0*', { policy: HEALTHY }, 'status'],
  ['doubt about a pod without a pin', 'v0/v0*', { policy: CAUTIOUS }, ''],
  ['doubt about a pinned pod', 'v0/v0', { policy: CAUTIOUS }, 'status'],
] as const)
  test(`an end with the right pods and ${what} breaks ${rule || 'no rule'}`, () =>
    assert.equal(brokenAtEnd(aSample('replicas=1 :', `${pod} | v0/v0`, more)), rule));

test('a pod that the story deletes in a rollout excuses one missing pod, for a while', () => {
  const sample = (pods: string) => ({
    ...aSample('replicas=2 : delete=newest', pods),
    unevenRemovals: 1,
  });
  assert.equal(brokenAfter(13, sample('v0/v0 | v0/v0 v0/v0')), '');
  assert.equal(brokenAfter(91, sample('v0/v0 | v0/v0 v0/v0')), 'capacity');
  assert.equal(brokenAfter(13, sample('| v0/v0 v0/v0')), 'capacity');
});

for (const [before, seconds, excused, why] of [
  ['unlabel', 1, 1, 'without the label, the controller is not held'],
  ['unlabel', 8, 0, 'the delete has arrived by then'],
  ['edit', 1, 0, 'with the label, the webhook holds the controller'],
] as const)
  test(`a template ${seconds} s after our stalled delete excuses ${excused} pods: ${why}`, () => {
    const pods = 'v0/v0 v0/v0 v0/v0';
    const sample = aSample(`kind=DaemonSet : ${before}`, `${pods} | ${pods}`);
    const [restart] = parseStory(': restart').steps;
    assert.ok(restart?.kind === 'action');
    const moment = { ...sample, at: 100 + seconds };
    const facts = noteAction(noteStalledDelete(sample, 107), restart, moment);
    assert.equal(noteMoment(facts, moment).unevenRemovals, excused);
    assert.equal(noteMoment(facts, { ...moment, at: 120 }).unevenRemovals, 0);
  });

test('a pod that was pinned just before an edit is excused only if it must not be replaced', () => {
  const sample = (shape: string, podsPinnedEarly: readonly string[]) => ({
    ...aSample(`replicas=1 reads=env ${shape} : edit`, 'v0/v0 | v0/v1'),
    podsPinnedEarly,
  });
  assert.equal(brokenAtEnd(sample('strategy=surge0', ['v0/v0'])), '');
  assert.equal(brokenAtEnd(sample('strategy=surge0', [])), 'wedge');
  assert.equal(brokenAtEnd(sample('strategy=surge1', ['v0/v0'])), 'wedge');
});

test('a bad pod may stay in a full quota only if no pod may stop, and the status names it', () => {
  const brokenWith = (shape: string, message: string) => {
    const policy = { ...HEALTHY, isReady: false, message };
    return brokenAfter(61, aSample(`${shape} : bad-edit`, 'v0/v0 v0/bad1 |', { policy }));
  };
  const named = 'v0/bad1 still serves the change';
  assert.equal(brokenWith('replicas=2 quota=2', named), '');
  assert.equal(brokenWith('replicas=2 quota=2', 'exceeded quota'), 'rollback');
  assert.equal(brokenWith('replicas=2 quota=3', named), 'rollback');
  assert.equal(brokenWith('replicas=2 quota=2 strategy=both1', named), 'rollback');
});

test('such a pod also outlasts a revert', () => {
  const brokenWith = (message: string) => {
    const policy = { ...HEALTHY, isReady: false, message };
    const story = 'replicas=2 quota=2 : bad-release revert';
    return brokenAtEnd(aSample(story, 'v0/v0 v0/bad1 | v0/v0 v0/v0', { policy }));
  };
  assert.equal(brokenWith('v0/bad1 still serves the change'), '');
  assert.equal(brokenWith('exceeded quota'), 'wedge');
});
