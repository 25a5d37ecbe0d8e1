import { setImmediate as settle } from 'node:timers/promises';
import type { Table } from './api.ts';
import { tellPods } from './cluster.ts';
import type { Text } from './content.ts';
import { end, type Finding } from './gates.ts';
import {
  accept,
  type Answer,
  collect,
  type Operator,
  createOperator,
  reconcileOnce,
  show,
} from './operator.ts';
import { aPod, type Pod, startApp } from './pod.ts';
import { rest } from './rest.ts';
import {
  assigned,
  boot,
  bootstrap,
  killSidecar,
  listen,
  mayRestart,
  startSidecar,
  work,
} from './sidecar.ts';
import { breakStream, hear } from './stream.ts';
import * as user from './user.ts';
import { copyWatches } from './watches.ts';
import type { Context } from './world.ts';

/** Lets one line of a story happen. What cannot happen now does not: so any line may be cut from a story. */
export async function happen(context: Context, line: string): Promise<void> {
  context.steps++;
  context.told.push(`> ${line}`);
  await happens(context, line.split(' '));
  tellPods(context);
}

async function happens(context: Context, words: readonly string[]): Promise<void> {
  const [action = '', who = '', how = ''] = words;
  const pod = context.pods.get(who);
  const operator = who === 'old' ? context.old : who === 'leader' ? context.leader : null;
  switch (action) {
    // Time.
    case 'tick':
      context.time.pass(Number(who));
      // Timers may end what others wait for.
      return await settle();
    case 'clock':
      context.clockStep += Number(who);
      return;
    case 'rest':
      return await rest(context);

    // The user.
    case 'policy':
      return user.editPolicy(context, words.slice(1));
    case 'create':
      return user.createPolicy(context);
    case 'forget':
      return user.deletePolicy(context);
    case 'wipe':
      return user.wipeStatus(context);
    case 'rival':
      return user.rival(context, who === 'there');
    case 'touch':
      return who === 'policy' ? user.editPolicy(context, []) : user.touchSource(context);
    case 'edit':
      return user.edit(context, who as Text);
    case 'delete':
      return user.deleteSource(context);
    case 'source':
      context.api.readable = who === 'readable';
      return;
    case 'say':
      return user.say(context, who, words.slice(2));
    case 'request':
      return user.request(context, who, how as Text);
    case 'unwish':
      return user.deleteReload(context, who);
    case 'freeze':
      return user.freeze(context, who, true);
    case 'thaw':
      return user.freeze(context, who, false);
    case 'roll':
      context.template++;
      return;

    // Pods.
    case 'join':
      return pod ? undefined : join(context, who, how !== 'unmanaged');
    case 'terminate':
    case 'replace':
      if (pod?.leaves === 'no') pod.leaves = action === 'replace' ? 'replaced' : 'for good';
      return;
    case 'leave':
      return pod && leave(context, pod);
    case 'unready':
      // A dependency that all share is away.
      if (who === 'all') for (const { app } of context.pods.values()) app.warm = false;
      if (pod) pod.app.warm = false;
      return;
    case 'ready':
      if (pod?.app.alive) pod.app.warm = true;
      return;
    case 'exit':
      if (pod) pod.app.alive = false;
      return;
    case 'restart':
      return pod && restart(context, pod);

    // Sidecars.
    case 'boot':
      return pod && boot(context, pod);
    case 'bootstrap':
      return pod && bootstrap(context, pod);
    case 'work':
      return pod && work(context, pod);
    case 'listen':
      return pod && listen(context, pod);
    case 'revive':
      return pod?.managed && pod.sidecar === null ? startSidecar(context, pod) : undefined;
    case 'kill':
      return pod && kill(context, pod, how);
    case 'stop':
      if (pod) pod.stopped = true;
      return;
    case 'continue':
      if (pod) pod.stopped = false;
      return;
    case 'replay':
      return pod && replay(context, pod, Number(how));

    // Streams.
    case 'dial': {
      const to = how === 'old' ? context.old : context.leader;
      return pod && pod.stream === null && to ? accept(context, to, pod) : undefined;
    }
    case 'break':
      return pod?.stream ? breakStream(pod.stream) : undefined;
    case 'hear': {
      const waiting = context.streams.filter(
        (stream) => stream.pod === who && stream.up.length > 0,
      );
      const stream = waiting.at(how === 'last' ? -1 : 0);
      if (stream) hear(stream);
      prune(context);
      return await settle();
    }

    // Operators.
    case 'pass':
      if (operator) reconcileOnce(context, operator);
      return await settle();
    case 'answer':
      operator?.calls.shift()?.end(how as Answer);
      return await settle();
    case 'measure': {
      const asking = operator?.asking.find(({ gate }) => gate === how);
      if (asking) end(asking, words[3] as Finding);
      return await settle();
    }
    case 'collect':
      if (operator) collect(context, operator);
      return await settle();
    case 'show':
      return operator ? show(context, operator, how as Table, words[3] ?? '') : undefined;
    case 'notice':
      // What is under way when a process learns that it leads no more.
      if (context.old) context.old.hasNoticed = true;
      return;
    case 'crash':
      return operator ? crash(context, operator) : undefined;
    case 'elect':
      // The Lease was deleted, and is made anew.
      if (who === 'anew') context.transitions = 0;
      return elect(context, who === 'stale');
    default:
      throw new Error(`unknown line: ${words.join(' ')}`);
  }
}

