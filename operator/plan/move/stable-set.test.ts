/**
 * A release has run ahead while the webhook was down. Its stable set has 2 of 4 pods, and needs 3.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Release } from '../state/index.ts';
import { secureBeforeGrowth } from './stable-set.ts';

const mayLack = (pods: number) => ({ role: 'stable', pods }) as const;

for (const [bound, size, title] of [
  [undefined, 2, 'a stable set without a floor first secures the pods that it has'],
  [{ role: 'candidate', pods: 2 }, 2, 'a cap does not count as a floor'],
  [mayLack(3), 2, 'a floor below the size is raised first'],
  [mayLack(2), 3, 'a stable set whose pods are secure grows at once'],
] as const)
  test(title, () => {
    const release = { owner: { wanted: 4 }, from: { size: 2, bound } } as unknown as Release;
    const planned = { set: release.from, bound: mayLack(1), size: 3 };
    const expected = { ...planned, bound: mayLack(4 - size), size };
    assert.deepEqual(secureBeforeGrowth(release, planned), expected);
  });
