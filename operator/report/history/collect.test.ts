import assert from 'node:assert/strict';
import { test } from 'node:test';
import { passingTime } from '../../../lib/kube/testing/passing-time.ts';
import { ALL_RIGHTS, SEES_ALL } from '../../observe/rights.ts';
import { type Collecting, collectRevisions, mountedIn, createCollector } from './collect.ts';
import type { Reload, ReloadStatus } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { KubeError } from '../../../lib/kube/errors.ts';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import { aPolicy, aReload, aShop, madeOf, NOW } from './testing/a-shop.ts';
import type { ReloadPolicyStatus } from '../../../crds/reload-policy-status.ts';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';

const MINUTE = 60_000;

test('it is looked for orphans when a leader begins, and every ten minutes', async () => {
  const { looks, pass } = open();
  await pass(29_999);
  assert.equal(looks(), 0);
  await pass(1);
  assert.equal(looks(), 1);
  await pass(9 * MINUTE);
  assert.equal(looks(), 1);
  await pass(MINUTE);
  assert.equal(looks(), 2);
});

test('of the references of pods, only those that are asked about are kept', async () => {
  const envFrom = ['orphan', 'other'].map((name) => ({ configMapRef: { name } }));
  const kube = {
    list: async () => ({ metadata: {}, items: [{ spec: { containers: [{ envFrom }] } }] }),
  };
  const among = new Set(['ConfigMap/orphan', 'ConfigMap/unused']);
  assert.deepEqual(
    [...(await mountedIn('shop', among, { kube } as unknown as Collecting))],
    ['ConfigMap/orphan'],
  );
});

test('policies that are gone together are one reason to look, soon after', async () => {
  const { collector, looks, pass } = open();
  await pass(MINUTE);
  collector.schedule();
  await pass(10_000);
  collector.schedule();
  await pass(20_000);
  assert.equal(looks(), 2);
  await pass(MINUTE);
  assert.equal(looks(), 2);
});

test('an outage is said, and it is looked again; a leader that has ended looks no more', async () => {
  const { collector, looks, pass, said, fail } = open();
  fail(true);
  await pass(30_000);
  assert.deepEqual(said, ['unused revisions could not be deleted yet']);
  fail(false);
  await pass(2_000);
  assert.equal(looks(), 1);
  await collector.stop();
  await pass(120 * MINUTE);
  assert.equal(looks(), 1);
});

/** `looks`: how often it has looked through both kinds. */
function open() {
  const { time, pass } = passingTime();
  let failing = false;
  let lists = 0;
  const said: string[] = [];
  const context = {
    rights: ALL_RIGHTS,
    reloads: { list: () => [] },
    cache: { reloads: { written: new Map() } },
    kube: {
      list: async () => {
        if (failing) throw new Error('no answer');
        lists += 1;
        return { metadata: {}, items: [] };
      },
    },
    lead: { isLeading: () => true },
    log: { warn: (_: object, message: string) => said.push(message) },
    now: time.now,
  };
  const collector = createCollector(context as unknown as Collecting, time);
  return { collector, said, pass, looks: () => lists / 2, fail: (yes: boolean) => (failing = yes) };
}

const digest = (n: number) => String(n).repeat(16);
const name = (n: number) => `web-${digest(n)}`;
const data = (text: string) => ({ data: { 'app.conf': text } });

type Shop = {
  readonly kept?: readonly number[];
  readonly bornMs?: number;
  readonly policy?: ReloadPolicy | 'unreadable' | null;
  readonly reloads?: readonly Reload[];
  readonly contents?: readonly RevisionContent[];
  readonly pods?: readonly object[];
  readonly stable?: string;
  readonly failing?: string;
  readonly forbidden?: string;
  readonly namespaces?: readonly string[];
  readonly seesPolicies?: boolean;
  readonly holds?: boolean;
  /** Whether we made what has our label. */
  readonly isOurs?: boolean;
  readonly written?: Map<string, object>;
};

