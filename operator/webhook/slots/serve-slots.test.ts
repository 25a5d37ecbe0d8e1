import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { after, test } from 'node:test';
import { until } from '../../../test/support/until.ts';
import { createLeaderClient, type SlotQuestion } from './ask-slot.ts';
import { issue, makeAuthority } from '../../../lib/pki/certificates.ts';
import { turnedClock } from '../../../lib/process/testing/turned-clock.ts';
import { type Clock, machineClock } from '../../../lib/process/process.ts';
import { createSlots, type Slots } from './slots.ts';
import { serveSlots } from './serve-slots.ts';
import type { Deletion } from '../../../lib/model/situation.ts';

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

/** `revision`: what it says of new pods; null where it does not lead. */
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
    clock,
  });
  after(() => served.close());
  return { port: served.port, state };
}

function asking(
  port: number,
  access: { ca: string; token: string } | null = { ca: authority.cert, token: 'ours' },
) {
  const { askSlot: ask } = createLeaderClient({
    origin: `https://localhost:${port}`,
    servername: NAME,
    access: () => access,
    timeoutMs: 5_000,
  });
  return async (question = QUESTION, isForRollout = false) => {
    const answer = await ask(question, isForRollout);
    return answer === 'away' || answer === null ? answer : answer.revision;
  };
}

test('the webhook is told what a new pod starts with, and nobody else is', async () => {
  const { port } = await aReplica('r1');
  assert.equal(await asking(port)(), 'r1');
  assert.equal(await asking(port, { ca: authority.cert, token: 'made up' })(), 'away');
  const stranger = await makeAuthority(Date.now());
  assert.equal(
    await asking(port, { ca: stranger.cert, token: 'ours' })(),
    'away',
    'the webhook tells its token to the operator alone',
  );
  assert.equal(await asking(port, null)(), 'away');
});

test('the webhook is told whether a controller must keep a pod', async () => {
  const { port, state } = await aReplica('r1');
  state.slots?.hold(
    QUESTION.policy,
    new Map<string, Deletion>([
      ['web-a', 'allowed'],
      ['web-b', 'refused'],
    ]),
  );
  const access = () => ({ ca: authority.cert, token: 'ours' });
  const { askHold } = createLeaderClient({
    origin: `https://localhost:${port}`,
    servername: NAME,
    access,
    timeoutMs: 300,
  });
  const waits = (pod: string | null) => askHold({ policy: QUESTION.policy, pod, isHurried: true });
  assert.deepEqual(
    [await waits('web-a'), await waits('web-b'), await waits(null)],
    [false, true, false],
  );
  assert.equal(await waits('x'.repeat(254)), 'away');
  state.slots = null;
  assert.equal(await waits('web-b'), 'away');
});

test('a question that is longer than the names of Kubernetes is not read', async () => {
  const { port } = await aReplica('r1');
  const ask = asking(port);
  assert.equal(await ask({ ...QUESTION, template: 'x'.repeat(254) }), 'away');
  assert.equal(await ask({ ...QUESTION, policy: 'x'.repeat(3_000_000) }), 'away');
  assert.equal(await ask(), 'r1');
});

test('after a change of the leader the next question goes to the new one, though connections lead to the old one', async () => {
  const [old, next] = [await aReplica('r1'), await aReplica('r2')];
  let leader = old;
  // As a Service has it: a connection stays with the pod that it was made to.
  const service = createServer((socket) => {
    const pod = connect(leader.port, 'localhost');
    socket.pipe(pod).pipe(socket);
    for (const each of [socket, pod]) each.on('error', () => {});
  }).listen(0, 'localhost');
  after(() => service.close());
  await once(service, 'listening');
  const ask = asking((service.address() as AddressInfo).port);
  assert.deepEqual([await ask(), await ask()], ['r1', 'r1']);
  leader = next;
  old.state.slots = null;
  assert.deepEqual([await ask(), await ask()], ['r2', 'r2']);
});

test('while the leader changes, a new pod waits for a place in a rollout, and for nothing else', async () => {
  const { port, state } = await aReplica('r1');
  const { slots } = state;
  state.slots = null;
  const ask = asking(port);
  const waiting = ask(QUESTION, true);
  assert.equal(await ask(), 'away');
  state.slots = slots;
  assert.equal(await waiting, 'r1');
});

test('a namespace that asks too often gets no answers, and other namespaces keep their answers and their connection', async () => {
  // The clock stands still: no bucket fills again, and only 200 connections are ever let in.
  const { port } = await aReplica('r1', turnedClock());
  const ask = asking(port);
  const answers = [];
  for (let i = 0; i < 2_250; i++)
    answers.push(await ask({ ...QUESTION, policy: 'flood', isHurried: true }));
  assert.equal(answers.indexOf('away'), 2_000);
  assert.equal(await ask(), 'r1');
});

test('of one namespace only 32 questions wait for a pass: the others leave the connections free', async () => {
  const { port, state } = await aReplica('r1', turnedClock());
  const pass = Promise.withResolvers<null>();
  const asked: string[] = [];
  const take: Slots['take'] = (policy, request) => (
    asked.push(`${policy} ${request?.isHurried ? 'is hurried' : 'waits'}`), pass.promise
  );
  state.slots = { ...createSlots({ now: () => 0 }), take };
  const ask = asking(port);
  const questions = [];
  for (const policy of [...Array<string>(33).fill('flood'), 'web']) {
    questions.push(ask({ ...QUESTION, policy }));
    await until('the leader has the question', () => asked.length === questions.length);
  }
  pass.resolve(null);
  await Promise.all(questions);
  assert.deepEqual(asked.slice(31), ['flood waits', 'flood is hurried', 'web waits']);
});
