import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReloadStatus } from '../../../crds/reload.ts';
import { aPolicy, aReload } from '../history/testing/a-shop.ts';
import { dueMessages, type MessageKind } from './message.ts';

const waits = aPolicy({ rollout: 3, reasons: [{ reason: 'AwaitingApproval', wave: 2, waves: 3 }] });
const done = {
  outcome: 'Succeeded',
  message: 'every wave passed',
  completionTime: '2026-02-01T00:00:00Z',
} as const;

const cases: readonly [
  ReloadStatus,
  typeof waits | undefined,
  readonly MessageKind[] | undefined,
  string | null,
  string,
][] = [
  [{}, undefined, undefined, 'Started', 'a rollout that runs began'],
  [{ messages: { team: 'Started' } }, undefined, undefined, null, 'nothing is said twice'],
  [
    { messages: { other: 'Started' } },
    undefined,
    undefined,
    'Started',
    'another receiver had it, and this one had not',
  ],
  [
    { messages: { team: 'Started' } },
    waits,
    undefined,
    'AwaitingApproval',
    'a person has to approve',
  ],
  [{ messages: { team: 'Wave2' } }, waits, undefined, null, 'the person was told'],
  [{ messages: { team: 'Wave1' } }, waits, undefined, 'AwaitingApproval', 'another wave waits'],
  [
    { messages: { team: 'Started' } },
    aPolicy({ ...waits.status, rollout: 4 }),
    undefined,
    null,
    'another rollout waits',
  ],
  [
    { ...done, messages: { team: 'Due' } },
    waits,
    undefined,
    'Started',
    'the receiver was away all the time: it is told in order',
  ],
  [
    { ...done, messages: { team: 'Started' } },
    waits,
    undefined,
    'Succeeded',
    'it ended, and asks for no approval any more',
  ],
  [{ ...done, messages: { team: 'Ended' } }, waits, undefined, null, 'all is told'],
  [done, undefined, undefined, null, 'it had ended before there was a receiver'],
  [{}, undefined, ['RolledBack'], null, 'the receiver wants to hear of failures only'],
  [
    { ...done, outcome: 'RolledBack', messages: { team: 'Due' } },
    undefined,
    ['RolledBack'],
    'RolledBack',
    'and this is one',
  ],
];
for (const [status, policy, only, expected, why] of cases)
  test(`${expected ?? 'no message'}: ${why}`, () => {
    const [told] = dueMessages(aReload('web-3', {}, status), policy, { name: 'team', only });
    assert.equal(told?.message.kind ?? null, expected);
  });

test('a person’s request is no rollout', () => {
  assert.deepEqual(dueMessages(aReload('web-undo-x'), undefined, { name: 'team' }), []);
});

test('who has to approve gets the command, in words that are one line', () => {
  const reload = aReload(
    'web-3',
    { reason: 'the sources\nchanged' },
    { messages: { team: 'Started' } },
  );
  const message = dueMessages(reload, waits, { name: 'team' }, 'prod')[0]?.message;
  assert.equal(
    message?.text,
    'prod: shop/web, rollout 3 waits for approval of wave 2: kubectl reload approve web -n shop --wave 2',
  );
  assert.equal(message?.reason, 'the sources changed');
  assert.equal(message?.id, 'uid-web-3-AwaitingApproval-2');
});