/** What was collected of ConfigMaps `web-1111…` and so on, kept with the content `1` and so on. */
async function collected({
  kept = [1],
  bornMs = 1_200_000,
  policy = null,
  ...shop
}: Shop): Promise<readonly string[]> {
  const removed: string[] = [];
  const items = kept.map((n) => ({
    metadata: {
      name: name(n),
      namespace: 'shop',
      uid: `uid-${n}`,
      creationTimestamp: new Date(NOW - bornMs).toISOString(),
    },
  }));
  const kube = {
    list: async (path: string) => {
      if (shop.failing !== undefined && path.includes(shop.failing))
        throw new Error(`no answer: ${path}`);
      if (shop.forbidden !== undefined && path.includes(shop.forbidden))
        throw new KubeError('403', { status: 403, reason: 'Forbidden' });
      const pods = path.endsWith('/namespaces/shop/pods') ? (shop.pods ?? []) : [];
      const found = /^\/api\/v1\/(namespaces\/shop\/)?configmaps$/.test(path) ? items : pods;
      return { metadata: { resourceVersion: '1' }, items: found };
    },
    get: async (path: string) => {
      const object = path.split('/').at(-1) ?? '';
      if (object === 'web-stable')
        return shop.stable === undefined
          ? null
          : { metadata: { name: object }, ...data(shop.stable) };
      return {
        metadata: { name: object, uid: `uid-${object.at(-1)}`, resourceVersion: '7' },
        ...data(object.at(-1) ?? ''),
      };
    },
    remove: async (
      path: string,
      body: { readonly preconditions: { readonly uid: string; readonly resourceVersion: string } },
    ) => {
      const { uid, resourceVersion } = body.preconditions;
      removed.push(`${path.split('/').at(-1)} ${uid} at ${resourceVersion}`);
      return true;
    },
  };
  const entry =
    policy === 'unreadable' ? { kind: 'unreadable', message: 'newer' } : { kind: 'policy', policy };
  const context = {
    kube,
    rights: { ...ALL_RIGHTS, namespaces: shop.namespaces ?? null },
    sees: { ...SEES_ALL, policiesSince: () => ((shop.seesPolicies ?? true) ? 0 : null) },
    policies: { get: () => undefined, list: () => (policy === null ? [] : [entry]) },
    reloads: { get: () => undefined, list: () => shop.reloads ?? [] },
    cache: { contents: () => shop.contents ?? [], reloads: { written: shop.written ?? new Map() } },
    revisions: { isKept: () => shop.isOurs ?? true, noteDeletion() {} },
    lead: { isLeading: () => shop.holds ?? true },
    log: { info() {} },
    now: () => NOW,
  };
  await collectRevisions(context as unknown as Collecting);
  return removed;
}

const orphan = [`${name(1)} uid-1 at 7`];
const revision = (n: number) => ({ name: 'r', sources: madeOf(digest(n)) });
const mounting = (spec: object) => ({ spec });

const cases: readonly (readonly [why: string, shop: Shop, expected: readonly string[]])[] = [
  ['nothing names it, and it is older than ten minutes', {}, orphan],
  ['somebody put our label on an object of their own', { isOurs: false }, []],
  ['it is young: somebody may be about to record it', { bornMs: 599_999 }, []],
  ['a policy is on it', { policy: aPolicy({ revisions: [revision(1)] }) }, []],
  ['a policy is on another one', { policy: aPolicy({ revisions: [revision(2)] }) }, orphan],
  ['a policy that this version cannot read may be on it', { policy: 'unreadable' }, []],
  ['the history names it', { reloads: [aReload('web-1', { sources: madeOf(digest(1)) })] }, []],
  [
    'the history came from it',
    { reloads: [aReload('web-1', { from: 'r1', fromSources: madeOf(digest(1)) })] },
    [],
  ],
  ['a pass looks at it right now', { contents: [revision(1) as unknown as RevisionContent] }, []],
  ['a pod mounts it', { pods: [mounting({ volumes: [{ configMap: { name: name(1) } }] })] }, []],
  [
    'a pod mounts it among others',
    {
      pods: [
        mounting({ volumes: [{ projected: { sources: [{ configMap: { name: name(1) } }] } }] }),
      ],
    },
    [],
  ],
  [
    'a pod has its environment of it',
    { pods: [mounting({ containers: [{ envFrom: [{ configMapRef: { name: name(1) } }] }] })] },
    [],
  ],
  [
    'a pod has a variable of it',
    {
      pods: [
        mounting({
          initContainers: [{ env: [{ valueFrom: { configMapKeyRef: { name: name(1) } } }] }],
        }),
      ],
    },
    [],
  ],
  [
    'a pod mounts a Secret of that name, which is another object',
    { pods: [mounting({ volumes: [{ secret: { secretName: name(1) } }] })] },
    orphan,
  ],
  ['pods start on that content', { stable: '1' }, []],
  ['pods start on other content', { stable: '2' }, orphan],
  ['its policies are not seen yet, and may be on it', { seesPolicies: false }, []],
  ['it is in a namespace that is ours', { namespaces: ['blog', 'shop'] }, orphan],
  ['it is in a namespace that is not ours', { namespaces: ['blog'] }, []],
  [
    'another namespace of ours lets us in no more',
    { namespaces: ['blog', 'shop'], forbidden: '/blog/' },
    orphan,
  ],
  ['this process leads no more', { holds: false }, []],
];
for (const [why, shop, expected] of cases) {
  test(`${expected.length > 0 ? 'collected' : 'kept'}: ${why}`, async () =>
    assert.deepEqual(await collected(shop), expected));
}

