import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../crds/reload-policy.ts';
import type { Pod } from '../../lib/kube/pods.ts';
import type { PolicyEntry } from '../../lib/policy/read-policy.ts';
import { findConflict, reloadedIn, sourcesOfYounger } from './other-policies.ts';

type Look = {
  source?: string;
  handle?: object;
  born?: string;
  labels?: Record<string, string>;
  deleted?: boolean;
};

const HOT = { http: { port: 8080, path: '/reload' } };

const aPolicy = (
  name: string,
  {
    source = 'web',
    handle = HOT,
    born = '2026-01-01T00:00:00Z',
    labels = { app: 'web' },
    deleted = false,
  }: Look = {},
): ReloadPolicy =>
  ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: {
      name,
      namespace: 'shop',
      uid: name,
      resourceVersion: '1',
      creationTimestamp: born,
      ...(deleted && { deletionTimestamp: '2026-01-02T00:00:00Z' }),
    },
    spec: {
      sources: [{ configMap: { name: source } }],
      targets: { selector: { matchLabels: labels } },
      handle,
    },
  });

const mine = aPolicy('mine', { born: '2026-01-01T12:00:00Z' });
const pods = [
  {
    name: 'web-1',
    labels: { app: 'web', tier: 'front' },
    refersTo: ['ConfigMap/web'],
  } as unknown as Pod,
];
const against = (other: PolicyEntry) =>
  findConflict(mine, pods, {
    policies: { get: () => undefined, list: () => [{ kind: 'policy', policy: mine }, other] },
  });
const policy = (...look: Parameters<typeof aPolicy>): PolicyEntry => ({
  kind: 'policy',
  policy: aPolicy(...look),
});

test('a policy yields to an older one that claims one of its pods, and says so', async () =>
  assert.equal(
    await against(policy('other', { labels: { tier: 'front' } })),
    'conflict: pod web-1 has ConfigMap web in a volume that belongs to the older policy other. This policy rolls out nothing',
  ));

const cases: [other: PolicyEntry, why: string][] = [
  [policy('other', { born: '2026-01-01T13:00:00Z' }), 'a younger one yields itself'],
  [policy('other', { labels: { app: 'db' } }), 'an older one has other pods'],
  [policy('other', { deleted: true }), 'an older one is on its way out'],
  [{ kind: 'unreadable', message: 'x' }, 'what is not understood claims nothing'],
];
for (const [other, why] of cases)
  test(`no conflict: ${why}`, async () => assert.equal(await against(other), null));

test('of two that were born in the same second, the first by name has the pods', async () => {
  const born = '2026-01-01T12:00:00Z';
  assert.equal(await against(policy('zebra', { born })), null);
  assert.match((await against(policy('ant', { born }))) ?? '', /older policy ant/);
});

test('a policy that names no sources takes those of a policy that leaves: nobody reloads them any more', async () => {
  const reloaded = (other: ReloadPolicy) =>
    reloadedIn(pods, 'shop', {
      policies: { get: () => undefined, list: () => [{ kind: 'policy', policy: other }] },
    });
  assert.deepEqual([...(await reloaded(mine))], ['ConfigMap/web']);
  const left = {
    ...mine,
    spec: { ...mine.spec, leave: true },
    status: { reasons: [{ reason: 'Left' }] },
  };
  assert.deepEqual([...(await reloaded(left))], []);
});

test('of two policies that replace the same pods, the older one rolls out the sources of both', async () => {
  const restarts = { handle: { restart: {} } };
  const all = [
    aPolicy('first', restarts),
    aPolicy('second', { ...restarts, source: 'tls', born: '2026-01-02T00:00:00Z' }),
    aPolicy('elsewhere', {
      ...restarts,
      source: 'api',
      born: '2026-01-02T00:00:00Z',
      labels: { app: 'api' },
    }),
    aPolicy('hot', { source: 'flags', born: '2026-01-02T00:00:00Z' }),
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
