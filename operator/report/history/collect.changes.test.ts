/**
 * The collections that follow a change in one namespace. They run with real copies in a fake API
 * server.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Reload } from '../../../crds/reload.ts';
import type { ReloadPolicy } from '../../../crds/reload-policy.ts';
import { passingTime } from '../../../lib/kube/testing/passing-time.ts';
import { createExpiring } from '../../../lib/limits/limiters.ts';
import { withNames } from '../../../lib/model/testing/records.ts';
import type { SourceContent, SourceKind } from '../../../lib/sources/content.ts';
import { createRevisions } from '../../../lib/sources/revisions.ts';
import { kinds, type SourceData } from '../../../lib/sources/source-kinds.ts';
import { createStables } from '../../../lib/sources/stable.ts';
import { aStore, at, contentOf, keys, sourceOf } from '../../../lib/sources/testing/a-store.ts';
import { stripQuota } from '../../../lib/workloads/namespace-limits.ts';
import type { Pod } from '../../../lib/workloads/pods.ts';
import { ALL_RIGHTS, SEES_ALL } from '../../observe/testing/all-rights.ts';
import type { ReportContext } from '../report-context.ts';
import { ADMISSION_MS, createCollector } from './collect.ts';
import { aPolicy, aReload } from './testing/a-shop.ts';

const OLD_COPY = `web-${sourceOf('old', 'Secret').digest}`;

test('an old Secret copy goes once no pod can be in admission with it, though a Reload names it', async () => {
  const shop = await aNamespace('Secret', 'old', 'new');
  await shop.pass(ADMISSION_MS);
  assert.deepEqual(shop.values(), ['old', 'new']);
  await shop.pass(3_000);
  assert.deepEqual(shop.values(), ['new']);
});

test('an old Secret copy stays for a pod that the watch has not seen, and goes with that pod', async () => {
  const shop = await aNamespace('Secret', 'old', 'new');
  await shop.pass(34_000);
  shop.state.pods = [{ spec: { volumes: [{ secret: { secretName: OLD_COPY } }] } }];
  await shop.pass(60_000);
  assert.deepEqual(shop.values(), ['old', 'new']);
  shop.state.pods = [];
  shop.collector.podGone({ namespace: 'shop', refersTo: [`Secret/${OLD_COPY}`] } as unknown as Pod);
  await shop.pass(3_000);
  assert.deepEqual(shop.values(), ['new']);
});

test('the wait for pods in admission begins when the leader stops offering the copy', async () => {
  const shop = await aNamespace('Secret', 'old', 'new');
  shop.state.offered = [sourceOf('old', 'Secret')];
  await shop.pass(100_000);
  shop.state.offered = [];
  await shop.pass(ADMISSION_MS);
  assert.deepEqual(shop.values(), ['old', 'new']);
  await shop.pass(ADMISSION_MS);
  assert.deepEqual(shop.values(), ['new']);
});

for (const [source, left] of [
  [null, []],
  ['newer', []],
  ['new', ['new', 'new']],
] as const)
  test(`a deleted policy leaves no value that its Secret (${source ?? 'deleted'}) does not have`, async () => {
    const shop = await aNamespace('Secret', 'old', 'new');
    await shop.writeStable('new');
    if (source !== null)
      shop.store.put(at('web', 'secrets'), {
        ...kinds.Secret.bodyOf(sourceOf(source).files),
        metadata: { name: 'web' },
      });
    shop.state.policy = null;
    await shop.pass(ADMISSION_MS + 6_000);
    assert.deepEqual(shop.values(), left);
  });

test('a restored Secret copy waits ten minutes for its pods, and then goes', async () => {
  const shop = await aNamespace('Secret', 'new');
  const restored = { ...sourceOf('old', 'Secret'), digest: 'f'.repeat(16) };
  await createRevisions(
    shop.kube,
    () => Buffer.alloc(32, 8),
    () => null,
  ).store('shop', restored);
  await shop.pass(590_000);
  assert.deepEqual(shop.values(), ['new', 'old']);
  await shop.pass(60_000);
  assert.deepEqual(shop.values(), ['new']);
});

for (const [resource, used, hard, left] of [
  ['pods', '10', '10', '1234'],
  ['configmaps', '10', '20', '1234'],
  ['configmaps', '11', '20', '234'],
  ['count/configmaps', '802', '1k', '34'],
  ['configmaps', '10', '10', '4'],
] as const)
  test(`with ${used} of ${hard} ${resource} in use, the revisions ${left} stay`, async () => {
    const shop = await aNamespace('ConfigMap', '1', '2', '3', '4');
    shop.state.quota = { hard: { [resource]: hard }, used: { [resource]: used } };
    await shop.pass(ADMISSION_MS + 3_000);
    assert.equal(shop.values().join(''), left);
  });

test('a full quota leaves the copies that show which change was undone', async () => {
  const shop = await aNamespace('ConfigMap', '1', '2', '3', '4');
  const takenBack = [{ base: contentOf('1').name, revision: contentOf('2').name }];
  shop.state.policy = aPolicy({
    ...shop.state.policy?.status,
    memory: { progress: { takenBack } },
  });
  shop.state.quota = { hard: { configmaps: '10' }, used: { configmaps: '10' } };
  await shop.pass(ADMISSION_MS + 3_000);
  assert.equal(shop.values().join(''), '124');
});

for (const [why, handle, sourceRevision, copies] of [
  ['stays for sidecars', { fileWatch: {} }, 'r', 2],
  ['stays while an edit is held back', { restart: {} }, 'refused', 2],
  ['goes when pinned pods are at rest', { restart: {} }, 'r', 1],
] as const)
  test(`<source>-stable ${why}`, async () => {
    const shop = await aNamespace('ConfigMap', '1');
    await shop.writeStable('1');
    const policy = aPolicy({ ...shop.state.policy?.status, sourceRevision });
    shop.state.policy = { ...policy, spec: { ...policy.spec, handle } } as unknown as ReloadPolicy;
    await shop.pass(ADMISSION_MS + 6_000);
    assert.equal(shop.values().length, copies);
  });

for (const [kind, object] of [
  ['Secret', 'web'],
  ['ConfigMap', 'web-5f8g7h6k2m'],
] as const)
  test(`all copies follow the backup label of ${kind} ${object}, and keep it when that is gone`, async () => {
    const shop = await aNamespace(kind, 'old', 'new');
    await shop.writeStable('new');
    const names = { [`${kind}/web`]: [`${kind}/${object}`] };
    const policy = aPolicy({ ...shop.state.policy?.status, memory: withNames(names) });
    const spec = { ...policy.spec, handle: { fileWatch: {} } };
    shop.state.policy = { ...policy, spec } as unknown as ReloadPolicy;
    const excluded = { 'no-backup': 'true' };
    for (const [labels, count] of [
      [{ [object]: excluded }, 3],
      [{}, 3],
      [{ [object]: {} }, 0],
    ] as const) {
      shop.state.labels = labels;
      shop.collector.schedule('shop');
      await shop.pass(3_000);
      for (const field of ['labels', 'annotations'] as const) {
        const countWith = (key: string) =>
          shop.copies().filter(({ metadata }) => metadata[field]?.[key]).length;
        assert.deepEqual([shop.copies().length, countWith('no-backup')], [3, count]);
        assert.equal(countWith('velero.io/exclude-from-backup'), kind === 'Secret' ? 3 : 0);
      }
    }
  });

test('an older copy of a deleted Secret is excluded from backups, too', async () => {
  const shop = await aNamespace('Secret', 'old', 'new');
  shop.collector.schedule('shop');
  await shop.pass(3_000);
  const marks = shop.copies().map((it) => it.metadata.labels?.['velero.io/exclude-from-backup']);
  assert.deepEqual(marks, ['true', 'true']);
});

/**
 * The source `web` had these values, one each second. The last one has just become stable, and
 * Reloads name them all.
 */
