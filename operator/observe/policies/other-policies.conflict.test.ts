/**
 * Tests what happens when several policies select the same pod. By default, `aPolicy` creates a
 * policy that is 12 hours older than `mine`, with the same source and selector.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { PolicyEntry } from '../../../lib/policy/read-policy.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { findConflict, reloadedIn, sourcesOfYounger } from './other-policies.ts';

type PolicyOptions = {
  source?: string;
  handle?: object;
  createdAt?: string;
  labels?: Record<string, string>;
  deleted?: boolean;
};

const HTTP_HANDLE = { http: { port: 8080, path: '/reload' } };

const aPolicy = (
  name: string,
  {
    source = 'web',
    handle = HTTP_HANDLE,
    createdAt = '2026-01-01T00:00:00Z',
    labels = { app: 'web' },
    deleted = false,
  }: PolicyOptions = {},
): ReloadPolicy =>
  ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: {
      name,
      namespace: 'shop',
      uid: name,
      resourceVersion: '1',
      creationTimestamp: createdAt,
      ...(deleted && { deletionTimestamp: '2026-01-02T00:00:00Z' }),
    },
    spec: {
      sources: [{ configMap: { name: source } }],
      targets: { selector: { matchLabels: labels } },
      handle,
    },
  });

const mine = aPolicy('mine', { createdAt: '2026-01-01T12:00:00Z' });
const pods = [
  {
    name: 'web-1',
    labels: { app: 'web', tier: 'front' },
    refersTo: ['ConfigMap/web'],
  } as unknown as Pod,
];
const conflictWith = (other: PolicyEntry) =>
  findConflict(mine, pods, {
    policies: { get: () => undefined, list: () => [{ kind: 'policy', policy: mine }, other] },
  });
const policy = (...args: Parameters<typeof aPolicy>): PolicyEntry => ({
  kind: 'policy',
  policy: aPolicy(...args),
});

test('a policy reports a conflict with an older policy that claims one of its pods', async () =>
  assert.equal(
    await conflictWith(policy('other', { labels: { tier: 'front' } })),
    'conflict: pod web-1 has ConfigMap web in a volume that belongs to the older policy other. This policy rolls out nothing',
  ));

const cases: [other: PolicyEntry, why: string][] = [
  [policy('other', { createdAt: '2026-01-01T13:00:00Z' }), 'the other policy is newer'],
  [policy('other', { labels: { app: 'db' } }), 'the older policy selects other pods'],
  [policy('other', { deleted: true }), 'the older policy is being deleted'],
  [{ kind: 'unreadable', message: 'x' }, 'the other policy is unreadable'],
];
for (const [other, why] of cases)
  test(`no conflict: ${why}`, async () => assert.equal(await conflictWith(other), null));

test('if two policies were created in the same second, the first by name gets the pods', async () => {
  const createdAt = '2026-01-01T12:00:00Z';
  assert.equal(await conflictWith(policy('zebra', { createdAt })), null);
  assert.match((await conflictWith(policy('ant', { createdAt }))) ?? '', /older policy ant/);
});

test('the sources of a policy that has left no longer count as reloaded', async () => {
  const reloaded = (other: ReloadPolicy) =>
    reloadedIn(
      pods,
      { namespace: 'shop', uid: 'asking' },
      {
        policies: { get: () => undefined, list: () => [{ kind: 'policy', policy: other }] },
      },
    );
  assert.deepEqual([...(await reloaded(mine))], ['ConfigMap/web']);
  const left = {
    ...mine,
    spec: { ...mine.spec, mode: 'Leave' as const },
    status: { reasons: [{ reason: 'Left' }] },
  };
  assert.deepEqual([...(await reloaded(left))], []);
});

test('if two policies replace the same pods, the older one rolls out the sources of both', async () => {
  const restarts = { handle: { restart: {} } };
  const all = [
    aPolicy('first', restarts),
    aPolicy('second', { ...restarts, source: 'tls', createdAt: '2026-01-02T00:00:00Z' }),
    aPolicy('elsewhere', {
      ...restarts,
      source: 'api',
      createdAt: '2026-01-02T00:00:00Z',
      labels: { app: 'api' },
    }),
    aPolicy('hot', { source: 'flags', createdAt: '2026-01-02T00:00:00Z' }),
  ];
  const context = {
    policies: {
      get: () => undefined,
      list: () => all.map((it) => ({ kind: 'policy' as const, policy: it })),
    },
  };
  const namesFor = async (one: ReloadPolicy) =>
    (await sourcesOfYounger(one, pods, context)).map(({ name }) => name);
  const [first, second] = all as [ReloadPolicy, ReloadPolicy];
  assert.deepEqual([await namesFor(first), await namesFor(second)], [['tls'], []]);
  assert.match(
    (await findConflict(second, pods, context)) ?? '',
    /by the older policy first, which rolls out the sources of both\. This policy/,
  );
});
