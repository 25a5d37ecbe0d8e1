import assert from 'node:assert/strict';
import { test } from 'node:test';
import { policiesSelecting, replacingPolicy, sidecarOf, startsOn } from './claim.ts';
import { aPolicy } from './testing/shapes.ts';

const SPEC = {
  sources: [{ configMap: { name: 'web-config' } }],
  handle: { http: { port: 8080, path: '/-/reload' } },
};

function aged(name: string, creationTimestamp: string, more: object = {}, spec: object = SPEC) {
  return aPolicy(spec, { name, uid: name, creationTimestamp, ...more });
}

const [older, newer] = [aged('b', '2026-01-01T00:00:00Z'), aged('a', '2026-01-02T00:00:00Z')];
const twin = aged('a', '2026-01-01T00:00:00Z');
const leaving = aged('c', '2025-01-01T00:00:00Z', { deletionTimestamp: '2026-01-03T00:00:00Z' });

for (const [policies, all, why] of [
  [[newer, older], [older, newer], 'each policy that selects it has it, the oldest first'],
  [[older, twin], [twin, older], 'of two of an age, the first by name comes first'],
  [[leaving, newer], [newer], 'one that is being deleted has nothing any more'],
  [[], [], 'no policy, no claim'],
] as const) {
  test(`a pod that is selected: ${why}`, () =>
    assert.deepEqual(policiesSelecting({ labels: { app: 'web' }, owner: null }, policies), all));
}

test('a pod that no policy selects has none', () =>
  assert.deepEqual(policiesSelecting({ labels: { app: 'batch' }, owner: null }, [older]), []));

test('of several policies that restart pods the oldest one replaces a pod, whoever else reloads it', () => {
  const restarts = { ...SPEC, handle: { restart: {} } };
  const [first, second] = [
    aged('r1', '2026-02-01T00:00:00Z', {}, restarts),
    aged('r2', '2026-02-02T00:00:00Z', {}, restarts),
  ];
  assert.equal(
    replacingPolicy({ labels: { app: 'web' }, owner: null }, [second, older, first]),
    first,
  );
  assert.equal(replacingPolicy({ labels: { app: 'web' }, owner: null }, [older]), null);
});

const web = sidecarOf(older);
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
  [{ managed: true }, 'fleet-reload', 'one that was written by hand may start on nothing'],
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
  test(`the sidecar of a policy in a pod is ${container ?? 'nobody'}: ${why}`, () =>
    assert.equal(web(pod), container));

test('pods of a policy that has no stable yet start on what an older policy of the same source has written', () => {
  const source = { kind: 'ConfigMap', name: 'web-config' } as const;
  const second = { ...newer, status: { stableRevision: '0123456789abcdef' } };
  assert.equal(startsOn(newer, [older, newer])(source), 'web-config-stable');
  assert.equal(startsOn(second, [older, second])(source), 'web-config-for-a-stable');
});
