/**
 * Tests the HTTPS port on which the webhook asks the leader for a new pod's revision. The client
 * returns `away` whenever it gets no valid answer. A *hurried* request does not wait for a
 * reconcile.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { after, test } from 'node:test';
import type { Deletion } from '../../../lib/model/situation.ts';
import { issue, makeAuthority } from '../../../lib/pki/certificates.ts';
import { type Clock, machineClock } from '../../../lib/process/process.ts';
import { NO_TIMEOUT_MS } from '../../../lib/process/testing/no-timeout.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { until } from '../../../test/support/until.ts';
import { createLeaderClient, type SlotQuestion } from './ask-slot.ts';
import { serveSlots } from './serve-slots.ts';
import { createSlots, type Slots } from './slots.ts';

const NAME = 'fleet-reload.system.svc';
const authority = await makeAuthority(Date.now());
const serving = await issue(authority, [NAME], Date.now());
const QUESTION: SlotQuestion = {
  policy: 'web',
  slot: null,
  template: null,
  refersTo: [],
  isTrial: false,
};

/** `revision` is the revision for new pods, or null for a replica that is not the leader. */
async function aReplica(revision: string | null, clock: Clock = machineClock) {
  const state: { slots: Slots | null } = { slots: null };
  if (revision !== null) {
    state.slots = createSlots({ now: () => 0 });
    const stable = { revision, sources: [] };
    state.slots.offer('web', {
      stable,
      candidate: null,
      freeSlots: 0,
      seen: new Set(),
      known: null,
      templates: new Map(),
    });
  }
  const served = await serveSlots({
    port: 0,
    serving,
    token: 'ours',
    slots: () => state.slots,
    namespaceOf: (uid) => uid,
    deferMs: () => 0,
    clock,
    timeoutMs: NO_TIMEOUT_MS,
  });
  after(() => served.close());
  return { port: served.port, state };
}

function aClient(
  port: number,
  access: { ca: string; token: string } | null = { ca: authority.cert, token: 'ours' },
) {
  const { askSlot: ask } = createLeaderClient({
    origin: `https://127.0.0.1:${port}`,
    servername: NAME,
    access: () => access,
    timeoutMs: NO_TIMEOUT_MS,
  });
  return async (question = QUESTION, isForRollout = false) => {
    const answer = await ask(question, isForRollout);
    return typeof answer === 'string' || answer === null ? answer : answer.revision;
  };
}

test('a slot request needs both the right token and a trusted server certificate', async () => {
  const { port } = await aReplica('r1');
  assert.equal(await aClient(port)(), 'r1');
  assert.equal(await aClient(port, { ca: authority.cert, token: 'made up' })(), 'away');
  const stranger = await makeAuthority(Date.now());
  assert.equal(
    await aClient(port, { ca: stranger.cert, token: 'ours' })(),
    'away',
    'the webhook does not send its token to an untrusted server',
  );
  assert.equal(await aClient(port, null)(), 'away');
});

test('the webhook is told whether a controller must keep a pod', async () => {
  const { port, state } = await aReplica('r1');
  state.slots?.fence(
    QUESTION.policy,
    new Map<string, Deletion>([
      ['web-a', 'allowed'],
      ['web-b', 'refused'],
    ]),
  );
  const access = () => ({ ca: authority.cert, token: 'ours' });
  const mustKeep = (pod: string, timeoutMs = NO_TIMEOUT_MS) => {
    const origin = `https://127.0.0.1:${port}`;
    const { askFence } = createLeaderClient({ origin, servername: NAME, access, timeoutMs });
    return askFence({ policy: QUESTION.policy, pod, isHurried: true });
  };
  assert.deepEqual([await mustKeep('web-a'), await mustKeep('web-b')], [false, true]);
  // A hold question that gets no answer is repeated until its timeout.
  assert.equal(await mustKeep('x'.repeat(254), 300), 'away');
  state.slots = null;
  assert.equal(await mustKeep('web-b', 300), 'away');
});

function aLeaderClient(port: number) {
  const access = () => ({ ca: authority.cert, token: 'ours' });
  return createLeaderClient({
    origin: `https://127.0.0.1:${port}`,
    servername: NAME,
    access,
    timeoutMs: NO_TIMEOUT_MS,
  });
}

test('a leader whose reconciles fail refuses deletes for 30 s, and then names the policy', async () => {
  const { port, state } = await aReplica('r1');
  const since = new Map([['web', 0]]);
  let now = 0;
  state.slots = createSlots({ now: () => now, failingSince: since, unfinishedSince: since });
  state.slots.fence('web', new Map([['web-2', 'refused']]));
  const { askFence, askSlot, askFailing } = aLeaderClient(port);
  const keepsPod = () => askFence({ policy: 'web', pod: 'web-2', isHurried: true });
  assert.equal(await keepsPod(), true);
  assert.equal(await askSlot({ ...QUESTION, template: 'web-next', isHurried: true }), 'away');
  assert.deepEqual(await askFailing(), new Set());
  now = 30_000;
  assert.deepEqual(await askFailing(), new Set(['web']));
  assert.equal(await keepsPod(), 'away');
});

