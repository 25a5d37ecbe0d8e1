import { millis } from '../../../crds/duration.ts';
import { progressOf } from '../../../lib/policy/policy-status.ts';
import { policyIn } from './api.ts';
import { due, nextDue } from './due.ts';
import { happen } from './happenings.ts';
import type { Context } from './world.ts';

/** A workload that does not come to rest in so many steps never will. */
const MAX_STEPS = 4_000;
/** Longer than any timer, except those for windows, the end of a hold, and deadlines. */
const QUIET_MS = 60_000;
/** An operator that wakes up this often without affecting a pod counts as being at rest. */
const MAX_IDLE_POLLS = 20;
/** How often the clock skips ahead for a stuck rollout. Its deadline restarts after each hold. */
const MAX_DEADLINES = 3;
/** Story lines that involve no pod: a reconcile, an API response, a watch event, a measurement. */
const POLLING_LINE = /^(pass|answer|show|measure) /;

/**
 * Runs the simulation without new faults until nothing is left to do, and then checks the promises
 * about the final state. First the API server recovers, and exactly one operator is left to lead.
 */
export async function rest(context: Context): Promise<void> {
  context.api.readable = true;
  context.api.denied = 'nothing';
  if (context.old !== null) await happen(context, 'crash old');
  if (context.leader === null) await happen(context, 'elect');
  context.promises.onSettleStart();
  let steps = 0;
  let quietSince = context.time.now();
  let idlePolls = 0;
  let deadlines = 0;
  while (steps < MAX_STEPS) {
    const lines = due(context);
    const logLengthBefore = context.log.length;
    for (const line of lines) {
      await happen(context, line);
      if (context.failure !== null) return;
    }
    steps += lines.length;
    if (lines.some((line) => !POLLING_LINE.test(line))) idlePolls = 0;
    const hasOnlyReconciled = lines.every((line) => line.startsWith('pass'));
    const hasLoggedEffects = context.log.length > logLengthBefore + lines.length;
    if (!hasOnlyReconciled || hasLoggedEffects) quietSince = context.time.now();
    if (due(context).length > 0) continue;
    context.promises.onIdle();
    const next = nextDue(context);
    // A clock that was set back delays a deadline, so a timer that is due soon is still awaited.
    const isQuiet =
      next === null ||
      (context.time.now() - quietSince > QUIET_MS && next - context.time.now() > QUIET_MS);
    const isLagging = next !== null && next <= context.lagsUntil;
    const isStill = !isLagging && (isQuiet || idlePolls++ > MAX_IDLE_POLLS);
    const deadlineMs = activeDeadlineMs(context) ?? windowOpensIn(context);
    if (isStill && (deadlineMs === null || deadlines === MAX_DEADLINES))
      return context.promises.onSettled();
    if (isStill) {
      deadlines++;
      idlePolls = 0;
    }
    await happen(
      context,
      `tick ${isStill || next === null ? deadlineMs : next - context.time.now()}`,
    );
    steps++;
  }
  context.promises.onSettleTimeout(due(context));
}

/**
 * Kills the leader and all containers of a workload at rest. Checks I12 once the pods have settled.
 */
export async function restartWithoutOperator(context: Context): Promise<void> {
  const kills = [...context.pods.keys()].flatMap((pod) => [`kill ${pod} now`, `exit ${pod}`]);
  for (const line of ['crash leader', ...kills]) await happen(context, line);
  const lastStep = context.steps + MAX_STEPS;
  while (context.failure === null) {
    if (context.steps > lastStep) return context.promises.onSettleTimeout(due(context));
    const lines = due(context);
    for (const line of lines) await happen(context, line);
    if (lines.length > 0) continue;
    const next = nextDue(context);
    if (next === null) return context.promises.onSettledWithoutOperator();
    await happen(context, `tick ${next - context.time.now()}`);
  }
}

/** The policy's deadline, or null unless a rollout is Progressing. */
function activeDeadlineMs({ api }: Context): number | null {
  const policy = policyIn(api);
  if (
    policy?.status?.candidateRevision === undefined ||
    progressOf(policy.status)?.phase !== 'Progressing'
  )
    return null;
  return millis(policy.spec.deadline);
}

/** The ms to wait for the next window, or null if no rollout is waiting for one. */
function windowOpensIn({ api, wall }: Context): number | null {
  const progress = progressOf(policyIn(api)?.status);
  const closed = progress?.reasons.find((it) => it.reason === 'WindowClosed');
  if (progress?.candidate == null || closed === undefined) return null;
  return Math.max(QUIET_MS, Date.parse(closed.at) - wall());
}