async function aNamespace(kind: SourceKind, ...texts: readonly string[]) {
  const { time, pass } = passingTime();
  const store = aStore();
  const copies = () =>
    [...(store.objects.values() as Iterable<SourceData>)].filter(({ metadata }) => metadata.labels);
  const kube = {
    ...store,
    create: <T>(path: string, body: object) => {
      const { metadata } = body as SourceData;
      const added = {
        namespace: 'shop',
        uid: metadata.name,
        creationTimestamp: new Date(time.now()).toISOString(),
      };
      return store.create<T>(path, { ...body, metadata: { ...metadata, ...added } });
    },
    list: async (path: string) => {
      const items = { pods: state.pods, [kinds[kind].plural]: copies().toReversed() };
      return { metadata: {}, items: items[path.split('/').at(-1) ?? ''] ?? [] };
    },
    remove: async (path: string) => store.objects.delete(path),
  };
  const revisions = createRevisions(kube, keys, () => null);
  const reloads: Reload[] = [];
  for (const text of texts) {
    const source = sourceOf(text, kind);
    await revisions.store('shop', source);
    reloads.push(
      aReload(`web-${reloads.length + 1}`, {
        revision: contentOf(text, kind).name,
        sources: [{ kind, name: 'web', digest: source.digest ?? '' }],
      }),
    );
    await pass(1_000);
  }
  const stable = { name: 'r', sources: reloads.at(-1)?.spec.sources ?? [] };
  const state = {
    policy: aPolicy({
      stableRevision: 'r',
      sourceRevision: 'r',
      revisions: [stable],
    }) as ReloadPolicy | null,
    pods: [] as readonly object[],
    quota: {},
    /** The backup labels of the user's objects, by name. */
    labels: {} as Record<string, Record<string, string>>,
    offered: [] as readonly SourceContent[],
  };
  const policies = () => (state.policy ? [{ kind: 'policy', policy: state.policy }] : []);
  const context = {
    kube,
    revisions,
    rights: ALL_RIGHTS,
    copyLabels: [],
    backupLabelsOf: (_kind: string, _namespace: string, name: string) => state.labels[name] ?? null,
    sees: SEES_ALL,
    policies: { list: policies, get: () => policies()[0] },
    reloads: { list: () => reloads },
    pods: { list: () => [] },
    quotas: { list: () => [stripQuota({ status: state.quota })] },
    slots: { offeredSources: () => state.offered },
    cache: {
      content() {},
      unneededCopies: createExpiring(Infinity, time.now),
      reloads: { written: new Map() },
    },
    lead: { isLeading: () => true },
    log: { info() {}, warn: ({ message }: Error) => assert.fail(message) },
    now: time.now,
  };
  const collector = createCollector(context as unknown as ReportContext, time);
  collector.schedule('shop');
  const owner = { namespace: 'shop', policy: 'web', isSecondOn: () => false };
  return {
    kube,
    store,
    state,
    collector,
    pass,
    writeStable: (text: string) =>
      createStables(kube, keys, () => null).writeStable(owner, contentOf(text, kind)),
    copies,
    /** The content of each copy. */
    values: () => copies().map((copy) => String(kinds[kind].filesOf(copy)[0]?.bytes)),
  };
}