test('a leader whose reconciles fail tells the webhook of an edit that it does not hold', async () => {
  const { port, state } = await aReplica('r1');
  const since = new Map([['web', 0]]);
  state.slots = createSlots({
    now: () => 0,
    failingSince: since,
    unfinishedSince: since,
    hasFreeEdit: new Map([['web', true]]),
  });
  const question = { ...QUESTION, template: 'web-next', isHurried: true };
  assert.equal(await aLeaderClient(port).askSlot(question), 'freeEdit');
});

test('a flood of questions does not make the leader look absent', async () => {
  const { port } = await aReplica('r1', { ...machineClock, now: () => 0 });
  const { askFailing } = aLeaderClient(port);
  // The other questions have a burst of 2,000.
  for (let i = 0; i < 2_100; i++) assert.notEqual(await askFailing(), 'away');
});

test('a request with a name longer than Kubernetes allows is rejected', async () => {
  const { port } = await aReplica('r1');
  const ask = aClient(port);
  assert.equal(await ask({ ...QUESTION, template: 'x'.repeat(254) }), 'away');
  assert.equal(await ask({ ...QUESTION, policy: 'x'.repeat(3_000_000) }), 'away');
  assert.equal(await ask(), 'r1');
});

test('after a leader change, requests reach the new leader despite open connections to the old one', async () => {
  const [old, next] = [await aReplica('r1'), await aReplica('r2')];
  let leader = old;
  // Like a Service, this proxy keeps each connection on its original pod.
  const service = createServer((socket) => {
    const pod = connect(leader.port, '127.0.0.1');
    socket.pipe(pod).pipe(socket);
    for (const each of [socket, pod]) each.on('error', () => {});
  }).listen(0, '127.0.0.1');
  after(() => service.close());
  await once(service, 'listening');
  const ask = aClient((service.address() as AddressInfo).port);
  assert.deepEqual([await ask(), await ask()], ['r1', 'r1']);
  leader = next;
  old.state.slots = null;
  assert.deepEqual([await ask(), await ask()], ['r2', 'r2']);
});

test('during a leader change, a new pod waits only if it needs a slot in a rollout', async () => {
  const { port, state } = await aReplica('r1');
  const { slots } = state;
  state.slots = null;
  const ask = aClient(port);
  const waiting = ask(QUESTION, true);
  assert.equal(await ask(), 'away');
  state.slots = slots;
  assert.equal(await waiting, 'r1');
});

test('a namespace that sends too many requests is throttled without affecting others', async () => {
  // The clock is frozen, so rate limits never refill and only 200 connections are accepted.
  const { port } = await aReplica('r1', turnedClock());
  const ask = aClient(port);
  const answers = [];
  for (let i = 0; i < 2_250; i++)
    answers.push(await ask({ ...QUESTION, policy: 'flood', isHurried: true }));
  assert.equal(answers.indexOf('away'), 2_000);
  const deferMs = await aLeaderClient(port).askDefer({
    namespace: 'flood',
    workload: 'Deployment web',
  });
  assert.equal(deferMs, 'away', 'an answer of 0 would end the wait of its first pods');
  assert.equal(await ask(), 'r1');
});

test('at most 32 requests per namespace wait for a reconcile', async () => {
  const { port, state } = await aReplica('r1', turnedClock());
  const reconciled = Promise.withResolvers<null>();
  const asked: string[] = [];
  const take: Slots['take'] = (policy, request) => (
    asked.push(`${policy} ${request?.isHurried ? 'is hurried' : 'waits'}`), reconciled.promise
  );
  state.slots = { ...createSlots({ now: () => 0 }), take };
  const ask = aClient(port);
  const questions = [];
  for (const policy of [...Array<string>(33).fill('flood'), 'web']) {
    questions.push(ask({ ...QUESTION, policy }));
    await until('the leader has the question', () => asked.length === questions.length);
  }
  reconciled.resolve(null);
  await Promise.all(questions);
  assert.deepEqual(asked.slice(31), ['flood waits', 'flood is hurried', 'web waits']);
});

test("a connection's first question may wait longer than a handshake may take", async () => {
  const clock = turnedClock();
  const { port, state } = await aReplica('r1', clock);
  const decided = Promise.withResolvers<boolean>();
  let asked = 0;
  const keeps: Slots['keeps'] = () => (asked++, decided.promise);
  state.slots = { ...createSlots({ now: () => 0 }), keeps };
  const answer = aLeaderClient(port).askFence({ policy: 'web', pod: 'web-0' });
  await until('the leader has the question', () => asked === 1);
  clock.turn(NO_TIMEOUT_MS);
  decided.resolve(true);
  assert.equal(await answer, true);
  assert.equal(asked, 1, 'a second try would outlast the timeout of the webhook');
});
