import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ack } from '../../../lib/protocol/protocol.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { TargetPod, Pin, Progress, Situation } from '../../../lib/model/situation.ts';
import {
  noteReplaced,
  reloadSpans,
  type Replaced,
  replaceSpans,
  traceparentOf,
  type Span,
} from './spans.ts';

const ack = (changes: Partial<Ack>): Ack => ({
  type: 'ack',
  epoch: [1, 1],
  revision: 'r2',
  content: 'c',
  attempt: '1.1',
  outcome: { kind: 'applied', proof: 'Confirmed', agoMs: 0 },
  running: 'c',
  firedAt: 0,
  tookMs: 40,
  ...changes,
});
const REFUSED = { kind: 'refused', because: 'no', agoMs: 0 } as const;
const pod = { uid: 'p', namespace: 'shop', name: 'web-1' };
const answered = { uid: 'u', waves: [{ upTo: 1 }], pods: 10, askedAt: 3_000, pod, now: 5_000 };

/** `verify 4900-5000`, and the error where there is one. */
const lines = (spans: readonly Span[]) =>
  spans.map(({ name, start, end, error }) => `${name} ${start}-${end}${error ? `: ${error}` : ''}`);

const reloads: readonly [string, Partial<Ack>, readonly string[]][] = [
  [
    'a reload has the steps that its sidecar measured, and the time on the link is part of assign',
    { stepsMs: { assign: 20, swap: 5, fire: 30, verify: 100 } },
    [
      'reload 3000-5000',
      'assign 3000-4865',
      'swap 4865-4870',
      'fire 4870-4900',
      'verify 4900-5000',
    ],
  ],
  [
    'a refusal is the error of the step that failed',
    { outcome: REFUSED, stepsMs: { assign: 20, swap: 5, fire: 30, back: 100 } },
    [
      'reload 3000-5000: no',
      'assign 3000-4865',
      'swap 4865-4870',
      'fire 4870-4900: no',
      'back 4900-5000',
    ],
  ],
  ['a sidecar that measures no steps has one span', {}, ['reload 3000-5000']],
  [
    'made-up durations stay inside the reload',
    { tookMs: 1e300, stepsMs: { assign: 1, swap: 9e15, fire: 9e15 } },
    ['reload 3000-5000', 'assign 3000-3000', 'swap 3000-3000', 'fire 3000-5000'],
  ],
];
for (const [title, changes, expected] of reloads)
  test(title, () => assert.deepEqual(lines(reloadSpans(answered, ack(changes))), expected));

test('a reload that another leader asked for lasts as long as its sidecar says, and an hour at most', () => {
  const lasts = (tookMs: number) =>
    reloadSpans({ ...answered, askedAt: undefined }, ack({ tookMs })).map(
      ({ start, end }) => end - start,
    );
  assert.deepEqual([lasts(40), lasts(1e300)], [[40], [3_600_000]]);
});

test('the steps, and the spans of the app, are below the reload', () => {
  const [reload, ...steps] = reloadSpans(answered, ack({ stepsMs: { assign: 1, swap: 1 } }));
  assert.deepEqual(
    steps.map(({ parentId }) => parentId),
    [reload?.spanId, reload?.spanId],
  );
  assert.equal(traceparentOf(answered, '1.1'), `00-${reload?.traceId}-${reload?.spanId}-01`);
});

test('of 10,000 pods every canary has a span, about 100 of a large wave, and all that refuse', () => {
  const asked = (upTo: string | number, i: number) => ({
    ...answered,
    pods: 10_000,
    waves: [{ upTo }],
    pod: { ...pod, uid: `p${i}` },
  });
  const count = (upTo: string | number, pods: number, changes: Partial<Ack> = {}) =>
    Array.from({ length: pods }, (_, i) => reloadSpans(asked(upTo, i), ack(changes))).flat().length;
  assert.deepEqual([count(1, 1), count('3', 3), count('1%', 100)], [1, 3, 100]);
  assert.match(traceparentOf(asked(1, 0), '1.1') ?? '', /-01$/);
  for (const spans of [count('10%', 1_000), count('100%', 10_000)])
    assert.ok(spans > 50 && spans < 150, `${spans} spans`);
  const refusals = count('100%', 10_000, { outcome: REFUSED, stepsMs: { assign: 1 } });
  assert.ok(refusals > 10_000 && refusals < 10_150, `${refusals} spans`);
});

