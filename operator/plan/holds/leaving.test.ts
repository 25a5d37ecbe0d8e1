/**
 * Tests when a policy with `mode: Leave` may begin to replace its pods. Their successors read the
 * live sources, so it waits if those have an edit that was refused, or that can still roll out in
 * waves. `isLabelled` means that the namespace has opted in, so that new pods can be pinned.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INITIAL_PROGRESS } from '../../../lib/model/progress.ts';
import type { Progress } from '../../../lib/model/situation.ts';
import { type LeaveFacts, mayLeaveNow } from './leaving.ts';

const FAILURE = { reason: 'GateFailed', message: 'it failed' } as const;

function onR1(changes: Partial<Progress> = {}): Progress {
  return { ...INITIAL_PROGRESS, stable: 'r1', ...changes };
}

const AT_REST: LeaveFacts = {
  progress: onR1(),
  live: 'r1',
  isBlockedByPreflight: false,
  hasManagedPods: true,
  isLabelled: true,
};
const UNLABELLED_EDIT = { live: 'r2', isLabelled: false };

const CASES: readonly (readonly [boolean, string, Partial<LeaveFacts>])[] = [
  [true, 'the sources have stable', {}],
  [true, 'it has begun to', { progress: onR1({ candidate: 'r1', startedBy: { kind: 'Leave' } }) }],
  [true, 'no pod is managed any more', { live: null, hasManagedPods: false }],
  [true, 'an edit cannot roll out without the label', UNLABELLED_EDIT],
  [false, 'an edit can still roll out', { live: 'r2' }],
  [false, 'a template is rolling out', { progress: onR1({ candidate: 'r1' }) }],
  [false, 'the sources cannot be read', { live: null, isLabelled: false }],
  [false, 'preflight holds the edit', { ...UNLABELLED_EDIT, isBlockedByPreflight: true }],
  [
    false,
    'the edit has failed, and waits for a person',
    { ...UNLABELLED_EDIT, progress: onR1({ candidate: 'r2', failed: FAILURE }) },
  ],
  [
    false,
    'the edit is in quarantine',
    {
      ...UNLABELLED_EDIT,
      progress: onR1({ quarantined: [{ ...FAILURE, revision: 'r2', at: 0, rollout: 1 }] }),
    },
  ],
];

for (const [leaves, why, facts] of CASES) {
  test(`a policy ${leaves ? 'leaves' : 'does not leave'} if ${why}`, () => {
    assert.equal(mayLeaveNow({ ...AT_REST, ...facts }), leaves);
  });
}
