/**
 * Two workloads under one policy can name different objects for a while, such as `web-<old hash>`
 * and `web-<new hash>`. The source `web` is then split in two. These tests are about what the
 * policy reads when the source splits, and when both workloads name the same object again.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../../lib/inject/testing/shapes.ts';
import { withNames } from '../../../lib/model/testing/records.ts';
import { stripTemplate } from '../../../lib/workloads/templates.ts';
import { type WorkloadId, workloadId } from '../../../lib/workloads/workload-id.ts';
import type { ObserveContext } from '../observe-context.ts';
import { createDiscovery } from './discover.ts';
import { listWorkloadsAndSources } from './observe-sources.ts';

const [OLD, NEW] = ['web-7c8d9bk4t2', 'web-g5h6f2m9t8'];
const [V0, V1] = ['0123456789abcdef', 'fedcba9876543210'];

type Cluster = {
  /** By workload: the ConfigMap of each template, oldest first. */
  readonly templates: Readonly<Record<string, readonly string[]>>;
  /** By pod, whose first letter is its workload: the ConfigMap or copy that it refers to. */
  readonly pods: Readonly<Record<string, string>>;
  /** By source: its digest in the stable revision. */
  readonly stable: Readonly<Record<string, string>>;
  /** The object of the source `web` after the last reconcile. */
  readonly object: string;
  /** The same for the source NEW, if it was renamed after the split. */
  readonly splitObject?: string;
};

/** Returns the object of each source, and the references of the pods as the planner sees them. */
async function observe(cluster: Cluster) {
  const listed = await list(cluster);
  return {
    objects: Object.fromEntries(listed.sources.map((it) => [it.name, it.object])),
    references: listed.workloads.selected.flatMap(({ refersTo }) => refersTo),
  };
}

async function list({ templates, pods, stable, object, splitObject }: Cluster) {
  const sources = Object.entries(stable).map(([name, digest]) => ({
    kind: 'ConfigMap',
    name,
    digest,
  }));
  const status = {
    stableRevision: 'r1',
    revisions: [{ name: 'r1', sources }],
    memory: withNames({
      'ConfigMap/web': [`ConfigMap/${object}`],
      ...(splitObject && { [`ConfigMap/${NEW}`]: [`ConfigMap/${splitObject}`] }),
    }),
  };
  const targets = { selector: { matchLabels: { app: 'web' } } };
  const policy = { ...aPolicy({ sources: [], targets, handle: { restart: {} } }), status };
  const allPods = Object.entries(pods).map(([name, reference]) => ({
    name,
    uid: name,
    labels: { app: 'web' },
    phase: 'Running',
    owner: workloadId('StatefulSet', name.charAt(0)),
    templateHash: `${name.charAt(0)}-${reference.startsWith(NEW) ? NEW : OLD}`,
    refersTo: [`ConfigMap/${reference}`],
  }));
  const allTemplates = Object.entries(templates).flatMap(([owner, objects]) =>
    objects.map((name, i) => ({
      ...stripTemplate({
        metadata: { name: `${owner}-${name}`, uid: '', resourceVersion: '' },
        spec: { template: { spec: { containers: [{ envFrom: [{ configMapRef: { name } }] }] } } },
        revision: i + 1,
      } as never),
      createdAt: name === OLD ? 1 : 2,
      labels: { app: 'web' },
      owner: workloadId('StatefulSet', owner),
    })),
  );
  const kube = { get: async () => ({ metadata: {} }) };
  const context = {
    pods: { list: () => allPods },
    templatesOf: () => allTemplates,
    workloadOf: (_: string, owner: WorkloadId) => ({ owner, wanted: 0 }),
    policies: { get() {}, list: () => [] },
    scales: { workloadFor: async () => null },
    nodes: { lostAt: () => null },
    slots: { expected: () => [] },
    revisions: { withOwnDigest: async (_: string, reference: string) => reference },
    discovery: createDiscovery(kube as never, () => '1', { secrets: () => true }),
    isLabelled: () => true,
    now: () => 0,
  } as unknown as ObserveContext;
  return await listWorkloadsAndSources(policy as never, context);
}

/** Both workloads were renamed to NEW, which failed. `a` was undone, and then `b` was reverted. */
const REVERTED: Cluster = {
  templates: { a: [NEW, OLD], b: [NEW, OLD] },
  pods: { a: OLD, b: `web-${V0}` },
  stable: { web: V0, [OLD]: V0 },
  object: NEW,
};