function join(context: Context, name: string, isManaged: boolean): void {
  const pod = aPod(name, ++context.born, context.wall(), isManaged, context.template);
  context.pods.set(name, pod);
  if (isManaged) startSidecar(context, pod);
  else startApp(pod.app, null, context.wall());
}

function leave(context: Context, pod: Pod): void {
  killSidecar(pod);
  context.pods.delete(pod.name);
  // The API server tells of the one that is gone before it tells of the one that comes.
  tellPods(context);
  if (pod.leaves === 'replaced') join(context, pod.name, pod.managed);
}

/** Its container, by the kubelet. */
function restart(context: Context, pod: Pod): void {
  if (mayRestart(context, pod))
    startApp(pod.app, pod.managed ? context.textOf(pod.disk.inPlace) : null, context.wall());
}

/** `now`, between the end of its work and the record of that, or between the record and what should follow. */
function kill(context: Context, pod: Pod, when: string): void {
  pod.stopped = false;
  const { sidecar } = pod;
  if (sidecar === null) return;
  if (when === 'after-work') work(context, pod, true);
  if (when === 'after-record') {
    sidecar.fate = 'dies after record';
    if (sidecar.inFlight) work(context, pod);
    else listen(context, pod);
  }
  killSidecar(pod);
}

/** A frame that it heard earlier comes again. */
function replay(context: Context, pod: Pod, back: number): void {
  const frame = context.promises.heardBy(pod).at(-back);
  if (frame !== undefined && pod.stream !== null) assigned(context, pod, JSON.stringify(frame));
}

/** kill -9, or the end of one that had lost the Lease: its streams end, and its calls are heard of no more. */
function crash(context: Context, operator: Operator): void {
  for (const stream of context.streams.filter((it) => it.operator === operator))
    stream.down.push(null);
  context.streams.splice(
    0,
    context.streams.length,
    ...context.streams.filter((it) => it.operator !== operator),
  );
  operator.gates.stop();
  if (context.leader === operator) context.leader = null;
  if (context.old === operator) context.old = null;
}

/** Another process takes the Lease. Whoever had it goes on for a while. Stale: its watches are as far as those of the one before. */
function elect(context: Context, isStale: boolean): void {
  const before = context.leader;
  if (before !== null && context.old !== null) crash(context, context.old);
  const operator = createOperator(context, ++context.transitions);
  if (before !== null) {
    if (isStale) operator.watches = copyWatches(before.watches);
    before.deposedAt = context.time.now();
    context.old = before;
  }
  context.leader = operator;
}

/** Streams whose end both sides know of. */
function prune(context: Context): void {
  if (context.streams.every(({ socket, up }) => socket.readyState === 1 || up.length > 0)) return;
  const open = context.streams.filter(({ socket, up }) => socket.readyState === 1 || up.length > 0);
  context.streams.splice(0, context.streams.length, ...open);
}
