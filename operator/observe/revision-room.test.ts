import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openRecall } from '../leader/recall.ts';
import { aPolicy } from '../reloads/testing/a-shop.ts';
import type { RevisionContent } from '../sources/content.ts';
import type { Reading } from '../sources/read.ts';
import { heldWithoutRoom } from './revision-room.ts';

const FOUR_MB = Buffer.alloc(4_000_000);

/** Each `subarray` counts as other bytes. */
function aRevision(name: string, bytes = FOUR_MB.subarray()): RevisionContent {
  return { name, sources: [{ files: [{ key: 'a', bytes }] }] } as unknown as RevisionContent;
}

for (const [others, bytes, edit, status, kind, because] of [
  [49, undefined, aRevision('new'), {}, 'present', 'the fiftieth large revision of a namespace fits'],
  [50, undefined, aRevision('new'), {}, 'held', 'the next large one does not fit'],
  [50, undefined, aRevision('new', Buffer.from('small')), {}, 'present', 'a small one still fits'],
  [60, undefined, aRevision('old'), { stableRevision: 'old' }, 'present', 'stable always has room'],
  [500, FOUR_MB, aRevision('new'), {}, 'present', 'policies that read the same ConfigMap share its bytes'],
] as const)
  test(`an edit beside ${others} revisions of 4 MB is ${kind}: ${because}`, () => {
    const recall = openRecall();
    const policy = { ...aPolicy({}), status };
    const entries = Array.from({ length: others }, (_, i) => {
      recall.keep(`other-${i}`, [aRevision(`r${i}`, bytes)]);
      return { kind: 'policy' as const, policy: { ...policy, metadata: { ...policy.metadata, uid: `other-${i}` } } };
    });
    const reading: Reading = { kind: 'present', revision: edit, observed: [], changedBy: null, editedAt: new Map() };
    assert.equal(heldWithoutRoom(policy, reading, { recall, policies: { get: () => undefined, list: () => entries } }).kind, kind);
  });
