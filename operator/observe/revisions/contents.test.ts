/**
 * Tests how a reconcile loads the content of the revisions that it needs. In the result:
 * - `gone` says why stable or the candidate cannot be loaded.
 * - `missing` has the reason for each revision that cannot be loaded.
 * - `earlier` is what was stable before the policy lost its status.
 * - `bootable` is the revision that pods start on while the status has no stable revision.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReloadPolicy } from '../../../crds/reload-policy.ts';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { contentOf } from '../../../lib/sources/testing/a-store.ts';
import { Problem } from '../../../lib/text/problem.ts';
import { type Context, createLeaderCache } from '../../runtime/context.ts';
import { loadContents } from './contents.ts';
import type { Wanted } from './wanted-revisions.ts';

const [r1, r2, r3] = [contentOf('one'), contentOf('two'), contentOf('three')];
const refs = ({ sources }: RevisionContent) =>
  sources.map(({ kind, name, digest }) => ({ kind, name, digest: digest ?? '' }));

const aPolicy = (status: object): ReloadPolicy =>
  ReloadPolicy.parse({
    apiVersion: 'fleetreload.dev/v1alpha1',
    kind: 'ReloadPolicy',
    metadata: { name: 'web', namespace: 'shop', uid: 'u', resourceVersion: '1' },
    spec: {
      sources: [{ configMap: { name: 'web' } }],
      targets: { selector: { matchLabels: { app: 'web' } } },
      handle: { http: { port: 8080, path: '/reload' } },
    },
    status,
  });
const stableIs = (revision: RevisionContent, name = revision.name) =>
  aPolicy({ stableRevision: name, revisions: [{ name, sources: refs(revision) }] });
const readingOf = (revision: RevisionContent): Reading => ({
  kind: 'present',
  revision,
  observed: [],
  changedBy: null,
  editedAt: new Map(),
});

type Given = {
  /** The revisions that have immutable copies. */
  kept?: readonly RevisionContent[];
  /** The content of `<source>-stable`, from which new sidecars start. */
  stableCopy?: RevisionContent | null;
  /** The content of the sources when the stable copy was written. */
  live?: RevisionContent;
  pods?: readonly object[];
  /** The stable revision, if the stable copy has the live content in its place. */
  revoked?: RevisionContent;
};

/** A fake revision store that looks up `kept` by digest. */
function aStore({ kept = [], stableCopy = null, live = r2, pods = [], revoked }: Given = {}) {
  const loads: string[] = [];
  const revisions: Pick<Context['revisions'], 'load' | 'loadPin' | 'loadStable'> = {
    loadPin: async (_, { digest }) =>
      kept.flatMap(({ sources }) => sources).find((it) => it.digest === digest) ?? null,
    load: async (_, [ref]) => {
      loads.push(ref?.digest ?? '');
      return (
        kept.find(({ sources }) => sources[0]?.digest === ref?.digest) ?? new Problem('it is gone')
      );
    },
    loadStable: async () => {
      loads.push('stable');
      const digests = new Map([['ConfigMap/web', live.sources[0]?.digest ?? null]]);
      return (
        stableCopy && {
          policy: 'web',
          content: stableCopy,
          live: digests,
          hold: { kind: 'refused', specs: [] },
          revoked: revoked?.sources ?? [],
          hasOtherKey: false,
        }
      );
    },
  };
  const context = {
    cache: createLeaderCache(Date.now),
    revisions,
    policies: { list: () => [] },
    pods: { list: () => pods },
  } as unknown as Context;
  const loadFor = async (policy: ReloadPolicy, reading: Reading, wanted: Wanted = new Map()) => {
    const { contents, ...rest } = await loadContents(policy, reading, wanted, context);
    const sourceRevision = rest.reading.kind === 'present' ? rest.reading.revision.name : null;
    return {
      ...rest,
      sourceRevision,
      names: contents.map(({ name }) => name),
      loads: loads.splice(0),
    };
  };
  return { loadFor };
}

test('the stable revision is loaded once and then cached', async () => {
  const { loadFor } = aStore({ kept: [r1] });
  const first = await loadFor(stableIs(r1), readingOf(r2));
  assert.deepEqual([first.names, first.gone, first.loads.length], [[r1.name, r2.name], null, 1]);
  assert.deepEqual((await loadFor(stableIs(r1), readingOf(r2))).loads, []);
});

test('a missing stable revision is reported, and the sources are still read', async () => {
  const { gone, names } = await aStore().loadFor(stableIs(r1), readingOf(r2));
  assert.deepEqual([gone, names], ['it is gone', [r2.name]]);
});

test('content that equals a known revision keeps the name of that revision', async () => {
  const { sourceRevision, names } = await aStore({ kept: [r1] }).loadFor(
    stableIs(r1, 'f'.repeat(16)),
    readingOf(r1),
  );
  assert.deepEqual([sourceRevision, names], ['f'.repeat(16), ['f'.repeat(16)]]);
});

test('the stable copy is loaded only if the status has no stable revision', async () => {
  const { loadFor } = aStore({ stableCopy: r1, kept: [r1] });
  const unknown = await loadFor(aPolicy({}), readingOf(r2));
  assert.deepEqual(
    [unknown.bootable, unknown.names, unknown.loads],
    [r1.name, [r2.name, r1.name], ['stable']],
  );
  const known = await loadFor(stableIs(r1), readingOf(r2));
  assert.deepEqual([known.bootable, known.loads.includes('stable')], [null, false]);
});