test('of Reloads that somebody deleted nothing is remembered', async () => {
  const written = new Map(['uid-web-1', 'uid-web-2'].map((uid) => [uid, {}]));
  await collected({ reloads: [aReload('web-2')], written });
  assert.deepEqual([...written.keys()], ['uid-web-2']);
});

test('what could not be listed is no reason to delete anything', async () => {
  for (const failing of ['/configmaps', '/pods'])
    await assert.rejects(collected({ failing }), /no answer/);
});

const idle = { ...INITIAL_PROGRESS, rollout: 99, stable: 'r1', outcome: 'Succeeded' } as const;
const born = (day: number) => ({
  creationTimestamp: `2026-01-${String(day).padStart(2, '0')}T00:00:00Z`,
});
const ended = (name: string, day: number, outcome: ReloadStatus['outcome'] = 'Succeeded') =>
  aReload(name, {}, { outcome }, born(day));
const records = (outcome: ReloadStatus['outcome'], from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, i) => ended(`web-${from + i}`, from + i, outcome));

/** What is left of the Reloads after a reconcile. */
async function left(
  made: readonly Reload[],
  limit: number,
  status: ReloadPolicyStatus = {},
): Promise<readonly string[]> {
  const shop = aShop(made);
  await shop.pass(aPolicy(status, limit), idle, { progress: idle });
  return [...shop.reloads.keys()];
}

test('of ended Reloads beyond the limit the oldest go, and one that has not ended stays', async () => {
  const open = aReload('web-undo-y', {}, {}, born(1));
  assert.deepEqual(await left([...records('Succeeded', 1, 4), open], 2), [
    'web-3',
    'web-4',
    'web-undo-y',
  ]);
});

test('those of one second go in the order of their numbers', async () =>
  assert.deepEqual(await left([ended('web-9', 1), ended('web-10', 1)], 1), ['web-10']));

test('requests that are repeated, and refused each time, push no record out', async () => {
  const wishes = [5, 6, 7].map((day) => ended(`web-undo-${day}x`, day, 'Aborted'));
  assert.deepEqual(await left([...records('Succeeded', 1, 2), ...wishes], 2), [
    'web-1',
    'web-2',
    'web-undo-6x',
    'web-undo-7x',
  ]);
});

test('a burst of edits, each superseded by the next, leaves what can be gone back to; so does one bad edit after another', async () => {
  const good = records('Succeeded', 1, 2);
  const all = [...good, ...records('Superseded', 3, 9), ...records('RolledBack', 10, 15)];
  assert.deepEqual(await left(all, 2), ['web-1', 'web-2', 'web-8', 'web-9', 'web-14', 'web-15']);
});

test('renewals push out no record that undo needs', async () => {
  const renewals = records('Succeeded', 3, 6).map((it) => ({
    ...it,
    spec: { ...it.spec, from: it.spec.revision },
  }));
  assert.deepEqual(await left([...records('Succeeded', 1, 2), ...renewals], 2), [
    'web-1',
    'web-2',
    'web-5',
    'web-6',
  ]);
});

test('a record stays while what failed in it is in quarantine: only on it a retry can be said', async () => {
  const failed = {
    revision: 'r2',
    failureTime: '2026-01-01T00:00:00Z',
    reason: 'PodRefused',
    message: 'web-1 refused it',
  };
  const all = [...records('RolledBack', 1, 3), ended('web-undo-x', 1)];
  const quarantined = [failed, { ...failed, rollout: 1 }, { ...failed, rollout: 3 }];
  assert.deepEqual(await left(all, 0, { quarantined }), ['web-1', 'web-3']);
});

test('one that is on its way out is deleted once: somebody else may hold it up', async () => {
  const held = aReload(
    'web-1',
    {},
    { outcome: 'Succeeded' },
    { ...born(1), deletionTimestamp: new Date(NOW).toISOString() },
  );
  const shop = aShop([held, ended('web-2', 2)]);
  await shop.pass(aPolicy({}, 0), idle, { progress: idle });
  assert.deepEqual(shop.writes, ['remove web-2']);
});