/** `a` was renamed to NEW, and `b` has followed it later. */
const FOLLOWED: Cluster = {
  templates: { a: [OLD, NEW], b: [OLD, NEW] },
  pods: { a: `${NEW}-${V1}`, b: `web-${V0}` },
  stable: { web: V0, [NEW]: V1 },
  object: OLD,
};

/** `a` has just been renamed to NEW, and its pod still has the old template. */
const RENAMED: Cluster = {
  templates: { a: [OLD, NEW], b: [OLD] },
  pods: { a: `web-${V0}`, b: `web-${V0}` },
  stable: { web: V0 },
  object: OLD,
};

test('the object that one workload renames to is a source before any pod reads it', async () => {
  assert.deepEqual((await observe(RENAMED)).objects, { web: OLD, [NEW]: NEW });
  assert.deepEqual([...(await list(RENAMED)).origins], [[`ConfigMap/${NEW}`, 'ConfigMap/web']]);
});

test('the template that has split the source is marked, also once it has a pod', async () => {
  const marksWith = async (pods: Cluster['pods']) => {
    const { workloads } = await list({ ...RENAMED, pods });
    const templates = workloads.owners.flatMap((owner) => owner.templates);
    return templates.filter((it) => it.splitsSource).map(({ name }) => name);
  };
  assert.deepEqual(await marksWith(RENAMED.pods), [`a-${NEW}`]);
  assert.deepEqual(await marksWith({ ...RENAMED.pods, a2: NEW }), [`a-${NEW}`]);
});

for (const [change, why] of [
  [{ templates: { a: [OLD, NEW], b: [OLD, NEW] } }, 'both workloads have the new name'],
  [{ pods: { a: NEW, b: `web-${V0}` } }, 'a pod has started on the new object'],
  [
    { templates: { a: [NEW, OLD], b: [NEW] }, pods: { a: NEW, b: NEW }, object: NEW },
    'the workload goes back to an earlier template',
  ],
] as const)
  test(`no source starts with the stable content of another if ${why}`, async () => {
    assert.equal((await list({ ...RENAMED, ...change })).origins.size, 0);
  });

test('a revert after the undo of one workload makes one source of the two', async () => {
  assert.deepEqual((await observe(REVERTED)).objects, { web: OLD });
});

test('a pod that was pinned during the split counts as pinned to the source', async () => {
  // Otherwise the pod would fit every revision, and no edit would replace it.
  const { references } = await observe({ ...REVERTED, pods: { a: `${OLD}-${V0}` } });
  assert.deepEqual(references, [`ConfigMap/web-${V0}`]);
});

test('the sources stay apart while a workload names the other object', async () => {
  const { objects } = await observe({ ...REVERTED, templates: { a: [NEW, OLD], b: [OLD, NEW] } });
  assert.deepEqual(objects, { web: NEW, [OLD]: OLD });
});

test('the sources stay apart if a rollback would give a workload the other content', async () => {
  assert.deepEqual((await observe(FOLLOWED)).objects, { web: OLD, [NEW]: NEW });
});

test('the object that no template names is not read after its last pod has gone', async () => {
  const pinned = `${NEW}-${V1}`;
  assert.deepEqual(await observe({ ...FOLLOWED, pods: { a: pinned, b: pinned } }), {
    objects: { web: NEW },
    references: [`ConfigMap/web-${V1}`, `ConfigMap/web-${V1}`],
  });
});

test('a workload that is scaled to zero keeps the object of its source', async () => {
  const templates = { a: [OLD, NEW], b: [OLD] };
  const { objects } = await observe({ ...FOLLOWED, templates, pods: { a: `${NEW}-${V1}` } });
  assert.deepEqual(objects, { web: OLD });
});

test('a split source that was edited keeps its object when the other workload is deleted', async () => {
  const edited = 'web-2b4c5d6f7g';
  const cluster = { templates: { a: [OLD, NEW, edited] }, pods: { a: `${NEW}-${V1}` } };
  assert.deepEqual(await observe({ ...FOLLOWED, ...cluster, splitObject: edited }), {
    objects: { web: edited },
    references: [`ConfigMap/web-${V1}`],
  });
});