const wave = { upTo: '100%', openedAt: 10_200, passedAt: null, pods: 2, approvedBy: null } as const;
const progress: Progress = {
  ...INITIAL_PROGRESS,
  rollout: 1,
  stable: 'r1',
  candidate: 'r2',
  waves: [wave],
};

function aPod(name: string, bornAt: number, pin: Partial<Pin> = {}): TargetPod {
  const usual = { on: ['r2'], begunAt: null, firstReadyAt: null, trouble: null };
  return {
    uid: `${name}@${bornAt}`,
    name,
    bornAt,
    owner: 'Deployment web',
    ready: pin.firstReadyAt != null,
    pin: { ...usual, ...pin },
  } as TargetPod;
}

function evict(
  before: Replaced | null,
  fleet: readonly TargetPod[],
  now: number,
  after = progress,
): Replaced | null {
  const replace = fleet.map(({ uid, name }) => ({ uid, pod: name, way: 'evict' as const }));
  return noteReplaced(
    before,
    {
      progress: after,
      restarts: {
        slots: 1,
        startsOn: new Map(),
        replace,
        deleteDetached: [],
        evictDetached: [],
        reattach: [],
      },
    },
    {
      pods: fleet,
      now,
    } as Situation,
  );
}

function spansOf(
  fleet: readonly TargetPod[],
  replaced: Replaced | null,
  scheduledAt?: number,
): readonly Span[] {
  const pods = new Map(
    fleet.map(({ uid }) => [uid, scheduledAt === undefined ? {} : { scheduledAt }]),
  );
  return replaceSpans(
    {
      policy: { ...pod, uid: 'u' },
      situation: { pods: fleet, now: 30_000 } as Situation,
      replaced,
      pods,
    },
    progress,
  );
}

test('a replaced pod has its steps, from the first try to evict the old pod until the new one was Ready', () => {
  const old = [aPod('web-a', 0)];
  const replaced = evict(evict(null, old, 10_300), old, 11_300);
  const spans = spansOf(
    [aPod('web-b', 12_000, { begunAt: 15_000, firstReadyAt: 19_000 })],
    replaced,
    13_000,
  );
  assert.deepEqual(lines(spans), [
    'replace 10300-19000',
    'evict 10300-12000',
    'scheduled 12000-13000',
    'started 13000-15000',
    'ready 15000-19000',
  ]);
  assert.equal(spans[0]?.fields['fleetreload.replaces'], 'web-a');
});

test('a pod that is not Ready has the error in the step where it stands', () => {
  const trouble = { cause: 'outside', message: 'no node' } as const;
  assert.deepEqual(lines(spansOf([aPod('web-b', 12_000, { trouble })], null)), [
    'replace 12000-30000: no node',
    'scheduled 12000-30000: no node',
  ]);
  assert.deepEqual(
    lines(spansOf([aPod('web-b', 12_000, { begunAt: 15_000 })], null, 13_000)).slice(1),
    ['scheduled 12000-13000', 'started 13000-15000', 'ready 15000-30000: not Ready'],
  );
});

test('a pod of a StatefulSet replaces the one of its name', () => {
  const db = (ordinal: number, bornAt: number) => ({
    ...aPod(`db-${ordinal}`, bornAt),
    owner: 'StatefulSet db',
    ordinal,
  });
  const spans = spansOf(
    [db(0, 12_000), db(1, 13_000)],
    evict(null, [aPod('web-a', 0), db(1, 0), db(0, 0)], 10_300),
  );
  assert.deepEqual(
    spans.flatMap(({ fields }) => fields['fleetreload.replaces'] ?? []),
    ['db-0', 'db-1'],
  );
});

test('100 pods of a wave are remembered and have spans, and none is remembered after the wave', () => {
  const many = (bornAt: number) => Array.from({ length: 500 }, (_, i) => aPod(`web-${i}`, bornAt));
  const replaced = evict(evict(null, many(0), 10_300), many(1), 10_400);
  assert.equal(replaced?.pods.length, 100);
  assert.equal(
    spansOf(many(12_000), replaced).filter(({ name }) => name === 'replace').length,
    100,
  );
  assert.deepEqual(evict(replaced, [], 20_000, { ...progress, waves: [wave, wave] })?.pods, []);
  assert.equal(evict(replaced, [], 20_000, { ...progress, candidate: null }), null);
});
