/** An edit became stable while we were off. The next edit comes during the catch-up. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { RevisionContent, SourceKind } from '../../lib/sources/content.ts';
import { pinnedName } from '../../lib/sources/revisions.ts';
import { contentOf } from '../../lib/sources/testing/a-store.ts';
import { workloadId } from '../../lib/workloads/workload-id.ts';
import { observe } from '../observe/observe.ts';
import { NOW, REVERTED, setUp, statusEntryOf } from './testing/a-leader.ts';

for (const [kind, wayBack, title] of [
  ['ConfigMap', 'one', 'the config that pods still serve is the way back for the next edit'],
  ['Secret', 'two', "a Secret's old value is no way back for the next edit"],
] as const)
  test(title, async () => {
    const { status } = await editDuringCatchUp(kind, 'three');
    const expected = [contentOf(wayBack, kind), contentOf('three', kind)];
    assert.deepEqual(
      [status?.stableRevision, status?.candidateRevision],
      expected.map(({ name }) => name),
    );
    assert.deepEqual(status?.revisions, expected.map(statusEntryOf));
  });

for (const [kind, expected] of [
  ['ConfigMap', false],
  ['Secret', true],
] as const)
  test(`hasReplacedSecret is ${expected} when a ${kind} is reverted during the catch-up`, async () => {
    const { situation } = await editDuringCatchUp(kind, 'one');
    assert.equal(situation?.hasReplacedSecret, expected);
  });

/**
 * Three pods are pinned to `one`, and a fourth reads `two` directly. `situation` is the first one
 * after the edit, and `status` is the last.
 */
async function editDuringCatchUp(kind: SourceKind, text: string) {
  const revisions = [
    contentOf('one', kind),
    contentOf('two', kind),
    contentOf(text, kind),
  ] as const;
  const [old, adopted, next] = revisions;
  const cluster: { now: number; live: RevisionContent } = { now: NOW, live: adopted };
  const owner = workloadId('Deployment', 'web');
  const times = { bornAt: 0, begunAt: 0, readySince: 0, firstReadyAt: 0, unreadySince: null };
  const pod = {
    namespace: 'shop',
    labels: { app: 'web' },
    owner,
    phase: 'Running',
    containers: [],
    ...times,
  };
  const pin = `${kind}/${pinnedName('web', old.sources[0]?.digest ?? null)}`;
  const pods = [
    { ...pod, name: 'a', uid: 'a', refersTo: [`${kind}/web`] },
    ...['b', 'c', 'd'].map((name) => ({ ...pod, name, uid: name, slot: name, refersTo: [pin] })),
  ];
  const source = { [kind === 'Secret' ? 'secret' : 'configMap']: { name: 'web' } };
  const policy = ReloadPolicy.parse({
    ...REVERTED,
    spec: { ...REVERTED.spec, sources: [source], handle: { restart: {} } },
    status: {
      rollout: 1,
      stableRevision: old.name,
      sourceRevision: old.name,
      revisions: [statusEntryOf(old)],
      reasons: [{ reason: 'SwitchedOff' }],
    },
  });
  const reload = {
    metadata: {
      name: 'web-1',
      namespace: 'shop',
      uid: 'u1',
      creationTimestamp: '2026-01-31T00:00:00Z',
    },
    spec: { policy: 'web', rollout: 1, revision: old.name, sources: statusEntryOf(old).sources },
    status: { outcome: 'Succeeded' },
  };
  const { context, reconcileOnce, status } = setUp(
    policy,
    {
      pods: { list: () => pods },
      reloads: { get: () => reload, list: () => [reload] },
      workloadOf: () => ({
        owner,
        wanted: 4,
        surge: 0,
        unavailable: 1,
        minReadyMs: 0,
        stuck: null,
      }),
      sources: {
        read: async () => ({
          kind: 'present',
          revision: cluster.live,
          observed: [],
          changedBy: null,
          editedAt: new Map(),
        }),
      },
      shapeOf: () => undefined,
      now: () => cluster.now,
    },
    {
      load: async (_: string, [ref]: RevisionContent['sources']) =>
        revisions.find(({ sources }) => sources[0]?.digest === ref?.digest),
      withOwnDigest: async (_: string, name: string) => name,
    },
  );
  Object.assign(context.kube, { get: async () => null, remove: async () => true });
  const run = async () => {
    for (let i = 0; i < 5; i++) {
      cluster.now += 3_000;
      await reconcileOnce();
    }
  };
  await run();
  assert.equal(status()?.stableRevision, adopted.name);
  cluster.live = next;
  const observed = await observe('shop/web', context);
  await run();
  return { situation: observed?.situation, status: status() };
}
