import { millis } from '../../../crds/duration.ts';
import { policyIn } from './api.ts';
import { due, nextDue } from './due.ts';
import { happen } from './happenings.ts';
import type { Context } from './world.ts';
import { progressOf } from '../../../lib/policy/policy-status.ts';

/** A fleet that does not come to rest in so many steps never will. */
const LONGEST = 4_000;
/** Longer than anybody waits for anything, but for windows, holds that end, and deadlines: those come with the next look. */
const QUIET_MS = 60_000;
/** Who looks again and again, be it at each opening of a window, and moves nobody, does not disturb the rest. */
const LOOKS = 20;
/** A rollout that nobody moves is left alone until its deadline: so often, as it counts anew from the end of a hold. */
const DEADLINES = 3;
const LOOKING = /^(pass|answer|show|measure) /;

/**
 * Nothing new happens any more: who was cut off returns, the API server answers, one operator leads, and the clock goes on
 * until nobody has anything left to do. Then everything must be where it is promised to be.
 */
export async function rest(context: Context): Promise<void> {
  context.api.readable = true;
  if (context.old !== null) await happen(context, 'crash old');
  if (context.leader === null) await happen(context, 'elect');
  context.promises.rests();
  let steps = 0;
  let quietSince = context.time.now();
  let looks = 0;
  let deadlines = 0;
  while (steps < LONGEST) {
    const lines = due(context);
    const consequences = context.told.length;
    for (const line of lines) {
      await happen(context, line);
      if (context.failure !== null) return;
    }
    steps += lines.length;
    if (lines.some((line) => !LOOKING.test(line))) looks = 0;
    if (
      lines.some((line) => !line.startsWith('pass')) ||
      context.told.length > consequences + lines.length
    )
      quietSince = context.time.now();
    if (due(context).length > 0) continue;
    context.promises.waits();
    const next = nextDue(context);
    // A clock that was set back puts a deadline off by as much: then it comes soon after the look that it was expected at.
    const isQuiet =
      next === null ||
      (context.time.now() - quietSince > QUIET_MS && next - context.time.now() > QUIET_MS);
    const isStill = isQuiet || looks++ > LOOKS;
    const deadlineMs = deadlineIn(context) ?? windowOpensIn(context);
    if (isStill && (deadlineMs === null || deadlines === DEADLINES))
      return context.promises.atRest();
    if (isStill) {
      deadlines++;
      looks = 0;
    }
    await happen(
      context,
      `tick ${isStill || next === null ? deadlineMs : next - context.time.now()}`,
    );
    steps++;
  }
  context.promises.restless(due(context));
}

/** Of the rollout that is under way and waits for no person; null where there is none. */
function deadlineIn({ api }: Context): number | null {
  const policy = policyIn(api);
  if (
    policy?.status?.candidateRevision === undefined ||
    progressOf(policy.status)?.phase !== 'Progressing'
  )
    return null;
  return millis(policy.spec.deadline);
}

/** A rollout that is waiting for its window is not at rest. Null if there is none. */
function windowOpensIn({ api, wall }: Context): number | null {
  const progress = progressOf(policyIn(api)?.status);
  const closed = progress?.reasons.find((it) => it.reason === 'WindowClosed');
  if (progress?.candidate == null || closed === undefined) return null;
  return Math.max(QUIET_MS, Date.parse(closed.at) - wall());
}
