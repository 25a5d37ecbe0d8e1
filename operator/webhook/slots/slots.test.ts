/**
 * A *slot* allows one new pod to start on the candidate (r2) instead of stable (r1). Each reconcile
 * calls `offer` with the number of free slots, and the webhook calls `take` for each new pod.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createSlots } from './slots.ts';

const stable = { revision: 'r1', sources: [] };
const candidate = { revision: 'r2', sources: [] };

function aLedger() {
  const clock = { now: 0 };
  let last = 0;
  const slots = createSlots({ now: () => clock.now, newSlot: () => `p${++last}` });
  const take = async (request: Parameters<typeof slots.take>[1] = {}) =>
    (await slots.take('web', request))?.revision ?? null;
  // `seen` lists the slots whose pods the reconcile has observed.
  const offer = (freeSlots: number, ...seen: readonly string[]) =>
    slots.offer('web', {
      stable,
      candidate,
      freeSlots,
      seen: new Set(seen),
      known: null,
      templates: new Map(),
    });
  return { clock, slots, take, offer };
}

test('20 concurrent pods get no more slots than the wave has', async () => {
  const { take, offer } = aLedger();
  offer(2);
  const given = await Promise.all(Array.from({ length: 20 }, () => take()));
  assert.equal(given.filter((it) => it === 'r2').length, 2);
});

test('a second call for the same pod gets the same answer, and a dry run takes no slot', async () => {
  const { take, slots, offer } = aLedger();
  offer(1);
  assert.equal(await take({ isTrial: true }), 'r1');
  const first = await slots.take('web');
  const again = () => slots.take('web', { slot: first?.slot ?? null });
  assert.deepEqual(await again(), first);
  assert.equal((await again())?.revision, 'r1', 'a third call counts as another pod');
  assert.deepEqual([first?.revision, await take()], ['r2', 'r1']);
});

test('a slot that was copied into a template is ignored, so its pods cannot exceed the wave', async () => {
  const { slots, offer } = aLedger();
  offer(1);
  const given = await Promise.all(
    Array.from({ length: 12 }, () => slots.take('web', { slot: 'copied' })),
  );
  assert.equal(given.filter((it) => it?.revision === 'r2').length, 1);
  assert.equal(new Set(given.map((it) => it?.slot)).size, 12);
});

test('a slot whose pod never appears is released after a minute', async () => {
  const { clock, take, offer } = aLedger();
  offer(1);
  assert.equal(await take(), 'r2');
  offer(1);
  assert.equal(await take(), 'r1');
  clock.now = 60_000;
  offer(1);
  assert.equal(await take(), 'r2');
});

for (const [planned, left, why] of [
  [0, 0, 'the wave has shrunk, or is on hold'],
  [2, 2, 'the pod that took a slot counts only once'],
  [9, 2, 'the wave grows only when that is recorded'],
] as const)
  test(`an unrecorded plan with ${planned} slots leaves ${left} of 2: ${why}`, async () => {
    const { slots, take, offer } = aLedger();
    offer(3);
    await take();
    slots.limit('web', { freeSlots: planned, seen: new Set(['p1']) });
    const given = await Promise.all(Array.from({ length: 9 }, () => take()));
    assert.equal(given.filter((it) => it === 'r2').length, left);
  });

test('a slot is no longer reserved once a reconcile has seen its pod', async () => {
  const { slots, take, offer } = aLedger();
  offer(1);
  const first = await slots.take('web');
  offer(1, first?.slot ?? '');
  assert.equal(await take(), 'r2');
});

test('nothing is stored for a nonexistent policy', async () => {
  const slots = createSlots({ now: () => 0, requestReconcile: () => false });
  assert.equal(await slots.take('gone', { refersTo: ['ConfigMap/web'] }), null);
  assert.equal(slots.expected('gone').size, 0);
});

test('at most 100 references of new pods are stored', async () => {
  const { slots, offer } = aLedger();
  const waiting = slots.take('web', {
    refersTo: Array.from({ length: 1_000 }, (_, i) => `ConfigMap/c${i}`),
  });
  assert.equal(slots.expected('web').size, 100);
  offer(0);
  await waiting;
});

test('pods of the candidate template need no slot, and pods of older templates start on stable', async () => {
  const { slots, take } = aLedger();
  const given = [
    ['web-1', 'stable'],
    ['web-2', 'candidate'],
    ['api-1', 'waves'],
  ] as const;
  slots.offer('web', {
    stable,
    candidate,
    freeSlots: 1,
    seen: new Set(),
    known: null,
    templates: new Map(given),
  });
  const takeFor = (template: string) => take({ template });
  assert.deepEqual(
    [await takeFor('web-2'), await takeFor('web-2'), await takeFor('web-1')],
    ['r2', 'r2', 'r1'],
  );
  assert.deepEqual([await takeFor('api-1'), await take()], ['r2', 'r1']);
});

test('the first pod of a new template waits until a reconcile has seen that template', async (t) => {
  const { slots } = aLedger();
  const offer = (...templates: readonly (readonly [string, 'candidate' | 'waves'])[]) =>
    slots.offer('web', {
      stable,
      candidate,
      freeSlots: 0,
      seen: new Set(),
      known: null,
      templates: new Map(templates),
    });
  offer(['web-1', 'waves']);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const first = slots.take('web', { template: 'web-2' });
  // A busy leader may reconcile late.
  t.mock.timers.tick(2_500);
  await setImmediate();
  offer(['web-1', 'waves'], ['web-2', 'candidate']);
  assert.equal((await first)?.revision, 'r2');
});

test('a pod created together with its policy waits briefly for the first reconcile', async () => {
  const { slots, take, offer } = aLedger();
  const early = take();
  offer(0);
  assert.equal(await early, 'r1');
  assert.equal(await slots.take('other'), null);
});

test('the next offer clears the references of new pods, even if the policy lists its sources', async () => {
  const { slots, offer } = aLedger();
  const first = slots.take('web', { refersTo: ['ConfigMap/web'] });
  assert.deepEqual([...slots.expected('web')], ['ConfigMap/web']);
  offer(0);
  await first;
  assert.deepEqual([...slots.expected('web')], []);
});

test('a delete is refused while the reconcile is late, but not for ever', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  const slots = createSlots({ now: () => Date.now() });
  slots.fence('web', new Map());
  let isKept: unknown;
  void slots.keeps('web', 'web-0').then((answer) => (isKept = answer));
  for (; isKept === undefined; await setImmediate()) t.mock.timers.tick(100);
  assert.equal(isKept, true);
  t.mock.timers.tick(30_000);
  assert.equal(await slots.keeps('web', 'web-0', true), 'undecided');
});

test('a waiting delete passes at once when it is allowed, although its pod is gone a moment later', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const slots = createSlots({ now: () => 0 });
  slots.fence('web', new Map([['web-0', 'refused']]));
  let isKept: unknown;
  void slots.keeps('web', 'web-0').then((answer) => (isKept = answer));
  slots.fence('web', new Map([['web-0', 'allowed']]));
  await setImmediate();
  slots.fence('web', new Map());
  assert.equal(isKept, false);
});

test('a pod that a quota refused leaves its slot to the next pod', async () => {
  const { clock, slots, take } = aLedger();
  const offer = { stable, candidate, freeSlots: 1, known: null, templates: new Map() };
  const reconcile = () => slots.offer('web', { ...offer, seen: new Set(), refusingAt: clock.now });
  reconcile();
  assert.equal(await take(), 'r2');
  const next = take();
  clock.now += 1_000;
  reconcile();
  assert.equal(await next, 'r2');
});

/** The offer for a StatefulSet's new template, whose wave has room for `room` more pods. */
function anOfferWithRoom(room: number, refusingAt: number, ...seen: readonly string[]) {
  const templates = new Map([['web-2', room]]);
  return {
    stable,
    candidate,
    freeSlots: 0,
    known: null,
    templates,
    refusingAt,
    seen: new Set(seen),
  };
}

