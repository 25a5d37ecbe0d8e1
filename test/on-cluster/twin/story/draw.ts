/**
 * Generates a random story for `make suite NAME=twin` from a seed: a workload, and user actions
 * that leave it on a good commit. ../README.md explains the words. A list repeats an entry to make
 * it more likely.
 */

import { type Random, seeded } from '../../../node-only/simulation/random.ts';
import {
  beginHistory,
  type Commit,
  commitStep,
  isBad,
  isGood,
  isOpen,
  listHeads,
} from './commits.ts';
import { drawAuto, FIRST_AUTO_SEED } from './draw-auto.ts';
import { findHarm } from './draw-harms.ts';
import {
  canHaveWaves,
  findConflict,
  needsRealPods,
  restartsOnlyIfAsked,
  type Shape,
  STRATEGIES,
  USUAL_SHAPE,
} from './shape.ts';
import { parseStep, parseStory, type Story, WRITES } from './story.ts';

/** The wait after a step: none, some seconds, or until no rollout is under way. */
const GAPS = ['', '1', '2', '3', '5', '8', '12', 'rest'];

const COMMITS = ['edit', 'edit', 'release', 'rename', 'release+image', 'rename+image'];

/**
 * In a free story, about half of the bad commits meet a documented limit, and many others are
 * superseded before a pod has them. So every second seed aims at the promise "one pod".
 */
export function drawStory(seed: number): Story {
  if (seed >= FIRST_AUTO_SEED) return parseStory(drawAuto(seed, seeded(seed)));
  const harm = findHarm(seed);
  if (harm) return parseStory(harm.draw(seeded(seed)));
  return seed % 2 === 0 ? drawCanaryStory(seeded(seed)) : drawFreeStory(seeded(seed));
}

/**
 * Two bad commits to a workload with waves. Each is disturbed, and stays until its rollout ends.
 */
function drawCanaryStory(random: Random): Story {
  const { pick } = random;
  let story: Story = { shape: drawShapeWithWaves(random), steps: [] };
  for (const gap of ['', pick(['rest', 'rest', '5'])]) {
    story = append(story, gap, `bad-${pick(COMMITS)}`, pick(GAPS));
    story = append(story, ...drawDisturbance(random, story.shape), 'rest');
    story = append(story, drawLastStep(random, findHead(story)));
  }
  return story;
}

function drawShapeWithWaves(random: Random): Shape {
  const shape = drawShape(random);
  const hasWaves = shape.replicas > 1 && canHaveWaves(shape) && shape.strategy !== 'OnDelete';
  return hasWaves ? shape : drawShapeWithWaves(random);
}

/** Steps that could carry bad config to a second pod. */
function drawDisturbance({ pick, below }: Random, shape: Shape): readonly string[] {
  const pod = pick(['oldest', 'newest']);
  const scale = `scale=${2 + below(maxReplicas(shape) - 1)}`;
  const steps = ['restart', 'image', 'undo', scale, `delete=${pod}`, `evict=${pod}`];
  if (shape.kind === 'Deployment') steps.push('bad-image', 'pause 5 resume');
  return pick([...steps, `bad-${pick(COMMITS)}`]).split(' ');
}

/** Four to eight actions of any kind, on any shape. */
function drawFreeStory(random: Random): Story {
  const length = 4 + random.below(5);
  const outageAt = random.chance(0.15) ? random.below(length) : null;
  // One index more stands for a refusal that comes last, and never ends.
  const refusalAt = outageAt === null && random.chance(0.25) ? random.below(length + 1) : null;
  let story: Story = { shape: drawShape(random), steps: [] };
  for (let index = 0; index < length; index++) {
    const step = drawStep(random, story);
    if (index === outageAt) story = append(story, ...duringOutage(random, step));
    else if (index === refusalAt) story = append(story, ...duringRefusal(random, step));
    else story = append(story, step);
    story = append(story, random.pick(GAPS));
  }
  for (const step of listOwedSteps(story)) story = append(story, step, '3');
  story = append(story, drawLastStep(random, findHead(story)));
  return refusalAt === length ? append(story, ...drawLastingRefusal(random)) : story;
}

function append(story: Story, ...words: readonly string[]): Story {
  return { ...story, steps: [...story.steps, ...words.filter(Boolean).map(parseStep)] };
}

function findHead(story: Story): Commit {
  return story.steps.reduce(commitStep, beginHistory(story))[0];
}

