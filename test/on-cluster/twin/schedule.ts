/**
 * Decides which stories (test cases) of `make suite NAME=twin` play at the same time. They share
 * one cluster, so a story that stops the operator or the webhook can run only beside stories that
 * do the same.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import pLimit from 'p-limit';
import { createBarrier } from './barrier.ts';
import { hasRealPods } from './options.ts';
import { type Context, type Outcome, playStory } from './play.ts';
import { restoreInstall } from './stage/outages.ts';
import { formatOutages, type Story } from './story/story.ts';

export type Job = { readonly story: Story; readonly onDone: (outcome: Outcome) => void };

/** Real pods need far more CPU than sham pods, which have no containers. */
const REAL_AT_ONCE = 3;
/** If all stories began at once, the operator would be too late to pin their first pods. */
const STAGGER_MS = 2_000;
/** No story begins while the controllers lag, unless only a few stories are playing. */
const MIN_AT_ONCE = 8;

/** First the stories without an outage. Then each kind of outage, once for all its stories. */
export async function playJobs(context: Context, jobs: readonly Job[]): Promise<void> {
  const groups = Map.groupBy(jobs, ({ story }) => formatOutages(story));
  await playSideBySide(context, groups.get('') ?? []);
  groups.delete('');
  for (const group of groups.values()) {
    while (group.length > 0 && !context.signal.aborted) {
      await playInStep(context, group.splice(0, context.options.atOnce));
      await restoreInstall();
    }
  }
}

async function playSideBySide(context: Context, jobs: readonly Job[]): Promise<void> {
  const { stage, options, signal } = context;
  const limitSham = pLimit(options.atOnce);
  const limitReal = pLimit(Math.min(options.atOnce, REAL_AT_ONCE));
  const inTurn = pLimit(1);
  let playing = 0;
  const waitForRoom = async () => {
    while (!signal.aborted) {
      await sleep(STAGGER_MS);
      if (playing < MIN_AT_ONCE || stage.clock.slowdown() === 1) return;
    }
  };
  const play = async ({ story, onDone }: Job) => {
    await inTurn(waitForRoom);
    if (signal.aborted) return;
    playing++;
    onDone(await playStory(context, story, { barrier: createBarrier(1), delaySeconds: 0 }));
    playing--;
  };
  const limitFor = ({ story }: Job) => (hasRealPods(story, options) ? limitReal : limitSham);
  await Promise.all(jobs.map((job) => limitFor(job)(play, job)));
}

/**
 * Plays stories that share an outage. Their starts are delayed so that all reach the outage at
 * about the same time. Otherwise a story's rollout could finish while it waits for the others.
 */
async function playInStep(context: Context, jobs: readonly Job[]): Promise<void> {
  const barrier = createBarrier(jobs.length);
  const longest = Math.max(...jobs.map(({ story }) => secondsBeforeOutage(story)));
  const play = async ({ story, onDone }: Job, index: number) => {
    await sleep(index * STAGGER_MS);
    const delaySeconds = longest - secondsBeforeOutage(story);
    onDone(await playStory(context, story, { barrier, delaySeconds }));
  };
  await Promise.all(jobs.map(play));
}

/** An estimate: `rest` counts as one short rollout. */
function secondsBeforeOutage({ steps }: Story): number {
  let seconds = 0;
  for (const step of steps) {
    if (step.kind === 'outage') break;
    if (step.kind === 'wait') seconds += step.seconds;
    if (step.kind === 'rest') seconds += 15;
  }
  return seconds;
}