test("a scale-up beside the successor of a release's canary gets no second candidate", async () => {
  const { slots, take } = aLedger();
  slots.offer('web', anOfferWithRoom(1, 0));
  assert.equal(await take({ template: 'web-2' }), 'r2');
  const second = take({ template: 'web-2' });
  slots.offer('web', anOfferWithRoom(0, 10, 'p1'));
  assert.equal(await second, 'r1');
});

test("a release's canary that a quota refused gets the candidate at its next try", async () => {
  const { slots, take } = aLedger();
  slots.offer('web', anOfferWithRoom(1, 0));
  assert.equal(await take({ template: 'web-2' }), 'r2');
  const again = take({ template: 'web-2' });
  slots.offer('web', anOfferWithRoom(1, 1_000));
  assert.equal(await again, 'r2');
});

test('the room of a release is no slot for the pods of another workload', async () => {
  const { slots, take } = aLedger();
  slots.offer('web', anOfferWithRoom(1, 0));
  assert.deepEqual([await take(), await take({ template: 'web-2' })], ['r1', 'r2']);
});

test('a pod of a new workload does not get the offer for a deleted one of the same name', async () => {
  const { take, slots } = aLedger();
  const offerFor = (controller: string, content: typeof stable) =>
    slots.offer('web', {
      stable: content,
      candidate: null,
      freeSlots: 0,
      seen: new Set(),
      known: null,
      templates: new Map([['web-1', 'waves']]),
      controllers: new Set([controller]),
    });
  offerFor('first', stable);
  const second = take({ template: 'web-1', controller: 'second' });
  offerFor('second', candidate);
  assert.equal(await second, 'r2');
  const third = take({ template: 'web-1', controller: 'third' });
  slots.forget('web');
  assert.equal(await third, null, 'the policy was deleted while the pod waited');
});