function drawShape(random: Random): Shape {
  const { pick, chance } = random;
  const kind = pick([
    'Deployment',
    'Deployment',
    'Deployment',
    'StatefulSet',
    'DaemonSet',
  ] as const);
  const replicas = pick([1, 1, 2, 2, 3, 3, 4]);
  const shape: Shape = {
    ...USUAL_SHAPE,
    kind,
    workloads: chance(0.2) ? 2 : 1,
    replicas,
    strategy: pick(['default', ...STRATEGIES[kind]]),
    policy: chance(0.65) ? 'generated' : pick(['restart', 'sidecar']),
    history: pick([0, 1, 10, 10]),
    minReady: pick([0, 0, 3]),
    pdb: pick(['none', 'none', 'min1', 'max1']),
    hpa: Number(chance(0.2)),
    quota: chance(0.15) ? replicas + pick([0, 1]) : 0,
    claim: Number(chance(0.1)),
    reads: pick(['env', 'volume']),
    prune: pick([0, 1]),
    bad: pick(['crash', 'gate']),
    // A spare pod shows only in a bake that is longer than the tolerance of the rule `twice`.
    bake: replicas === 1 ? 15 : USUAL_SHAPE.bake,
    pods: chance(0.05) ? 'real' : 'sham',
  };
  // Kubernetes cannot count the pods that a DaemonSet should have, so this budget allows nothing.
  const hasUselessBudget = kind === 'DaemonSet' && shape.pdb === 'max1';
  // Twice as many real pods would slow down the other stories.
  const isTooLarge = shape.workloads > 1 && needsRealPods(shape);
  if (hasUselessBudget || isTooLarge || findConflict(shape) !== null) return drawShape(random);
  // These stories test rollouts, so they ask for them. The stories of draw-harms.ts do not.
  const canRoll = shape.policy === 'generated' && replicas > 1 && shape.strategy !== 'OnDelete';
  return { ...shape, asks: Number(canRoll && restartsOnlyIfAsked(shape)) };
}

function drawStep({ pick, below }: Random, story: Story): string {
  const { shape } = story;
  const changes = [...COMMITS, ...COMMITS.map((it) => `bad-${it}`), 'release+picky-image'];
  const usual = ['image', 'restart', 'undo', 'revert', `scale=${1 + below(maxReplicas(shape))}`];
  const common = [...usual, ...usual, 'bad-image', 'scale=0'];
  const hadBadConfig = listHeads(story).some(({ value }) => isBad(value));
  if (hadBadConfig && isGood(findHead(story))) common.push('again', 'again');
  const pod = pick(['oldest', 'newest']);
  const rare = [`delete=${pod}`, `evict=${pod}`, 'recreate', 'replace'];
  if (shape.policy === 'generated') rare.push('unlabel');
  if (shape.kind === 'Deployment') rare.push('pause', 'delete-old-sets');
  const owed = listOwedSteps(story).map((step) => [step]);
  return pick(pick([changes, changes, common, common, rare, ...owed, ...owed]));
}

function maxReplicas(shape: Shape): number {
  const hasOneNode = shape.kind === 'DaemonSet' && needsRealPods(shape);
  return hasOneNode ? 1 : Math.min(4, shape.quota || 4);
}

/** The waits are the same for all seeds, so that their stories can share one outage. */
function duringOutage({ pick }: Random, step: string): readonly string[] {
  const part = pick(['operator', 'webhook']);
  return [`${part}=0`, '3', step, '30', `${part}=2`];
}

function duringRefusal({ pick }: Random, step: string): readonly string[] {
  // Many steps need no write of ours. An edit needs most kinds.
  const edit = pick(['', 'edit']);
  return [`refuse=${pick(WRITES)}`, '1', edit, edit && '3', step, pick(['5', '12', '20']), 'allow'];
}

/** No new template follows, because its hold may rightly last ten minutes. */
function drawLastingRefusal({ pick }: Random): readonly string[] {
  return ['rest', 'edit', pick(['', '3', '5']), `refuse=${pick(WRITES)}`, '20'];
}

/** The steps that are still needed to reverse a pause, a removed label or a scale to zero. */
function listOwedSteps(story: Story): readonly string[] {
  const owed = [];
  if (isOpen(story.steps, 'pause', 'resume')) owed.push('resume');
  if (isOpen(story.steps, 'unlabel', 'label')) owed.push('label');
  if (findHead(story).replicas === 0) owed.push(`scale=${story.shape.replicas}`);
  return owed;
}

function drawLastStep({ pick }: Random, head: Commit): string {
  if (isGood(head)) return 'apply';
  const fix = pick(['edit', 'release', 'rename']);
  return pick(['revert', isBad(head.image) ? `${fix}+image` : fix]);
}
