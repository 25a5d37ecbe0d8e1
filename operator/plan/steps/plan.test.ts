/**
 * Property tests of the planner: rules that must hold for any policy and any sequence of events.
 * They use test/node-only/fake-cluster, and answer for its sidecars. A pod is
 * *asked* from the time it gets an assignment until it applies or refuses it.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { Policy, Share, Situation } from '../../../lib/model/situation.ts';
import {
  aCluster,
  aPolicy,
  apply,
  aRestartingCluster,
  askedPods,
  change,
  type FakeCluster,
  join,
  refuse,
} from '../../../test/node-only/fake-cluster/index.ts';
import { allowedUnavailable, countReached, needsSending } from '../pods/index.ts';
import { plan } from './plan.ts';

const share: fc.Arbitrary<Share> = fc.oneof(
  fc.integer({ min: 1, max: 9 }),
  fc.integer({ min: 1, max: 100 }).map((percent): Share => `${percent}%`),
);
const policy: fc.Arbitrary<Policy> = fc
  .record({
    waves: fc.array(
      fc.record({
        upTo: share,
        bakeMs: fc.constantFrom(0, 30_000),
        approval: fc.constant(false),
        spread: fc.constant(null),
      }),
      { maxLength: 3 },
    ),
    retries: fc.integer({ min: 0, max: 2 }),
    maxUnavailable: share,
  })
  .map(({ waves, ...rest }) =>
    aPolicy({
      ...rest,
      waves: [...waves, { upTo: '100%', bakeMs: 30_000, approval: false, spread: null }],
    }),
  );

/** An event for one pod or for all pods. Events are valid in any order. */
const event = fc.record({
  verb: fc.constantFrom(
    'pass',
    'apply',
    'refuse',
    'unready',
    'ready',
    'away',
    'back',
    'restart',
    'join',
    'edit',
    'leader',
    'tick',
  ),
  n: fc.integer({ min: 1, max: 8 }),
});
type PodEvent = typeof event extends fc.Arbitrary<infer T> ? T : never;

/** The situation of a workload after a random sequence of events. */
const situation: fc.Arbitrary<Situation> = fc
  .tuple(policy, fc.integer({ min: 0, max: 8 }), fc.array(event, { maxLength: 40 }))
  .map(([given, size, events]) => {
    const fake = aCluster(size, given);
    fake.reconcile();
    for (const each of events) applyEvent(fake, each);
    return fake.situation();
  });

test('the same situation gives the same plan, in whatever order its pods are listed', () => {
  fc.assert(
    fc.property(situation, fc.infiniteStream(fc.nat()), (given, ranks) => {
      const shuffled = given.pods
        .map((pod) => ({ pod, rank: ranks.next().value ?? 0 }))
        .toSorted((a, b) => a.rank - b.rank)
        .map(({ pod }) => pod);
      assert.deepEqual(plan({ ...given, pods: shuffled }), plan(given));
      assert.deepEqual(
        plan({ ...given, pods: given.pods.toReversed() }),
        plan(structuredClone(given)),
      );
    }),
  );
});

test('no further pod gets the candidate while the policy is paused or its source is held', () => {
  fc.assert(
    fc.property(situation, fc.boolean(), (given, isPaused) => {
      const held: Situation = isPaused
        ? { ...given, policy: { ...given.policy, paused: true } }
        : { ...given, source: { kind: 'blocked', reason: 'SourceMissing', message: 'it is gone' } };
      const { progress } = plan(held);
      assert.deepEqual(newlyAsked(held), []);
      assert.ok(
        progress.candidate === null || progress.candidate === given.progress?.candidate,
        'no rollout starts',
      );
    }),
    { numRuns: 5_000 },
  );
});

test('new assignments never exceed the open wave or maxUnavailable', () => {
  fc.assert(
    fc.property(situation, (given) => {
      const { progress, assignments } = plan(given);
      const asked = newlyAsked(given);
      if (asked.length === 0) return;
      const live = given.pods.filter(({ phase }) => phase === 'running').length;
      const upTo = given.policy.waves[progress.wave]?.upTo ?? 0;
      const podsOnCandidate = assignments.filter(
        ({ revision }) => revision === progress.candidate,
      ).length;
      assert.ok(
        podsOnCandidate <= countReached(upTo, live),
        `${podsOnCandidate} of ${live} in a wave of ${upTo}`,
      );
      // If no pod is Ready, an assignment cannot reduce availability
      // (docs/design/decisions/0006-waves-protect-pods-that-serve.md).
      const areAllPodsDown = given.pods.every(({ ready }) => !ready);
      const since = progress.startedAt ?? 0;
      const newlyUnready = given.pods.filter(
        ({ uid, startedAt, unreadySince }) =>
          !asked.includes(uid) && (unreadySince ?? 0) > Math.max(since, ...startedAt),
      );
      assert.ok(
        (areAllPodsDown ? 0 : newlyUnready.length) + asked.length <=
          allowedUnavailable(given.policy.maxUnavailable, live),
      );
    }),
    { numRuns: 5_000 },
  );
});

