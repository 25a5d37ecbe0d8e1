/**
 * Tests whether the assignment of r2, as attempt 2.1, has to be sent to a sidecar. A pod's `asked`
 * is the attempt that it has yet to answer, and `refused` is the last one that failed.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TargetPod } from '../../../lib/model/situation.ts';
import { aCluster } from '../../../test/node-only/fake-cluster/index.ts';
import { needsSending } from './attempts.ts';

const [pod] = [...aCluster(1).scriptedPods.values()];
const running = (revision: string) => ({ revision, at: 0, proof: 'Confirmed' }) as const;
const asked = { revision: 'r2', attempt: '2.1', at: 0 };
const refused = { ...asked, message: 'unknown key' };

const cases: [what: string, pod: Partial<TargetPod>, isSent: boolean][] = [
  ['runs other files', { running: running('r1') }, true],
  ['runs it', { running: running('r2') }, false],
  ['has this attempt pending', { running: running('r1'), asked }, false],
  [
    'has another attempt pending',
    { running: running('r1'), asked: { ...asked, attempt: '1.1' } },
    true,
  ],
  [
    'runs it, but has another revision pending',
    { running: running('r2'), asked: { ...asked, revision: 'r1' } },
    true,
  ],
  ['refused this attempt', { running: running('r1'), refused }, false],
  [
    'refused an earlier attempt',
    { running: running('r1'), refused: { ...refused, attempt: '1.1' } },
    true,
  ],
  [
    'runs it, and refused an earlier attempt',
    { running: running('r2'), refused: { ...refused, attempt: '1.1' } },
    true,
  ],
];

for (const [what, changes, expected] of cases) {
  test(`r2 is ${expected ? '' : 'not '}sent to a pod that ${what}`, () => {
    assert.ok(pod);
    assert.equal(
      needsSending({ ...pod, ...changes }, { revision: 'r2', attempt: '2.1' }),
      expected,
    );
  });
}
