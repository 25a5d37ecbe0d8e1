/**
 * Executes the lines of a story, which is one run of the sidecar simulation (see story.ts). A line
 * is a verb and its arguments, such as `kill pod-1 now`. Operators are named `leader` and `old`,
 * which is a deposed leader that is still running.
 */

import { setImmediate as settle } from 'node:timers/promises';
import type { Table } from './api.ts';
import { tellPods } from './cluster.ts';
import type { Text } from './content.ts';
import { end, type Finding } from './gates.ts';
import { parseLag, startContainer } from './kubelet.ts';
import {
  type Answer,
  accept,
  collect,
  createOperator,
  type Operator,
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

/** Plays one line. An impossible step is ignored, so a story stays valid if any line is removed. */
export async function happen(context: Context, line: string): Promise<void> {
  context.steps++;
  context.log.push(`> ${line}`);
  await dispatch(context, line.split(' '));
  tellPods(context);
}

async function dispatch(context: Context, words: readonly string[]): Promise<void> {
  const [action = '', subject = '', argument = ''] = words;
  const pod = context.pods.get(subject);
  const operator = subject === 'old' ? context.old : subject === 'leader' ? context.leader : null;
  switch (action) {
    // Time.
    case 'tick':
      context.time.advance(Number(subject));
      // Let the code that was waiting for these timers run.
      return await settle();
    case 'clock':
      context.clockStep += Number(subject);
      context.clockSetAt = context.time.now();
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
      return user.rival(context, subject === 'there');
    case 'touch':
      return subject === 'policy' ? user.editPolicy(context, []) : user.touchSource(context);
    case 'edit':
      return user.edit(context, subject as Text);
    case 'delete':
      return user.deleteSource(context);
    case 'source':
      context.api.readable = subject === 'readable';
      return;
    case 'deny':
      context.api.denied = subject;
      return;
    case 'say':
      return user.say(context, subject, words.slice(2));
    case 'request':
      return user.request(context, subject, argument as Text);
    case 'unwish':
      return user.deleteReload(context, subject);
    case 'freeze':
      return user.freeze(context, subject, true);
    case 'thaw':
      return user.freeze(context, subject, false);
    case 'roll':
      context.template++;
      return;

    // Pods.
    case 'lag':
      context.lag = parseLag(words.slice(1));
      return;
    case 'handler':
      context.handlerDelayMs = Number(subject);
      return;
    case 'join':
      return pod ? undefined : join(context, subject, argument !== 'unmanaged');
    case 'terminate':
    case 'replace':
      if (pod?.termination === 'no')
        pod.termination = action === 'replace' ? 'replaced' : 'for good';
      return;
    case 'leave':
      return pod && leave(context, pod);
    case 'unready':
      // `unready all`: a shared dependency is down.
      if (subject === 'all') for (const { app } of context.pods.values()) app.warm = false;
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
      return pod && kill(context, pod, argument);
    case 'stop':
      if (pod) pod.stopped = true;
      return;
    case 'continue':
      if (pod) pod.stopped = false;
      return;
    case 'replay':
      return pod && replay(context, pod, Number(argument));

    // Streams.
    case 'dial': {
      const to = argument === 'old' ? context.old : context.leader;
      return pod && pod.stream === null && to ? accept(context, to, pod) : undefined;
    }
    case 'break':
      return pod?.stream ? breakStream(pod.stream) : undefined;
    case 'hear': {
      // The operator reads from the pod's oldest stream with unread frames, or from its `last`.
      const waiting = context.streams.filter(
        (stream) => stream.pod === subject && stream.up.length > 0,
      );
      const stream = waiting.at(argument === 'last' ? -1 : 0);
      if (stream) hear(stream);
      dropClosedStreams(context);
      return await settle();
    }

    // Operators.
    case 'pass':
      if (operator) reconcileOnce(context, operator);
      return await settle();
    case 'answer': {
      // The API server completes the operator's oldest pending write.
      const call = operator?.calls.shift();
      call?.end(call.description.includes(context.api.denied) ? 'denied' : (argument as Answer));
      return await settle();
    }
    case 'measure': {
      const pending = operator?.pendingMeasurements.find(({ gate }) => gate === argument);
      if (pending) end(pending, words[3] as Finding);
      return await settle();
    }
    case 'collect':
      if (operator) collect(context, operator);
      return await settle();
    case 'show':
      // One of the operator's watches delivers events.
      return operator ? show(context, operator, argument as Table, words[3] ?? '') : undefined;
    case 'notice':
      // The old leader learns that it has lost the Lease, possibly in the middle of a reconcile.
      if (context.old) context.old.hasNoticedLeaseLoss = true;
      return;
    case 'crash':
      return operator ? crash(context, operator) : undefined;
    case 'elect':
      // `elect anew`: the Lease was deleted and is created again.
      if (subject === 'anew') context.transitions = 0;
      return elect(context, subject === 'stale');
    default:
      throw new Error(`unknown line: ${words.join(' ')}`);
  }
}

function join(context: Context, name: string, isManaged: boolean): void {
  const pod = aPod(name, ++context.podsCreated, context.wall(), isManaged, context.template);
  context.pods.set(name, pod);
  if (isManaged) startSidecar(context, pod);
  else startApp(pod.app, null, context.wall());
}

function leave(context: Context, pod: Pod): void {
  killSidecar(pod);
  context.pods.delete(pod.name);
  // Watches must see the deletion before they see the successor.
  tellPods(context);
  if (pod.termination === 'replaced') join(context, pod.name, pod.managed);
}

/** The kubelet restarts the app's container. */
function restart(context: Context, pod: Pod): void {
  if (!mayRestart(context, pod)) return;
  if (pod.managed) startContainer(context, pod);
  else startApp(pod.app, null, context.wall());
}

/**
 * Kills the sidecar. `when` is one of:
 * - `now`.
 * - `after-work`: its current work is done, but is not in the journal yet.
 * - `after-record`: the journal is written, but the effects that follow have not run.
 */
function kill(context: Context, pod: Pod, when: string): void {
  pod.stopped = false;
  const { sidecar } = pod;
  if (sidecar === null) return;
  if (when === 'after-work') work(context, pod, true);
  if (when === 'after-record') {
    sidecar.lifecycle = 'dies after record';
    if (sidecar.inFlight) work(context, pod);
    else listen(context, pod);
  }
  killSidecar(pod);
}

/** Delivers an earlier assignment again. `back` is 1 for the latest. */
function replay(context: Context, pod: Pod, back: number): void {
  const frame = context.promises.receivedAssigns(pod).at(-back);
  if (frame !== undefined && pod.stream !== null) assigned(context, pod, JSON.stringify(frame));
}

/** Ends an operator's process. Its streams close, and its pending writes never complete. */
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

/**
 * A new process takes the Lease, and the previous leader keeps running as `old`. With `isStale`,
 * the new leader's watches lag as far behind as those of the previous one.
 */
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

/** A closed stream is kept until the operator has read all its frames. */
function dropClosedStreams(context: Context): void {
  if (context.streams.every(({ socket, up }) => socket.readyState === 1 || up.length > 0)) return;
  const open = context.streams.filter(({ socket, up }) => socket.readyState === 1 || up.length > 0);
  context.streams.splice(0, context.streams.length, ...open);
}