test('a value that only replaces a revoked one in the stable copy does not become stable', async () => {
  const { loadFor } = aStore({ stableCopy: r2, revoked: r1, kept: [r1] });
  const { bootable, earlier } = await loadFor(aPolicy({}), readingOf(r2));
  assert.deepEqual([bootable, earlier?.stillValid], [r1.name, []]);
});

test('without the copy of the revoked value, running pods get no earlier stable revision', async () => {
  const pods = [{ labels: { app: 'web' }, managed: true, phase: 'Running' }];
  const { loadFor } = aStore({ stableCopy: r2, revoked: r1, pods });
  assert.equal((await loadFor(aPolicy({}), readingOf(r2))).bootable, null);
});

test('a stable copy that equals the sources gets their revision name', async () => {
  const { bootable, names } = await aStore({
    stableCopy: { ...r1, name: 'e'.repeat(16) },
    live: r1,
  }).loadFor(aPolicy({}), readingOf(r1));
  assert.deepEqual([bootable, names], [r1.name, [r1.name]]);
});

test('without pods, the stable copy is used only if the sources have not changed since', async () => {
  const restored = await aStore({ stableCopy: r1, live: r2 }).loadFor(aPolicy({}), readingOf(r2));
  assert.deepEqual([restored.bootable, restored.earlier?.hold?.kind], [r1.name, 'refused']);
  assert.equal(
    (await aStore({ stableCopy: r1, live: r2 }).loadFor(aPolicy({}), readingOf(r3))).earlier,
    null,
  );
  const pods = [{ labels: { app: 'web' }, phase: 'Running', managed: true }];
  const inUse = await aStore({ stableCopy: r1, live: r2, pods }).loadFor(
    aPolicy({}),
    readingOf(r3),
  );
  assert.deepEqual([inUse.bootable, inUse.earlier?.hold], [r1.name, null]);
});

test('a requested revision is loaded if it is kept, and otherwise reported missing without holding the policy', async () => {
  const { loadFor } = aStore({ kept: [r1, r3] });
  const found = await loadFor(stableIs(r1), readingOf(r2), new Map([[r3.name, refs(r3)]]));
  assert.deepEqual([found.names, found.missing.size], [[r1.name, r3.name, r2.name], 0]);
  const { gone, missing } = await aStore({ kept: [r1] }).loadFor(
    stableIs(r1),
    readingOf(r2),
    new Map([[r3.name, refs(r3)]]),
  );
  assert.deepEqual([gone, missing.get(r3.name)], [null, 'it is gone']);
});

test('a requested revision is reported missing if its content does not match its name', async () => {
  const { missing, names } = await aStore({ kept: [r1, r3] }).loadFor(
    stableIs(r1),
    readingOf(r2),
    new Map([['f'.repeat(16), refs(r3)]]),
  );
  assert.equal(
    missing.get('f'.repeat(16)),
    `revision ${'f'.repeat(16)} does not match its name: its content is that of ${r3.name}`,
  );
  assert.deepEqual(names, [r1.name, r2.name]);
});

test('a policy without a stable revision adopts the revision that most pods are pinned to', async () => {
  const policy = ReloadPolicy.parse({
    ...aPolicy({}),
    spec: { ...aPolicy({}).spec, handle: { restart: {} } },
  });
  const pinned = ({ sources }: RevisionContent, more: object = {}) => ({
    labels: { app: 'web' },
    phase: 'Running',
    bornAt: 1,
    readySince: 2,
    refersTo: [`ConfigMap/web-${sources[0]?.digest}`, 'ConfigMap/other'],
    ...more,
  });
  const canary = pinned(r3, { bornAt: 9 });
  const unhealthy = { ...canary, readySince: undefined };
  for (const [pods, why] of [
    [[canary, pinned(r1), pinned(r1)], 'most pods have it'],
    [[canary, pinned(r1)], 'the older of two pods has it'],
    [[pinned(r2, { bornAt: 0 }), pinned(r1)], 'a restore has created the canary first'],
    [[unhealthy, unhealthy, pinned(r1)], 'the pods that have another one are not Ready'],
    [
      [unhealthy, pinned(r1, { isDetached: true })],
      'the only pod that serves waits for its successor',
    ],
  ] as const)
    assert.equal(
      (await aStore({ kept: [r1, r3], pods }).loadFor(policy, readingOf(r2))).bootable,
      r1.name,
      why,
    );
  assert.equal(
    (await aStore({ kept: [r1, r3] }).loadFor(policy, readingOf(r2))).bootable,
    null,
    'there are no pods',
  );
  assert.match(
    (await aStore({ pods: [pinned(r1)] }).loadFor(policy, readingOf(r2))).gone ?? '',
    /^pods are pinned to ConfigMap web-\w+, which is gone/,
  );
  assert.equal(
    (await aStore({ pods: [unhealthy] }).loadFor(policy, readingOf(r2))).gone,
    null,
    'a pod that cannot start does not hold the policy',
  );
});
