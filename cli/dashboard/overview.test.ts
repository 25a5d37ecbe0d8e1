/**
 * Tests the dashboard's overview of the policies in several clusters. `failing` is the error of a
 * cluster that cannot be read.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPolicy, healthy } from '../testing/objects.ts';
import { overviewOf } from './overview.ts';

const reconciled = { ...healthy, observedGeneration: 1 };

test('failing clusters and policies come first, then the cluster that does not answer', () => {
  const { clusters, policies } = overviewOf([
    {
      context: 'us',
      failing: null,
      policies: [aPolicy(reconciled, 'api'), aPolicy(reconciled, 'web')],
    },
    { context: 'eu', failing: 'no answer', policies: [] },
    {
      context: 'staging',
      failing: null,
      policies: [aPolicy({ ...reconciled, phase: 'Degraded' }, 'web')],
    },
  ]);
  assert.deepEqual(
    [clusters.map(({ context }) => context), policies],
    [
      ['staging', 'eu', 'us'],
      ['shop/web', 'shop/api'],
    ],
  );
});

test("the previous change's verdict is not shown for a new change", () => {
  const policy = aPolicy({ ...healthy, observedGeneration: 0 }, 'web', { change: 'c2' });
  const [cluster] = overviewOf([{ context: 'us', failing: null, policies: [policy] }]).clusters;
  assert.equal(cluster?.cells['shop/web']?.phase, 'Progressing');
});
