import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadClassSpec, type ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { Kube } from '../../../lib/kube/client.ts';
import type { FleetRecord, SharedChange } from '../../../lib/model/fleet.ts';
import type { Plan, Situation } from '../../../lib/model/situation.ts';
import { findFleetMistake } from '../../../lib/policy/fleet-membership.ts';
import { deriveDigestKeys, digestOf } from '../../../lib/sources/content.ts';
import { createRevisions } from '../../../lib/sources/revisions.ts';
import { createFleets } from './fleets.ts';

const changesIn = (state: SharedChange['state']) => ({
  changes: [{ source: 'ConfigMap/base', id: 'c1', name: null, state, since: 0 } as SharedChange],
});
const RUNNING = { ...changesIn('Running'), replacesSince: 0 };
const queuedAt = (since: number) => ({ waits: { rule: 'Queue', needsRoom: true, since } as const });

/** `records` is keyed by `namespace/name`. The namespace `outside` has no label. */
function setUp(fleet: object, records: Record<string, Partial<FleetRecord>>) {
  const idle = { name: 'shops', stage: null, changes: [], sources: {}, canProve: true };
  const recordOf = (key: string) => ({
    ...idle,
    replacesSince: null,
    waits: null,
    ...records[key],
  });
  const policyOf = (key: string) => {
    const [namespace, name] = key.split('/');
    const status = { memory: { fleet: recordOf(key) } };
    return { metadata: { uid: key, namespace, name }, status } as ReloadPolicy;
  };
  const fleets = createFleets({
    listPolicies: () => Object.keys(records).map(policyOf),
    fleetLabelsOf: (namespace) => ({ name: namespace === 'outside' ? '' : 'shops', stage: '' }),
    classOf: () => ReloadClassSpec.parse({ fleet }),
    isStalled: () => false,
    leaderSince: 0,
    now: () => 10,
  });
  const ask = (key: string, progress = {}) => {
    const situation = { fleet: { record: recordOf(key), live: 'r2' }, progress } as Situation;
    return fleets.withAnswers(policyOf(key), situation).fleet;
  };
  const claim = (key: string) => {
    const plan = { fleet: { ...recordOf(key), replacesSince: 0 }, progress: { candidate: 'r2' } };
    fleets.claim(policyOf(key), plan as Plan);
  };
  return { fleets, ask, claim };
}

test('a plan takes its room before its status is written, and frees it if the write fails', () => {
  const { fleets, ask, claim } = setUp({ maxConcurrent: 1 }, { 'a/web': {}, 'b/web': queuedAt(1) });
  claim('a/web');
  assert.equal(ask('b/web')?.hasRoom, false);
  assert.deepEqual(fleets.takeOutdated(), []);
  fleets.release('a/web');
  assert.deepEqual(fleets.takeOutdated(), ['b/web']);
});

test('starvation: the namespace and source with the fewest rollouts go first, and then the oldest', () => {
  const queued = {
    'a/api': queuedAt(1),
    'b/web': { ...changesIn('Waiting'), ...queuedAt(2) },
    'c/own': queuedAt(4),
    'd/own': queuedAt(3),
  };
  const { ask } = setUp({ maxConcurrent: 2 }, { 'a/web': RUNNING, ...queued });
  assert.deepEqual(
    Object.keys(queued).filter((key) => ask(key)?.hasRoom),
    ['d/own'],
  );
});

test('a namespace is one failure, and a namespace without the label is none', () => {
  const failed = changesIn('Failed');
  const others = { 'a/web': failed, 'a/api': failed, 'outside/web': failed };
  const { ask } = setUp({}, { ...others, 'b/web': changesIn('Waiting') });
  assert.deepEqual(ask('b/web')?.answers, [{ kind: 'stopped', failures: 1 }]);
});

test('keyed digests: an id confirms no guess for another fleet, source or namespace', () => {
  const keys = deriveDigestKeys(Buffer.alloc(32, 1));
  const { digestInFleet } = createRevisions({} as Kube, keys, () => null, Date.now);
  const files = [{ key: 'password', bytes: Buffer.from('guess') }];
  const idOf = (fleet: string, name: string, digest = 'in a') =>
    digestInFleet(fleet, `Secret/${name}`, { kind: 'Secret', name, digest, files });
  assert.equal(idOf('shops', 'ca'), idOf('shops', 'ca', 'in b'));
  const others = [
    idOf('banks', 'ca'),
    idOf('shops', 'db'),
    digestOf(files, keys('shops', 'Secret')),
  ];
  assert.ok(!others.includes(idOf('shops', 'ca')));
});

for (const [name, stage, expected] of [
  ['shops', 'prod', /stage is "prod": write a whole number/],
  ['', '1', /has no effect: add the label fleetreload.dev\/fleet/],
  ['shops', '1', /has no spec.fleet: add it, as in/],
] as const)
  test(`the labels fleet=${name} and stage=${stage} get a message that says what to write`, () => {
    assert.match(
      findFleetMistake({ name, stage }, () => ReloadClassSpec.parse({})) ?? '',
      expected,
    );
  });

test('a rollout that needs room is woken, even if a stopped change waits behind it', () => {
  const waiting = { ...changesIn('Waiting'), ...queuedAt(1) };
  const records = { 'a/web': changesIn('Failed'), 'b/web': waiting };
  const { fleets, ask, claim } = setUp({ maxConcurrent: 1 }, records);
  claim('a/web');
  ask('b/web', { candidate: 'own edit' });
  fleets.release('a/web');
  assert.deepEqual(fleets.takeOutdated(), ['b/web']);
});
