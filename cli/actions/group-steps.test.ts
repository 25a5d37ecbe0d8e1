import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listChanges } from '../show/change-address.ts';
import { aMember, withChanges } from '../testing/fleet-members.ts';
import { aReload, CANDIDATE, STABLE } from '../testing/objects.ts';
import { chooseStep } from './group-steps.ts';

const LATER = 'aa01d2e4b6a83f2a';
const running = { rollout: 7, candidateRevision: CANDIDATE };
const digest = 'a'.repeat(16);
const revisions = [
  { name: STABLE, sources: [{ kind: 'ConfigMap' as const, name: 'web', digest }] },
];
const done = { rollout: 7, stableRevision: CANDIDATE, outcome: 'Succeeded' as const, revisions };
const gone = { ...done, revisions: revisions.slice(1) };
const frozen = { ...done, reasons: [{ reason: 'Frozen', text: 'the namespace shop is frozen' }] };
const awaiting = { ...running, reasons: [{ reason: 'AwaitingApproval', wave: 2 }] };
const undone = {
  quarantined: [
    { revision: CANDIDATE, failureTime: '2026-11-02T10:44:00Z', reason: 'Undone', message: '' },
  ],
};

for (const [verb, state, status, expected, why] of [
  ['abort', 'Running', running, 'Abort 7', 'ends a rollout'],
  ['abort', 'Failed', running, 'Abort 7', 'rolls back a failure that waits for a person'],
  ['abort', 'Waiting', {}, `Undo ${STABLE}`, 'refuses a waiting change'],
  ['abort', 'Waiting', { candidateRevision: LATER }, 'blocked', 'spares another edit'],
  ['abort', 'Done', done, 'skip', 'leaves a finished member alone'],
  ['undo', 'Done', done, `Undo ${STABLE}`, 'takes a finished member back'],
  ['undo', 'Done', { ...done, stableRevision: LATER }, 'skip', 'spares a later edit'],
  ['undo', 'Done', { ...done, sourceRevision: LATER }, 'skip', 'spares a later edit that waits'],
  ['undo', 'Done', gone, 'blocked', 'promises no revision that is gone'],
  ['undo', 'Done', frozen, 'blocked', 'promises no old revision during a freeze'],
  ['undo', 'Failed', undone, undefined, 'does not go back twice'],
  ['approve', 'Running', awaiting, 'Approve 7 2', 'opens the wave that waits'],
  ['approve', 'Running', running, undefined, 'opens no wave in advance'],
  [
    'approve',
    'Waiting',
    { ...awaiting, candidateRevision: LATER },
    undefined,
    'is not for another edit',
  ],
  ['retry', 'Failed', undone, 'Retry 0 true', 'queues a member that has had no rollout'],
  ['retry', 'Waiting', {}, undefined, 'lets no member skip the queue'],
] as const)
  test(`${verb} of a shared change ${why}`, () => {
    const member = listChanges([aMember('shop', { state }, status)])[0];
    assert.ok(member);
    const step = chooseStep(verb, member, [aReload(7, {}, { outcome: 'Succeeded' })]);
    assert.equal(
      step?.kind === 'request' ? Object.values(step.request).join(' ') : step?.kind,
      expected,
    );
  });

test('retry of a shared change skips a member whose source has a later change', () => {
  const policy = withChanges(aMember('shop', {}, undone), { state: 'Failed' }, { revision: LATER });
  const [member = assert.fail()] = listChanges([policy]);
  assert.deepEqual(chooseStep('retry', member, []), {
    kind: 'skip',
    text: 'a later edit has followed',
  });
});