test('when every pod answers, every rollout ends', () => {
  fc.assert(
    fc.property(policy, fc.integer({ min: 1, max: 12 }), fc.boolean(), (given, size, isGood) => {
      const fake = aCluster(size, given);
      fake.reconcile();
      runUntilSettled(fake, () => true);
      fake.source = { kind: 'present', revision: 'r2' };
      runUntilSettled(fake, (revision) => isGood || revision === 'r1');
      assert.equal(fake.progress?.outcome, isGood ? 'Succeeded' : 'RolledBack');
      const everywhere = [...fake.scriptedPods.values()].map(({ running }) => running?.revision);
      assert.deepEqual([...new Set(everywhere)], [isGood ? 'r2' : 'r1']);
    }),
  );
});

test('a revision that every pod refuses reaches only the canary', () => {
  fc.assert(
    fc.property(policy, fc.integer({ min: 1, max: 12 }), (given, size) => {
      const fake = aCluster(size, given);
      fake.reconcile();
      runUntilSettled(fake, () => true);
      fake.source = { kind: 'present', revision: 'r2' };
      const touched = runUntilSettled(fake, (revision) => revision !== 'r2');
      assert.ok(
        touched.size <= countReached(given.waves[0]?.upTo ?? 0, size),
        `${touched.size} of ${size}`,
      );
    }),
  );
});

/** The uids of the pods that get the candidate for the first time. */
function newlyAsked(given: Situation): readonly string[] {
  const { progress, assignments } = plan(given);
  const pods = new Map(given.pods.map((pod) => [pod.uid, pod]));
  return assignments.flatMap((assignment) => {
    const pod = pods.get(assignment.uid);
    const holds = [pod?.running?.revision, pod?.asked?.revision, pod?.refused?.revision].includes(
      assignment.revision,
    );
    return pod &&
      assignment.revision === progress.candidate &&
      !holds &&
      needsSending(pod, assignment)
      ? [pod.uid]
      : [];
  });
}

/** Reconciles and answers until the rollout has settled. Returns the pods that were assigned r2. */
function runUntilSettled(
  fake: FakeCluster,
  isAccepted: (revision: string) => boolean,
): ReadonlySet<string> {
  const touched = new Set<string>();
  for (let i = 0; i < 80; i++) {
    for (const { pod, revision } of fake.reconcile().news) if (revision === 'r2') touched.add(pod);
    for (const pod of askedPods(fake)) {
      if (isAccepted(pod.asked?.revision ?? '')) apply(fake, pod);
      else refuse(fake, pod, 'unknown key');
    }
    fake.now += 30_000;
  }
  return touched;
}

function applyEvent(fake: FakeCluster, { verb, n }: PodEvent): void {
  const name = `pod-${n}`;
  const pod = askedPods(fake).find((it) => it.name === name);
  switch (verb) {
    case 'pass':
      return void fake.reconcile();
    case 'apply':
      return pod && apply(fake, pod);
    case 'refuse':
      return pod && refuse(fake, pod, 'unknown key');
    case 'unready':
    case 'ready':
      return change(fake, name, { ready: verb === 'ready' });
    case 'away':
      return change(fake, name, { link: { kind: 'away', since: fake.now } });
    case 'back':
      return change(fake, name, { link: { kind: 'connected' } });
    case 'restart':
      return change(fake, name, { startedAt: [0, fake.now] });
    case 'join':
      return fake.scriptedPods.has(name) ? undefined : join(fake, name);
    case 'edit':
      fake.source = { kind: 'present', revision: `r${n}` };
      return;
    case 'leader':
      return fake.takeOver();
    case 'tick':
      fake.now += n * 5_000;
      return;
  }
}

test('the stable ReplicaSet gets its floor before another set loses a Ready pod', async () => {
  const fake = await aRestartingCluster(3);
  fake.workload = { ...fake.workload, surge: 1, unavailable: 0 };
  fake.release('v2');
  assert.ok(await fake.runs(20, () => fake.serving.length === 4));
  fake.text = 'good 2';
  fake.release('v3');
  const [first, second] = fake.reconcile().sets;
  assert.deepEqual([first?.bound?.role, first?.size, second?.size], ['stable', 3, 0]);
});
