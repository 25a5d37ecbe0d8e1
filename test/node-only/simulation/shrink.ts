import { armed } from './promises/floors.ts';
import { Broken } from './promises/judge.ts';
import { retell, type Story } from './story.ts';

/** A shorter chunk is not worth replacing with a `rest` line. */
const MIN_LINES_FOR_REST = 8;

/**
 * Returns the shortest story, found within `limitMs`, that breaks the same promise.
 *
 * Each chunk of lines is removed, or replaced with `rest`, which lets pending work finish. The
 * chunk size halves in each round. Single lines are tried until none can be removed, because one
 * removal can make another line unnecessary.
 */
export async function shrink(story: Story, limitMs: number): Promise<Story> {
  const endsAt = performance.now() + limitMs;
  let best = story;
  let size = Math.ceil(story.lines.length / 2);
  let isShorter = true;
  while ((size > 1 || isShorter) && performance.now() < endsAt) {
    isShorter = false;
    for (
      let from = best.lines.length - size;
      from > -size && performance.now() < endsAt;
      from -= size
    ) {
      const cut = (...instead: string[]) =>
        best.lines.toSpliced(Math.max(0, from), size + Math.min(0, from), ...instead);
      const shorter =
        (await reproduce(story, cut())) ??
        (size >= MIN_LINES_FOR_REST ? await reproduce(story, cut('rest')) : null);
      if (shorter === null) continue;
      best = shorter;
      isShorter = true;
    }
    size = Math.ceil(size / 2);
  }
  return best;
}

/** Replays `lines`. Returns null unless they break the same promise as `story`. */
async function reproduce(story: Story, lines: readonly string[]): Promise<Story | null> {
  // Hundreds of replays of one story would outweigh all other seeds in the floors.
  const replayed = await armed.withoutCounting(() => retell(lines, !story.isEpilogueSkipped));
  return brokenPromise(replayed) === brokenPromise(story) ? replayed : null;
}

/** What broke, without the details, which change as lines are cut. */
function brokenPromise({ failure }: Story): string | null {
  if (failure === null) return null;
  if (failure instanceof Broken) return failure.promise;
  return failure instanceof Error ? failure.message : 'something was thrown that is no error';
}
