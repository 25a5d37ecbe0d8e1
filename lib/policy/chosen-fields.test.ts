/** Reads policies as the operator and the webhook do, with a handle in their status. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { API_VERSION } from '../../crds/kind.ts';
import { ReloadClassSpec } from '../../crds/reload-policy.ts';
import { sourcesOf } from '../../crds/source.ts';
import { alwaysReplacesPods, hasChosenHandle } from '../inject/claim.ts';
import type { KubeObject } from '../kube/client.ts';
import { findBindingFault, inheritAgain, type PolicyEntry, readPolicy } from './read-policy.ts';

const CHOSEN = {
  sources: [{ configMap: { name: 'web' } }],
  handle: { http: { port: 9090, path: '/-/reload' } },
  gates: { refusal: { container: 'app', phrases: ['bad config'] } },
};
const classOf = () => ReloadClassSpec.parse({ maxFailures: 2 });

function read(fields: object, chosen: object | undefined, before?: PolicyEntry) {
  const raw = {
    apiVersion: API_VERSION,
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', generation: 1 },
    spec: { targets: { workload: { kind: 'StatefulSet', name: 'web' } }, ...fields },
    status: { memory: { chosen } },
  };
  const entry = readPolicy(raw as KubeObject, before, undefined, classOf);
  assert.ok(entry.kind === 'policy');
  return entry;
}

test('the spec follows the status, although its generation stays', () => {
  const first = read({}, undefined);
  const second = read({}, CHOSEN, first);
  assert.equal(second.policy.spec.handle.http?.method, 'POST');
  assert.deepEqual(second.policy.spec.gates.refusal, CHOSEN.gates.refusal);
  assert.deepEqual(read({}, undefined, second).policy.spec, first.policy.spec);
});

test('a handle that the user writes wins at once', () => {
  const { policy } = read({ handle: { restart: {} } }, CHOSEN);
  assert.deepEqual([alwaysReplacesPods(policy), hasChosenHandle(policy)], [true, false]);
});

test("the user's keys and gate stay", () => {
  const refusal = { container: 'app', phrases: ['mine'] };
  const sources = [{ configMap: { name: 'web', keys: ['a'] } }, { secret: { name: 'tls' } }];
  const { spec } = read({ sources, gates: { refusal } }, CHOSEN).policy;
  assert.deepEqual(spec.gates.refusal, refusal);
  assert.deepEqual(
    sourcesOf(spec.sources).map(({ keys }) => keys),
    [['a']],
  );
});

test('the handle survives a change of the class, and breaks no binding', () => {
  const entry = read({ className: 'careful' }, CHOSEN);
  inheritAgain([entry], 'careful', () => ReloadClassSpec.parse({ maxFailures: 3 }));
  assert.deepEqual([entry.policy.spec.maxFailures, entry.policy.spec.handle.http?.port], [3, 9090]);
  assert.equal(findBindingFault(entry, 'careful'), null);
  assert.equal(read({ className: 'careful' }, undefined, entry).policy.spec.maxFailures, 3);
});

for (const [what, handle] of [
  ['a command', { exec: { container: 'app', command: ['id'] } }],
  ['a check', { fileWatch: {}, check: { container: 'app', command: ['id'] } }],
  ['a header', { http: { ...CHOSEN.handle.http, headers: [{ name: 'X-A', value: 'b' }] } }],
  ['two handles', { ...CHOSEN.handle, fileWatch: {} }],
] as const)
  test(`a status with ${what} is not followed, and holds the policy`, () => {
    const { policy, stateFault } = read({}, { ...CHOSEN, handle });
    assert.match(stateFault ?? '', /^chosen: /);
    assert.deepEqual([alwaysReplacesPods(policy), hasChosenHandle(policy)], [true, false]);
  });
