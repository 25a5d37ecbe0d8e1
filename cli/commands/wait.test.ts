import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Kube } from '../../lib/kube/client.ts';
import { createProgram } from '../program.ts';
import type { Outcome } from '../terminal/outcome.ts';
import { aPolicy, CANDIDATE, healthy, STABLE } from '../testing/objects.ts';

/** What one poll finds: the ConfigMap's resourceVersion, the one that the operator has seen, its revision, and the conditions. */
type Moment = readonly [version: string, seen: string, revision: string, conditions: string];

async function wait(moments: readonly Moment[], timeout = '10s'): Promise<number | undefined> {
  let polls = 0;
  const get = async (path: string) => {
    if (path.includes('/reloadpolicies/')) polls += 1;
    const [resourceVersion, seen = '', sourceRevision, words = ''] = moments[polls - 1] ?? moments.at(-1) ?? [];
    if (path.includes('/configmaps/')) return { metadata: { resourceVersion } };
    const conditions = words.split(' ').map((word) => {
      const [type, status = 'True'] = word.split('=');
      return { type, status, reason: 'So', message: '', lastTransitionTime: '2026-11-02T10:42:00Z' } as never;
    });
    const observedSources = [{ kind: 'ConfigMap' as const, name: 'web-config', resourceVersion: seen }];
    return aPolicy({ ...healthy, observedGeneration: 1, observedSources, sourceRevision, conditions });
  };
  const outcomes: Outcome[] = [];
  const open = async () => ({ namespace: 'shop', kube: { get, close: async () => {} } as unknown as Kube });
  await createProgram({ open, end: (outcome) => outcomes.push(outcome) }).parseAsync(['wait', 'web', '--timeout', timeout], {
    from: 'user',
  });
  return outcomes[0]?.exitCode;
}

const ROLLING: Moment = ['8', '8', CANDIDATE, 'Reconciling Protected'];

for (const [moments, exitCode, why] of [
  [
    [
      ['8', '7', STABLE, 'Ready Protected'],
      ['8', '8', CANDIDATE, 'Ready Protected'],
    ],
    0,
    'the edit has reached all pods',
  ],
  [[ROLLING, ['9', '9', CANDIDATE, 'Ready Protected']], 0, 'somebody only annotated the source meanwhile'],
  [
    [
      ['8', '7', STABLE, 'Ready Protected'],
      ['8', '8', CANDIDATE, 'Stalled Protected'],
    ],
    1,
    'the edit has failed',
  ],
  [[ROLLING, ['9', '9', STABLE, 'Ready Protected']], 4, "somebody else's edit has replaced it"],
  [
    [
      ['8', '7', STABLE, 'Ready Protected'],
      ['9', '9', STABLE, 'Ready Protected'],
    ],
    4,
    'it was replaced before the operator saw it',
  ],
  [[['8', '8', STABLE, 'Ready Protected=False']], 5, 'the selector matches nothing'],
  [[['8', '8', STABLE, 'Ready=Unknown Protected=False']], 5, 'nobody knows what the pods run'],
] as const satisfies readonly (readonly [readonly Moment[], number, string])[])
  test(`wait ends with ${exitCode} if ${why}`, async () => assert.equal(await wait(moments), exitCode));

test('wait ends with 6 if the time is over, also while unpinned pods are still being replaced', async () => {
  assert.equal(await wait([['8', '8', CANDIDATE, 'Ready=False Reconciling Protected=False']], '0s'), 6);
});
