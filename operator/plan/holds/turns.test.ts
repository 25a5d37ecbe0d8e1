/**
 * Policies that share a source take turns with an edit: one tries it first.
 * `whoseTurn(others, now)` says which other policy to wait for, and why.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import { type OtherPolicy, whoseTurn } from './turns.ts';

test('an edit whose failure is waiting for a person is not tried by other policies', () => {
  const failed = { reason: 'PodRestarted', message: '' } as const;
  const other: OtherPolicy = {
    name: 'api',
    progress: { ...INITIAL_PROGRESS, stable: 'r1', candidate: 'r2', phase: 'Degraded', failed },
    hasPods: true,
    countReaders: () => 6,
    hasClaimed: false,
    containsEdit: (revision) => revision === 'r2',
  };
  assert.deepEqual(whoseTurn([other], 3_600_000), { kind: 'refused', policy: 'api' });

  const firstWave = { upTo: 1, openedAt: 0, passedAt: 60_000, pods: 1, approvedBy: null };
  const failedLater = { ...other, progress: { ...other.progress, waves: [firstWave] } };
  assert.deepEqual(whoseTurn([failedLater], 3_600_000), { kind: 'refused', policy: 'api' });
});

test('an edit that became stable without pods does not outweigh a refusal', () => {
  const aPolicy = (name: string, progress: Partial<OtherPolicy['progress']>): OtherPolicy => ({
    name,
    progress: { ...INITIAL_PROGRESS, ...progress },
    hasPods: true,
    countReaders: () => 6,
    hasClaimed: false,
    containsEdit: (revision) => revision === 'r2',
  });
  const waves = [{ upTo: 1, openedAt: 0, passedAt: null, pods: 0, approvedBy: null }];
  const worker = aPolicy('worker', { stable: 'r2', outcome: 'Succeeded', waves });
  const api = aPolicy('api', { candidate: 'r2', failed: { reason: 'PodRestarted', message: '' } });
  assert.deepEqual(whoseTurn([worker, api], 0), { kind: 'refused', policy: 'api' });
});
