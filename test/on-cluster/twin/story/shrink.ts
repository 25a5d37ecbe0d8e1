/**
 * Shortens a failing story of `make suite NAME=twin`. A "cut" is one simplification, such as
 * dropping a step or resetting a setting. A story takes minutes, but many can run at once. So one
 * round tries each cut by itself, and the next round combines the cuts that kept the failure.
 */

import { endsWell } from './commits.ts';
import { findConflict, formatShape, type Shape, USUAL_SHAPE } from './shape.ts';
import { formatOutages, formatStory, parseStep, type Step, type Story } from './story.ts';

export type Trial = {
  /** Plays one round, and returns those of the stories that fail as the original did. */
  readonly findFailing: (stories: readonly Story[]) => Promise<readonly Story[]>;
  /** Asked before each round. */
  readonly hasTime: () => boolean;
};

/** A cut knows its steps by identity, so it also applies after other cuts. */
type Cut = (story: Story) => Story;

export const MAX_STORIES_IN_ROUND = 24;

/** The result has been seen to fail. It is the given story if no shorter one failed. */
export async function shrinkStory(story: Story, trial: Trial): Promise<Story> {
  const singles = new Map(listCuts(story).map((cut) => [cut(story), cut]));
  const failing = await playRound([...singles.keys()], trial);
  const cuts = failing.flatMap((it) => singles.get(it) ?? []);
  const combined = await playRound(combineCuts(story, cuts).slice(1), trial);
  const [shortest] = [...failing, ...combined].toSorted(byLength);
  return shortest === undefined ? story : await shrinkStory(shortest, trial);
}

async function playRound(stories: readonly Story[], { findFailing, hasTime }: Trial) {
  const distinct = new Map(stories.filter(isPlayable).map((it) => [formatStory(it), it]));
  if (distinct.size === 0 || !hasTime()) return [];
  return await findFailing(
    [...distinct.values()].toSorted(byLength).slice(0, MAX_STORIES_IN_ROUND),
  );
}

/** The story after the first cut, after the first two, and so on. */
function combineCuts(story: Story, cuts: readonly Cut[]): readonly Story[] {
  const stories: Story[] = [];
  for (const cut of cuts) {
    const next = cut(stories.at(-1) ?? story);
    if (isPlayable(next)) stories.push(next);
  }
  return stories;
}

/** A story that ends on bad config would fail for a reason of its own. */
function isPlayable(story: Story): boolean {
  return findConflict(story.shape) === null && endsWell(story);
}

function byLength(a: Story, b: Story): number {
  return formatStory(a).length - formatStory(b).length;
}

function listCuts(story: Story): readonly Cut[] {
  const { shape, steps } = story;
  const cuts = formatShape(shape).map(resetSetting);
  for (const [index, step] of steps.entries()) {
    if (isWait(step)) cuts.push(dropSteps([step]));
    if (step.kind !== 'action') continue;
    const waitAfter = steps.slice(index + 1, index + 2).filter(isWait);
    cuts.push(dropSteps([step, ...waitAfter]), ...dropWords(step));
  }
  // Drop outage steps together: `operator=0` without `operator=2` would leave the operator down.
  if (formatOutages(story)) cuts.push(dropSteps(steps.filter(({ kind }) => kind === 'outage')));
  const refusals = steps.filter(({ kind }) => kind === 'refusal');
  if (refusals.length > 0) cuts.push(dropSteps(refusals));
  return cuts;
}

function isWait({ kind }: Step): boolean {
  return kind === 'wait' || kind === 'rest';
}

function resetSetting(word: string): Cut {
  const key = word.split('=')[0] as keyof Shape;
  return ({ shape, steps }) => ({ shape: { ...shape, [key]: USUAL_SHAPE[key] }, steps });
}

function dropSteps(dropped: readonly Step[]): Cut {
  return ({ shape, steps }) => ({ shape, steps: steps.filter((it) => !dropped.includes(it)) });
}

/** `release+image` becomes `image`, or `release`. */
function dropWords(step: Step): readonly Cut[] {
  const words = step.text.split('+');
  if (words.length === 1) return [];
  return words.map((_, index) => {
    const shorter = parseStep(words.toSpliced(index, 1).join('+'));
    return ({ shape, steps }) => ({
      shape,
      steps: steps.map((it) => (it === step ? shorter : it)),
    });
  });
}
