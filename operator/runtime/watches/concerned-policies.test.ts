/**
 * Policies that share a source take turns with an edit. Here the policy `first` tries it first, and
 * the tests check which changes of its status *wake* other policies, that is, trigger their
 * reconcile.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutHash } from '../../../crds/source.ts';
import { withNames } from '../../../lib/model/testing/records.ts';
import type { PolicyEntry } from '../../../lib/policy/read-policy.ts';
import { pinnedName, stableName, stableNameFor } from '../../../lib/sources/revisions.ts';
import { createConcernedPolicies } from './concerned-policies.ts';

const WAITING = { stableRevision: 'r1', sourceRevision: 'r2', pods: { managed: 3 } };
const ROLLING = { ...WAITING, candidateRevision: 'r2', waves: [{}] };

function anEntry(name: string, status: object, source = 'shared'): PolicyEntry {
  const spec = { sources: [{ configMap: { name: source } }] };
  return {
    kind: 'policy',
    policy: { metadata: { namespace: 'shop', name }, spec, status },
  } as never;
}

const { awaitingTurn } = createConcernedPolicies(() => ({
  list: () => [
    anEntry('waiting', WAITING),
    anEntry('rolling', ROLLING),
    anEntry('done', { ...WAITING, stableRevision: 'r2' }),
    anEntry('unrelated', WAITING, 'other'),
  ],
}));

test('an edit of a Live source wakes the policies whose pods read it at startup', () => {
  const memory = { sources: [{ source: 'Secret/db', live: {} }] };
  const entries = [anEntry('web', { memory }), anEntry('other', {})];
  const { reading } = createConcernedPolicies(() => ({ list: () => entries }));
  assert.deepEqual(reading('Secret', 'shop/db'), ['shop/web']);
});

const LONG_NAME = `${'a'.repeat(198)}--${'b'.repeat(53)}`;
for (const source of ['web', 'web-5f8g7h6k2m', 'web-2456789245-7c8d9bk4t2', LONG_NAME]) {
  const stem = withoutHash(source);
  const copies = [pinnedName(stem, null), stableName(stem), stableNameFor(stem, 'second')];
  test(`a source of ${source.length} letters and its copies wake its policy, and no other`, () => {
    const memory = withNames({ [`ConfigMap/${stem}`]: [`ConfigMap/${stem}`] });
    const entries = [anEntry('web', { memory }, source), anEntry('other', {}, 'we')];
    const { reading } = createConcernedPolicies(() => ({ list: () => entries }));
    for (const object of [source, ...copies]) {
      assert.deepEqual(reading('ConfigMap', `shop/${object}`), ['shop/web']);
      assert.deepEqual(reading('Secret', `shop/${object}`), []);
    }
  });
}

test('two sources that differ only in their hash are woken by their own copies', () => {
  const names = ['web-5f8g7h6k2m', 'web-7c8d9bk4t2'];
  const spec = { sources: names.map((name) => ({ configMap: { name } })) };
  const policy = { metadata: { namespace: 'shop', name: 'web' }, spec };
  const { reading } = createConcernedPolicies(() => ({
    list: () => [{ kind: 'policy', policy } as never],
  }));
  for (const object of names.flatMap((name) => [name, stableName(name), pinnedName(name, null)]))
    assert.deepEqual(reading('ConfigMap', `shop/${object}`), ['shop/web']);
});

test('a policy is woken by the sources of its newest status', () => {
  const deliveries = [{ kind: 'Secret', name: 'db', reason: 'Missing' }];
  let entries = [anEntry('web', {})];
  const { reading } = createConcernedPolicies(() => ({ list: () => entries }));
  assert.deepEqual(reading('Secret', 'shop/db'), []);
  entries = [anEntry('web', { deliveries })];
  assert.deepEqual(reading('Secret', 'shop/db'), ['shop/web']);
});

test("an edit does not read again the status of its namespace's other policies", () => {
  let reads = 0;
  const status = {
    get memory() {
      reads += 1;
      return {};
    },
  };
  const entries = [anEntry('other', status, 'other')];
  const { reading } = createConcernedPolicies(() => ({ list: () => entries }));
  reading('ConfigMap', 'shop/web');
  reads = 0;
  assert.deepEqual([reading('ConfigMap', 'shop/web'), reads], [[], 0]);
});

function wokenBy(from: object, to: object) {
  const [before, object] = [anEntry('first', from), anEntry('first', to)];
  return awaitingTurn({ kind: 'changed', key: 'shop/first', before, object });
}

const results = {
  'passes its first wave': { ...ROLLING, waves: [{ passTime: 'now' }] },
  'refuses the edit': { ...WAITING, quarantined: [{ revision: 'r2', reason: 'PodRefused' }] },
  'makes the edit stable': { ...WAITING, stableRevision: 'r2' },
  'loses its pods': { ...ROLLING, pods: { managed: 0 } },
  'waits for the next start of a pod': { ...ROLLING, reasons: [{ reason: 'AwaitingNextStart' }] },
};
for (const [what, status] of Object.entries(results))
  test(`a policy that ${what} wakes only the policies that wait for the same source`, () =>
    assert.deepEqual(wokenBy(ROLLING, status), ['shop/waiting']));

test('a deleted policy wakes the policies that wait for the same source', () => {
  const object = anEntry('first', ROLLING);
  assert.deepEqual(awaitingTurn({ kind: 'removed', key: 'shop/first', object }), ['shop/waiting']);
});

test('a policy that starts a rollout or counts its pods wakes no other policy', () => {
  assert.deepEqual(wokenBy(WAITING, ROLLING), []);
  assert.deepEqual(wokenBy(ROLLING, { ...ROLLING, pods: { managed: 4 } }), []);
});
