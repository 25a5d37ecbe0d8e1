import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy } from '../../lib/inject/testing/shapes.ts';
import type { Kube } from '../../lib/kube/client.ts';
import { createProgram } from '../program.ts';
import type { Outcome } from '../terminal/outcome.ts';

const OFF = 'fleetreload.dev/off';
const PROTECTED = { 'fleetreload.dev/protect': 'true' };
const OPERATOR = {
  metadata: { name: 'fleet-reload', namespace: 'system' },
  spec: { template: { spec: { containers: [{ name: 'operator' }] } } },
  status: { readyReplicas: 1 },
};
const DETACHED = {
  metadata: { name: 'web-1', namespace: 'shop', labels: { 'pod-template-hash': 'detached-v1' } },
  spec: { containers: [] },
};
const [R1, R2] = ['0123456789abcdef', 'fedcba9876543210'];
const REFUSAL = {
  revision: R2,
  failureTime: '2026-01-01T00:00:00Z',
  reason: 'PodRefused',
  message: 'it ended',
};

function isListedAt(path: string, { metadata }: { readonly metadata?: { namespace?: string } }) {
  const [, namespace] = /namespaces\/([^/]+)\/pods$/.exec(path) ?? [];
  return namespace === undefined || metadata?.namespace === namespace;
}

/**
 * The user may not read the Lease, unless the test gives one, and may not label the namespace
 * `locked`. `lists` has objects by plural.
 */
async function run(line: string, lists: Record<string, readonly object[]> = {}, lease?: object) {
  const namespaces = Object.entries({
    shop: PROTECTED,
    alone: { ...PROTECTED, [OFF]: 'true' },
    along: { ...PROTECTED, [OFF]: 'cluster' },
    system: {},
  }).map(([name, labels]) => ({ metadata: { name, labels } }));
  const objects: typeof lists = { namespaces, deployments: [OPERATOR], ...lists };
  const last = (path: string) => path.split('/').at(-1) ?? '';
  const writes: string[] = [];
  const kube = {
    get: async (path: string) =>
      path.includes('/leases/')
        ? (lease ?? assert.fail('forbidden'))
        : (namespaces.find(({ metadata }) => metadata.name === last(path)) ?? null),
    list: async (path: string) => ({
      metadata: {},
      items: (objects[last(path)] ?? []).filter((it) => isListedAt(path, it)),
    }),
    patch: async (path: string, { metadata }: { metadata: { labels: object } }) => {
      if (last(path) === 'locked') throw new Error('forbidden');
      writes.push(`${last(path)}=${Object.values(metadata.labels).join()}`);
    },
    close: async () => {},
  } as unknown as Kube;
  const outcomes: Outcome[] = [];
  await createProgram({
    open: async ({ namespace = 'shop' }) => ({ namespace, kube }),
    end: (it) => outcomes.push(it),
  }).parseAsync(line.split(' '), { from: 'user' });
  return {
    writes,
    stdout: outcomes.map((it) => it.stdout).join(''),
    exitCode: outcomes.at(-1)?.exitCode,
  };
}

for (const [line, exitCode, writes, why] of [
  ['off shop', 0, ['shop=true'], 'labels one namespace'],
  ['off -A', 0, ['shop=cluster'], 'labels the namespaces that are on'],
  ['off -A --dry-run', 0, [], 'writes nothing'],
  ['off', 2, [], 'does not guess the namespace'],
  ['off system', 1, [], "does not take the operator's namespace for the cluster"],
  ['on -A', 0, ['along='], 'skips a namespace that is off by name'],
] as const)
  test(`${line} ${why}`, async () => {
    const result = await run(line);
    assert.deepEqual([result.exitCode, result.writes], [exitCode, writes]);
  });

for (const [title, status, warning] of [
  ['is at its canary', { sourceRevision: R2, candidateRevision: R2 }, 'an unfinished edit'],
  ['waits for its turn', { sourceRevision: R2 }, 'an unfinished edit'],
  ['was refused', { sourceRevision: R2, quarantined: [REFUSAL] }, 'a refused edit'],
  ['is stable', { sourceRevision: R1 }, null],
] as const)
  test(`off ${warning ? 'warns' : 'does not warn'} of an edit that ${title}`, async () => {
    const policy = { ...aPolicy({}), status: { stableRevision: R1, ...status } };
    const { stdout } = await run('off shop --dry-run', { reloadpolicies: [policy] });
    const warnings = [...stdout.matchAll(/^! \S+ has (.+?)\. New pods will read it/gm)];
    assert.deepEqual(
      warnings.map(([, text]) => text),
      warning ? [warning] : [],
    );
  });

test('off gives a detached pod back to its ReplicaSet', async () => {
  const set = { metadata: { namespace: 'shop', labels: { 'pod-template-hash': 'v1' } }, spec: {} };
  const { writes } = await run('off shop', { pods: [DETACHED], replicasets: [set] });
  assert.deepEqual(writes, ['shop=true', 'web-1=v1']);
});

test('off -A finishes the other namespaces if one label is refused, and names them', async () => {
  const names = ['locked', 'shop'];
  const labels = { 'pod-template-hash': 'v1' };
  const { writes, stdout, exitCode } = await run('off -A', {
    namespaces: names.map((name) => ({ metadata: { name, labels: PROTECTED } })),
    pods: names.map((namespace) => ({
      ...DETACHED,
      metadata: { ...DETACHED.metadata, namespace, name: `${namespace}-1` },
    })),
    replicasets: names.map((namespace) => ({ metadata: { namespace, labels }, spec: {} })),
  });
  assert.deepEqual([exitCode, writes], [1, ['shop=cluster', 'shop-1=v1']]);
  assert.match(stdout, /Fleet Reload is off in shop\. /);
});

test('on changes nothing without a leader', async () => {
  const { exitCode, writes } = await run('on alone --timeout=0s', {}, {});
  assert.deepEqual([exitCode, writes], [1, []]);
});

test('get says first that the leader or the whole operator is gone', async () => {
  assert.match((await run('get', {}, {})).stdout, /^! Fleet Reload has no leader/);
  assert.match((await run('get', { deployments: [] })).stdout, /^!.*no operator is installed/);
});

test('get claims nothing about a Lease that the user may not read', async () => {
  assert.deepEqual(await run('get'), { writes: [], stdout: '', exitCode: 0 });
});

test('JSON stays valid while we are off', async () => {
  assert.ok(JSON.parse((await run('get -n alone -o json')).stdout));
});
