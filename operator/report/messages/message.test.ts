/**
 * `status.messages` of a Reload records the last message that each receiver got: `Started`, `Wave2`
 * for the request to approve wave 2, or `Ended`. `Due` means that the receiver has got none yet.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadStatus } from '../../../crds/reload.ts';
import { aPolicy, aReload } from '../history/testing/a-shop.ts';
import { dueMessages, type MessageKind } from './message.ts';

const awaitingApproval = aPolicy({
  rollout: 3,
  phase: 'Paused',
  candidateRevision: 'r2',
  wave: 1,
  reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }],
});
const done = {
  outcome: 'Succeeded',
  message: 'every wave passed',
  completionTime: '2026-02-01T00:00:00Z',
} as const;

const cases: readonly [
  status: ReloadStatus,
  policy: typeof awaitingApproval | undefined,
  subscribedTo: readonly MessageKind[] | undefined,
  expected: string | null,
  why: string,
][] = [
  [{}, undefined, undefined, 'Started', 'a running rollout has not been announced'],
  [{ messages: { team: 'Started' } }, undefined, undefined, null, 'the start was already sent'],
  [
    { messages: { other: 'Started' } },
    undefined,
    undefined,
    'Started',
    'the start was sent only to another receiver',
  ],
  [
    { messages: { team: 'Started' } },
    awaitingApproval,
    undefined,
    'AwaitingApproval',
    'a person has to approve',
  ],
  [
    { messages: { team: 'Wave2' } },
    awaitingApproval,
    undefined,
    null,
    'the approval request was already sent',
  ],
  [
    { messages: { team: 'Wave1' } },
    awaitingApproval,
    undefined,
    'AwaitingApproval',
    'another wave waits',
  ],
  [
    { messages: { team: 'Started' } },
    aPolicy({ ...awaitingApproval.status, rollout: 4 }),
    undefined,
    null,
    'another rollout waits',
  ],
  [
    { ...done, messages: { team: 'Due' } },
    awaitingApproval,
    undefined,
    'Started',
    'a receiver that missed the whole rollout gets the start first',
  ],
  [
    { ...done, messages: { team: 'Started' } },
    awaitingApproval,
    undefined,
    'Succeeded',
    'a finished rollout no longer asks for approval',
  ],
  [
    { ...done, messages: { team: 'Ended' } },
    awaitingApproval,
    undefined,
    null,
    'all messages were sent',
  ],
  [done, undefined, undefined, null, 'the rollout ended before the receiver was added'],
  [{}, undefined, ['RolledBack'], null, 'the receiver subscribes only to failures'],
  [
    { ...done, outcome: 'RolledBack', messages: { team: 'Due' } },
    undefined,
    ['RolledBack'],
    'RolledBack',
    'the receiver subscribes to failures, and the rollout failed',
  ],
];
for (const [status, policy, only, expected, why] of cases)
  test(`${expected ?? 'no message'}: ${why}`, () => {
    const [due] = dueMessages(aReload('web-3', {}, status), policy, { name: 'team', only });
    assert.equal(due?.message.kind ?? null, expected);
  });

test('an approval message is one line and includes the command to approve', () => {
  const reload = aReload(
    'web-3',
    { reason: 'the sources\nchanged' },
    { messages: { team: 'Started' } },
  );
  const message = dueMessages(reload, awaitingApproval, { name: 'team' }, 'prod')[0]?.message;
  assert.equal(
    message?.text,
    'prod: shop/web, rollout 3: Paused in wave 1. Why: wave 2 of 3 is waiting for approval. Next step: to continue, run kubectl reload approve web -n shop --wave 2',
  );
  assert.equal(message?.reason, 'the sources changed');
  assert.equal(message?.id, 'uid-web-3-AwaitingApproval-2');
});
