/**
 * Tests leader election: first a candidate against a fake API server, then the pure functions on a
 * Lease. For `observe` and `isFree`, time is in milliseconds on the local clock.
 */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { NO_TIMEOUT_MS } from '../process/testing/no-timeout.ts';
import type { CallOptions, Kube } from './client.ts';
import {
  createLeadership,
  elect,
  isFree,
  isHeld,
  type Lease,
  observe,
  released,
  renewed,
  taken,
} from './lease.ts';

/** Enough turns of the event loop for the candidate to finish its calls to the fake server. */
const TURNS_TO_SETTLE = 20;

async function settle(): Promise<void> {
  for (let i = 0; i < TURNS_TO_SETTLE; i++) await setImmediate();
}

test('a leader whose renewal hangs steps down at its deadline, without waiting for the call', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] });
  t.mock.method(performance, 'now', () => Date.now());
  const { leading, election, writes } = startCandidate(t, { hang: true, renewDeadlineMs: 50 });
  const signal = await leading;
  t.mock.timers.tick(49);
  await settle();
  assert.deepEqual([writes.length, signal.aborted], [1, false]);
  t.mock.timers.tick(1);
  assert.match(String(signal.reason), /could not be renewed for 50 ms/);
  assert.equal(election.isLeading(), false);
});

test('a process that was suspended past its deadline stops leading before any timer fires', () => {
  const heldFor = (ms: number) =>
    createLeadership({ metadata: { name: 'l' } }, performance.now() + ms);
  assert.deepEqual([isHeld(heldFor(NO_TIMEOUT_MS)), isHeld(heldFor(-1))], [true, false]);
});

test('the Lease is released when the work has ended, not before', async (t) => {
  const work = Promise.withResolvers<void>();
  const { writes, leading, election, stop } = startCandidate(t, { work: work.promise });
  const signal = await leading;
  stop();
  assert.equal(signal.aborted, true);
  await settle();
  assert.deepEqual(
    writes.map(({ spec }) => spec?.holderIdentity),
    [],
  );
  work.resolve();
  await election.ended;
  assert.deepEqual(
    writes.map(({ spec }) => spec?.holderIdentity),
    [null],
  );
});

test('a held Lease is taken immediately only if its holder is known to have ended', async (t) => {
  const ended = new Set<string>();
  const { election, writes } = startCandidate(t, {
    heldBy: 'other',
    hasEnded: (identity) => ended.has(identity),
  });
  const pollOnce = async () => {
    election.poll();
    await settle();
  };
  await pollOnce();
  ended.add('another');
  await pollOnce();
  assert.deepEqual([election.holder(), writes], ['other', []]);
  ended.add('other');
  await pollOnce();
  assert.equal(election.isLeading(), true);
  assert.deepEqual(
    [writes[0]?.spec?.holderIdentity, writes[0]?.spec?.leaseTransitions],
    [election.identity, 8],
  );
});

/**
 * Starts a candidate for a Lease that is free unless `heldBy` is set. With `hang`, renewals never
 * return.
 */
function startCandidate(
  t: TestContext,
  {
    hang = false,
    renewDeadlineMs = NO_TIMEOUT_MS,
    work = Promise.resolve() as Promise<void>,
    ...given
  }: CandidateOptions,
) {
  const controller = new AbortController();
  t.after(() => controller.abort());
  const writes: Lease[] = [];
  let lease: Lease | null =
    given.heldBy === undefined
      ? null
      : { metadata: { name: 'l' }, spec: { holderIdentity: given.heldBy, leaseTransitions: 7 } };
  const kube = {
    get: async () => lease,
    create: async (_: string, body: Lease) => (lease = body),
    replace: async (_: string, body: Lease, { signal }: CallOptions = {}) => {
      writes.push(body);
      if (hang)
        await new Promise((_, reject) =>
          signal?.addEventListener('abort', () => reject(signal.reason as Error)),
        );
      return (lease = body);
    },
  } as unknown as Pick<Kube, 'get' | 'create' | 'replace'>;
  const silent = () => {};
  const leading = Promise.withResolvers<AbortSignal>();
  const options = {
    kube,
    namespace: 'n',
    name: 'l',
    identity: 'me',
    durations: { leaseMs: 2 * NO_TIMEOUT_MS, renewDeadlineMs, retryMs: hang ? 1 : NO_TIMEOUT_MS },
    onLead: (_: number, signal: AbortSignal) => leading.resolve(signal),
    onLost: () => work,
    signal: controller.signal,
    ...(given.hasEnded && { hasEnded: given.hasEnded }),
    log: { debug: silent, info: silent, warn: silent, error: silent },
  };
  return {
    writes,
    leading: leading.promise,
    election: elect(options),
    stop: () => controller.abort(),
  };
}

