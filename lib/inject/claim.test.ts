/** Tests which policies select a pod, and which sidecar and stable copy belong to each policy. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createBootstrapNamer, policiesSelecting, replacingPolicy, sidecarOf } from './claim.ts';
import { aPolicy } from './testing/shapes.ts';

const SPEC = {
  sources: [{ configMap: { name: 'web-config' } }],
  handle: { http: { port: 8080, path: '/-/reload' } },
};

function policyCreatedAt(
  name: string,
  creationTimestamp: string,
  metadata: object = {},
  spec: object = SPEC,
) {
  return aPolicy(spec, { name, uid: name, creationTimestamp, ...metadata });
}

const [older, newer] = [
  policyCreatedAt('b', '2026-01-01T00:00:00Z'),
  policyCreatedAt('a', '2026-01-02T00:00:00Z'),
];
const sameAgeAsOlder = policyCreatedAt('a', '2026-01-01T00:00:00Z');
const beingDeleted = policyCreatedAt('c', '2025-01-01T00:00:00Z', {
  deletionTimestamp: '2026-01-03T00:00:00Z',
});

for (const [policies, expected, why] of [
  [[newer, older], [older, newer], 'all selecting policies are listed, oldest first'],
  [[older, sameAgeAsOlder], [sameAgeAsOlder, older], 'policies of the same age are sorted by name'],
  [[beingDeleted, newer], [newer], 'a policy that is being deleted is skipped'],
  [[], [], 'the list is empty without policies'],
] as const) {
  test(`the policies of a pod: ${why}`, () =>
    assert.deepEqual(
      policiesSelecting({ labels: { app: 'web' }, owner: null }, policies),
      expected,
    ));
}

test('a policy with another selector is not listed', () =>
  assert.deepEqual(policiesSelecting({ labels: { app: 'batch' }, owner: null }, [older]), []));

test('the oldest restart policy replaces a pod, regardless of reload policies', () => {
  const restarts = { ...SPEC, handle: { restart: {} } };
  const [first, second] = [
    policyCreatedAt('r1', '2026-02-01T00:00:00Z', {}, restarts),
    policyCreatedAt('r2', '2026-02-02T00:00:00Z', {}, restarts),
  ];
  assert.equal(
    replacingPolicy({ labels: { app: 'web' }, owner: null }, [second, older, first]),
    first,
  );
  assert.equal(replacingPolicy({ labels: { app: 'web' }, owner: null }, [older]), null);
});

const findSidecar = sidecarOf(older);
// `older` is the policy b, whose source is web-config. `managed` means that the pod has a container
// named fleet-reload. If several policies reload the pod, `sidecars` has the names of their
// containers.
for (const [pod, container, why] of [
  [
    { managed: true, refersTo: ['ConfigMap/web-config-stable'] },
    'fleet-reload',
    'it starts on a source of the policy',
  ],
  [
    { managed: true, refersTo: ['ConfigMap/proxy-config-stable'] },
    null,
    "it starts on another policy's sources",
  ],
  [{ managed: true }, 'fleet-reload', 'a hand-written sidecar needs no stable copy'],
  [
    { managed: false, sidecars: ['fleet-reload-for-b'] },
    'fleet-reload-for-b',
    'it has the name of the policy',
  ],
  [
    { managed: false, sidecars: ['fleet-reload-for-proxy'] },
    null,
    'it has the name of another policy',
  ],
  [{ managed: false }, null, 'there is none'],
] as const)
  test(`the sidecar of a policy in a pod is ${container ?? 'absent'}: ${why}`, () =>
    assert.equal(findSidecar(pod), container));

test('until a policy has a stable revision, its pods start on the stable copy of an older policy', () => {
  const source = { kind: 'ConfigMap', name: 'web-config' } as const;
  const second = { ...newer, status: { stableRevision: '0123456789abcdef' } };
  assert.equal(createBootstrapNamer(newer, [older, newer])(source), 'web-config-stable');
  assert.equal(createBootstrapNamer(second, [older, second])(source), 'web-config-for-a-stable');
});
