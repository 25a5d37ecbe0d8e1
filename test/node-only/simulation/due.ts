import { isBehind } from './watches.ts';
import { TABLES } from './api.ts';
import { isReconcileDue, type Operator } from './operator.ts';
import { isReady, type Pod } from './pod.ts';
import { BOOT_TIMEOUT_MS, mayBoot, mayBootstrap, mayRestart } from './sidecar.ts';
import { workDue } from './work.ts';
import type { Context } from './world.ts';

/** What goes on by itself, as lines of a story; in no order that could be relied on outside. */
export function due(context: Context): readonly string[] {
  return [
    ...operatorsOf(context).flatMap(([name, operator]) => dueAt(context, name, operator)),
    ...podsDue(context),
  ];
}

/** When something is due that waits for nothing but the clock; null where nothing is. */
export function nextDue(context: Context): number | null {
  const now = context.time.now();
  let next: number | null = null;
  const at = (time: number | null) => {
    if (time !== null && time > now && (next === null || time < next)) next = time;
  };
  at(context.time.next());
  for (const [, { wakeAt, notBefore, isTouched }] of operatorsOf(context)) {
    at(wakeAt);
    if (isTouched) at(notBefore);
  }
  for (const pod of context.pods.values()) {
    if (pod.stopped) continue;
    at(workDue(context, pod));
    at(pod.sidecar && pod.sidecar.startedAt + BOOT_TIMEOUT_MS);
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

function dueAt(context: Context, name: string, operator: Operator): readonly string[] {
  const { watches, calls, asking } = operator;
  const lines: string[] = [];
  if (calls.length > 0) lines.push(`answer ${name} ok`);
  for (const table of TABLES)
    if (isBehind(context.api, watches, table)) lines.push(`show ${name} ${table}`);
  for (const { gate } of asking) lines.push(`measure ${name} ${gate} holds`);
  if (isReconcileDue(context, operator)) lines.push(`pass ${name}`);
  return lines;
}

function podsDue(context: Context): readonly string[] {
  const acknowledged = new Set<string>();
  for (const { up, pod } of context.streams) if (up.length > 0) acknowledged.add(pod);
  const lines = [...acknowledged].map((name) => `hear ${name} first`);
  for (const pod of context.pods.values()) podDue(context, pod, lines);
  const next = nextReplaced(context);
  if (next !== null) lines.push(`replace ${next}`);
  return lines;
}

function podDue(context: Context, pod: Pod, lines: string[]): void {
  const { name, app, sidecar, stream, managed, stopped, leaves } = pod;
  if (leaves !== 'no') lines.push(`leave ${name}`);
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
    leaves === 'no' &&
    context.leader?.watches.pods.known.has(pod.uid)
  )
    lines.push(`dial ${name} leader`);
  if (mayBootstrap(context, pod)) lines.push(`bootstrap ${name}`);
  if (mayBoot(pod)) lines.push(`boot ${name}`);
}

/** The Deployment replaces one pod after another, once those that it has made are Ready. */
function nextReplaced({ pods, template }: Context): string | null {
  let oldest: string | null = null;
  for (const pod of pods.values()) {
    if (pod.leaves !== 'no' || (pod.template === template && !isReady(pod.app))) return null;
    if (pod.template !== template) oldest ??= pod.name;
  }
  return oldest;
}
