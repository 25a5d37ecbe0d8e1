/**
 * Finds the steps that the simulated operators, sidecars and kubelets are ready to take without
 * outside input. Each step is a line that happenings.ts can execute. The less obvious verbs are:
 * - `pass`: an operator reconciles.
 * - `answer`: the API server completes an operator's write.
 * - `show`: a watch delivers an event.
 * - `hear`, `listen`: a frame reaches the operator, or the sidecar.
 * - `dial`, `revive`: a sidecar connects, or restarts.
 */

import { TABLES } from './api.ts';
import { isReconcileDue, type Operator } from './operator.ts';
import { isReady, type Pod } from './pod.ts';
import { BOOT_TIMEOUT_MS, mayBoot, mayBootstrap, mayRestart } from './sidecar.ts';
import { isBehind } from './watches.ts';
import { workDue } from './work.ts';
import type { Context } from './world.ts';

/** The steps that can happen now, as lines of a story. Their order has no meaning. */
export function due(context: Context): readonly string[] {
  return [
    ...operatorsOf(context).flatMap(([name, operator]) => operatorSteps(context, name, operator)),
    ...podSteps(context),
  ];
}

/** The time at which the next timer fires, or null if there is none. */
export function nextDue(context: Context): number | null {
  const now = context.time.now();
  // A timer of 0 ms is due now. If it were skipped, it would hide all later timers.
  let next = context.time.next();
  const consider = (time: number | null) => {
    if (time !== null && time > now && (next === null || time < next)) next = time;
  };
  for (const [, { wakeAt, notBefore, needsReconcile }] of operatorsOf(context)) {
    consider(wakeAt);
    if (needsReconcile) consider(notBefore);
  }
  for (const pod of context.pods.values()) {
    if (pod.stopped) continue;
    consider(workDue(context, pod));
    consider(pod.sidecar && pod.sidecar.startedAt + BOOT_TIMEOUT_MS);
  }
  return next;
}

export function operatorsOf({
  leader,
  old,
}: Context): readonly (readonly ['leader' | 'old', Operator])[] {
  return [
    ...(leader ? [['leader', leader] as const] : []),
    ...(old ? [['old', old] as const] : []),
  ];
}

function operatorSteps(context: Context, name: string, operator: Operator): readonly string[] {
  const { watches, calls, pendingMeasurements } = operator;
  const lines: string[] = [];
  if (calls.length > 0) lines.push(`answer ${name} ok`);
  for (const table of TABLES)
    if (isBehind(context.api, watches, table)) lines.push(`show ${name} ${table}`);
  for (const { gate } of pendingMeasurements) lines.push(`measure ${name} ${gate} holds`);
  if (isReconcileDue(context, operator)) lines.push(`pass ${name}`);
  return lines;
}

function podSteps(context: Context): readonly string[] {
  const podsWithUnreadFrames = new Set<string>();
  for (const { up, pod } of context.streams) if (up.length > 0) podsWithUnreadFrames.add(pod);
  const lines = [...podsWithUnreadFrames].map((name) => `hear ${name} first`);
  for (const pod of context.pods.values()) addStepsOfPod(context, pod, lines);
  const next = nextReplaced(context);
  if (next !== null) lines.push(`replace ${next}`);
  return lines;
}

function addStepsOfPod(context: Context, pod: Pod, lines: string[]): void {
  const { name, app, sidecar, stream, managed, stopped, termination } = pod;
  if (termination !== 'no') lines.push(`leave ${name}`);
  if (app.alive && !app.warm) lines.push(`ready ${name}`);
  if (mayRestart(context, pod)) lines.push(`restart ${name}`);
  if (stopped) return;
  if (managed && sidecar === null) lines.push(`revive ${name}`);
  if (stream !== null && stream.down.length > 0) lines.push(`listen ${name}`);
  const workAt = workDue(context, pod);
  if (workAt !== null && workAt <= context.time.now()) lines.push(`work ${name}`);
  if (
    sidecar !== null &&
    stream === null &&
    termination === 'no' &&
    context.leader?.watches.pods.known.has(pod.uid)
  )
    lines.push(`dial ${name} leader`);
  if (mayBootstrap(context, pod)) lines.push(`bootstrap ${name}`);
  if (mayBoot(pod)) lines.push(`boot ${name}`);
}

/**
 * The next pod of a rolling update, or null. The Deployment replaces one pod at a time, and waits
 * until its new pods are Ready.
 */
function nextReplaced({ pods, template }: Context): string | null {
  let oldest: string | null = null;
  for (const pod of pods.values()) {
    if (pod.termination !== 'no' || (pod.template === template && !isReady(pod.app))) return null;
    if (pod.template !== template) oldest ??= pod.name;
  }
  return oldest;
}
