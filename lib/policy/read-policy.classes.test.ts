/** Tests how a policy inherits from its ReloadClass, which is named `slow` here. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ClassEntry,
  findBindingFault,
  inheritAgain,
  readClass,
  readPolicy,
} from './read-policy.ts';

const metadata = { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1', generation: 1 };
const stored = (spec: object) => ({
  apiVersion: 'fleetreload.dev/v1alpha1',
  kind: 'ReloadPolicy',
  metadata,
  spec: { targets: { workload: { kind: 'Deployment', name: 'web' } }, className: 'slow', ...spec },
});
const aClass = (spec: object) => readClass({ metadata, spec } as Parameters<typeof readClass>[0]);
function read(spec: object, classEntry: ClassEntry | undefined) {
  const entry = readPolicy(stored(spec), undefined, undefined, () => classEntry);
  assert.ok(entry.kind === 'policy');
  return entry;
}
const health = { name: 'health', port: 80, path: '/' };
const metric = (name: string) => ({
  name,
  prometheus: { address: 'http://prometheus:9090', query: 'up' },
  min: '1',
});

test('a policy inherits from its class, and its own field wins even where that equals the default', () => {
  const { spec } = read(
    { maxFailures: 0, mode: 'Enforce' },
    aClass({ maxFailures: 3, deadline: '5h', mode: 'Observe' }),
  ).policy;
  assert.deepEqual([spec.maxFailures, spec.deadline, spec.mode], [0, '5h', 'Enforce']);
});

test('a policy with its own gate still inherits gates of other kinds', () => {
  const { gates } = read(
    { gates: { http: [health] } },
    aClass({ gates: { readiness: { restarts: 2 }, metrics: [metric('up')] } }),
  ).policy.spec;
  assert.deepEqual(
    [gates.readiness.restarts, gates.http?.[0]?.name, gates.metrics?.[0]?.name],
    [2, 'health', 'up'],
  );
});

for (const [why, spec, classEntry, fault] of [
  ['is missing', {}, undefined, /there is no ReloadClass slow/],
  [
    'is not valid',
    {},
    aClass({ deadline: 'soon' }),
    /ReloadClass slow is not valid: spec.deadline/,
  ],
  [
    'has a gate of the same name',
    { gates: { http: [health] } },
    aClass({ gates: { metrics: [metric('health')] } }),
    /gate names must be unique/,
  ],
] as const)
  test(`a policy says that its class ${why}`, () =>
    assert.match(read(spec, classEntry).classFault ?? '', fault));

test('a policy without className inherits nothing', () => {
  assert.equal(
    read({ className: undefined }, aClass({ mode: 'Observe' })).policy.spec.mode,
    undefined,
  );
});

test('a field removed from the class is removed from its policies, even after a status write', () => {
  const entry = readPolicy(stored({}), read({}, aClass({ mode: 'Observe' })));
  assert.equal(entry.kind === 'policy' && entry.policy.spec.mode, 'Observe');
  assert.deepEqual(
    inheritAgain([entry], 'other', () => undefined),
    [],
  );
  assert.equal(inheritAgain([entry], 'slow', () => aClass({})).length, 1);
  assert.equal(entry.kind === 'policy' && entry.policy.spec.mode, undefined);
});

// A namespace's label can make a class binding for all policies in the namespace.
test('a policy must name a binding class, and may override nothing of it', () => {
  const advice = (spec: object, classSpec = {}) =>
    findBindingFault(read(spec, aClass(classSpec)), 'slow')?.split(': ')[1];
  assert.equal(advice({ paused: true }), undefined);
  assert.equal(advice({ mode: 'Leave' }), undefined);
  assert.equal(advice({ mode: 'Pin' }), undefined);
  assert.equal(advice({ mode: 'Pin' }, { mode: 'Observe' }), 'remove spec.mode');
  assert.equal(advice({ mode: 'Observe' }), 'remove spec.mode');
  assert.equal(advice({ className: undefined }), 'reference it in spec.className');
  assert.equal(advice({ maxFailures: 0 }), 'remove spec.maxFailures');
  assert.equal(advice({ gates: { http: [health] } }), 'remove spec.gates.http');
});
