/**
 * The cached revisions of a namespace share a memory budget. Edits may fill it up to 50 revisions
 * of 4 MB. A reserve raises that to 67 for earlier revisions, so that pods can still go back.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RevisionContent } from '../../../lib/sources/content.ts';
import type { Reading } from '../../../lib/sources/read.ts';
import { aPolicy } from '../../report/history/testing/a-shop.ts';
import { type Context, createLeaderCache } from '../../runtime/context.ts';
import { loadContents, OVER_BUDGET } from './contents.ts';

const FOUR_MB = Buffer.alloc(4_000_000);
const SMALL = Buffer.from('small');
const STABLE = aRevision('stable', SMALL);

/** Each `subarray` is a separate Buffer, so it counts against the budget separately. */
function aRevision(name: string, bytes: Buffer = FOUR_MB.subarray()): RevisionContent {
  return {
    name,
    content: name,
    sources: [{ name: 'web', digest: null, files: [{ key: 'a', bytes }] }],
  } as unknown as RevisionContent;
}

function readingOf(revision: RevisionContent): Reading {
  return { kind: 'present', revision, observed: [], changedBy: null, editedAt: new Map() };
}

/**
 * A policy on STABLE, and `otherPolicies` policies with one revision each. Loading any revision
 * returns `stored`.
 */
function aNamespace(otherPolicies: number, bytes?: Buffer, stored = aRevision('earlier')) {
  const cache = createLeaderCache(Date.now);
  const base = aPolicy({ stableRevision: STABLE.name });
  const policy = {
    ...base,
    spec: { ...base.spec, handle: {}, targets: { selector: {} } },
  } as typeof base;
  cache.keep(policy.metadata.uid, [STABLE]);
  const entries = Array.from({ length: otherPolicies }, (_, i) => {
    cache.keep(`other-${i}`, [aRevision(`r${i}`, bytes)]);
    return {
      kind: 'policy',
      policy: { ...policy, metadata: { ...policy.metadata, uid: `other-${i}` } },
    };
  });
  const revisions = {
    load: async () => stored,
    loadStable: async () => ({ content: stored, live: new Map(), revoked: [] }),
  };
  const context = {
    cache,
    revisions,
    pods: { list: () => [] },
    policies: { list: () => [...entries, { kind: 'policy', policy }] },
  } as unknown as Context;
  return {
    policy,
    context,
    kept: () => cache.contentsOf(policy.metadata.uid).map(({ name }) => name),
  };
}

// If `bytes` is set, the other policies share that Buffer. Otherwise each has its own 4 MB.
for (const [otherPolicies, bytes, edit, kind, why] of [
  [49, undefined, aRevision('new'), 'present', 'the fiftieth large revision of a namespace fits'],
  [50, undefined, aRevision('new'), 'blocked', 'the next large one does not fit'],
  [50, undefined, aRevision('new', SMALL), 'present', 'a small one still fits'],
  [70, undefined, STABLE, 'present', 'stable always fits'],
  [
    70,
    undefined,
    { ...STABLE, name: 'renamed' },
    'present',
    'the content of stable fits under any name',
  ],
  [
    500,
    FOUR_MB,
    aRevision('new'),
    'present',
    'policies that read the same ConfigMap share its bytes',
  ],
] as const)
  test(`an edit beside ${otherPolicies} revisions of 4 MB is ${kind}: ${why}`, async () => {
    const { policy, context, kept } = aNamespace(otherPolicies, bytes);
    const { reading, isOverBudget } = await loadContents(
      policy,
      readingOf(edit),
      new Map(),
      context,
    );
    assert.equal(isOverBudget(reading) ? 'blocked' : 'present', kind);
    assert.equal(kept().includes('new'), kind === 'present' && edit.name === 'new');
  });

test('an edit reuses the budget of the edit that it replaces', async () => {
  const { policy, context, kept } = aNamespace(49);
  for (const name of ['first', 'second'])
    await loadContents(policy, readingOf(aRevision(name)), new Map(), context);
  assert.deepEqual(kept(), ['stable', 'second']);
});

test('a small renewal fits while a large edit waits', async () => {
  const { policy, context } = aNamespace(50);
  const { reading, isOverBudget } = await loadContents(
    policy,
    readingOf(aRevision('new')),
    new Map(),
    context,
  );
  assert.deepEqual(
    [isOverBudget(reading), isOverBudget(readingOf(aRevision('renewal', SMALL)))],
    [true, false],
  );
});

for (const [otherPolicies, isHeld, what] of [
  [50, false, 'fits in the reserve when edits no longer fit'],
  [67, true, 'holds the policy if the reserve is used up, and is not treated as lost'],
] as const) {
  test(`a rollback target ${what}`, async () => {
    const { policy, context } = aNamespace(otherPolicies);
    const { reading, isOverBudget, missing } = await loadContents(
      policy,
      readingOf(STABLE),
      new Map([['earlier', []]]),
      context,
    );
    assert.deepEqual(
      [isOverBudget(reading), missing.get('earlier')],
      [isHeld, isHeld ? OVER_BUDGET : undefined],
    );
  });

  test(`the revision that pods of a new policy start on ${what}`, async () => {
    const { policy, context, kept } = aNamespace(otherPolicies);
    const { reading, isOverBudget } = await loadContents(
      { ...policy, status: {} },
      readingOf(STABLE),
      new Map(),
      context,
    );
    assert.deepEqual([isOverBudget(reading), kept().includes('earlier')], [isHeld, !isHeld]);
  });
}

test('earlier revisions requested together share the budget, and loading stops when it is used up', async () => {
  const { policy, context, kept } = aNamespace(60);
  let loads = 0;
  const revisions = { load: async () => aRevision(`earlier-${kept().length - 1 + loads++}`) };
  const wanted = new Map(Array.from({ length: 200 }, (_, i) => [`earlier-${i}`, []]));
  // Seven of the 200 fit beside stable. Each round stops at the first load that does not fit.
  for (const expected of [8, 1]) {
    loads = 0;
    const { missing } = await loadContents(policy, readingOf(STABLE), wanted, {
      ...context,
      revisions,
    } as unknown as Context);
    assert.deepEqual([loads, kept().length, missing.size], [expected, 8, 193]);
  }
});