type CandidateOptions = {
  readonly hang?: boolean;
  readonly renewDeadlineMs?: number;
  readonly work?: Promise<void>;
  readonly heldBy?: string;
  readonly hasEnded?: (identity: string) => boolean;
};

const LEASE_MS = 15_000;
const NOON = Date.parse('2026-11-24T12:00:00.123Z');
const lease = (spec: Lease['spec']): Lease => ({
  metadata: { name: 'l', resourceVersion: '1' },
  ...(spec && { spec }),
});
const held = lease({
  holderIdentity: 'other',
  leaseDurationSeconds: 15,
  renewTime: '1999-01-01T00:00:00.000000Z',
  leaseTransitions: 4,
});

test('a Lease expires by the local time since its last change, not by its own timestamps', () => {
  const first = observe(null, held, 1_000);
  assert.equal(isFree(held, 'me', first, 15_999, LEASE_MS), false);
  assert.equal(isFree(held, 'me', first, 16_000, LEASE_MS), true);
  const later = lease({ ...held.spec, renewTime: '1999-01-01T00:00:02.000000Z' });
  assert.equal(isFree(later, 'me', observe(first, later, 15_000), 16_000, LEASE_MS), false);
});

test('observing an unchanged Lease does not extend it', () => {
  const first = observe(null, held, 1_000);
  assert.equal(observe(first, held, 9_000), first);
});

test('a shorter lease duration from the holder is honoured', () => {
  const short = lease({ ...held.spec, leaseDurationSeconds: 1 });
  assert.equal(isFree(short, 'me', observe(null, short, 0), 1_000, LEASE_MS), true);
});

for (const [what, spec] of [
  ['released', { holderIdentity: null }],
  ['released as client-go does', { holderIdentity: '' }],
  ['without a spec', undefined],
  ['taken by our own write whose answer was lost', { holderIdentity: 'me' }],
] as const) {
  test(`a Lease that is ${what} is free at once`, () =>
    assert.equal(isFree(lease(spec), 'me', observe(null, lease(spec), 0), 0, LEASE_MS), true));
}

test('every acquisition increments the transitions, even by the same holder or after a release', () => {
  const first = taken(lease(undefined), 'me', LEASE_MS, NOON);
  assert.equal(first.spec?.leaseTransitions, 1);
  assert.equal(taken(first, 'me', LEASE_MS, NOON).spec?.leaseTransitions, 2);
  assert.equal(taken(released(first, NOON), 'other', LEASE_MS, NOON).spec?.leaseTransitions, 2);
});

test('a renewal never lowers the transitions, whoever wrote them', () => {
  assert.equal(renewed(held, 9, NOON).spec?.leaseTransitions, 9);
  assert.equal(renewed(held, 2, NOON).spec?.leaseTransitions, 4);
});

test('timestamps have six fractional digits, and unknown fields are preserved', () => {
  const withUnknownField = { ...held, spec: { ...held.spec, strategy: 'OldestEmulationVersion' } };
  const next = taken(withUnknownField, 'me', 2_500, NOON);
  assert.deepEqual(next.spec, {
    holderIdentity: 'me',
    leaseDurationSeconds: 3,
    acquireTime: '2026-11-24T12:00:00.123000Z',
    renewTime: '2026-11-24T12:00:00.123000Z',
    leaseTransitions: 5,
    strategy: 'OldestEmulationVersion',
  });
});
